"""Lets frontrun search for the oversell of the Python shop, and prints whether it found it, and after how many runs."""

import json
import os
import sys
from functools import partial
from types import SimpleNamespace

import frontrun
import psycopg


def connect() -> psycopg.Connection:
    return psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)


# frontrun must see each connection being opened by one of its workers, so the shop gets no pool.
sys.modules["database"] = SimpleNamespace(pool=SimpleNamespace(connection=connect))
place_order = __import__("shop").place_order


def reset() -> None:
    with connect() as conn:
        conn.execute("delete from orders; delete from stock; insert into stock values ('lamp', 1)")


def buy(order_id: str, _state: None) -> None:
    place_order(order_id, "lamp")


def is_not_oversold(_state: None) -> bool:
    with connect() as conn:
        return conn.execute("select count(*) <= 1 from orders").fetchone() == (True,)


# It replays a finding once, as we do.
result = frontrun.explore(
    setup=reset,
    workers=[partial(buy, "order-0"), partial(buy, "order-1")],
    invariant=is_not_oversold,
    reproduce_on_failure=1,
    total_timeout=20,
    warn_nondeterministic_sql=False,  # The orders have explicit IDs.
)
print(json.dumps({"found": result.property_holds is False, "runs": result.num_explored}))
