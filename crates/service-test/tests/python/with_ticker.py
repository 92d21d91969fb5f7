"""Publishes ticks as Celery beat does. With TASK, runs its statements at each tick, until one changes no row."""

import importlib
import os

import psycopg

pika = importlib.import_module("pika")
connection = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"]))
channel = connection.channel()
channel.queue_declare("ticks")
while "TASK" not in os.environ:
    channel.basic_publish("", "ticks", "tick")
    connection.sleep(0.3)

database = psycopg.connect(autocommit=True)
for tick, _, _ in channel.consume("ticks"):
    for statement in os.environ["TASK"].splitlines():
        if not database.execute(statement.encode()).rowcount:
            break
    channel.basic_ack(tick.delivery_tag)
