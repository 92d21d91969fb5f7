"""A consumer of a quorum queue that fails, and requeues with REQUEUE, which is "nack" or "reject".

UNTIL says when the wallet is credited after all: at the "second delivery", when the "header" has counted two failures,
or when the delivery "limit" has made the message a dead letter.
"""

import json
import os

import pika
from pika.adapters.blocking_connection import BlockingChannel
from pika.spec import Basic, BasicProperties
from wallet import connect, handle

UNTIL = os.environ["UNTIL"]
database = connect()


def on_message(channel: BlockingChannel, method: Basic.Deliver, properties: BasicProperties, body: bytes) -> None:
    is_due = {
        "second delivery": method.redelivered,
        "header": (properties.headers or {}).get("x-delivery-count", 0) >= 2,
        "limit": method.routing_key == "dead",
    }
    if is_due[UNTIL]:
        handle(database, json.loads(body))
        channel.basic_ack(method.delivery_tag)
    elif os.environ["REQUEUE"] == "nack":
        channel.basic_nack(method.delivery_tag, requeue=True)
    else:
        channel.basic_reject(method.delivery_tag, requeue=True)


limit = {"x-delivery-limit": 2, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
arguments = {"x-queue-type": "quorum"} | (limit if UNTIL == "limit" else {})
channel = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])).channel()
channel.queue_declare("credits", durable=True, arguments=arguments)
channel.queue_declare("dead", durable=True)
channel.basic_consume("credits", on_message)
channel.basic_consume("dead", on_message)
channel.start_consuming()
