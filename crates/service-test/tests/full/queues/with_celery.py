"""A service, and with arguments its Celery worker, which pays each order once it is committed."""

import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg
from celery import Celery

app = Celery("shop", broker=os.environ["REDIS_URL"])


@app.task(name="pay", acks_late=True)
def pay() -> None:
    with psycopg.connect(autocommit=True) as database:
        if database.execute("select from inbox where id = 'order'").rowcount:
            database.execute("insert into note default values")


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        with psycopg.connect() as database:
            database.execute("insert into inbox values ('order') on conflict do nothing")
            if self.path == "/early":
                pay.delay()
        if self.path == "/late":
            pay.delay()
        self.send_response(200)
        self.end_headers()


if sys.argv[1:]:
    app.worker_main(sys.argv[1:])
else:
    ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
