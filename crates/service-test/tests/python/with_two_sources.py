"""Copies customers and their invoices from two queues or topics, at the broker whose address it is given.

An invoice that comes before its customer is skipped. With RETRIES, it comes again. In SQS, a process reads one QUEUE.
In RabbitMQ, the queues are declared with the JSON in ARGUMENTS.
"""

import importlib
import json
import os
import time

import psycopg

INSERTS = {"customers": "insert into customer values (%(id)s)", "invoices": "insert into invoice values (%(id)s)"}
RETRY_PAUSE_SECONDS = 0.01

database = psycopg.connect(autocommit=True)


def handle(source: str, body: str | bytes) -> bool:
    """Tells whether the message is finished."""
    try:
        database.execute(INSERTS[source], json.loads(body))
    except psycopg.errors.ForeignKeyViolation:
        time.sleep(RETRY_PAUSE_SECONDS)
        return "RETRIES" not in os.environ
    return True


def consume_rabbitmq() -> None:
    pika = importlib.import_module("pika")
    channel = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])).channel()

    def on_message(_channel: object, method: pika.spec.Basic.Deliver, _properties: object, body: bytes) -> None:
        if handle(method.routing_key, body):
            channel.basic_ack(method.delivery_tag)
        else:
            channel.basic_reject(method.delivery_tag, requeue=True)

    for queue in INSERTS:
        channel.queue_declare(queue, durable=True, arguments=json.loads(os.environ.get("ARGUMENTS", "{}")))
        channel.basic_consume(queue, on_message)
    channel.start_consuming()


def consume_kafka() -> None:
    kafka = importlib.import_module("confluent_kafka")
    consumer = kafka.Consumer(
        {"bootstrap.servers": os.environ["KAFKA_BROKERS"], "group.id": "sink", "enable.auto.commit": False}
    )
    consumer.subscribe(list(INSERTS))
    while True:
        record = consumer.poll(0.1)
        if record is None or record.error():
            continue
        if handle(record.topic(), record.value()):
            consumer.commit(record, asynchronous=False)
        else:
            consumer.seek(kafka.TopicPartition(record.topic(), record.partition(), record.offset()))


def consume_sqs(queue: str) -> None:
    os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
    sqs = importlib.import_module("boto3").client("sqs", endpoint_url=os.environ["SQS_URL"], region_name="us-east-1")
    url = sqs.get_queue_url(QueueName=queue)["QueueUrl"]
    while True:
        for message in sqs.receive_message(QueueUrl=url, WaitTimeSeconds=20).get("Messages", []):
            if handle(queue, message["Body"]):
                sqs.delete_message(QueueUrl=url, ReceiptHandle=message["ReceiptHandle"])


if "QUEUE" in os.environ:
    consume_sqs(os.environ["QUEUE"])
elif "KAFKA_BROKERS" in os.environ:
    consume_kafka()
else:
    consume_rabbitmq()
