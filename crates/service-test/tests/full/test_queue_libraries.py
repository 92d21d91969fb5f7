"""Job queues in PostgreSQL get the right verdicts as workers, unchanged and at their default intervals.

Each library's program applies deposits of 10 to one account. `set-up N` installs the queue and adds the jobs of N
deposits, `work` handles jobs, and `serve` answers a POST by adding a deposit and its job. BUG plants one of these:

- races: the handler reads the balance, and then writes the sum.
- repeats: the handler does not note that it has applied a deposit.
- queues-early: the request adds the job outside its transaction.
"""

import shlex

from harness import LONG_SEARCH, TESTS, Case, Table, python, rows, session, steps

SCHEMA = """
create table account (balance int not null);
create table deposit (id serial primary key, amount int not null default 10, is_applied bool not null default false);
insert into account values (0);
"""
APPLIED_ONCE = "select balance = (select sum(amount) from deposit) from account"


def node(name: str) -> str:
    return shlex.join(["node", str(TESTS / "full/dist" / f"{name}.js")])


class Queue:
    """Hides the base class from test discovery."""

    class Tests(Case):
        command: str
        worker_keys: Table | None = None

        def workers(self, copies: int, jobs: int, bug: str = "", **keys: object) -> Table:
            deposits = f"insert into deposit select from generate_series(1, {jobs})"
            return {
                "worker": [{"name": "billing", "command": f"{self.command} work", "copies": copies, "env": {"BUG": bug}}],
                "setup": {"command": f"{self.command} set-up {jobs}", "sql": SCHEMA + deposits},
                "invariant": [{"name": "the rule", "sql": APPLIED_ONCE}],
                **keys,
            }

        def requests(self, bug: str = "") -> Table:
            return self.workers(
                copies=1,
                jobs=0,
                service={"command": f"{self.command} serve", "env": {"BUG": bug}},
                session=[session({"method": "POST", "path": "/deposits"}, name="client", copies=1)],
            )

        def assert_cause(self, report: Table, kind: str, sentence: str) -> None:
            self.assertEqual(report["explanation"]["cause"]["kind"], kind)
            self.assertRegex(report["explanation"]["cause"]["sentence"], sentence)

        def test_two_workers_lose_an_update(self) -> None:
            report = self.assert_broken(self.workers(copies=2, jobs=2, bug="races"))
            self.assertEqual(rows(report, "account"), [["10"]])
            self.assert_cause(report, "lost-update", "balance")

        def test_expired_lease_repeats_a_job(self) -> None:
            report = self.assert_broken(self.workers(copies=2, jobs=1, bug="repeats", faults=["expire"]))
            self.assertEqual(rows(report, "account"), [["20"]])
            self.assert_cause(report, "lease-lost", "paused while time passed.* update of `account`")

        def test_crash_repeats_a_job(self) -> None:
            report = self.assert_broken(self.workers(copies=1, jobs=1, bug="repeats", faults=["crash"]))
            self.assertEqual(rows(report, "account"), [["20"]])
            self.assert_cause(report, "handled-twice", "crashed after its update of `account`")

        def test_job_that_is_queued_before_the_commit_finds_no_deposit(self) -> None:
            report = self.assert_broken(self.requests(bug="queues-early"))
            self.assertEqual((len(rows(report, "deposit")), steps(report, "fault")), (1, []))
            self.assert_cause(report, "queued-before-commit", "ran the job before client's insert committed")

        def test_job_that_is_queued_in_the_transaction_holds(self) -> None:
            self.assert_holds(self.requests())

        def test_idempotent_handler_holds_with_expiries_and_crashes(self) -> None:
            file = self.workers(copies=2, jobs=2, faults=["expire", "crash"], preemptions=1)
            # pg-boss sleeps for its interval after each job, which only a few runs can afford at the default.
            file["worker"][0]["env"]["PG_BOSS_POLL_SECONDS"] = "0.5"
            file["worker"][0] |= self.worker_keys or {}
            self.assert_holds(file, *LONG_SEARCH)


class GraphileWorker(Queue.Tests):
    command = node("with-graphile-worker")


class PgBoss(Queue.Tests):
    command = node("with-pg-boss")


class Procrastinate(Queue.Tests):
    command = python("full/with_procrastinate.py")

    def setUp(self) -> None:
        super().setUp()
        self.worker_keys = {"reaper": "update procrastinate_jobs set status = 'todo' where status = 'doing'"}

    def test_crash_holds_only_with_a_declared_reaper(self) -> None:
        file = self.workers(copies=1, jobs=1, faults=["crash"])
        self.assert_undecided(file, "only if you have set that up")
        file["worker"][0] |= self.worker_keys or {}
        self.assert_holds(file)
