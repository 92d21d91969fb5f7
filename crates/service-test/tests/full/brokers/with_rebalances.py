"""A consumer with confluent-kafka that relies on its assignment, as KEEPS chooses.

- `balance` keeps the wallet in memory, and loads it at each assignment. With LOADS=once it loads it only as it starts.
- `epoch` takes a fencing token at each assignment.
- `nothing` reads and writes the wallet for two topics, which ASSIGNOR divides.
- `topic` does the same for one topic, which it creates with two partitions if it is missing.
"""

import contextlib
import json
import os

from confluent_kafka import Consumer, KafkaException, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from wallet import connect, handle

KEEPS = os.environ["KEEPS"]
SERVERS = {"bootstrap.servers": os.environ["KAFKA_BROKERS"]}

database = connect()
state: dict[str, int] = {}


def load() -> None:
    [(state["balance"],)] = database.execute("select balance from wallet")


def on_assign(_: Consumer, partitions: list[TopicPartition]) -> None:
    if partitions and KEEPS == "balance" and "LOADS" not in os.environ:
        load()
    elif partitions and KEEPS == "epoch":
        [(state["epoch"],)] = database.execute("update owner set epoch = epoch + 1 returning epoch")


def credit(event: dict[str, int]) -> None:
    # A later message has a greater amount, so the balance shows which ones it has.
    if KEEPS == "balance" and state["balance"] < event["amount"]:
        state["balance"] += event["amount"]
        database.execute("update wallet set balance = %(balance)s where balance < %(balance)s", state)
    elif KEEPS == "epoch":
        fenced = "update wallet set balance = balance + %(amount)s where (select epoch from owner) = %(epoch)s"
        database.execute(fenced, event | state)
    elif KEEPS != "balance":
        handle(database, event)


if "LOADS" in os.environ:
    load()
if KEEPS == "topic":
    admin = AdminClient(SERVERS | {"allow.auto.create.topics": False})
    if admin.list_topics("credits", timeout=30).topics["credits"].error:
        with contextlib.suppress(KafkaException):
            admin.create_topics([NewTopic("credits", 2, 1)])["credits"].result()

assignor = {"partition.assignment.strategy": os.environ.get("ASSIGNOR", "range")}
consumer = Consumer(SERVERS | assignor | {"group.id": "billing", "enable.auto.commit": False})
consumer.subscribe(["credits", "refunds"] if KEEPS == "nothing" else ["credits"], on_assign=on_assign)
while True:
    message = consumer.poll(1.0)
    if message is not None and not message.error():
        credit(json.loads(message.value()))
        with contextlib.suppress(KafkaException):
            consumer.commit(message, asynchronous=False)
