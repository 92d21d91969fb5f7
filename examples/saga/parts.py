"""What the four programs share: HTTP, transactions, the outbox and Kafka. It has no bugs to fix."""

import json
import os
import urllib.error
import urllib.request
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import psycopg
from kafka import KafkaConsumer  # type: ignore[import-untyped]

Order = dict[str, Any]
Database = psycopg.Connection[tuple[Any, ...]]
CALL_ATTEMPTS = 3


def transaction() -> Database:
    """Use it with `with`, which commits."""
    return psycopg.connect(os.environ["DATABASE_URL"])


def add_event(database: Database, kind: str, order: Order) -> None:
    """Change data capture publishes the row to `outbox.event.KIND`."""
    database.execute(
        "insert into outbox (aggregatetype, aggregateid, payload) values (%s, %s, %s)",
        [kind, order["id"], json.dumps(order)],
    )


def call(url: str, order: Order) -> int:
    """Sends the request again if no answer comes, and returns the status."""
    for _ in range(CALL_ATTEMPTS):
        try:
            with urllib.request.urlopen(url, json.dumps(order).encode()) as response:
                return int(response.status)
        except urllib.error.HTTPError as refusal:
            return refusal.code
        except OSError as error:
            print(f"no answer from {url}: {error}")
    raise ConnectionError(f"{url} does not answer")


def serve(routes: dict[str, Callable[[Order], int]]) -> None:
    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            order = json.loads(self.rfile.read(int(self.headers["content-length"])))
            self.send_response(routes[self.path](order) if self.path in routes else 404)
            self.send_header("content-length", "0")
            self.end_headers()

    ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()


def consume(group: str, topic: str, handle: Callable[[Order], None]) -> None:
    """Commits each offset after its message is handled, so a message may come twice but is never lost."""
    consumer = KafkaConsumer(
        topic,
        bootstrap_servers=os.environ["KAFKA_BROKERS"],
        group_id=group,
        auto_offset_reset="earliest",
        enable_auto_commit=False,
        max_poll_records=1,
    )
    for message in consumer:
        handle(json.loads(message.value))
        consumer.commit()
