"""A consumer with kafka-python. With FORWARD, it publishes each message with that compression instead."""

import json
import os

from kafka import KafkaConsumer, KafkaProducer
from kafka.errors import CommitFailedError
from wallet import ACK, connect, handle

BROKERS = os.environ["KAFKA_BROKERS"]
FORWARD = os.environ.get("FORWARD")
IDENTIFIES_BY = os.environ.get("IDENTIFIES_BY", "id")

database = connect()
producer = KafkaProducer(bootstrap_servers=BROKERS, compression_type=FORWARD) if FORWARD else None
consumer = KafkaConsumer("credits", bootstrap_servers=BROKERS, group_id="billing", enable_auto_commit=ACK == "auto")


def commit() -> None:
    try:
        consumer.commit()
    except CommitFailedError:
        print("the partition has another owner")


for message in consumer:
    if ACK == "first":
        commit()
    if producer:
        producer.send("credited", message.value).get()
    elif IDENTIFIES_BY == "offset":
        handle(database, json.loads(message.value) | {"id": f"{message.partition}:{message.offset}"})
    else:
        handle(database, json.loads(message.value))
    if ACK == "last":
        commit()
