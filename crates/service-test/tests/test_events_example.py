"""Each bug of examples/events is found with its cause, and the report on the site is the one that the example gives."""

import json
import os

from events import EventsCase
from harness import EXAMPLES, Table, full_tier, rows
from scripted import cause_of

SAVED_REPORT = EXAMPLES.parent / "app/src/reference/services/double-charge.json"


class Bugs(EventsCase):
    def assert_found(self, name: str, invariant: str, cause: str, recipe: str) -> Table:
        report = self.assert_broken(self.example(name), "--max-runs", "50", invariant=invariant)
        self.assertEqual((cause_of(report), report["summary"]["recipe"]), (cause, recipe))
        return report

    @full_tier
    def test_relay_loses_an_event(self) -> None:
        self.assert_found("lost-event", "the order is published", "acknowledged-before-work", "outbox")

    @full_tier
    def test_early_offset_loses_a_refund(self) -> None:
        self.assert_found("lost-refund", "Ann is refunded once", "acknowledged-before-work", "inbox")

    @full_tier
    def test_view_goes_back_after_a_rebalance(self) -> None:
        report = self.assert_found("stale-view", "the newest event wins", "stale-overwrite", "version-check")
        self.assertEqual(rows(report, "order_view"), [["order-1", "placed", "1"]])

    def test_billing_charges_twice_as_the_site_shows(self) -> None:
        report = self.assert_found("double-charge", "Ann is charged at most once", "handled-twice", "inbox")
        self.assertEqual(rows(report, "accounts"), [["ann", "98", "0"]])
        drawn = {field: report[field] for field in ("broken_invariants", "summary", "changes")}
        if os.environ.get("INSTA_UPDATE") == "always":
            SAVED_REPORT.write_text(json.dumps(drawn, indent=1, ensure_ascii=False, sort_keys=True) + "\n")
        self.maxDiff = None
        self.assertEqual(json.loads(SAVED_REPORT.read_text()), drawn, "INSTA_UPDATE=always saves the new report")
