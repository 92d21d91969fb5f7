"""Sampling finds a planted bug on job libraries that the search cannot schedule, at their default options.

Each library's program applies deposits of 10 to one account. `set-up N` installs the queue and adds the jobs of N
deposits, and `work` handles jobs. BUG plants one of these:

- races: the handler reads the balance, and then writes the sum.
- repeats: the handler does not note in the same transaction that it has applied a deposit.
"""

import json
import os
import shlex
from typing import ClassVar

from harness import TESTS, Case, Table, rows

LIBRARIES = TESTS / "full/libraries"
SCHEMA = """
create table account (balance int not null);
create table deposit (id serial primary key, amount int not null default 10, is_applied bool not null default false);
insert into account values (0);
"""
APPLIED_ONCE = "select balance = (select sum(amount) from deposit) from account"


def go(library: str) -> str:
    return shlex.join([str(LIBRARIES / "dist/with-go"), library])


def python(name: str) -> str:
    return shlex.join(
        [
            f"{os.environ['INTERLEAVE_TEST_LIBRARIES']}/bin/python",
            "-B",
            str(LIBRARIES / name),
        ]
    )


def spring(library: str) -> str:
    # The options shorten its start.
    options = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData")
    classes = f"{LIBRARIES}/dist/spring/classes:{LIBRARIES}/dist/spring/dependency/*"
    return shlex.join(["java", *options, "-cp", classes, "billing.Billing", library])


class Library:
    """Hides the base class from test discovery."""

    class Tests(Case):
        command: str
        worker_env: ClassVar[Table] = {}

        def setup(self, jobs: int) -> Table:
            deposits = f"insert into deposit select from generate_series(1, {jobs});"
            return {
                "command": f"{self.command} set-up {jobs}",
                "sql": SCHEMA + deposits,
            }

        def workers(self, jobs: int, bug: str = "", **keys: object) -> Table:
            env = {"BUG": bug, **self.worker_env}
            worker = {
                "name": "billing",
                "command": f"{self.command} work",
                "copies": 2,
                "env": env,
                "start_seconds": 90,
            }
            invariant = {"name": "the rule", "sql": APPLIED_ONCE}
            return {
                "worker": [worker],
                "setup": self.setup(jobs),
                "invariant": [invariant],
                **keys,
            }

        def test_two_jobs_lose_an_update(self) -> None:
            report = self.assert_broken(self.workers(jobs=2, bug="races"))
            self.assertEqual(rows(report, "account"), [["10"]])
            self.assertEqual(report["explanation"]["cause"]["kind"], "lost-update")

        def test_crash_repeats_a_job(self) -> None:
            report = self.assert_broken(
                self.workers(jobs=1, bug="repeats", faults=["crash"])
            )
            self.assertEqual(rows(report, "account"), [["20"]])
            self.assertRegex(
                report["explanation"]["cause"]["sentence"],
                "crashed after its update of `account`",
            )

        def test_idempotent_handler_is_not_broken(self) -> None:
            file = self.workers(jobs=2, faults=["crash", "expire"])
            report = json.loads(
                self.finish(self.start(file, "--json", "--max-time", "120")).stdout
            )
            self.assertIn(
                (report["verdict"], report["method"]),
                [("undecided", "sampling"), ("holds", "search")],
            )
            self.assertGreater(report["runs"], 1)


class River(Library.Tests):
    command = go("river")


class Asynq(Library.Tests):
    command = go("asynq")
    worker_env: ClassVar[Table] = {"REDIS_URL": "{{redis_url}}"}


class PgBoss12(Library.Tests):
    command = shlex.join(["node", str(LIBRARIES / "with-pg-boss.js")])


class Dbos(Library.Tests):
    command = python("with_dbos.py")


class PgQueuer(Library.Tests):
    command = python("with_pgqueuer.py")


class Quartz(Library.Tests):
    command = spring("quartz")


class ShedLock(Library.Tests):
    command = spring("shedlock")

    def setup(self, jobs: int) -> Table:
        locks = """create table shedlock (
            name text primary key, lock_until timestamp not null, locked_at timestamp not null, locked_by text not null
        )"""
        return {"sql": super().setup(jobs)["sql"] + locks}
