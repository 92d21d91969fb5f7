"""The saga's last step: it confirms a paid order, or compensates by releasing the goods."""

import os

from parts import Order, call, consume, transaction


def finish(order: Order) -> None:
    if not order["is_paid"]:
        call(os.environ["STOCK_URL"] + "/releases", order)
    with transaction() as database:
        status = "confirmed" if order["is_paid"] else "cancelled"
        database.execute("update purchase set status = %s where id = %s", [status, order["id"]])


consume("orders", "outbox.event.payment", finish)
