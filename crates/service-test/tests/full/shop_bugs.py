"""The bugs of the dashboard's scenes as small programs, and the pieces that fix them."""

from consumers import AMQP, KAFKA
from harness import Table, python, session
from scripted import (
    Step,
    Steps,
    attempt,
    branch,
    checked_call,
    environment,
    in_redis,
    need,
    one,
    read_committed,
    repeat,
    request,
    scripted,
    send,
    service,
    take_lock,
    transaction,
    worker,
)

SHOP = """
create table stock (id int primary key, amount int, version int default 0, token int default 0);
create table orders (id int primary key, state text default 'placed');
create table order_view (id int primary key, state text, total int, version int);
create table early_event (version int primary key, amount int, factor int);
create table inbox (id int primary key);
create table outbox (id int primary key);
insert into stock values (1, 5);
insert into order_view values (1, 'placed', 0, 1);
"""


def retried(file: Table, fault: str = "lost-response") -> Table:
    """The same test with a client that retries, or with a broker that delivers again."""
    return file | {"faults": [*file.get("faults", []), fault], "preemptions": 1}


def consumer(*handler: Step, broker: dict[str, str] = AMQP, copies: int = 1, **variables: object) -> Table:
    env = environment(HANDLER=handler, **broker, **variables)
    return {"name": "consumer", "command": python("python/steps_consumer.py"), "copies": copies, "env": env}


# Concurrent writes. The order's id is the idempotency key, so a retry adds no second bug.

READ_STOCK = "select amount, version from stock where id = 1"
WRITE_STOCK = "update stock set amount = %(amount)s - 1, version = version + 1 where id = 1"
IS_NEW_ORDER = need("insert into orders values (%(order)s) on conflict do nothing returning id", status=200)
STOCK_ADDS_UP = "select amount = 5 - (select count(*) from orders where state <> 'cancelled') from stock"
UNPROTECTED: Steps = [READ_STOCK, *transaction(IS_NEW_ORDER, WRITE_STOCK)]
OPTIMISTIC = attempt(
    9, READ_STOCK, *transaction(IS_NEW_ORDER, need(f"{WRITE_STOCK} and version = %(version)s returning id"))
)
UNLOCKED = transaction(IS_NEW_ORDER, READ_STOCK, WRITE_STOCK)
LOCKED = transaction(IS_NEW_ORDER, f"{READ_STOCK} for update", WRITE_STOCK)
FENCED: Steps = [
    "update stock set token = token + 1 where id = 1 returning token",
    READ_STOCK,
    *transaction(IS_NEW_ORDER, need(f"{WRITE_STOCK} and token = %(token)s returning id")),
]


def buyers(*steps: Step, **keys: object) -> Table:
    both = [one(*steps, name=name, values={"order": order}) for order, name in enumerate(["ann", "bob"], 1)]
    return scripted(*both, sql=SHOP, invariant=STOCK_ADDS_UP, **keys)


def under_lease(*steps: Step) -> Table:
    locked = [take_lock("product", tries=1, milliseconds=30_000), attempt(1, *steps), in_redis("DEL product")]
    return buyers(*locked, faults=["expire"]) | {"service": service(REDIS_URL="{{redis_url}}")}


# Compensation

TAKE_UNIT = "update stock set amount = amount - 1 where id = 1"
RETURN_UNIT = "update stock set amount = amount + 1 where id = 1"
CANCEL = "update orders set state = 'cancelled' where id = %(order)s and state = 'placed' returning id"
IS_NEW_EVENT = "insert into inbox values (%(order)s) on conflict do nothing returning id"
COMPENSATE = transaction(branch(CANCEL, then=[RETURN_UNIT]))
RESERVE = transaction(branch(IS_NEW_ORDER["sql"], then=[TAKE_UNIT]))
PAY = attempt(1, checked_call("/payments"), "update orders set state = 'paid' where id = %(order)s")


def declined(*on_decline: Step, by_consumer: bool = False) -> Table:
    """An order takes a unit, and then its payment is declined, in the request or in a consumer."""
    rest = [send("events")] if by_consumer else [PAY, *on_decline]
    stub = {"path": "/payments", "status": 402, "json": {}}
    buyer = one(*RESERVE, *rest, values={"order": 1})
    file = scripted(buyer, sql=SHOP, invariant=STOCK_ADDS_UP, stub=[stub], faults=[])
    return file | ({"service": service(**AMQP), "worker": [consumer(PAY, *on_decline)]} if by_consumer else {})


