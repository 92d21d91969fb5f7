"""The page of `--ui` on a copy of examples/events."""

import re
import shutil

from harness import EXAMPLES, Case
from live_page import Page, page_for, text_of

EVENTS = EXAMPLES / "events"


class Example(Case):
    def setUp(self) -> None:
        super().setUp()
        shutil.copytree(EVENTS, self.folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("node_modules", "dist"))
        (self.folder / "node_modules").symlink_to(EVENTS / "node_modules")

    def assert_fixed_by_solution(self, name: str, trigger: str, source: str, anomaly: str) -> None:
        with page_for(self, (EVENTS / name).read_text()) as page:
            self.assertEqual(page.await_search(), "broken")
            self.assertEqual(page.press(trigger), "broken")
            self.assertIn(anomaly, text_of(page.parts["card"]))
            self.save_solution(page, source)
            self.assertEqual(re.findall(r'data-outcome="(\w+)"', page.parts["card"]), ["broken", "intact"])

    def save_solution(self, page: Page, source: str) -> None:
        shutil.copyfile(EVENTS / "src/solution" / source, self.folder / "src/shop" / source)
        page.parts["card"] = ""
        page.await_card()

    def test_crash_loses_an_event(self) -> None:
        self.assert_fixed_by_solution("lost-event.toml", "crash: relay", "relay.ts", "expected >= 1")

    def test_crash_loses_a_refund(self) -> None:
        self.assert_fixed_by_solution("lost-refund.toml", "crash: billing", "billing.ts", "expected 49")

    def test_reorder_overwrites_the_view(self) -> None:
        self.assert_fixed_by_solution("stale-view.toml", "reorder", "view.ts", "placed")

    def test_expiry_charges_twice(self) -> None:
        self.assert_fixed_by_solution("double-charge.toml", "expire: billing", "billing.ts", "handled twice")

    def test_lost_message_is_named_although_the_invariants_hold(self) -> None:
        with page_for(self, (EVENTS / "double-charge.toml").read_text()) as page:
            page.await_search()
            self.assertEqual(page.press("crash: relay .*before it publishes"), "undecided")
            self.assertIn("published to orders: 0, but 1 without the crash", text_of(page.parts["card"]))
            self.assertEqual(page.press("crash: billing .*before it commits"), "broken")
            self.assertNotIn("is lost", text_of(page.parts["card"]))

    def test_three_orders_give_each_trigger_work(self) -> None:
        with page_for(self, (EVENTS / "three-orders.toml").read_text()) as page:
            self.assertEqual(page.await_search(), "holds")
            self.assertEqual(page.press("reorder"), "broken")
            self.assertRegex(text_of(page.parts["picture"]), "order_view, order_id order-1 status")
            self.assertIn('data-tone="warning"', page.parts["status"])
            self.assertEqual(page.press("burst"), "intact")
            self.assertEqual(len(re.findall(r'aria-label="relay: publishes', page.parts["picture"])), 4)

    def test_counterexample_whose_fault_no_longer_strikes_is_not_called_intact(self) -> None:
        with page_for(self, (EVENTS / "lost-event.toml").read_text()) as page:
            self.assertEqual(page.await_search(), "broken")
            self.save_solution(page, "relay.ts")
            has_crashed = "crash: the process is killed" in page.parts["body"]
            outcomes = re.findall(r'data-outcome="(\w+)"', page.parts["card"])
            self.assertEqual(outcomes, ["broken", "intact" if has_crashed else "undecided"])
            self.assertEqual(page.await_search(), "holds")

    def test_every_file_gets_a_verdict_and_can_be_shown(self) -> None:
        with page_for(self, (EVENTS / "lost-event.toml").read_text(), str(self.folder / "lost-refund.toml")) as page:
            page.wait_until(lambda: re.findall(r'data-verdict="(\w+)"', page.parts["files"]) == ["broken", "broken"])
            page.send({"select": 1})
            page.wait_until(lambda: "node-billing" in page.parts["flow"])
            self.assertNotIn("node-relay", page.parts["flow"])
