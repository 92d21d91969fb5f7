"""A Celery worker on RabbitMQ. The argument `send` sends it one task, and `service` starts a service that does."""

import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import psycopg
from celery import Celery
from wallet import ACK, connect, handle

CREDIT = {"id": "m1", "amount": 1}
app = Celery("billing", broker=os.environ["AMQP_URL"])


@app.task(name="credit", acks_late=ACK == "last")
def credit(message: dict[str, Any]) -> None:
    with connect() as database:
        handle(database, message)


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        with psycopg.connect() as database:
            database.execute("insert into payment values ('m1') on conflict do nothing")
            if self.path == "/early":
                credit.delay(CREDIT)
        if self.path == "/late":
            credit.delay(CREDIT)
        self.send_response(200)
        self.end_headers()


if sys.argv[1] == "send":
    credit.delay(CREDIT)
elif sys.argv[1] == "service":
    ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
else:
    app.worker_main(sys.argv[1:])
