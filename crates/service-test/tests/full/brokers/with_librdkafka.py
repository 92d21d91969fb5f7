"""A consumer with confluent-kafka. With FORWARD, it publishes each message with that compression instead.

ACK may also be `store`: the timer then commits only what the handler has finished. PRODUCER is `idempotent` or
`transactional`, and SETTINGS has more settings as JSON.
"""

import json
import os

from confluent_kafka import Consumer, KafkaException, Message, Producer
from wallet import ACK, connect, handle

FORWARD = os.environ.get("FORWARD")
PRODUCER = os.environ.get("PRODUCER", "plain")
COMMON = {"bootstrap.servers": os.environ["KAFKA_BROKERS"]} | json.loads(os.environ.get("SETTINGS", "{}"))
PRODUCERS = {"plain": {}, "idempotent": {"enable.idempotence": True}, "transactional": {"transactional.id": "billing"}}
COMMITS = {"auto": {}, "store": {"enable.auto.offset.store": False}}

database = connect()
producer = Producer(COMMON | PRODUCERS[PRODUCER] | {"compression.type": FORWARD}) if FORWARD else None
if PRODUCER == "transactional":
    producer.init_transactions()
consumer = Consumer(COMMON | {"group.id": "billing"} | COMMITS.get(ACK, {"enable.auto.commit": False}))
consumer.subscribe(["credits"])


def commit(message: Message) -> None:
    try:
        consumer.commit(message, asynchronous=False)
    except KafkaException as error:
        print(error)


def forward(message: Message) -> None:
    if PRODUCER == "transactional":
        producer.begin_transaction()
    producer.produce("credited", message.value())
    producer.flush()
    if PRODUCER == "transactional":
        producer.commit_transaction()


while True:
    message = consumer.poll(1.0)
    if message is None:
        continue
    if message.error():
        print(message.error())
        continue
    if ACK == "first":
        commit(message)
    if FORWARD:
        forward(message)
    else:
        handle(database, json.loads(message.value()))
    if ACK == "last":
        commit(message)
    elif ACK == "store":
        consumer.store_offsets(message)
