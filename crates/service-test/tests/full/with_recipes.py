"""Runs the outbox and inbox recipes of app/recipes, and the example shop's relay, as workers.

- `relay` publishes the outbox to OUTSIDE.
- `consume` hands the rows of the table `message` to the inbox recipe. Like a broker, it leases each for a minute.
- `shop-relay` is the relay of examples/python/solution.py without the shop's server.
"""

import functools
import importlib
import json
import os
import sys
import time
from pathlib import Path
from urllib.request import Request, urlopen

import psycopg

ROOT = Path(__file__).resolve().parents[4]
POLL_SECONDS = 0.05
RECEIVE = """
update message set visible_at = now() + interval '1 minute'
where number = (select number from message where visible_at <= now() order by number limit 1 for update skip locked)
returning number, body"""


def publish(event_id: str, key: str, payload: object, _headers: object) -> None:
    body = json.dumps({"id": event_id, "key": key, "payload": payload}).encode()
    urlopen(Request(os.environ["OUTSIDE"] + "/events", body, {"Content-Type": "application/json"})).close()


def relay() -> None:
    outbox = importlib.import_module("outbox.handler")
    with psycopg.connect(autocommit=True) as conn:
        while True:
            if outbox.relay(conn, 10, publish) == 0:
                time.sleep(POLL_SECONDS)


def acknowledge(conn: psycopg.Connection, number: int) -> None:
    conn.execute("delete from message where number = %s", (number,))


def consume() -> None:
    inbox = importlib.import_module("inbox.handler")
    with psycopg.connect(autocommit=True) as conn:
        while True:
            messages = conn.execute(RECEIVE).fetchall()
            for number, body in messages:
                inbox.handle(conn, body, functools.partial(acknowledge, conn, number))
            if not messages:
                time.sleep(POLL_SECONDS)


def shop_relay() -> None:
    # The module starts a relay of its own if BROKER_URL is set when it is imported.
    solution = importlib.import_module("solution")
    os.environ["BROKER_URL"] = os.environ["OUTSIDE"]
    solution.relay_forever()


sys.path += [str(ROOT / "app/recipes"), str(ROOT / "examples/python")]
{"relay": relay, "consume": consume, "shop-relay": shop_relay}[sys.argv[1]]()
