"""BullMQ, Celery and node-redis, each bug beside its fix."""

import shlex

from harness import SCHEMA, TESTS, Case, Table, file_of, python, session

ENV = {"REDIS_URL": "{{redis_url}}"}
PAID_ONCE = "select count(*) = 1 from note"


def node(name: str) -> str:
    return shlex.join(["node", str(TESTS / "full/queues" / f"{name}.js")])


def shop(program: str, worker: str, path: str, copies: int = 1, handler: str = "plain") -> Table:
    payer = {"name": "payer", "command": f"{program} {worker}", "env": ENV | {"HANDLER": handler}, "copies": copies}
    buyer = session({"method": "POST", "path": path}, copies=1)
    return file_of(buyer, invariant=PAID_ONCE, service={"command": program, "env": ENV}, worker=[payer])


def with_fault(file: Table, fault: str) -> Table:
    """The setup places the order, so that the fault strikes only workers."""
    setup = {"sql": SCHEMA, "request": file.pop("session")[0]["request"]}
    return file | {"setup": setup, "faults": [fault]}


class NodeRedis(Case):
    def sale(self) -> Table:
        service: Table = {"command": node("with-node-redis"), "env": ENV}
        return file_of(session({"method": "POST", "path": "/"}), service=service)

    def test_lock_holds(self) -> None:
        self.assert_holds(self.sale())

    def test_lock_that_expires_is_broken(self) -> None:
        self.assertEqual(self.assert_broken(self.sale() | {"faults": ["expire"]})["summary"]["anomaly"], "lease lost")


class BullMq(Case):
    def shop(self, path: str = "/late", copies: int = 1, handler: str = "plain") -> Table:
        return shop(node("with-bullmq"), "worker", path, copies, handler)

    def test_job_that_is_added_before_the_commit_is_broken(self) -> None:
        self.assert_broken(self.shop("/early"))

    def test_job_that_is_added_after_the_commit_holds(self) -> None:
        self.assert_holds(self.shop(copies=2))

    def test_stalled_job_runs_twice(self) -> None:
        report = self.assert_broken(with_fault(self.shop(copies=2), "expire"))
        self.assertEqual(report["summary"]["anomaly"], "lease lost")
        self.assertIn("job's id under a unique key", report["summary"]["fix"])

    def test_job_of_the_setups_command_is_in_every_run(self) -> None:
        payer = self.shop(copies=2)["worker"]
        migrate = f"import psycopg; psycopg.connect(autocommit=True).execute({SCHEMA!r})"
        setup = {"command": f"{shlex.join(['python3', '-c', migrate])}; {node('with-bullmq')} seed"}
        invariant = [{"name": "the rule", "sql": PAID_ONCE}]
        self.assert_broken({"faults": ["expire"], "worker": payer, "setup": setup, "invariant": invariant})

    def test_idempotent_job_survives_a_stall(self) -> None:
        self.assert_holds(with_fault(self.shop(copies=2, handler="idempotent"), "expire"))

    def test_crash_repeats_a_job(self) -> None:
        self.assert_broken(with_fault(self.shop(), "crash"))

    def test_idempotent_job_survives_a_crash(self) -> None:
        self.assert_holds(with_fault(self.shop(handler="idempotent"), "crash"))

    def test_delayed_job_is_undecided(self) -> None:
        self.assert_undecided(self.shop("/delayed"), "bull:payments:delayed")


class Celery(Case):
    def shop(self, path: str = "/late") -> Table:
        file = shop(python("full/queues/with_celery.py"), "worker --concurrency 1", path)
        # Celery leaves a temporary folder when it is killed.
        file["worker"][0]["env"]["TMPDIR"] = str(self.folder)
        return file

    def test_task_that_is_sent_before_the_commit_is_broken(self) -> None:
        self.assert_broken(self.shop("/early"))

    def test_task_that_is_sent_after_the_commit_holds(self) -> None:
        self.assert_holds(self.shop())

    def test_visibility_timeout_is_undecided(self) -> None:
        self.assert_undecided(self.shop() | {"faults": ["expire"]}, "visibility timeout")

    def test_crash_of_a_worker_is_undecided(self) -> None:
        self.assert_undecided(with_fault(self.shop(), "crash"), "after a worker's crash")
