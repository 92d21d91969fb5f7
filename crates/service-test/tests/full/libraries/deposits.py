"""Applies a deposit to the account. ../test_sampled_libraries.py has the variables."""

import os

import psycopg

BUG = os.environ.get("BUG")
CLAIM = "update deposit set is_applied = true where id = %s and not is_applied returning amount"
READ = "select amount from deposit where id = %s"


def apply_deposit(deposit: int) -> None:
    with psycopg.connect() as conn:
        for (amount,) in conn.execute(
            READ if BUG == "repeats" else CLAIM, (deposit,)
        ).fetchall():
            if BUG == "races":
                [(balance,)] = conn.execute("select balance from account").fetchall()
                conn.execute("update account set balance = %s", (balance + amount,))
            else:
                conn.execute("update account set balance = balance + %s", (amount,))
