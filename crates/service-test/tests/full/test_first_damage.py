"""An attempt that leaves a false event or half of its work is blamed before its retry, and gets a fix that works."""

from consumers import AMQP
from harness import Table, python
from proofs import FixCase
from scripted import (
    Step,
    Steps,
    ask,
    attempt,
    branch,
    checked_call,
    environment,
    in_redis,
    later,
    need,
    one,
    scripted,
    send,
    service,
    transaction,
    two,
    worker,
)

TABLES = """
create table orders (id text primary key);
create table outbox (id text primary key);
create table seen (id text primary key);
create table shipment (id text);
create table seat (id int primary key, sold int);
create table job (id int primary key);
insert into seat values (1, 0);
insert into job values (1);
"""
NEW_ID = "select gen_random_uuid()::text as id"
FIXED_ID = "select 'a' as id"
ORDER = "insert into orders values (%(id)s)"
ORDER_IS_NEW = f"{ORDER} on conflict do nothing returning id"
TO_OUTBOX = "insert into outbox values (%(id)s)"
KEY_IS_NEW = "insert into seen values ('key') on conflict do nothing returning 1"
SHIP = "insert into shipment values (%(id)s)"
SHIP_ONCE = transaction(branch("insert into seen values (%(id)s) on conflict do nothing returning id", then=[SHIP]))
PUBLISH = send("orders")
ENQUEUE = in_redis("RPUSH jobs %(id)s")
REDIS = {"REDIS_URL": "{{redis_url}}"}
WITH_OUTBOX: Steps = [NEW_ID, *transaction(ORDER, TO_OUTBOX)]
WITH_KEY_AND_OUTBOX: Steps = [NEW_ID, *transaction(branch(KEY_IS_NEW, then=[ORDER, TO_OUTBOX]))]


def orders_equal(ids: str) -> str:
    return f"select array(select id from orders order by 1) = array({ids} order by 1)"


ANNOUNCED = orders_equal("select distinct body->>'id' from interleave.published")
SHIPPED = orders_equal("select id from shipment")
ONE_ORDER = "select count(*) = 1 from orders"
ONE_ANNOUNCED = f"select ({ONE_ORDER}) and ({ANNOUNCED})"


def shop(*sessions: Table, invariant: str = ANNOUNCED, fault: str | None = "crash", **keys: object) -> Table:
    file = scripted(*sessions, sql=TABLES, invariant=invariant, faults=[fault] if fault else [], preemptions=1)
    return file | ({"service": service(**AMQP)} if sessions else {}) | keys


def relay(publish: Step) -> Table:
    """A correct relay, which publishes inside its transaction."""
    poll = need("select id from outbox limit 1 for update skip locked")
    return worker(transaction(poll, publish, "delete from outbox where id = %(id)s"), "relay", 1, **AMQP)


def relayed(file: Table, publish: Step = PUBLISH) -> Table:
    return file | {"worker": [*file.get("worker", []), relay(publish)]}


def consumer(*steps: Step) -> Table:
    """Consumes the queue `events`."""
    return {"name": "consumer", "command": python("python/steps_consumer.py"), "env": environment(HANDLER=steps) | AMQP}


def redis_consumer(step: Step) -> Table:
    pop: Steps = [in_redis("BLMOVE jobs taken LEFT LEFT 0"), "select convert_from(%(reply)s, 'utf8') as id"]
    return worker([*pop, step, in_redis("LPOP taken")], "shipper", 1, **REDIS)


def consumed(*steps: Step, invariant: str = ANNOUNCED) -> Table:
    return shop(invariant=invariant, worker=[consumer(*steps)], message=[{"queue": "events", "json": {"id": "a"}}])


