"""A worker that the search cannot schedule, since it polls a list in Redis on a timer. `set-up` queues two deposits.

HANDLER says how it applies them:

- races: it reads the balance, and writes the sum.
- locks: the same under a lock.
- reconciles: it races, and every minute it sets the balance to the sum of the deposits that are done.
- reconciles later: the same, but not at its start.
- leases: it takes deposits from their table, with a lease of 1.5 s, and adds each in one statement.
"""

import os
import sys
import time

import psycopg
import redis

HANDLER = os.environ["HANDLER"]
READ = (
    "select balance from account for update"
    if HANDLER == "locks"
    else "select balance from account"
)
RECONCILE = "update account set balance = (select sum(amount) from deposit) where (select bool_and(is_done) from deposit)"
CLAIM = """update deposit set leased_until = now() + interval '1.5 s' where amount = (
    select amount from deposit where not is_done and (leased_until is null or leased_until < now())
    limit 1 for update skip locked
) returning amount"""
FINISH = "update deposit set is_done = true where amount = %s"

queue = redis.Redis.from_url(os.environ["REDIS_URL"])


def poll(conn: psycopg.Connection) -> None:
    queued = queue.rpop("deposits")
    if HANDLER == "leases":
        for (amount,) in conn.execute(CLAIM).fetchall():
            conn.execute("update account set balance = balance + %s", (amount,))
            conn.execute(FINISH, (amount,))
    elif queued:
        with conn.transaction():
            [(balance,)] = conn.execute(READ).fetchall()
            conn.execute("update account set balance = %s", (balance + int(queued),))
            conn.execute(FINISH, (int(queued),))


def work() -> None:
    next_reconciliation = time.monotonic() + (60 if HANDLER == "reconciles later" else 0)
    with psycopg.connect(autocommit=True) as conn:
        while True:
            if HANDLER.startswith("reconciles") and time.monotonic() >= next_reconciliation:
                conn.execute(RECONCILE)
                next_reconciliation += 60
            poll(conn)
            time.sleep(0.1)


if sys.argv[1] == "set-up":
    queue.lpush("deposits", 10, 20)
else:
    work()
