"""The saga's first step: it reserves the goods, and announces the order."""

import os

from parts import Order, add_event, call, serve, transaction


def place(order: Order) -> int:
    if call(os.environ["STOCK_URL"] + "/reservations", order) != 200:
        return 409
    with transaction() as database:
        inserted = database.execute(
            "insert into purchase (id, quantity, amount) values (%(id)s, %(quantity)s, %(amount)s) on conflict do nothing",
            order,
        )
        if inserted.rowcount:
            add_event(database, "order", order)
    return 201


serve({"/orders": place})
