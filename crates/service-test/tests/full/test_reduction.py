"""Reduction loses no final state of a generated service.

A search without reduction writes down the final states that it reaches. An invariant then forbids the rarest, and both
searches must schedule a run that reaches it. INTERLEAVE_TEST_SEEDS, such as 100-200, chooses other seeds.
"""

import json
import os
import random
from collections import Counter
from collections.abc import Callable

from harness import BROKEN, HOLDS, SHORT_GRACE, UNDECIDED, Table
from scripted import ScriptedCase, Step, one, request, scripted, write_down

FIRST_SEED, LAST_SEED = map(int, os.environ.get("INTERLEAVE_TEST_SEEDS", "1-10").split("-"))
STATEMENTS_PER_SESSION = 3

SCHEMA = """
create table account (id int primary key, n int not null);
create table entry (account int references account, n int not null);
create table tag (id int primary key, n int not null);
create table seen (client int, n int);
insert into account values (1, 1), (2, 2);
insert into entry values (1, 1)"""
STATE = """
select concat_ws(' / ',
  (select string_agg(account::text, ' ' order by account::text) from account),
  (select string_agg(entry::text, ' ' order by entry::text) from entry),
  (select string_agg(tag::text, ' ' order by tag::text) from tag),
  (select string_agg(seen::text, ' ' order by seen::text) from seen)) as line"""

# Each read is folded into the value `n`, so that the final state shows what it returned.
READS = [
    "select n from account where id = {key}",
    "select n from account where id = {key} for update",
    "select n from account where id = {key} for share",
    "select n from account where id = {key} for update skip locked",
    "select sum(n) from account",
    "select count(*) from account where n = {key}",
    "select count(*) from entry where account = {key}",
    "select sum(entry.n + account.n) from entry join account on account.id = entry.account where account.id = {key}",
    "select n from tag where id = {key}",
]
WRITES = [
    "update account set n = n * 2 + {client} where id = {key}",
    "update account set n = %(n)s where id = {key}",
    "update account set n = 3 - {key} where n = {key}",
    "update account set n = (select count(*) from entry) where id = {key}",
    "insert into entry values ({key}, %(n)s)",
    "update entry set account = 3 - account where account = {key}",
    "delete from entry where account = {key}",
    "insert into tag values ({key}, {client})",
    "insert into tag values ({key}, {client}) on conflict (id) do update set n = tag.n * 2 + excluded.n",
    "delete from tag where id = {key}",
]
LOCKS = ["select pg_advisory_xact_lock({key})", "lock table entry in share mode"]
EXCLUSIVE_LOCKS = [
    "update account set n = n + 1 where id = {key}",
    "update account set n = n + 1 where id = {key} and n = 1",
    "select from account where id = {key} for update",
    "select from account where id = {key} for update skip locked",
    "select pg_advisory_xact_lock({key})",
]
BEGINNINGS = [
    None,
    None,
    "begin",
    "begin",
    "begin isolation level repeatable read",
    "begin isolation level serializable",
]


def generate_session(chance: random.Random, client: int) -> Table:
    def fill(statements: list[str]) -> str:
        return chance.choice(statements).format(key=chance.choice([1, 1, 2]), client=client)

    def read() -> str:
        return f"select (%(n)s::int * 7 + coalesce(({fill(READS)}), 5))::int as n"

    steps: list[Step] = [read() if chance.random() < 0.5 else fill(WRITES) for _ in range(STATEMENTS_PER_SESSION - 1)]
    steps.insert(chance.randrange(STATEMENTS_PER_SESSION), fill(WRITES))
    if beginning := chance.choice(BEGINNINGS):
        first = chance.randrange(2)
        steps[first:first] = [beginning, fill(LOCKS)] if chance.random() < 0.25 else [beginning]
        steps.append("commit")
    steps.append(f"insert into seen values ({client}, %(n)s)")
    return one(*steps, name=f"client{client}", values={"n": client}, on_error=409)


def generate_locking_session(chance: random.Random, client: int) -> Table:
    """A transaction that takes a lock, often the one that the other session takes, and may lose or miss it."""

    def work() -> str:
        statement = chance.choice(chance.choice([READS, WRITES])).format(key=chance.choice([1, 1, 2]), client=client)
        is_read = statement.startswith("select")
        return f"select (%(n)s::int * 7 + coalesce(({statement}), 5))::int as n" if is_read else statement

    lock = chance.choice(EXCLUSIVE_LOCKS).format(key=chance.choice([1, 1, 1, 2]))
    steps: list[Step] = [lock, work(), work()]
    if chance.random() < 0.2:
        steps = ["savepoint early", lock, "rollback to early", work(), work()]
    steps.insert(0 if chance.random() < 0.5 else len(steps), work())
    steps = ["begin", *steps, "commit", f"insert into seen values ({client}, %(n)s)"]
    return one(*steps, name=f"client{client}", values={"n": client}, on_error=409)


class Generated(ScriptedCase):
    def is_scheduled(self, file: Table, *flags: str) -> bool:
        """Whether a scheduled run breaks the invariant. Bursts, which could make up for a lost run, come only later."""
        ended = self.finish(self.start(file, "--json", *SHORT_GRACE, *flags))
        self.assertIn(ended.code, [HOLDS, BROKEN, UNDECIDED], ended.stderr)
        report = json.loads(ended.stdout)
        return bool(report["verdict"] == "broken" and report["stress_runs"] == 0)

    def check(self, seed: int) -> None:
        chance = random.Random(seed)
        sessions = [generate_session(chance, client) for client in [1, 2]]
        survey = scripted(*sessions, sql=SCHEMA, invariant="select true", after=[request(write_down(STATE, "states"))])
        self.assert_holds(survey, "--no-reduce")
        states = Counter((self.folder / "states").read_text().splitlines())
        for state in sorted(states, key=lambda state: (states[state], state)):
            file = scripted(*sessions, sql=SCHEMA, invariant=f"select line <> '{state}' from ({STATE}) state")
            # Only a burst may have reached this state.
            if self.is_scheduled(file, "--no-reduce"):
                self.assertTrue(self.is_scheduled(file), f"reduction loses {state}:\n{self.path.read_text()}")
                return
        self.fail(f"no state was reached again: {states}")


class UnderLocks(ScriptedCase):
    def states(self, sessions: list[Table], *flags: str) -> set[str]:
        """The final states of the scheduled runs."""
        survey = scripted(*sessions, sql=SCHEMA, invariant="select true", after=[request(write_down(STATE, "states"))])
        report = self.assert_holds(survey, *flags)
        lines = (self.folder / "states").read_text().splitlines()
        (self.folder / "states").unlink()
        # The bursts and a last serial run come after the search.
        return set(lines[: -report["stress_runs"] - 1])

    def check(self, seed: int) -> None:
        chance = random.Random(seed)
        sessions = [generate_locking_session(chance, client) for client in [1, 2]]
        self.assertEqual(self.states(sessions), self.states(sessions, "--no-reduce"), self.path.read_text())


def check_of(seed: int) -> Callable[[Generated | UnderLocks], None]:
    return lambda case: case.check(seed)


for each in range(FIRST_SEED, LAST_SEED + 1):
    setattr(Generated, f"test_seed_{each}_has_the_same_verdict_without_reduction", check_of(each))
    setattr(UnderLocks, f"test_seed_{each}_has_the_same_final_states_without_reduction", check_of(each))