class FalseEvents(FixCase):
    def assert_false_event(self, file: Table) -> str:
        summary = self.assert_gets("OUTBOX", file)
        self.assertEqual(summary["anomaly"], "published before the commit")
        return str(summary["cause"])

    def test_crash_of_a_request(self) -> None:
        self.assert_false_event(shop(one(NEW_ID, *transaction(ORDER, PUBLISH))))

    def test_autocommit_with_a_needless_second_session(self) -> None:
        self.assert_false_event(shop(two(NEW_ID, PUBLISH, ORDER)))

    def test_without_a_retry(self) -> None:
        self.assert_false_event(shop(one(FIXED_ID, later(0.05, *transaction(ORDER, PUBLISH)))))

    def test_crash_of_a_consumer(self) -> None:
        self.assert_false_event(consumed(NEW_ID, *transaction(ORDER, PUBLISH)))

    def test_crash_of_a_job(self) -> None:
        job = transaction(need("select id from job for update"), NEW_ID, ORDER, PUBLISH, "delete from job")
        self.assert_false_event(shop(worker=[worker(job, "job", 1, **AMQP)]))

    def test_job_that_only_updates(self) -> None:
        job = transaction(need("select from orders where id = ''"), NEW_ID, "update orders set id = %(id)s", PUBLISH)
        setup = {"sql": f"{TABLES} insert into orders values ('')"}
        self.assert_false_event(shop(worker=[worker(job, "job", 1, **AMQP)], setup=setup))

    def test_call_to_another_service(self) -> None:
        services = [{"name": "shop", **service(DEPOT="{{service:depot}}")}, {"name": "depot", **service()}]
        client = one(NEW_ID, *transaction(ORDER, ask("DEPOT", SHIP)))
        self.assert_gets("CALL_FROM_OUTBOX", shop(client, invariant=SHIPPED, service=services))

    def test_rollback_and_constraint(self) -> None:
        for end, outcome in (("rollback", "rolled back"), ("insert into seat values (1)", "23505")):
            file = shop(one(NEW_ID, "begin", ORDER, PUBLISH, end, on_error=200), fault=None)
            self.assertIn(outcome, self.assert_false_event(file))

    def test_serialization_failure(self) -> None:
        def sale(announce: Step) -> Table:
            steps = ["begin isolation level serializable", NEW_ID, ORDER, announce, "update seat set sold = sold + 1"]
            return shop(two(attempt(3, *steps, "commit")), fault=None)

        self.assertIn("40001", self.assert_fixes("OUTBOX", sale(PUBLISH), relayed(sale(TO_OUTBOX)))["cause"])

    def test_write_that_changes_no_row(self) -> None:
        take = "update seat set sold = 1 where sold = 0 returning sold"
        broken = shop(two(NEW_ID, PUBLISH, *transaction(branch(take, then=[ORDER]))), fault=None)
        fixed = shop(two(NEW_ID, *transaction(branch(take, then=[ORDER, TO_OUTBOX]))), fault=None)
        self.assert_fixes("OUTBOX_IF_CHANGED", broken, relayed(fixed))

    def test_consumer_reads_before_the_commit(self) -> None:
        ships = consumer(branch("select id from orders where id = %(id)s", then=[SHIP]))
        client = one(FIXED_ID, *transaction(ORDER, send("events")))
        self.assert_gets("OUTBOX", shop(client, invariant=SHIPPED, fault=None, worker=[ships]))

    def test_true_event_that_comes_twice(self) -> None:
        def file(announce: Step, *ship: Step) -> Table:
            client = one(FIXED_ID, *transaction(branch(ORDER_IS_NEW, then=[announce])))
            return shop(client, invariant=SHIPPED, worker=[consumer(*ship)])

        self.assert_fixes("OUTBOX", file(send("events"), SHIP), relayed(file(TO_OUTBOX, *SHIP_ONCE), send("events")))

    def test_redis(self) -> None:
        client = one(NEW_ID, *transaction(ORDER, ENQUEUE))
        for fault, ship in (("crash", SHIP), (None, branch("select id from orders where id = %(id)s", then=[SHIP]))):
            keys: Table = {"service": service(**REDIS), "worker": [redis_consumer(ship)]}
            self.assert_false_event(shop(client, invariant=SHIPPED, fault=fault, **keys))

    def test_call(self) -> None:
        called, call = (orders_equal("select distinct body->>'id' from interleave.calls"), checked_call(key="%(id)s"))
        fixed = relayed(shop(one(*WITH_OUTBOX), invariant=called), call)
        self.assert_fixes("CALL_FROM_OUTBOX", shop(one(NEW_ID, *transaction(ORDER, call)), invariant=called), fixed)
        self.assert_gets("CALL_FROM_OUTBOX", shop(one(NEW_ID, ORDER, call), invariant=called))

    def test_retry_that_does_harm_too(self) -> None:
        broken = shop(one(NEW_ID, *transaction(ORDER, PUBLISH)), invariant=ONE_ANNOUNCED)
        fixed = relayed(shop(one(*WITH_KEY_AND_OUTBOX), invariant=ONE_ANNOUNCED))
        self.assertEqual(self.assert_fixes("KEY_AND_OUTBOX", broken, fixed)["anomaly"], "published before the commit")


