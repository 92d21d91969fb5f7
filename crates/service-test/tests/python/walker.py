"""A consumer that follows a script and says what it observes, on a stand-in or on a real broker.

The script maps `SOURCE again`, `SOURCE ID` or `SOURCE` to the steps for a message. A step is one operation on the
database or the broker. As a program, it is a worker: SCRIPT has the script, and AMQP_URL or KAFKA_BROKERS the broker.
"""

import json
import os
from collections.abc import Callable
from typing import Any

import psycopg

STATEMENTS = {
    "read": "select balance from wallet where id = 1",
    "write": "update wallet set balance = %(read)s + %(amount)s where id = 1 returning balance",
    "add": "update wallet set balance = balance + %(amount)s where id = 1 returning balance",
    "overwrite": "update wallet set balance = %(amount)s where id = 1 returning balance",
    "add once": """with new as (insert into inbox values (%(id)s) on conflict do nothing returning 1)
        update wallet set balance = balance + %(amount)s * (select count(*) from new) where id = 1 returning balance""",
}


class Walker:
    """`prefix` starts the name of each queue, exchange, topic and group."""

    def __init__(self, script: dict[str, list[str]], database: str, say: Callable[[str], None], prefix: str) -> None:
        self.script = script
        self.sources = sorted({key.split()[0] for key in script})
        self.database = psycopg.connect(database, autocommit=True, prepare_threshold=None)
        self.say = say
        self.prefix = prefix
        self.steps: list[str] = []
        self.message: dict[str, Any] = {}
        self.read = 0

    def begin(self, source: str, body: bytes, is_redelivered: bool = False) -> None:
        self.message = json.loads(body)
        keys = [f"{source} again"] * is_redelivered + [f"{source} {self.message['id']}", source]
        self.steps = list(next(self.script[key] for key in keys if key in self.script))

    def step(self) -> None:
        step = self.steps.pop(0)
        if step not in STATEMENTS:
            self.use_broker(*step.split())
            return
        row = self.database.execute(STATEMENTS[step], self.message | {"read": self.read}).fetchone()
        assert row
        self.read = row[0]
        self.say(f"{step}: {self.read}")

    def finish(self) -> None:
        while self.steps:
            self.step()

    def use_broker(self, operation: str, destination: str = "") -> None:
        raise NotImplementedError


class AmqpWalker(Walker):
    def connect(self, url: str) -> None:
        self.channel = open_channel(url)
        self.channel.basic_qos(prefetch_count=1)

    def connect_publisher(self, url: str) -> None:
        """A connection of its own, which outlives the consumer's."""
        self.publisher = open_channel(url)
        self.publisher.confirm_delivery()

    def declare(self) -> None:
        credits, audit, dead, events, failed = (
            self.prefix + name for name in ("credits", "audit", "dead", "events", "failed")
        )
        self.channel.exchange_declare(events, "topic")
        self.channel.exchange_declare(failed, "fanout")
        self.channel.queue_declare(credits, durable=True, arguments={"x-dead-letter-exchange": failed})
        if "audit" in self.sources:
            self.channel.queue_declare(audit, durable=True)
            self.channel.queue_bind(audit, events, "wallet.*")
            self.channel.queue_bind(audit, events, "#.credited")
        if "dead" in self.sources:
            self.channel.queue_declare(dead, durable=True)
            self.channel.queue_bind(dead, failed)

    def consume(self, queue: str, then: Callable[[], None]) -> str:
        def receive(_: object, method: Any, properties: Any, body: bytes) -> None:  # noqa: ANN401
            self.tag = method.delivery_tag
            self.begin(queue, body, method.redelivered)
            deaths = (properties.headers or {}).get("x-death", [])
            facts = [
                f"receives {self.message['id']} from {queue}",
                f"redelivered={method.redelivered}",
                f"exchange={method.exchange!r}",
                f"key={method.routing_key}",
                *(f"death={death['queue']}/{death['reason']}/{int(death['count'])}" for death in deaths),
            ]
            self.say(" ".join(facts).replace(self.prefix, ""))
            then()

        return str(self.channel.basic_consume(self.prefix + queue, receive))

    def use_broker(self, operation: str, destination: str = "") -> None:
        if operation == "ack":
            self.channel.basic_ack(self.tag)
        elif operation == "publish":
            self.publisher.basic_publish(self.prefix + "events", destination, json.dumps(self.message))
            self.say(f"publish to {destination}: confirmed")
        else:
            self.channel.basic_nack(self.tag, requeue=operation == "requeue")

    def run(self, url: str) -> None:
        self.connect(url)
        self.connect_publisher(url)
        self.declare()
        for queue in self.sources:
            self.consume(queue, self.finish)
        self.channel.start_consuming()


def open_channel(url: str) -> Any:  # noqa: ANN401
    import pika

    return pika.BlockingConnection(pika.URLParameters(url)).channel()


class KafkaWalker(Walker):
    def connect(self, brokers: str, **settings: object) -> None:
        from kafka import KafkaConsumer, KafkaProducer

        self.consumer = KafkaConsumer(
            bootstrap_servers=brokers,
            group_id=self.prefix + "billing",
            enable_auto_commit=False,
            auto_offset_reset="earliest",
            **settings,
        )
        self.topics = [self.prefix + source for source in self.sources]
        publishes = any(step.startswith("publish") for steps in self.script.values() for step in steps)
        self.producer = KafkaProducer(bootstrap_servers=brokers) if publishes else None

    def poll(self, timeout_ms: int) -> bool:
        for partition, (record,) in self.consumer.poll(timeout_ms, max_records=1).items():
            self.partition = partition
            self.offset = record.offset
            topic = record.topic.removeprefix(self.prefix)
            self.begin(topic, record.value)
            self.say(f"receives {self.message['id']} key={record.key} from {topic}/{record.partition} at {self.offset}")
            return True
        return False

    def use_broker(self, operation: str, destination: str = "") -> None:
        from kafka import OffsetAndMetadata
        from kafka.errors import KafkaError

        if operation == "publish":
            body = json.dumps(self.message).encode()
            stored = self.producer.send(self.prefix + destination, body, key=self.message["id"].encode()).get()
            self.say(f"publish to {destination}/{stored.partition} at {stored.offset}")
        else:
            try:
                self.consumer.commit({self.partition: OffsetAndMetadata(self.offset + 1, "", -1)})
                self.say("commit: stored")
            except KafkaError as error:
                self.say(f"commit: {type(error).__name__}")

    def run(self, brokers: str) -> None:
        from kafka.coordinator.assignors.roundrobin import RoundRobinPartitionAssignor

        # A walk gives any partition to any consumer, and the default assignor would keep two topics together.
        self.connect(brokers, partition_assignment_strategy=[RoundRobinPartitionAssignor], heartbeat_interval_ms=200)
        self.consumer.subscribe(self.topics)
        while True:
            if self.poll(timeout_ms=60_000):
                self.finish()


if __name__ == "__main__":
    kind, variable = (AmqpWalker, "AMQP_URL") if "AMQP_URL" in os.environ else (KafkaWalker, "KAFKA_BROKERS")
    walker = kind(json.loads(os.environ["SCRIPT"]), "", lambda line: print(f"> {line}", flush=True), "")
    walker.run(os.environ[variable])
