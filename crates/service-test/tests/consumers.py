"""Writes test files for the consumers of brokers, which credit a wallet, and has the tests that all of them share.

HANDLER chooses a consumer's SQL; python/wallet.py lists the choices. ACK says when it acknowledges, commits or deletes
a message: `last`, `first`, or `auto` for the library's own way.
"""

import shlex

from harness import FAULT_BOUND, TESTS, UNDECIDED, Table
from scripted import ScriptedCase, cause_of

WALLET = """
create table wallet (id int primary key, balance int not null);
create table inbox (id text primary key);
insert into wallet values (1, 0);
"""
PAYMENTS = f"{WALLET} create table payment (id text primary key);"
AMQP = {"AMQP_URL": "{{amqp_url}}"}
KAFKA = {"KAFKA_BROKERS": "{{kafka_brokers}}"}
SQS = {"SQS_URL": "{{sqs_url}}"}
CLIENTS = TESTS / "full/brokers"


def node_client(name: str, *arguments: str) -> str:
    return shlex.join(["node", str(CLIENTS / f"with-{name}.js"), *arguments])


def go_client(name: str) -> str:
    return shlex.join([str(CLIENTS / "dist/with-go"), name])


def credit(number: int) -> Table:
    """The amounts are 1, 10, 100, so the balance shows how often each was credited."""
    return {"id": f"m{number}", "amount": 10 ** (number - 1)}


def rule(sql: str) -> Table:
    return {"invariant": [{"name": "the rule", "sql": sql}]}


def balance_is(amount: int) -> Table:
    return rule(f"select balance = {amount} from wallet")


def republished(file: Table) -> Table:
    """The same test, in which the sender of a [[message]] may crash and publish it again."""
    if "message" not in file:
        return file
    messages = [{key: value for key, value in message.items() if key != "deliveries"} for message in file["message"]]
    return file | {"message": messages}


def texts(report: Table) -> str:
    """The counterexample's steps, one a line."""
    return "\n".join(step["sql"] for step in report["counterexample"])


class ConsumerCase(ScriptedCase):
    command: str
    broker: dict[str, str]
    start_seconds = 60

    def worker(self, copies: int = 1, name: str = "billing", **env: str) -> Table:
        # Some clients leave temporary files when they are killed.
        env = self.broker | {"TMPDIR": str(self.folder), "PYTHONPATH": str(TESTS / "python")} | env
        return {
            "name": name,
            "command": self.command,
            "copies": copies,
            "start_seconds": self.start_seconds,
            "env": env,
        }

    def message(self, number: int) -> Table:
        return {"topic" if self.broker == KAFKA else "queue": "credits", "json": credit(number)}

    def credits(self, *faults: str, messages: int = 1, copies: int = 1, **env: str) -> Table:
        """Each message must be credited once. Its sender publishes it once, unless the file is `republished`."""
        numbers = range(1, messages + 1)
        return {
            "faults": faults,
            "worker": [self.worker(copies, "billing", **env)],
            "setup": {"sql": WALLET},
            "message": [{"name": f"credit {number}", "deliveries": 1} | self.message(number) for number in numbers],
        } | balance_is(sum(credit(number)["amount"] for number in numbers))

    def payment(self, service: str, path: str) -> Table:
        """A request stores a payment and publishes it, /early before its commit and /late after it."""
        billing = self.worker(HANDLER="add if paid")
        return {
            "faults": [],
            "service": {"command": service, "env": billing["env"], "start_seconds": self.start_seconds},
            "worker": [billing],
            "setup": {"sql": PAYMENTS},
            "session": [{"name": "payer", "request": [{"method": "POST", "path": path}]}],
        } | balance_is(1)

    def assert_found(self, file: Table, balance: int, *causes: str) -> Table:
        """The bug must be found within 50 runs, with this balance and one of these causes."""
        report = self.assert_broken(file, "--max-runs", "50")
        wallets = [table["rows"] for table in report["ending"]["tables"] if table["name"] == "wallet"]
        self.assertEqual(wallets or [[["1", "0"]]], [[["1", str(balance)]]], texts(report))
        self.assertIn(cause_of(report), causes, texts(report))
        return report

    def assert_lost_update(self, file: Table) -> None:
        self.assertEqual(cause_of(self.assert_broken(file, "--max-runs", "50")), "lost-update")

    def assert_named(self, file: Table, pattern: str) -> None:
        """What a stand-in lacks gives no verdict."""
        ended = self.expect(UNDECIDED, file)
        # The rest may be the worker's own output.
        self.assertRegex((ended.stdout + ended.stderr).partition("last output")[0], pattern)


class Shared:
    """Hides the base classes from test discovery."""

    class Consumer(ConsumerCase):
        def test_crash_after_the_work_repeats_it(self) -> None:
            self.assert_found(self.credits("crash"), 2, "handled-twice")

        def test_expiry_repeats_the_work(self) -> None:
            self.assert_found(self.credits("expire", copies=2), 2, "handled-twice", "lease-lost")

        def test_inbox_survives_a_crash(self) -> None:
            self.assert_holds(republished(self.credits("crash", HANDLER="add once")), *FAULT_BOUND)

        def test_inbox_survives_an_expiry(self) -> None:
            self.assert_holds(self.credits("expire", copies=2, HANDLER="add once"), *FAULT_BOUND)

    class QueueConsumer(Consumer):
        def test_ack_before_the_work_loses_it(self) -> None:
            self.assert_found(self.credits("crash", ACK="first"), 0, "acknowledged-before-work")

        def test_two_consumers_lose_an_update(self) -> None:
            self.assert_lost_update(self.credits(messages=2, copies=2, HANDLER="read and write"))
