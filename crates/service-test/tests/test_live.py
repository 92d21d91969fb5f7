"""The triggers and the flow of `--ui`."""

from harness import OVERSELL, Case, file_of, full_tier, post, session
from live_page import page_for, text_of
from queues import FINISH, LEASE, MARKS_FIRST, queued, relayed
from scripted import ADD, COUNTER, need, request, scripted, worker


class Triggers(Case):
    def test_burst_breaks_an_oversell_and_counts_its_conflict(self) -> None:
        with page_for(self, file_of(session(post(*OVERSELL, isolation="read committed")))) as page:
            self.assertEqual(page.press("burst"), "broken")
            self.assertEqual(page.node("clients"), "clients ×2 2 sent")
            self.assertRegex(page.node("service"), "stock 2 sale 2 1 conflict$")
            self.assertEqual(page.await_search(), "broken")

    @full_tier
    def test_fault_that_the_file_lacks_breaks_its_run_and_not_the_search(self) -> None:
        with page_for(self, relayed(MARKS_FIRST, copies=2)) as page:
            self.assertEqual(page.press("crash: .* after it commits to outbox, before it calls"), "broken")
            self.assertIn('add "crash" to faults', text_of(page.parts["card"]))
            self.assertEqual(page.node("table-outbox"), "table outbox 0 waiting")
            self.assertEqual(page.node("outside"), "outside 0 received")
            self.assertEqual(page.await_search(), "holds")

            self.assertEqual(page.press("duplicate"), "intact")
            self.assertRegex(page.node("service"), "1 retry, 1 duplicate dropped$")
            self.assertEqual(page.node("outside"), "outside 1 received")

    @full_tier
    def test_expiry_that_cannot_end_the_lease_has_no_verdict(self) -> None:
        lease = need(LEASE["sql"].replace("30 seconds", "1 day"))
        with page_for(self, queued(worker([lease, *FINISH], copies=2)), "--max-runs", "1") as page:
            self.assertEqual(page.press("expire"), "undecided")

    @full_tier
    def test_title_masks_a_token_from_a_row(self) -> None:
        token = "Zq81hunter2Lm"
        sql = f"{COUNTER} create table reset as select 'Zq81' || 'hunter2Lm' as token"
        first = request("select token from reset", ADD) | {"path": f"/reset/{token}"}
        with page_for(self, scripted(session(first), sql=sql), "--max-runs", "1") as page:
            page.press("duplicate")
            self.assertEqual([part for part, markup in page.parts.items() if token in markup], [])
