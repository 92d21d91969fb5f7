"""Keeps the stock. It has a bug, which declined.toml finds."""

from parts import Order, serve, transaction


def reserve(order: Order) -> int:
    with transaction() as database:
        if not database.execute("insert into reservation values (%(id)s) on conflict do nothing", order).rowcount:
            return 200
        if database.execute("update item set free = free - %(quantity)s where free >= %(quantity)s", order).rowcount:
            return 200
        database.rollback()
        return 409


def release(order: Order) -> int:
    with transaction() as database:
        database.execute("update reservation set is_released = true where id = %(id)s", order)
        database.execute("update item set free = free + %(quantity)s", order)
    return 200


serve({"/reservations": reserve, "/releases": release})
