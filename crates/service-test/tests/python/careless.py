"""A service that loses an update, and puts secrets where only their place gives them away."""

import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import psycopg
import redis

HOOK = Path(".env").read_text().strip().partition("=")[2]


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        print("posting to", HOOK)
        with redis.Redis.from_url(os.environ["REDIS_URL"]) as cache:
            cache.hgetall("user:2")
            cache.hset("user:1", mapping={"name": "readable", "password": "made-up 1"})
            cache.pipeline().setex("reset_token:ann", 9000, "value-made-up-2").get("api_key").execute()
            cache.delete("invite_token:key-made-up-3")
        with psycopg.connect() as database:
            [(n,)] = database.execute("select n from counter")
            database.execute("select value from setting where name = 'api_token'")
            database.execute("insert into setting values ('smtp_password', %s), ('hook', %s)", ["made-up-4", HOOK])
            database.execute("insert into login (password) values (md5(%s))", ["made-up-5"])
            database.execute("update counter set n = %s", [n + 1])
        self.send_response(204)
        self.end_headers()


ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
