"""Bugs that a test with default settings could overlook get `broken` or `undecided`, and their fixes still hold."""

import json

from consumers import KAFKA, SQS
from harness import BROKEN, Table, full_tier, python
from scripted import (
    ADD,
    COUNTED_ONCE,
    COUNTER,
    ScriptedCase,
    ask,
    branch,
    call,
    checked_call,
    environment,
    first_time,
    need,
    one,
    scripted,
    send,
    service,
    two,
)
from systems import named

QUICK: Table = {"settle_ms": 100}
FAMILY = "create table parent (id int primary key); create table child (id int primary key references parent)"


class Calls(ScriptedCase):
    def test_double_charge_without_an_invariant_is_undecided(self) -> None:
        pay = branch("select from counter where n = 0", [call(), "update counter set n = 1"])
        self.assert_undecided(scripted(two(pay), invariant=None, **QUICK), "POST /events.*2 against 1.*invariant")

    @full_tier
    def test_charge_that_a_crash_repeats_is_undecided_unless_it_repeats_its_key(self) -> None:
        def paying(key: str) -> Table:
            pay = branch("select from counter where n = 0", [call(key=key), "update counter set n = 1"])
            return scripted(one(pay), invariant=None, faults=["crash"], **QUICK)

        self.assert_undecided(paying("none"), "with a fault made the call POST /events.*2 against 1")
        self.assert_holds(paying("order-1"))

    @full_tier
    def test_second_publish_is_undecided_unless_a_fault_has_caused_it(self) -> None:
        ship = branch("select from counter where n = 0", [send("ship"), "update counter set n = 1"])
        keys: Table = {"invariant": None, "service": service(AMQP_URL="{{amqp_url}}"), **QUICK}
        self.assert_undecided(scripted(two(ship), **keys), "published to ship.*2 against 1.*interleave.published")
        self.assert_holds(scripted(one(ship), faults=["crash"], **keys))

    @full_tier
    def test_single_charge_with_a_new_id_in_its_path_holds(self) -> None:
        claim = "update counter set n = 1 where n = 0 returning gen_random_uuid() as id"
        self.assert_holds(scripted(two(branch(claim, [checked_call("/charges/%(id)s")])), invariant=None, **QUICK))


class SlowPoller(ScriptedCase):
    def queued(self, invariant: str) -> Table:
        sql = "create table job (id serial primary key); create table sent (job int)"
        return scripted(two("insert into job default values"), sql=sql, invariant=invariant)

    @full_tier
    def test_invariant_on_a_table_that_nothing_wrote_is_undecided(self) -> None:
        file = self.queued("select (select count(*) from sent) <= (select count(*) from job)")
        self.assert_undecided(file, "rows of job.*no run changed sent")

    @full_tier
    def test_timer_that_is_slower_than_the_search_is_undecided(self) -> None:
        charge = [need("select id from orders where status = 'new'"), call(), "update orders set status = 'paid'"]
        file = scripted(
            two("insert into orders (status) values ('new')"),
            sql="create table orders (id serial primary key, status text)",
            invariant="select count(*) <= 2 from interleave.calls",
            service=service(JOB=charge, INTERVAL_SECONDS=8),
        )
        self.assert_undecided(file, "(?i)shorten")

    @full_tier
    def test_invariant_on_the_queue_itself_holds(self) -> None:
        self.assert_holds(self.queued("select count(*) = 2 from job"))


class CalledService(ScriptedCase):
    def system(self, *steps: Table | str, **billing: object) -> Table:
        services = [named("orders", BILLING="{{service:billing}}"), named("billing") | billing]
        clients = two(ask("BILLING", *steps), values={"order": "order-1"})
        return scripted(clients, sql=COUNTER, invariant=COUNTED_ONCE, service=services, **QUICK)

    @full_tier
    def test_set_in_memory_stops_no_duplicate_of_another_process(self) -> None:
        self.assert_broken(self.system(first_time("order", 200), ADD))

    @full_tier
    def test_guard_in_the_database_holds(self) -> None:
        self.assert_holds(self.system(need("update counter set n = 1 where n = 0 returning n", 200)))

    @full_tier
    def test_run_that_was_saved_with_one_process_replays_with_one(self) -> None:
        file, saved = self.system(first_time("order", 200), ADD), self.folder / "saved.run"
        self.expect(BROKEN, file, f"--save={saved}")
        self.assert_broken(file, f"--replay={saved}")
        older = json.loads(saved.read_text())
        del older["doubles_called_services"]
        saved.write_text(json.dumps(older))
        self.assertFalse(self.report(0, "holds", file, f"--replay={saved}")["counterexample"])


class EarlyMessage(ScriptedCase):
    def family(self, broker: dict[str, str], **variables: object) -> Table:
        """A service inserts the parent of a row that a consumer gets."""
        env = environment(HANDLER=["insert into child values (1) on conflict do nothing"], **broker, **variables)
        consumer = {"name": "children", "command": python("python/steps_consumer.py"), "env": env}
        return scripted(
            two("insert into parent values (1) on conflict do nothing") | {"copies": 1},
            sql=FAMILY,
            invariant="select count(*) = 1 from child",
            service=service(),
            faults=[],
            worker=[consumer],
            message=[{"topic" if broker == KAFKA else "queue": "events", "json": {}}],
            **QUICK,
        )

    @full_tier
    def test_kafka_consumer_that_gives_up_after_ten_tries_is_broken(self) -> None:
        self.assert_broken(self.family(KAFKA, ATTEMPTS="10"))

    @full_tier
    def test_kafka_consumer_with_more_tries_is_undecided_until_they_are_assumed_endless(self) -> None:
        self.assert_undecided(self.family(KAFKA, ATTEMPTS="100"), "events.*held it back.*no-timeouts")
        self.assert_holds(self.family(KAFKA) | {"assume": ["no-timeouts"]})

    @full_tier
    def test_sqs_consumer_that_gives_up_does_not_hold(self) -> None:
        self.assert_broken(self.family(SQS, ATTEMPTS="5"))
        self.assert_undecided(self.family(SQS, ATTEMPTS="100"), "events.*held it back")
