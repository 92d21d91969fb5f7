"""Copies customers and invoices from two quorum queues, and requeues an invoice that comes before its customer.

COUNTS says where it counts the failures: in the "header" or in a "table". After ATTEMPTS failures, it does what THEN
says: "park" the invoice until its customer comes, or "reject" it. It also parks the messages of the queue `dead`.
The queue of invoices is declared with the JSON in ARGUMENTS.
"""

import json
import os

import pika
import psycopg
from pika.adapters.blocking_connection import BlockingChannel
from pika.spec import Basic, BasicProperties

ATTEMPTS = float(os.environ.get("ATTEMPTS", "inf"))
database = psycopg.connect(autocommit=True)


def store(table: str) -> None:
    """Adds the customer or the parked invoice, and applies the invoice if both are there."""
    database.execute(f"""select pg_advisory_xact_lock(1);
        insert into {table} values (1);
        insert into invoice select id from parked join customer using (id)""")


def count_failure(properties: BasicProperties) -> int:
    if os.environ.get("COUNTS") == "table":
        [(failures,)] = database.execute("update attempt set failures = failures + 1 returning failures")
        return failures
    return (properties.headers or {}).get("x-delivery-count", 0) + 1


def on_invoice(channel: BlockingChannel, method: Basic.Deliver, properties: BasicProperties, _body: bytes) -> None:
    if database.execute("insert into invoice select id from customer").rowcount == 0:
        tries_again = count_failure(properties) < ATTEMPTS
        if tries_again or os.environ["THEN"] == "reject":
            channel.basic_reject(method.delivery_tag, requeue=tries_again)
            return
        store("parked")
    channel.basic_ack(method.delivery_tag)


def on_other(channel: BlockingChannel, method: Basic.Deliver, _properties: BasicProperties, _body: bytes) -> None:
    store("parked" if method.routing_key == "dead" else "customer")
    channel.basic_ack(method.delivery_tag)


channel = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])).channel()
for queue in ("invoices", "customers", "dead"):
    own = json.loads(os.environ.get("ARGUMENTS", "{}")) if queue == "invoices" else {}
    channel.queue_declare(queue, durable=True, arguments={"x-queue-type": "quorum"} | own)
    channel.basic_consume(queue, on_invoice if queue == "invoices" else on_other)
channel.start_consuming()
