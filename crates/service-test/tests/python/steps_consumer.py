"""A consumer of `events`, on Kafka, SQS or RabbitMQ, that runs the steps in HANDLER with the values of each message.

A message whose steps fail comes again, or with EXITS ends the process. After ATTEMPTS failures it goes to `dead`, or
is dropped on SQS.
"""

import importlib
import json
import os
from collections import Counter

import psycopg
import steps

failures: Counter[bytes] = Counter()


def handle(body: bytes) -> str:
    """Returns what becomes of the message: `done`, `again` or `dead`."""
    try:
        steps.run(steps.steps_in("HANDLER"), json.loads(body))
    except (steps.Stopped, psycopg.Error, ValueError) as error:
        if "EXITS" in os.environ:
            raise
        print("the handler failed:", error, flush=True)
        failures[body] += 1
        if str(failures[body]) != os.environ.get("ATTEMPTS"):
            return "again"
        del failures[body]
        return "dead"
    return "done"


def consume_queue(url: str) -> None:
    pika = importlib.import_module("pika")
    channel = pika.BlockingConnection(pika.URLParameters(url)).channel()
    channel.queue_declare("dead")
    channel.queue_declare("events", arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"})
    channel.basic_qos(prefetch_count=1)
    for method, _, body in channel.consume("events"):
        fate = handle(body)
        if fate == "done":
            channel.basic_ack(method.delivery_tag)
        else:
            channel.basic_reject(method.delivery_tag, requeue=fate == "again")


def consume_topic(brokers: str) -> None:
    kafka = importlib.import_module("confluent_kafka")
    common = {"bootstrap.servers": brokers}
    producer = kafka.Producer(common) if "ATTEMPTS" in os.environ else None
    consumer = kafka.Consumer(common | {"group.id": "view", "enable.auto.commit": False})
    consumer.subscribe(["events"])
    while True:
        message = consumer.poll(1.0)
        if message is None or message.error():
            continue
        fate = handle(message.value())
        if fate == "again":
            consumer.seek(kafka.TopicPartition("events", message.partition(), message.offset()))
            continue
        if fate == "dead" and producer:
            producer.produce("dead", message.value())
            producer.flush()
        consumer.commit(message, asynchronous=False)


def consume_sqs(endpoint: str) -> None:
    sqs, queue = importlib.import_module("boto3").client("sqs"), f"{endpoint}/000000000000/events"
    while True:
        for message in sqs.receive_message(QueueUrl=queue, WaitTimeSeconds=20).get("Messages", []):
            if handle(message["Body"].encode()) != "again":
                sqs.delete_message(QueueUrl=queue, ReceiptHandle=message["ReceiptHandle"])


steps.run(["select"], {})
if "KAFKA_BROKERS" in os.environ:
    consume_topic(os.environ["KAFKA_BROKERS"])
elif "SQS_URL" in os.environ:
    consume_sqs(os.environ["SQS_URL"])
else:
    consume_queue(os.environ["AMQP_URL"])
