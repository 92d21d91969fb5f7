"""A consumer that pauses a credit's partition until the payment has come on another topic.

CLIENT is `librdkafka` or `kafka-python`. RESUMES is `on payment`, `never`, or a number of seconds. With SKIPS, it does
not seek back. If ACK is `store`, librdkafka's timer commits what the handler has finished. With KEEPS, it keeps
the credit in memory instead, and counts it as finished `at once` or `when done`.
"""

import json
import math
import os
import time
from typing import Any

import confluent_kafka
import kafka
from wallet import ACK, connect, handle

BROKERS = os.environ["KAFKA_BROKERS"]
RESUMES = os.environ.get("RESUMES", "on payment")
KEEPS = os.environ.get("KEEPS")
TOPICS = ["credits", "payments"]


class Librdkafka:
    def __init__(self) -> None:
        commits = {"enable.auto.offset.store": False, "enable.auto.commit": ACK == "store"}
        self.consumer = confluent_kafka.Consumer({"bootstrap.servers": BROKERS, "group.id": "billing"} | commits)
        self.consumer.subscribe(TOPICS)

    def poll(self) -> tuple[str, int, bytes] | None:
        record = self.consumer.poll(0.1)
        return None if record is None or record.error() else (record.topic(), record.offset(), record.value())

    def pause(self) -> None:
        self.consumer.pause([confluent_kafka.TopicPartition("credits", 0)])

    def resume(self) -> None:
        self.consumer.resume([confluent_kafka.TopicPartition("credits", 0)])

    def seek(self, offset: int) -> None:
        self.consumer.seek(confluent_kafka.TopicPartition("credits", 0, offset))

    def commit(self, topic: str, offset: int) -> None:
        offsets = [confluent_kafka.TopicPartition(topic, 0, offset)]
        if ACK == "store":
            self.consumer.store_offsets(offsets=offsets)
        else:
            self.consumer.commit(offsets=offsets, asynchronous=False)


class KafkaPython:
    def __init__(self) -> None:
        self.consumer = kafka.KafkaConsumer(
            *TOPICS, bootstrap_servers=BROKERS, group_id="billing", enable_auto_commit=False
        )

    def poll(self) -> tuple[str, int, bytes] | None:
        for [record] in self.consumer.poll(100, max_records=1).values():
            return record.topic, record.offset, record.value
        return None

    def pause(self) -> None:
        self.consumer.pause(kafka.TopicPartition("credits", 0))

    def resume(self) -> None:
        self.consumer.resume(kafka.TopicPartition("credits", 0))

    def seek(self, offset: int) -> None:
        self.consumer.seek(kafka.TopicPartition("credits", 0), offset)

    def commit(self, topic: str, offset: int) -> None:
        self.consumer.commit({kafka.TopicPartition(topic, 0): kafka.OffsetAndMetadata(offset, "", -1)})


def store(topic: str, body: dict[str, Any]) -> bool:
    """Returns false for a credit that has come before its payment."""
    if topic == "payments":
        database.execute("insert into payment values (%(id)s) on conflict do nothing", body)
    elif database.execute("select from payment where id = %(id)s", body).rowcount:
        handle(database, body)
    else:
        return False
    return True


database = connect()
client = KafkaPython() if os.environ.get("CLIENT") == "kafka-python" else Librdkafka()
resumes_at = math.inf
kept: list[tuple[int, bytes]] = []

while True:
    if time.monotonic() >= resumes_at:
        client.resume()
        resumes_at = math.inf
    if not (polled := client.poll()):
        continue
    topic, offset, value = polled
    if store(topic, json.loads(value)):
        while kept:
            kept_offset, credit = kept.pop()
            store("credits", json.loads(credit))
            client.commit("credits", kept_offset + 1)
        client.commit(topic, offset + 1)
        if topic == "payments" and RESUMES == "on payment":
            client.resume()
    elif KEEPS:
        kept.append((offset, value))
        if KEEPS == "at once":
            client.commit(topic, offset + 1)
    else:
        client.pause()
        if "SKIPS" not in os.environ:
            client.seek(offset)
        if RESUMES.isdigit():
            resumes_at = time.monotonic() + int(RESUMES)
