"""The shop's handlers with their bugs fixed. Each names its recipe in app/recipes."""

import hashlib
import logging
import os
import threading
import time

from database import pool
from outside import charge, publish
from psycopg.types.json import Jsonb
from shop import Reply

log = logging.getLogger(__name__)


def place_order(order_id: str, product: str) -> Reply:
    """Recipe: row-locks."""
    with pool.connection() as conn, conn.transaction():
        # A second buyer waits here, and then reads what the first one left.
        stock = conn.execute("select amount from stock where product = %s for no key update", (product,)).fetchone()
        if stock is None or stock[0] < 1:
            return 409, {"error": "sold out"}
        conn.execute("update stock set amount = amount - 1 where product = %s", (product,))
        conn.execute("insert into orders (id, product) values (%s, %s)", (order_id, product))
        return 201, {}


def track_shipment(order_id: str, status: str, version: int) -> Reply:
    """Recipe: version-check."""
    with pool.connection() as conn:
        # One statement checks and writes, so no other delivery can come between.
        conn.execute(
            """insert into shipments (order_id, status, version) values (%s, %s, %s)
               on conflict (order_id) do update set status = excluded.status, version = excluded.version
               where shipments.version < excluded.version""",
            (order_id, status, version),
        )
        return 200, {}


def pay(key: str, amount: int) -> Reply:
    """Recipe: idempotency-keys."""
    fingerprint = hashlib.sha256(f"POST /payments {amount}".encode()).hexdigest()
    with pool.connection() as conn:
        # Claim a new key, or take over the same request from an attempt that died.
        claim = conn.execute(
            """insert into idempotency_keys as held (key, fingerprint, locked_until)
               values (%s, %s, now() + interval '30 seconds')
               on conflict (key) do update set locked_until = excluded.locked_until
               where held.response is null and held.locked_until <= now() and held.fingerprint = excluded.fingerprint
               returning provider_key""",
            (key, fingerprint),
        ).fetchone()

        if claim is not None:
            # Every attempt sends the same key, so a takeover does not charge again.
            charge_id = charge(amount, str(claim[0]))
            with conn.transaction():
                # A slow attempt and its successor can both get here. The first one wins.
                finished = conn.execute(
                    "update idempotency_keys set response = %s where key = %s and response is null",
                    (Jsonb({"chargeId": charge_id}), key),
                )
                if finished.rowcount == 1:
                    conn.execute(
                        "insert into payments (key, amount, charge_id) values (%s, %s, %s)", (key, amount, charge_id)
                    )

        stored = conn.execute("select fingerprint, response from idempotency_keys where key = %s", (key,)).fetchone()
    if stored is None or stored[0] != fingerprint:
        return 422, {"error": "the key belongs to another request"}
    if stored[1] is None:
        return 409, {"error": "in progress; try again later"}
    return 201, stored[1]


def cancel_order(order_id: str) -> Reply:
    """Recipe: outbox. The change and its event commit together."""
    with pool.connection() as conn, conn.transaction():
        cancelled = conn.execute(
            "update orders set status = 'cancelled' where id = %s and status = 'placed'", (order_id,)
        )
        if cancelled.rowcount == 1:
            event = {"orderId": order_id, "status": "cancelled"}
            conn.execute("insert into outbox (payload) values (%s)", (Jsonb(event),))
        return 200, {}


def relay() -> bool:
    """Publishes one event, if there is one. Each order has only one, so relays may overtake each other."""
    with pool.connection() as conn, conn.transaction():
        event = conn.execute(
            """delete from outbox where id = (select id from outbox order by id limit 1 for update skip locked)
               returning payload"""
        ).fetchone()
        # A crash or an error rolls the delete back, and the event is sent again.
        if event is not None:
            publish(event[0])
        return event is not None


def relay_forever() -> None:
    while True:
        try:
            if relay():
                continue
        except Exception:
            log.exception("the relay failed")
        time.sleep(int(os.environ.get("RELAY_INTERVAL_MS", "1000")) / 1000)


if "BROKER_URL" in os.environ:
    threading.Thread(target=relay_forever, daemon=True).start()
