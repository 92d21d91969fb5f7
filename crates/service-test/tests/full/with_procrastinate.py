"""The deposits on procrastinate, with its default options. test_queue_libraries.py has the roles and the variables."""

import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from procrastinate import App, PsycopgConnector
from psycopg_pool import ConnectionPool

BUG = os.environ.get("BUG")
CLAIM = "update deposit set is_applied = true where id = %s and not is_applied returning amount"
READ = "select amount from deposit where id = %s"

app = App(connector=PsycopgConnector())
pool = ConnectionPool(min_size=1, max_size=4, open=True)


@app.task(name="apply")
def apply(deposit: int) -> None:
    with pool.connection() as conn:
        for (amount,) in conn.execute(READ if BUG == "repeats" else CLAIM, (deposit,)).fetchall():
            if BUG == "races":
                [(balance,)] = conn.execute("select balance from account").fetchall()
                conn.execute("update account set balance = %s", (balance + amount,))
            else:
                conn.execute("update account set balance = balance + %s", (amount,))


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        with pool.connection() as conn:
            [(deposit,)] = conn.execute("insert into deposit default values returning id").fetchall()
            apply.configure(connection=None if BUG == "queues-early" else conn).defer(deposit=deposit)
        self.send_response(202)
        self.end_headers()


match sys.argv[1:]:
    case ["work"]:
        app.run_worker()
    case ["serve"]:
        with app.open():
            ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
    case ["set-up", jobs]:
        with app.open(), pool:
            app.schema_manager.apply_schema()
            for number in range(1, int(jobs) + 1):
                apply.defer(deposit=number)
