"""The saga's second step: it charges the customer once for each order, or declines."""

from parts import Order, add_event, consume, transaction


def charge(order: Order) -> None:
    with transaction() as database:
        if not database.execute("insert into inbox values (%(id)s) on conflict do nothing", order).rowcount:
            return
        charged = database.execute(
            "update account set balance = balance - %(amount)s where customer = %(customer)s and balance >= %(amount)s",
            order,
        )
        add_event(database, "payment", order | {"is_paid": charged.rowcount == 1})


consume("billing", "outbox.event.order", charge)
