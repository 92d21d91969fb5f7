"""A consumer of the queue QUEUE with boto3. With BATCH it uses the batch calls, and announces each credit."""

import json
import os

import boto3
from wallet import ACK, connect, handle

os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
ENDPOINT = os.environ["SQS_URL"].replace("http", os.environ.get("SCHEME", "http"), 1)

database = connect()
sqs = boto3.client(
    "sqs", endpoint_url=ENDPOINT, region_name="us-east-1", aws_access_key_id="dummy", aws_secret_access_key="dummy"
)
queue = sqs.get_queue_url(QueueName=os.environ.get("QUEUE", "credits"))["QueueUrl"]
if receives := os.environ.get("RECEIVES_MAX"):
    sqs.create_queue(QueueName="dead")
    policy = {"deadLetterTargetArn": "arn:aws:sqs:us-east-1:000000000000:dead", "maxReceiveCount": receives}
    sqs.set_queue_attributes(QueueUrl=queue, Attributes={"RedrivePolicy": json.dumps(policy)})


def consume_one() -> None:
    for message in sqs.receive_message(QueueUrl=queue, WaitTimeSeconds=20).get("Messages", []):
        if ACK == "first":
            sqs.delete_message(QueueUrl=queue, ReceiptHandle=message["ReceiptHandle"])
        handle(database, json.loads(message["Body"]))
        if "REDRIVE" in os.environ:
            sqs.start_message_move_task(SourceArn="arn:aws:sqs:us-east-1:000000000000:dead")
        if ACK == "last" and json.loads(message["Body"])["id"] != os.environ.get("FAILS_ON"):
            sqs.delete_message(QueueUrl=queue, ReceiptHandle=message["ReceiptHandle"])


def consume_batch() -> None:
    messages = sqs.receive_message(QueueUrl=queue, WaitTimeSeconds=20, MaxNumberOfMessages=10).get("Messages", [])
    if not messages:
        return
    for message in messages:
        handle(database, json.loads(message["Body"]))
    events = [
        {"Id": f"{reader}-{message['MessageId']}", "MessageBody": message["Body"]}
        for message in messages
        for reader in ("mail", "audit")
    ]
    sent = sqs.send_message_batch(QueueUrl=f"{ENDPOINT}/000000000000/credited", Entries=events)
    assert len(sent["Successful"]) == len(events)
    receipts = [{"Id": message["MessageId"], "ReceiptHandle": message["ReceiptHandle"]} for message in messages]
    deleted = sqs.delete_message_batch(QueueUrl=queue, Entries=receipts)
    assert len(deleted["Successful"]) == len(receipts)


while True:
    if "BATCH" in os.environ:
        consume_batch()
    else:
        consume_one()
