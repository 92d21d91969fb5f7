"""A consumer of SQS that polls on while a thread handles the message, and deletes it 5 s after the work."""

import json
import os
import threading
import time

import boto3
from wallet import connect, handle

os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
QUEUE = f"{os.environ['SQS_URL']}/000000000000/credits"

database = connect()
sqs = boto3.client("sqs", endpoint_url=os.environ["SQS_URL"], region_name="us-east-1")


def work(message: dict[str, str]) -> None:
    handle(database, json.loads(message["Body"]))
    time.sleep(5)
    sqs.delete_message(QueueUrl=QUEUE, ReceiptHandle=message["ReceiptHandle"])


while True:
    for received in sqs.receive_message(QueueUrl=QUEUE, WaitTimeSeconds=20).get("Messages", []):
        threading.Thread(target=work, args=[received]).start()
