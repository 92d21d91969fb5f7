"""A consumer with pika.

SCHEME changes that of its URL, TRANSACTIONAL selects AMQP's transactions, and SINGLE asks for a single active consumer.
"""

import json
import os
import time

import pika
from pika.adapters.blocking_connection import BlockingChannel
from pika.spec import Basic
from wallet import ACK, connect, handle

database = connect()


def on_message(channel: BlockingChannel, method: Basic.Deliver, _: object, body: bytes) -> None:
    if ACK == "first":
        channel.basic_ack(method.delivery_tag)
    credit = json.loads(body)
    if ACK == "if new" and database.execute("select from inbox where id = %(id)s", credit).rowcount:
        return
    handle(database, credit)
    if ACK == "late":
        time.sleep(5)
    if ACK in ("last", "if new", "late"):
        channel.basic_ack(method.delivery_tag)


url = os.environ["AMQP_URL"].replace("amqp", os.environ.get("SCHEME", "amqp"), 1)
channel = pika.BlockingConnection(pika.URLParameters(url)).channel()
if "TRANSACTIONAL" in os.environ:
    channel.tx_select()
arguments = {}
if "SINGLE" in os.environ:
    channel.basic_qos(prefetch_count=1)
    arguments["x-single-active-consumer"] = True
channel.queue_declare("credits", durable=True, arguments=arguments)
channel.basic_consume("credits", on_message, auto_ack=ACK == "auto")
channel.start_consuming()
