"""A relay that publishes to an exchange without bindings. With MANDATORY, it parks the event that comes back."""

import os
import time

import pika
import psycopg

database = psycopg.connect(autocommit=True)
channel = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])).channel()
channel.exchange_declare("shop", "topic")
channel.confirm_delivery()

while True:
    for (event,) in database.execute("select id from outbox where state = 'new'").fetchall():
        try:
            channel.basic_publish("shop", "refunds", str(event), mandatory="MANDATORY" in os.environ)
            state = "sent"
        except pika.exceptions.UnroutableError:
            state = "parked"
        database.execute("update outbox set state = %s where id = %s", [state, event])
    time.sleep(0.02)
