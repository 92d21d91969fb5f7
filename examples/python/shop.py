"""The shop's handlers. Each works when it runs alone, and each has one bug."""

from database import pool
from outside import charge, publish

Reply = tuple[int, dict[str, str]]


def place_order(order_id: str, product: str) -> Reply:
    """Sells one item, if there is one. Tested by oversell.toml."""
    with pool.connection() as conn, conn.transaction():
        stock = conn.execute("select amount from stock where product = %s", (product,)).fetchone()
        if stock is None or stock[0] < 1:
            return 409, {"error": "sold out"}
        conn.execute("update stock set amount = amount - 1 where product = %s", (product,))
        conn.execute("insert into orders (id, product) values (%s, %s)", (order_id, product))
        return 201, {}


def track_shipment(order_id: str, status: str, version: int) -> Reply:
    """Stores the state that the carrier's webhook reports. Tested by out-of-order.toml.

    An event has the whole state of a shipment. The carrier raises `version` with each change.
    """
    with pool.connection() as conn:
        conn.execute(
            """insert into shipments (order_id, status, version) values (%s, %s, %s)
               on conflict (order_id) do update set status = excluded.status, version = excluded.version""",
            (order_id, status, version),
        )
        return 200, {}


def pay(key: str, amount: int) -> Reply:
    """Charges the customer, unless the request is a retry. Tested by double-charge.toml."""
    with pool.connection() as conn:
        paid = conn.execute("select charge_id from payments where key = %s", (key,)).fetchone()
        if paid is not None:
            return 201, {"chargeId": paid[0]}
        charge_id = charge(amount)
        conn.execute("insert into payments (key, amount, charge_id) values (%s, %s, %s)", (key, amount, charge_id))
        return 201, {"chargeId": charge_id}


def cancel_order(order_id: str) -> Reply:
    """Cancels an order, and publishes an event for the warehouse. Tested by dual-write.toml."""
    with pool.connection() as conn:
        cancelled = conn.execute(
            "update orders set status = 'cancelled' where id = %s and status = 'placed'", (order_id,)
        )
        if cancelled.rowcount == 1:
            publish({"orderId": order_id, "status": "cancelled"})
        return 200, {}
