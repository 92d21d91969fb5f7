"""A service that finds its servers as applications do: in the environment, in .env, or in settings.json.

With the argument `migrate`, it empties both servers and creates its table.
With OVERRIDE, .env wins over the environment.
"""

import json
import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import psycopg
import redis


def read_settings() -> dict[str, str]:
    dotenv, file = Path(".env"), Path("settings.json")
    lines = dotenv.read_text().splitlines() if dotenv.exists() else []
    in_dotenv = {name: value for name, _, value in (line.partition("=") for line in lines)}
    settings = {**os.environ, **in_dotenv} if "OVERRIDE" in os.environ else {**in_dotenv, **os.environ}
    return settings | (json.loads(file.read_text()) if file.exists() else {})


SETTINGS = read_settings()


def open_cache() -> redis.Redis:
    if "REDIS_HOST" in SETTINGS:
        return redis.Redis(SETTINGS["REDIS_HOST"], int(SETTINGS["REDIS_PORT"]))
    return redis.Redis.from_url(SETTINGS["REDIS_URL"])


def execute(sql: str) -> None:
    with psycopg.connect(SETTINGS["DATABASE_URL"], autocommit=True) as database:
        database.execute(sql.encode())


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        # The count shows that the keys are shared, and reset before each run.
        with open_cache() as cache:
            execute(f"update counter set n = n + {cache.incr('visits')}")
        self.send_response(204)
        self.end_headers()


if sys.argv[1:] == ["migrate"]:
    open_cache().flushall()
    execute("drop table if exists counter; create table counter as select 0 as n")
else:
    ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