def cancellation(*handler: Step) -> Table:
    """The consumer of "cancelled" returns the unit, and may crash."""
    sql = f"{SHOP} insert into orders values (1, 'cancelled'); {TAKE_UNIT}"
    event = {"queue": "events", "json": {"order": 1}}
    return scripted(sql=sql, invariant=STOCK_ADDS_UP, worker=[consumer(*handler)], message=[event], faults=["crash"])


# Order of messages

EVENTS = [
    {"version": 2, "state": "paid", "amount": 5, "factor": 1},
    {"version": 3, "state": "shipped", "amount": 1, "factor": 2},
]
SET_STATE = "update order_view set state = %(state)s, version = %(version)s where id = 1"
CHANGE_TOTAL = "update order_view set total = total * %(factor)s + %(amount)s, version = %(version)s where id = 1"
IF_NEWER = " and version < %(version)s"
IS_SHIPPED = "select state = 'shipped' from order_view"
HAS_BOTH_CHANGES = "select total = 11 from order_view"
NEXT_CHANGE = "delete from early_event where version = (select version + 1 from order_view) returning *"
LOCK_VIEW = "select version as seen, total from order_view where id = 1 for update"
IS_NEWER = "select where %(seen)s < %(version)s"
BUFFER = read_committed(
    LOCK_VIEW,
    branch(
        IS_NEWER, then=["insert into early_event values (%(version)s, %(amount)s, %(factor)s) on conflict do nothing"]
    ),
    repeat(len(EVENTS), branch(NEXT_CHANGE, then=[CHANGE_TOTAL])),
)


def by_webhook(invariant: str, *handler: Step, deliveries: int = 1) -> Table:
    hooks = [request(*handler, values=event) | {"name": event["state"], "deliveries": deliveries} for event in EVENTS]
    return scripted(sql=SHOP, invariant=invariant, service=service(), message=hooks)


def by_queue(invariant: str, *handler: Step) -> Table:
    messages = [{"queue": "events", "json": event} for event in EVENTS]
    return scripted(sql=SHOP, invariant=invariant, worker=[consumer(*handler, copies=2)], message=messages, faults=[])


def by_topic(routes: list[Table], invariant: str, *handler: Step, copies: int = 1) -> Table:
    """`routes` has the key or the partition of each event."""
    routed = zip(EVENTS, routes, strict=True)
    messages = [{"topic": "events", "json": event, "deliveries": 1, **route} for event, route in routed]
    workers = [consumer(*handler, broker=KAFKA, copies=copies)]
    topic = {"name": "events", "partitions": 2}
    return scripted(sql=SHOP, invariant=invariant, worker=workers, message=messages, topic=[topic], faults=[])


def poisoned(broker: dict[str, str], poison: str = '{"order": null}', **variables: object) -> Table:
    """No attempt can handle the first message, and a healthy one waits behind it."""
    place = {"topic" if broker == KAFKA else "queue": "events"}
    messages = [place | {"body": body, "deliveries": 1} for body in (poison, '{"order": 2}')]
    workers = [consumer(IS_NEW_ORDER["sql"], broker=broker, copies=1, **variables)]
    is_handled = "select count(*) = 1 from orders"
    return scripted(sql=SHOP, invariant=is_handled, worker=workers, message=messages, faults=["crash"], preemptions=1)


# Afterwards

PLACE_ORDER = transaction(IS_NEW_ORDER, "insert into outbox values (%(order)s)")
PROJECT = "insert into order_view values (%(order)s, 'placed', 0, 1) on conflict do nothing"
IN_VIEW = "select state from order_view where id = 2 and version >= 1"


def read_back(*read: Step, by_broker: bool = False) -> Table:
    """A buyer orders, and reads the order at once. A worker fills the view."""
    write = [*PLACE_ORDER, send("events")] if by_broker else PLACE_ORDER
    buyer = session(request(*write, values={"order": 2}), request(*read), copies=1)
    poller = worker(transaction(need('delete from outbox returning id as "order"'), PROJECT))
    is_found = "select bool_and(status <> 404) from interleave.responses"
    file = scripted(buyer, sql=SHOP, invariant=is_found, worker=[poller], allow_status=[503], faults=[])
    return file | ({"service": service(**AMQP), "worker": [consumer(PROJECT)]} if by_broker else {})