class TwoCommits(FixCase):
    def test_row_and_its_outbox_row(self) -> None:
        def file(*steps: Step) -> Table:
            return relayed(shop(one(*steps)))

        self.assert_fixes("OUTBOX_ROW_WITH_WORK", file(NEW_ID, ORDER, TO_OUTBOX), file(*WITH_OUTBOX))
        self.assert_gets("OUTBOX_ROW_WITH_WORK", file(NEW_ID, TO_OUTBOX, ORDER))
        self.assert_gets("OUTBOX_ROW_WITH_WORK", file(FIXED_ID, branch(ORDER_IS_NEW, then=[TO_OUTBOX])))

    def test_two_rows(self) -> None:
        ways = [shop(one(NEW_ID, *steps), invariant=SHIPPED) for steps in ([ORDER, SHIP], transaction(ORDER, SHIP))]
        self.assert_fixes("ONE_TRANSACTION", *ways)

    def test_key_or_inbox_row_apart_from_its_work(self) -> None:
        first = branch(KEY_IS_NEW, then=[NEW_ID, ORDER])
        last = branch("select 1 from seen", otherwise=[NEW_ID, ORDER, KEY_IS_NEW])
        for work, anomaly in ((first, "crash between two commits"), (last, "handled twice")):
            self.assert_gets("STORE_KEY", shop(one(work), invariant=ONE_ORDER))
            self.assertEqual(self.assert_gets("INBOX", consumed(work, invariant=ONE_ORDER))["anomaly"], anomaly)

    def test_consumer_that_publishes(self) -> None:
        fixed = relayed(consumed(*WITH_KEY_AND_OUTBOX, invariant=ONE_ANNOUNCED))
        self.assert_fixes("INBOX_AND_OUTBOX", consumed(NEW_ID, ORDER, PUBLISH, invariant=ONE_ANNOUNCED), fixed)


class Sweepers(FixCase):
    """A job sells a seat that a request may withdraw. Its update is the work, so the event must not come first."""

    def sweeper(self, *announce: Step, fault: str = "crash", is_atomic: bool = False, has_rival: bool = True) -> Table:
        job = [need("update seat set sold = 1 where sold = 0 returning id"), *announce]
        workers = [worker(transaction(*job) if is_atomic else job, "sweeper", 1, **AMQP)]
        rivals = [one("update seat set sold = -1 where sold = 0")] if has_rival else []
        is_true = "select (sold = 1) = exists (select from interleave.published) from seat"
        return shop(*rivals, invariant=is_true, fault=fault, worker=workers)

    def test_crash(self) -> None:
        self.assert_gets("OUTBOX", self.sweeper(PUBLISH, has_rival=False))
        self.assert_fixes("OUTBOX", self.sweeper(PUBLISH), relayed(self.sweeper(TO_OUTBOX, is_atomic=True)))

    def test_outage(self) -> None:
        self.assert_gets("OUTBOX_FOR_OUTAGE", self.sweeper(PUBLISH, fault="outage", has_rival=False))


class Payments(FixCase):
    """The answer to a call decides the order: a declined card gets none, and every other charge has one."""

    CHARGE = checked_call("/%(card)s", key="%(id)s")
    TAKE = "update seat set sold = 1 where sold = 0 returning sold"
    PENDING = "insert into pending_order values (%(id)s, %(card)s)"

    def sale(self, *steps: Step, cards: tuple[str, ...], fault: str | None) -> Table:
        buyers = [one(NEW_ID, *steps, name=card, values={"card": card}) for card in cards]
        is_paid = orders_equal("select distinct body->>'id' from interleave.calls where path <> '/declined'")
        setup = {"sql": f"{TABLES} create table pending_order (id text primary key, card text)"}
        stub = {"path": "/declined", "status": 402}
        return shop(*buyers, invariant=is_paid, fault=fault, setup=setup, stub=[stub], allow_status=[502])

    def settled(self, file: Table) -> Table:
        """Adds a relay that confirms or undoes each pending order."""
        finish = ["delete from pending_order where id = %(id)s", "delete from outbox where id = %(id)s"]
        undo = transaction(need("select from outbox where id = %(id)s"), "update seat set sold = 0", *finish)
        poll = need("select id, card from outbox join pending_order using (id) order by card limit 1")
        return file | {"worker": [worker([poll, attempt(1, self.CHARGE, *transaction(ORDER, *finish)), *undo])]}

    def test_charge_for_a_seat_that_is_gone(self) -> None:
        keys: Table = {"cards": ("declined", "visa", "amex"), "fault": None}
        broken = self.sale(self.CHARGE, *transaction(branch(self.TAKE, then=[ORDER])), **keys)
        fixed = self.sale(*transaction(branch(self.TAKE, then=[self.PENDING, TO_OUTBOX])), **keys)
        self.assert_fixes("CALL_IF_CHANGED", broken, self.settled(fixed))

    def test_crash_after_the_charge(self) -> None:
        keys: Table = {"cards": ("visa", "declined"), "fault": "crash"}
        fixed = self.sale(*transaction(self.PENDING, TO_OUTBOX), **keys)
        self.assert_fixes("CALL_FROM_OUTBOX", self.sale(self.CHARGE, ORDER, **keys), self.settled(fixed))


