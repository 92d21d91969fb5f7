"""A consumer that takes batches, with kafka-python or boto3.

With ACK=each it acknowledges after each message, but for the whole batch.
"""

import json
import os
from collections.abc import Callable
from functools import partial

from wallet import ACK, connect, handle

database = connect()


def work(bodies: list[str], acknowledge: Callable[[], object]) -> None:
    for count, body in enumerate(bodies, 1):
        handle(database, json.loads(body))
        if ACK == "each" or count == len(bodies):
            acknowledge()


def consume_kafka() -> None:
    from kafka import KafkaConsumer

    brokers = os.environ["KAFKA_BROKERS"]
    consumer = KafkaConsumer("credits", bootstrap_servers=brokers, group_id="billing", enable_auto_commit=False)
    while True:
        work([record.value for records in consumer.poll(1000).values() for record in records], consumer.commit)


def consume_sqs() -> None:
    import boto3

    sqs = boto3.client("sqs", endpoint_url=os.environ["SQS_URL"], region_name="us-east-1")
    queue = sqs.get_queue_url(QueueName="credits")["QueueUrl"]
    while True:
        messages = sqs.receive_message(QueueUrl=queue, WaitTimeSeconds=20, MaxNumberOfMessages=10).get("Messages", [])
        receipts = [{"Id": message["MessageId"], "ReceiptHandle": message["ReceiptHandle"]} for message in messages]
        delete = partial(sqs.delete_message_batch, QueueUrl=queue, Entries=receipts)
        work([message["Body"] for message in messages], delete)


if "SQS_URL" in os.environ:
    consume_sqs()
else:
    consume_kafka()
