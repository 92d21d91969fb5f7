"""Our outbox and inbox recipes, and the example shop's solutions, hold when their workers crash or lose a lease."""

import shlex
import sys
import tomllib

from harness import EXAMPLES, LONG_SEARCH, TESTS, Case, Table, python

RECIPES = EXAMPLES.parent / "app/recipes"
FAULTS = ["expire", "crash"]

EVENTS = """
insert into outbox (key, payload) values ('order-1', '{"status": "placed"}'), ('order-1', '{"status": "cancelled"}')"""
# A consumer drops an event whose ID it knows, so only the first call with each ID counts.
PUBLISHED_IN_ORDER = """
select array_agg(status order by first) = '{placed,cancelled}' from (
  select body -> 'payload' ->> 'status' as status, min(number) as first from interleave.calls group by body ->> 'id', 1
) events"""

MESSAGES = """
create table message (number serial primary key, body jsonb not null, visible_at timestamptz not null default now());
insert into message (body) select '{"id": "m1", "customer": "ada", "amount": 10}' from generate_series(1, 2)"""


def workers(role: str, setup: Table, invariant: str) -> Table:
    command = f"{python('full/with_recipes.py')} {role}"
    return {
        "faults": FAULTS,
        "worker": [{"name": role, "command": command, "copies": 2, "env": {"OUTSIDE": "{{outside}}"}}],
        "setup": setup,
        "invariant": [{"name": "the rule", "sql": invariant}],
    }


class Recipes(Case):
    def outbox(self, invariant: str) -> Table:
        return workers("relay", {"sql_file": str(RECIPES / "outbox/schema.sql"), "sql": EVENTS}, invariant)

    def test_outbox_publishes_every_event_in_order(self) -> None:
        report = self.assert_holds(self.outbox(PUBLISHED_IN_ORDER))
        # psycopg prepares the poll in the middle of the search, which must not make one run differ from the next.
        self.assertNotIn("restarted for each run", " ".join(report["notes"]))

    def test_outbox_publishes_an_event_again_after_a_crash(self) -> None:
        report = self.assert_broken(self.outbox("select count(*) = 2 from interleave.calls"))
        self.assertEqual(report["explanation"]["cause"]["kind"], "handled-twice")

    def test_inbox_applies_a_duplicate_once(self) -> None:
        setup = {"sql_file": str(RECIPES / "inbox/schema.sql"), "sql": MESSAGES}
        applied_once = "select (select sum(amount) from balances) = 10 and not exists (select from message)"
        self.assert_holds(workers("consume", setup, applied_once), *LONG_SEARCH)


class Shop(Case):
    def solution(self, name: str) -> Table:
        """The example's test file, with the solution's handlers and FAULTS."""
        file = tomllib.loads((EXAMPLES / "python" / f"{name}.toml").read_text())
        file["faults"] = FAULTS
        file["service"]["command"] = shlex.join([sys.executable, "-B", str(EXAMPLES / "python/server.py")])
        file["service"]["env"]["SHOP"] = "solution"
        file["setup"]["sql_file"] = str(EXAMPLES / "schema.sql")
        return file

    def test_relay_holds_as_a_worker(self) -> None:
        file = self.solution("dual-write")
        file["service"]["env"] = {"SHOP": "solution"}
        file["worker"] = workers("shop-relay", {}, "")["worker"]
        self.assert_holds(file, *LONG_SEARCH)

    def test_payment_holds_when_the_lease_of_its_key_expires(self) -> None:
        self.assert_holds(self.solution("double-charge"), *LONG_SEARCH)

    def test_typescript_relay_holds_as_a_worker(self) -> None:
        command = shlex.join(["node", str(TESTS / "full/dist/shop-solution.js")])
        setup = {"sql_file": str(EXAMPLES / "schema.sql"), "sql": "insert into outbox (payload) values ('1'), ('2')"}
        file = workers("relay", setup, "select count(distinct body) = 2 from interleave.calls")
        file["worker"][0] |= {"command": command, "env": {"BROKER_URL": "{{outside}}"}}
        self.assert_holds(file)
