"""Several services and databases, and change data capture. full/test_systems_in_depth.py has the rest."""

from harness import EXAMPLES, full_tier, rows
from scripted import ADD, READ, WRITE, ScriptedCase, ask, cause_of, transaction
from systems import clients, counts, event, system


class Systems(ScriptedCase):
    @full_tier
    def test_each_service_writes_its_own_database(self) -> None:
        self.assert_holds(system(clients(ADD, ADD, ask("BILLING", ADD)), invariant=counts(2, 1)))

    def test_update_is_lost_in_the_service_that_is_called(self) -> None:
        file = system(clients(ADD, ask("BILLING", READ, WRITE), copies=2), invariant=counts(2, 2))
        report = self.assert_cause("lost-update", file)
        self.assertEqual(
            (rows(report, "orders.counter"), rows(report, "billing.counter")), ([["1", "2"]], [["1", "1"]])
        )

    @full_tier
    def test_only_committed_rows_are_published_also_if_they_were_deleted(self) -> None:
        kept = transaction(event(1), "savepoint s", event(2), "rollback to s", event(3), "delete from outbox")
        sql = """select array_agg(concat_ws(' ', destination, key, headers->>'id', body->'n') order by number)
                 = array['outbox.event.order order-1 1 1', 'outbox.event.order order-1 3 3'] from interleave.published"""
        file = system(clients(*kept, "begin", event(4), "rollback"), invariant=sql, cdc=[{"table": "outbox"}])
        self.assertIn("stand-in for Debezium", " ".join(self.assert_holds(file)["notes"]))

    @full_tier
    def test_example_releases_its_goods_twice(self) -> None:
        report = self.assert_broken({"extends": str(EXAMPLES / "saga/declined.toml")}, invariant=None)
        self.assertEqual(rows(report, "stock.item"), [["7"]])
        self.assertEqual(cause_of(report), "handled-twice")
