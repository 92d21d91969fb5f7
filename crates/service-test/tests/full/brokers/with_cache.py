"""A consumer with confluent-kafka that caches the balance, since it takes itself for the only writer.

With LISTENER=clears it drops the cache when it loses partitions, and with `loads` it reads the balance when it gets some.
"""

import contextlib
import json
import os

from confluent_kafka import Consumer, KafkaException, TopicPartition
from wallet import ACK, connect

LISTENER = os.environ.get("LISTENER")
# One statement, so that a consumer that has lost its partition cannot race with its peer.
APPLY_ONCE = """with new as (insert into inbox values (%(id)s) on conflict do nothing returning id)
update wallet set balance = coalesce(%(cached)s::int, balance) + %(amount)s from new returning balance"""

database = connect()
cache: dict[str, int] = {}


def on_assign(_: Consumer, partitions: list[TopicPartition]) -> None:
    if partitions and LISTENER == "loads":
        [(cache["balance"],)] = database.execute("select balance from wallet")


def on_revoke(*_: object) -> None:
    if LISTENER == "clears":
        cache.clear()


def credit(event: dict[str, int | str]) -> None:
    cached = cache.pop("balance", None)
    for (balance,) in database.execute(APPLY_ONCE, event | {"cached": cached}):
        cache["balance"] = balance


consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BROKERS"],
        "group.id": "billing",
        "enable.auto.commit": ACK == "auto",
        "heartbeat.interval.ms": 200,
        "partition.assignment.strategy": os.environ.get("ASSIGNOR", "range"),
    }
)
consumer.subscribe(["credits"], on_assign=on_assign, on_revoke=on_revoke)
while True:
    message = consumer.poll(1.0)
    if message is None or message.error():
        continue
    credit(json.loads(message.value()))
    if ACK == "last":
        with contextlib.suppress(KafkaException):
            consumer.commit(message, asynchronous=False)
