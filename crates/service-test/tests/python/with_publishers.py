"""A relay that publishes with the client in CLIENT. ON_FAILURE is "ignore", "retry", "skip", "reconnect" or "exit".

SETTINGS is a JSON object with settings for that client. BATCH is the number of rows that one poll takes.
"""

import asyncio
import importlib
import json
import os
import time
from collections.abc import Callable
from functools import partial

import psycopg

Publish = Callable[[str], object]


def with_pika(confirms: bool = True) -> Publish:
    pika = importlib.import_module("pika")
    channel = pika.BlockingConnection(pika.URLParameters(os.environ["BROKER"])).channel()
    if confirms:
        channel.confirm_delivery()
    return lambda body: channel.basic_publish("", "events", body)


def with_kafka_python(**settings: int) -> Publish:
    producer = importlib.import_module("kafka").KafkaProducer(bootstrap_servers=os.environ["BROKER"], **settings)
    return lambda body: producer.send("events", body.encode(), key=b"order").get()


def with_librdkafka(checks_result: bool = True, **settings: int) -> Publish:
    kafka = importlib.import_module("confluent_kafka")
    producer = kafka.Producer({"bootstrap.servers": os.environ["BROKER"], **settings})

    def publish(body: str) -> None:
        errors = []
        producer.produce("events", body, key="order", on_delivery=lambda error, _: errors.append(error))
        producer.flush()
        if checks_result and errors[0]:
            raise kafka.KafkaException(errors[0])

    return publish


def with_aiokafka(**settings: int) -> Publish:
    async def start() -> Publish:
        aiokafka = importlib.import_module("aiokafka")
        producer = aiokafka.AIOKafkaProducer(bootstrap_servers=os.environ["BROKER"], **settings)
        await producer.start()
        return lambda body: loop.run_until_complete(producer.send_and_wait("events", body.encode(), key=b"order"))

    loop = asyncio.new_event_loop()
    return loop.run_until_complete(start())


def with_boto3(**retries: int) -> Publish:
    config = importlib.import_module("botocore.config").Config(retries=retries or None)
    sqs = importlib.import_module("boto3").client("sqs", region_name="us-east-1", config=config)
    return lambda body: sqs.send_message(QueueUrl=f"{os.environ['BROKER']}/000000000000/events", MessageBody=body)


CLIENTS = {
    "pika": with_pika,
    "pika without confirms": lambda: with_pika(confirms=False),
    "kafka-python": with_kafka_python,
    "kafka-python with a short timeout": lambda: with_kafka_python(request_timeout_ms=3000, delivery_timeout_ms=4000),
    "librdkafka": with_librdkafka,
    "librdkafka that only flushes": partial(with_librdkafka, False),
    "aiokafka": with_aiokafka,
    "boto3": with_boto3,
}

connect = partial(CLIENTS[os.environ["CLIENT"]], **json.loads(os.environ.get("SETTINGS", "{}")))
publish: Publish | None = connect()
database = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)
poll = f"select id from outbox where not is_sent order by id limit {os.environ.get('BATCH', '1')}"
while True:
    time.sleep(0.02)
    for row in database.execute(poll).fetchall():
        try:
            publish = publish or connect()
            publish(str(row[0]))
            print("published", row[0], flush=True)
        except Exception as error:
            print("the publish failed:", repr(error), flush=True)
            if os.environ["ON_FAILURE"] == "exit":
                raise
            if os.environ["ON_FAILURE"] == "reconnect":
                publish = None
            if os.environ["ON_FAILURE"] == "skip":
                continue
            if os.environ["ON_FAILURE"] != "ignore":
                break
        database.execute("update outbox set is_sent = true where id = %s", row)
