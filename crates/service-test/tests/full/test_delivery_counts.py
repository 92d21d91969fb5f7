"""Every version of RabbitMQ counts a requeue with `basic.reject`, but only those before 4.3 count `basic.nack`."""

import json

from consumers import AMQP, ConsumerCase
from harness import LONG_SEARCH, Table, python
from proofs import QUICK
from scripted import ScriptedCase, scripted

FLAGS = ("--preemptions", "1", *LONG_SEARCH)
INVOICES = """
create table customer (id int primary key);
create table invoice (id int);
create table parked (id int);
create table attempt (id int primary key, failures int);
insert into attempt values (1, 0);
"""
DEAD_LETTERS = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}


class DeliveryCounts(ConsumerCase):
    command = python("full/brokers/with_quorum_queue.py")
    broker = AMQP

    def failing(self, requeue: str, until: str) -> Table:
        return self.credits("crash", HANDLER="add once", REQUEUE=requeue, UNTIL=until)

    def assert_needs_reject(self, until: str) -> None:
        self.assert_undecided(self.failing("nack", until), r"4\.3.*basic\.reject", flags=FLAGS)
        self.assert_holds(self.failing("reject", until), *FLAGS)

    def test_delivery_limit(self) -> None:
        self.assert_needs_reject("limit")

    def test_count_in_the_header(self) -> None:
        self.assert_needs_reject("header")

    def test_nack_that_relies_on_no_count_holds(self) -> None:
        self.assert_holds(self.failing("nack", "second delivery"), *FLAGS)

    def test_failures_that_end_by_themselves_hold_beside_other_work(self) -> None:
        self.assert_holds(QUICK | self.credits(messages=2, HANDLER="add once", REQUEUE="reject", UNTIL="header"), *FLAGS)


def early_invoice(arguments: Table, **env: str) -> Table:
    env = AMQP | env | {"ARGUMENTS": json.dumps(arguments)}
    return QUICK | scripted(
        faults=[],
        sql=INVOICES,
        invariant="select count(*) = 1 from invoice",
        worker=[{"name": "sink", "command": python("full/brokers/with_early_invoices.py"), "env": env}],
        message=[{"queue": queue, "json": {"id": 1}} for queue in ("customers", "invoices")],
    )


class AttemptsRunOut(ScriptedCase):
    def test_immediate_requeue_loses_the_message_also_in_a_replay(self) -> None:
        saved = str(self.folder / "run.json")
        self.assert_broken(early_invoice({}), "--save", saved, *FLAGS)
        self.assert_broken(early_invoice({}), "--replay", saved)

    def test_dead_letters_that_are_parked_hold(self) -> None:
        self.assert_holds(early_invoice(DEAD_LETTERS), *FLAGS)

    def test_consumer_that_parks_after_its_own_count_holds(self) -> None:
        for place in ("header", "table"):
            self.assert_holds(early_invoice({}, COUNTS=place, ATTEMPTS="5", THEN="park"), *FLAGS)

    def test_consumer_that_gives_up_is_broken_without_a_delivery_limit(self) -> None:
        self.assert_broken(early_invoice({"x-delivery-limit": -1}, ATTEMPTS="5", THEN="reject"), *FLAGS)

    def test_own_count_runs_out_on_a_classic_queue(self) -> None:
        classic = {"x-queue-type": "classic"}
        self.assert_broken(early_invoice(classic, COUNTS="table", ATTEMPTS="5", THEN="reject"), *FLAGS)
        self.assert_holds(early_invoice(classic, COUNTS="table", ATTEMPTS="5", THEN="park"), *FLAGS)

    def test_endless_requeue_holds_on_a_classic_queue(self) -> None:
        self.assert_holds(early_invoice({"x-queue-type": "classic"}), *FLAGS)

    def test_limit_that_no_run_reaches_is_undecided(self) -> None:
        self.assert_undecided(early_invoice({"x-delivery-limit": 100}), "quorum queue invoices", flags=FLAGS)
