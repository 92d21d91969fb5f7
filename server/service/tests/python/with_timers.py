"""A worker that the search cannot schedule: it polls a list in Redis on a timer. `set-up` queues two deposits.

Its handler reads the balance and writes the sum, under a lock if LOCKS is set.
"""

import os
import sys
import time

import psycopg
import redis

READ = (
    "select balance from account for update"
    if os.environ.get("LOCKS")
    else "select balance from account"
)

queue = redis.Redis.from_url(os.environ["REDIS_URL"])


def work() -> None:
    with psycopg.connect(autocommit=True) as conn:
        while True:
            if amount := queue.rpop("deposits"):
                with conn.transaction():
                    [(balance,)] = conn.execute(READ).fetchall()
                    conn.execute(
                        "update account set balance = %s", (balance + int(amount),)
                    )
            time.sleep(0.1)


if sys.argv[1] == "set-up":
    queue.lpush("deposits", 10, 20)
else:
    work()
