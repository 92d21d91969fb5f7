"""What the Python consumers do with a message, as HANDLER chooses."""

import os
from typing import Any

import psycopg

HANDLER = os.environ.get("HANDLER", "add")
ACK = os.environ.get("ACK", "last")
ADD = "update wallet set balance = balance + %(amount)s where id = 1"
OVERWRITE = "update wallet set balance = %(amount)s where id = 1"


def handle(database: psycopg.Connection, credit: dict[str, Any]) -> None:
    match HANDLER:
        case "add":
            database.execute(ADD, credit)
        case "add once":
            with database.transaction():
                if database.execute("insert into inbox values (%(id)s) on conflict do nothing", credit).rowcount:
                    database.execute(ADD, credit)
        case "add if paid":
            if database.execute("select from payment where id = %(id)s", credit).rowcount:
                database.execute(ADD, credit)
        case "read and write":
            [(balance,)] = database.execute("select balance from wallet where id = 1")
            database.execute(OVERWRITE, {"amount": balance + credit["amount"]})
        case "overwrite":
            database.execute(OVERWRITE, credit)
        case "overwrite if newer":
            # A later message has a greater amount, which serves as its version.
            database.execute(f"{OVERWRITE} and balance < %(amount)s", credit)
        case _:
            raise ValueError(HANDLER)


def connect() -> psycopg.Connection:
    return psycopg.connect(autocommit=True)
