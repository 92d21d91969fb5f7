"""The solution of examples/events holds on each test file, and so does the smallest fix of the double charge."""

from events import EventsCase
from harness import LONG_SEARCH

CHARGE = "    await client.query('update accounts set charged"
INBOX = """\
    const inserted = await client.query('insert into inbox values ($1, $2) on conflict do nothing', [order.id, order.version]);
    if (inserted.rowCount === 0) return;
"""


class Solution(EventsCase):
    def assert_solved(self, name: str) -> None:
        self.env["SHOP"] = "solution"
        self.assert_holds(self.example(name), *LONG_SEARCH)

    def test_relay_loses_no_event(self) -> None:
        self.assert_solved("lost-event")

    def test_billing_loses_no_refund(self) -> None:
        self.assert_solved("lost-refund")

    def test_view_survives_a_rebalance(self) -> None:
        self.assert_solved("stale-view")

    def test_billing_charges_once(self) -> None:
        self.assert_solved("double-charge")

    def test_double_charge_is_fixed_while_the_other_bugs_stay(self) -> None:
        billing = self.folder / "src/shop/billing.ts"
        billing.write_text(billing.read_text().replace(CHARGE, INBOX + CHARGE))
        self.assert_holds(self.example("double-charge"), *LONG_SEARCH)