class IntendedRollbacks(FixCase):
    def test_race_is_blamed_if_a_passing_order_publishes_as_much(self) -> None:
        reject: Steps = [NEW_ID, "begin", ORDER, PUBLISH, "rollback"]
        count = transaction("select sold from seat", "update seat set sold = %(sold)s + 1")
        is_counted = "select sold = (select count(*) from interleave.published) from seat"
        self.assert_gets("LOCK_OR_ONE_UPDATE", shop(two(*reject, *count), invariant=is_counted, fault=None))


class Scenes(FixCase):
    """The bug of each scene gets its fix, whether the client's retry repeats the work, skips it or never comes."""

    REPEATS = one(NEW_ID, ORDER, PUBLISH)
    SKIPS = one(FIXED_ID, branch(ORDER_IS_NEW, then=[PUBLISH]))
    ANSWERS_FIRST = one(NEW_ID, ORDER, later(0.05, PUBLISH))

    def test_dual_write(self) -> None:
        self.assert_fixes("OUTBOX", shop(self.REPEATS), relayed(shop(one(*WITH_OUTBOX))))
        for client in self.SKIPS, self.ANSWERS_FIRST:
            self.assert_gets("OUTBOX", shop(client))

    def test_publish_after_the_response_holds_without_a_fault(self) -> None:
        self.assert_holds(shop(self.ANSWERS_FIRST, fault=None))

    def test_broker_outage(self) -> None:
        fixed = relayed(shop(one(*WITH_OUTBOX), fault="outage"))
        self.assert_fixes("OUTBOX_FOR_OUTAGE", shop(self.REPEATS, fault="outage"), fixed)
        for client in self.SKIPS, self.ANSWERS_FIRST:
            self.assert_gets("OUTBOX_FOR_OUTAGE", shop(client, fault="outage"))

    def test_broker_outage_that_fails_every_retry(self) -> None:
        # The third step stands for a client that never reconnects: it fails once a publish has failed.
        is_connected = need("select where (select count(*) from orders) = (select sold + 1 from seat)", 500)
        client = one(NEW_ID, ORDER, is_connected, PUBLISH, "update seat set sold = sold + 1")
        summary = self.assert_gets("KEY_AND_OUTBOX", shop(client, fault="outage"))
        self.assertIn("did not repair", summary["cause"])

    def test_relay_crash(self) -> None:
        requested = shop(one(*WITH_KEY_AND_OUTBOX), invariant=SHIPPED)
        stored = shop(invariant=SHIPPED, setup={"sql": f"{TABLES} {ORDER}; {TO_OUTBOX}" % {"id": "'a'"}})
        for file in requested, stored:
            self.assert_gets("CONSUME_ONCE", file | {"worker": [relay(send("events")), consumer(SHIP)]})

    def test_relay_crash_with_redis(self) -> None:
        job: Steps = [need("select id from outbox"), ENQUEUE, "delete from outbox"]
        workers = [worker(job, "relay", 1, **REDIS), redis_consumer(SHIP)]
        self.assert_gets("CONSUME_ONCE", shop(one(*WITH_KEY_AND_OUTBOX), invariant=SHIPPED, worker=workers))

    def test_retried_request(self) -> None:
        for fault in "lost-response", "crash":
            self.assert_gets("STORE_KEY", shop(one(*WITH_OUTBOX), invariant=ONE_ORDER, fault=fault))
            summary = self.assert_gets("KEY_AND_OUTBOX", shop(self.REPEATS, invariant=ONE_ORDER, fault=fault))
            self.assertEqual(summary["anomaly"], "a retry repeated the work")

    def test_second_delivery(self) -> None:
        self.assert_gets("INBOX", consumed(NEW_ID, ORDER, invariant=ONE_ORDER))
        client = one(FIXED_ID, *transaction(branch(ORDER_IS_NEW, then=[send("events")])))
        self.assert_gets(
            "INBOX", shop(client, invariant=SHIPPED, fault="expire", worker=[consumer(SHIP) | {"copies": 2}])
        )
