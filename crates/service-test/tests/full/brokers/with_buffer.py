"""A consumer with confluent-kafka that buffers its records, and handles them 0.3 s after the first."""

import json
import os
import time

from confluent_kafka import Consumer
from wallet import connect, handle

FLUSH_SECONDS = 0.3

database = connect()
settings = {"bootstrap.servers": os.environ["KAFKA_BROKERS"], "group.id": "billing", "enable.auto.commit": False}
consumer = Consumer(settings)
consumer.subscribe(["credits"])
buffer: list[bytes] = []
due = 0.0

while True:
    record = consumer.poll(0.05)
    if record is not None and not record.error():
        if not buffer:
            due = time.monotonic() + FLUSH_SECONDS
        buffer.append(record.value())
    if buffer and time.monotonic() >= due:
        for value in buffer:
            handle(database, json.loads(value))
        buffer.clear()
        consumer.commit(asynchronous=False)
