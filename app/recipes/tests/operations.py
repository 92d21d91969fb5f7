"""Runs each recipe's operations.sql: every alert must fire and end, and pruning must keep what is still needed."""

import os
import re
import unittest

import psycopg
from harness import READ_COMMITTED, Workers, World, full_tier
from languages import RECIPES

ADD_KEYS = "insert into idempotency_keys (customer, key, fingerprint, locked_until, response)"
# Each alert on a row's age, with a statement that adds such a row and one that finishes it.
AGE_ALERTS = {
    ("outbox", "the oldest row"): ("insert into outbox (key, payload) values ('o1', '{}')", "delete from outbox"),
    ("idempotency-keys", "old keys without a response"): (
        f"{ADD_KEYS} values ('c1', 'k1', '', now(), null)",
        "update idempotency_keys set response = '{}'",
    ),
    ("early-events", "events that stay parked"): (
        "insert into accounts (id) values ('a1'); insert into parked values ('a1', 2, 5)",
        "delete from parked",
    ),
    ("saga", "sagas that stay stalled"): ("insert into sagas values ('o1', 'ship')", "update sagas set state = 'completed'"),
    ("cache-invalidation", "the oldest invalidation"): (
        "insert into invalidations (member_id) values ('m1')",
        "delete from invalidations",
    ),
}
DEAD_TUPLES, OLD_TRANSACTION = ("outbox", "dead tuples"), ("outbox", "the oldest transaction")
NEEDS_ATTENTION = ("saga", "sagas that need attention")

# Each statement includes the comment above it. In a function's body, a semicolon is followed by an indent or by `end`.
STATEMENT_END = re.compile(r";\n(?! |end )")
STATEMENTS = {path.parent.name: STATEMENT_END.split(path.read_text())[:-1] for path in RECIPES.glob("*/operations.sql")}
ALERTS = {
    (recipe, subject): statement
    for recipe, statements in STATEMENTS.items()
    for statement in statements
    for subject in re.findall(r"Alert on ([^.]+)", statement)
}
INDEX_BUILDS = [
    (recipe, table, statement)
    for recipe, statements in STATEMENTS.items()
    for statement in statements
    for table in re.findall(r"create index concurrently .*\s+on (\w+)", statement)
]


def run_operations(world: World, recipe: str) -> None:
    for statement in STATEMENTS[recipe]:
        world.sql(statement)


def set_clock(world: World, ahead: str) -> None:
    """Makes `now()` later in the test's own statements. The defaults of columns keep the real time."""
    world.sql(f"""create or replace function now() returns timestamptz stable return pg_catalog.now() + interval '{ahead}';
                  set search_path = {world.schema}, pg_catalog""")


def prune(world: World, recipe: str) -> int:
    [statement] = [statement for statement in STATEMENTS[recipe] if "-- Prune" in statement]
    return world.conn.execute(statement).rowcount


@full_tier
class Operations(unittest.TestCase):
    def open_schema(self, recipe: str) -> World:
        world = World(os.environ["INTERLEAVE_TEST_POSTGRES"], recipe, RECIPES, Workers([]), READ_COMMITTED)
        self.addCleanup(world.close)
        return world

    def open_world(self, recipe: str) -> World:
        world = self.open_schema(recipe)
        run_operations(world, recipe)
        return world

    def test_a_second_run_repairs_an_interrupted_index_build(self) -> None:
        self.assertTrue(INDEX_BUILDS)
        for recipe, table, build in INDEX_BUILDS:
            with self.subTest(build):
                world = self.open_schema(recipe)
                # The build registers its index, and then waits for this writer until it times out.
                with psycopg.connect(world.url) as writer, psycopg.connect(world.url, autocommit=True) as builder:
                    writer.execute(f"lock {table} in row exclusive mode")
                    builder.execute("set lock_timeout = '10ms'")
                    self.assertRaises(psycopg.errors.LockNotAvailable, builder.execute, build)
                validity = f"select indexrelid::regclass::text, indisvalid from pg_index where indrelid = '{table}'::regclass"
                [broken] = [index for index, is_valid in world.sql(validity) if not is_valid]
                run_operations(world, recipe)
                self.assertIn((broken, True), world.sql(validity))

    def test_every_alert_has_a_test(self) -> None:
        self.assertEqual(set(ALERTS), {*AGE_ALERTS, DEAD_TUPLES, OLD_TRANSACTION, NEEDS_ATTENTION})

    def test_alerts_fire_only_for_old_unfinished_rows(self) -> None:
        for (recipe, subject), (add, finish) in AGE_ALERTS.items():
            with self.subTest(subject):
                world, alert = self.open_world(recipe), ALERTS[recipe, subject]
                # The clock stands still in a transaction, however slow the machine is.
                with world.conn.transaction():
                    world.sql(add)
                    self.assertEqual(world.sql(alert), [])
                set_clock(world, "2 hours")
                self.assertEqual(len(world.sql(alert)), 1)
                world.sql(finish)
                self.assertEqual(world.sql(alert), [])

    def test_a_refused_compensation_fires_at_once(self) -> None:
        world = self.open_world("saga")
        world.sql("insert into sagas values ('o1', 'cancelled'), ('o2', 'needs-attention'), ('o3', 'refund')")
        self.assertEqual([row[0] for row in world.sql(ALERTS[NEEDS_ATTENTION])], ["o2"])

    def test_an_old_transaction_and_the_dead_tuples_that_it_keeps_fire(self) -> None:
        world = self.open_world("outbox")

        def old_sessions() -> list[int]:
            return [row[0] for row in world.sql(ALERTS[OLD_TRANSACTION])]

        with psycopg.connect(world.url) as old:
            old.execute("select pg_current_xact_id()")
            self.assertNotIn(old.info.backend_pid, old_sessions())
            world.sql("insert into outbox (key, payload) select n, '{}' from generate_series(1, 100001) n")
            self.assertEqual(world.sql(ALERTS[DEAD_TUPLES]), [])
            world.sql("delete from outbox")
            world.sql("vacuum outbox")
            self.assertEqual(len(world.sql(ALERTS[DEAD_TUPLES])), 1)
            set_clock(world, "10 minutes")
            self.assertIn(old.info.backend_pid, old_sessions())
            old.commit()
            self.assertNotIn(old.info.backend_pid, old_sessions())

    def test_the_inbox_keeps_recent_ids_and_those_of_other_consumers(self) -> None:
        world = self.open_world("inbox")
        world.sql("""insert into inbox select 'billing', n, '[]' from generate_series(1, 1500) n;
                     insert into inbox values ('shipping', '1', '[]', now()), ('billing', 'recent', '[]', now() + '2 days')""")
        set_clock(world, "31 days")
        self.assertEqual([prune(world, "inbox") for _ in range(3)], [1000, 500, 0])
        self.assertCountEqual(world.sql("select consumer, message_id from inbox"), [("shipping", "1"), ("billing", "recent")])

    def test_unfinished_keys_and_those_with_a_recent_claim_are_kept(self) -> None:
        world = self.open_world("idempotency-keys")
        world.sql(f"""{ADD_KEYS} select 'c1', n, '', now(), '[]' from generate_series(1, 1500) n;
                      {ADD_KEYS} values ('unfinished', '1', '', now(), null), ('recent', '1', '', now() + '2 days', '[]')""")
        set_clock(world, "31 days")
        self.assertEqual([prune(world, "idempotency-keys") for _ in range(3)], [1000, 500, 0])
        self.assertCountEqual(world.sql("select customer from idempotency_keys"), [("unfinished",), ("recent",)])
