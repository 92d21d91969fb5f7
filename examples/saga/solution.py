"""Keeps the stock. The compensation is idempotent too, since a saga may repeat any step."""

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
        released = database.execute(
            "update reservation set is_released = true where id = %(id)s and not is_released", order
        )
        if released.rowcount:
            database.execute("update item set free = free + %(quantity)s", order)
    return 200


serve({"/reservations": reserve, "/releases": release})
