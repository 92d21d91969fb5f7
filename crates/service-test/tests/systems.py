"""Writes test files for systems of several scripted services, each with a database that has a counter."""

from harness import Table, session
from scripted import COUNTER, Step, one, request, service

OUTBOX = "create table outbox (id serial primary key, aggregatetype text, aggregateid text, payload jsonb);"


def database(name: str, sql: str = COUNTER) -> Table:
    return {"name": name, "sql": sql}


def named(name: str, **variables: object) -> Table:
    return {"name": name, **service(**variables)}


def event(number: int, key: str = "order-1") -> str:
    return f"insert into outbox (aggregatetype, aggregateid, payload) values ('order', '{key}', '{{\"n\": {number}}}')"


def clients(*steps: Step, copies: int = 1, to: str = "orders") -> Table:
    return session(request(*steps) | {"service": to}, name=f"client of {to}", copies=copies)


def system(*sessions: Table, invariant: str | None, **keys: object) -> Table:
    """orders can call billing through BILLING. A single client gets a reader to race with."""
    if [each["copies"] for each in sessions] == [1] and not {"faults", "worker"} & set(keys):
        sessions += (one("select 1", name="reader"),)
    return {
        "database": [database("orders", COUNTER + OUTBOX), database("billing")],
        "service": [named("orders", BILLING="{{service:billing}}"), named("billing")],
        "session": sessions,
        **({"invariant": [{"name": "the rule", "sql": invariant}]} if invariant else {}),
        **keys,
    }


def counts(orders: int, billing: int) -> str:
    return f"select (select n from orders.counter) = {orders} and (select n from billing.counter) = {billing}"
