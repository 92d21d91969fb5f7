"""The clients of RabbitMQ, each bug beside its fix."""

from consumers import (
    AMQP,
    WALLET,
    ConsumerCase,
    Shared,
    balance_is,
    credit,
    go_client,
    node_client,
    rule,
    texts,
)
from harness import Table, python
from scripted import cause_of

CELERY = python("full/brokers/with_celery.py")


class Pika(Shared.QueueConsumer):
    command = python("python/with_pika.py")
    broker = AMQP

    def test_automatic_ack_loses_the_work(self) -> None:
        self.assert_found(self.credits("crash", ACK="auto"), 0, "acknowledged-before-work")

    def test_one_consumer_gets_a_queue_in_order(self) -> None:
        self.assert_holds(self.credits("crash", messages=2, HANDLER="overwrite") | balance_is(10))

    def test_next_single_active_consumer_may_get_a_later_message_first(self) -> None:
        def file(*faults: str, copies: int) -> Table:
            return self.credits(*faults, messages=2, copies=copies, HANDLER="overwrite", SINGLE="yes") | balance_is(10)

        report = self.assert_found(file("crash", copies=2), 1, "stale-overwrite")
        self.assertIn("closes cleanly", " ".join(report["notes"]))
        self.assert_holds(file("crash", copies=1))
        self.assert_holds(file(copies=2))

    def test_message_without_a_consumer_is_named(self) -> None:
        file = self.credits(copies=2)
        file["message"].append({"queue": "refunds", "json": credit(2)})
        self.assert_named(file, "refunds")

    def test_tls_is_named(self) -> None:
        self.assert_named(self.credits(copies=2, SCHEME="amqps"), "TLS")

    def test_transactions_are_named(self) -> None:
        self.assert_named(self.credits(copies=2, TRANSACTIONAL="yes"), r"(?i)tx\.select")


class Amqp091(Shared.QueueConsumer):
    command = go_client("amqp091")
    broker = AMQP


class NestJs(Shared.QueueConsumer):
    command = node_client("nestjs")
    broker = AMQP

    def message(self, number: int) -> Table:
        return {"queue": "credits", "json": {"pattern": "credit", "data": credit(number)}}

    def test_default_settings_lose_the_work(self) -> None:
        self.assert_found(self.credits("crash", ACK="auto"), 0, "acknowledged-before-work")


class Celery(Shared.Consumer):
    command = f"{CELERY} worker --concurrency 1"
    broker = AMQP

    def credits(self, *faults: str, messages: int = 1, copies: int = 1, **env: str) -> Table:
        """The setup sends the task."""
        file = super().credits(*faults, copies=copies, **env)
        del file["message"]
        return file | {"setup": {"sql": WALLET, "command": f"{CELERY} send"}}

    def test_default_settings_lose_the_work(self) -> None:
        self.assert_found(self.credits("crash", ACK="auto"), 0, "acknowledged-before-work")

    def test_task_that_is_sent_before_the_commit_is_broken(self) -> None:
        self.assert_found(self.payment(f"{CELERY} service", "/early"), 0, "queued-before-commit")

    def test_task_that_is_sent_after_the_commit_holds(self) -> None:
        self.assert_holds(self.payment(f"{CELERY} service", "/late"))


class Amqplib(Shared.QueueConsumer):
    command = node_client("amqplib")
    broker = AMQP

    def test_publish_before_the_commit_is_broken(self) -> None:
        self.assert_found(self.payment(node_client("amqplib", "service"), "/early"), 0, "queued-before-commit")

    def test_publish_after_the_commit_holds(self) -> None:
        self.assert_holds(self.payment(node_client("amqplib", "service"), "/late"))


class Routing(ConsumerCase):
    command = node_client("amqplib")
    broker = AMQP

    def events(self, *bindings: str, keys: tuple[str, ...], handler: str = "add") -> Table:
        """Each binding has a queue and a worker of its own."""
        workers = [
            self.worker(name=f"reader{index}", QUEUE=f"queue{index}", BIND=binding, HANDLER=handler)
            for index, binding in enumerate(bindings)
        ]
        messages = [
            {"exchange": "events", "routing_key": key, "json": credit(number)} for number, key in enumerate(keys, 1)
        ]
        return {"faults": [], "worker": workers, "setup": {"sql": WALLET}, "message": messages}

    def test_topic_exchange_routes_by_pattern(self) -> None:
        file = self.events("topic wallet.*", "topic #.credited", keys=("wallet.opened", "wallet.was.credited"))
        self.assert_holds(file | balance_is(11))

    def test_direct_exchange_routes_by_key(self) -> None:
        self.assert_holds(self.events("direct red", "direct green", keys=("red", "green")) | balance_is(11))

    def test_fanout_exchange_gives_each_queue_a_copy(self) -> None:
        self.assert_holds(self.events("fanout", "fanout", keys=("any",)) | balance_is(2))

    def test_readers_of_a_fanout_exchange_lose_an_update(self) -> None:
        file = self.events("fanout", "fanout", keys=("any",), handler="read and write")
        self.assert_lost_update(file | balance_is(2))

    def test_requeued_message_comes_again(self) -> None:
        self.assert_holds(self.credits(copies=2, FAILS="m1", ON_FAILURE="requeue"))

    def requeued(self, prefetch: int) -> Table:
        env = {"FAILS": "m1", "ON_FAILURE": "requeue", "HANDLER": "overwrite", "PREFETCH": str(prefetch)}
        return self.credits("crash", messages=2, **env) | balance_is(10)

    def test_requeued_message_comes_behind_those_in_the_prefetch(self) -> None:
        report = self.assert_broken(self.requeued(prefetch=2))
        self.assertIn('requeues "credit 1"', texts(report))

    def test_requeued_message_keeps_its_place_with_a_prefetch_of_one(self) -> None:
        self.assert_holds(self.requeued(prefetch=1))

    def test_rejected_message_is_dropped(self) -> None:
        report = self.assert_broken(self.credits(copies=2, FAILS="m1", ON_FAILURE="reject"))
        self.assertIn('rejects "credit 1"', texts(report))

    def test_rejected_message_reaches_the_dead_letter_queue(self) -> None:
        file = self.credits(messages=2, FAILS="m1", ON_FAILURE="dead letter")
        file["worker"].append(self.worker(name="repair", QUEUE="dead"))
        self.assert_holds(file)


class OutboxRelay(ConsumerCase):
    command = node_client("amqplib", "relay")
    broker = AMQP

    def outbox(self, **env: str) -> Table:
        sql = "create table outbox (id int primary key, is_sent bool default false); insert into outbox values (1)"
        return {
            "faults": ["crash"],
            "worker": [self.worker(name="relay", **env)],
            "setup": {"sql": sql},
        } | rule("select count(*) >= 1 from interleave.published where destination = 'credits' and body->>'id' = '1'")

    def test_relay_without_confirms_loses_an_event(self) -> None:
        self.assertEqual(cause_of(self.assert_broken(self.outbox())), "acknowledged-before-work")

    def test_relay_with_confirms_holds(self) -> None:
        self.assert_holds(self.outbox(CONFIRMS="yes"))
