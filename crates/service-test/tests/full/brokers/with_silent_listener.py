"""A consumer with confluent-kafka whose rebalance listener sends nothing, as LISTENER chooses.

- `counts` puts the number of its assignments into the inbox's key, which is a bug.
- `fences` takes the time of its assignment as a fencing token.
- `rewinds` reads each new partition from its beginning.
- `logs` only prints. Its handler stores a time and a random value.
"""

import contextlib
import json
import os
import time
import uuid

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, TopicPartition
from wallet import ACK, connect, handle

LISTENER = os.environ["LISTENER"]
FENCED = "update wallet set balance = %(amount)s, token = %(token)s where token <= %(token)s"

database = connect()
assigned_at: list[int] = []


def on_assign(consumer: Consumer, partitions: list[TopicPartition]) -> None:
    print("assigned", partitions)
    if partitions:
        assigned_at.append(time.monotonic_ns())
    if LISTENER == "rewinds":
        consumer.assign([TopicPartition(own.topic, own.partition, OFFSET_BEGINNING) for own in partitions])


def credit(event: dict[str, int | str]) -> None:
    if LISTENER == "counts":
        handle(database, event | {"id": f"{event['id']}-{len(assigned_at)}"})
    elif LISTENER == "fences":
        database.execute(FENCED, event | {"token": f"{assigned_at[-1]:020}ns"})
    else:
        handle(database, event)
    if LISTENER == "logs":
        database.execute("insert into inbox values (%s)", [f"{time.strftime('%X')} {uuid.uuid4()}"])


consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BROKERS"],
        "group.id": "billing",
        "enable.auto.commit": False,
        "heartbeat.interval.ms": 200,
        "partition.assignment.strategy": os.environ.get("ASSIGNOR", "range"),
    }
)
consumer.subscribe(["credits"], on_assign=on_assign)
while True:
    message = consumer.poll(1.0)
    if message is None or message.error():
        continue
    with contextlib.suppress(KafkaException):
        if ACK == "first":
            consumer.commit(message, asynchronous=False)
        credit(json.loads(message.value()))
        if ACK == "last":
            consumer.commit(message, asynchronous=False)
