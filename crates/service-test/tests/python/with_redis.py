"""A service and a worker with redis-py. Each route is a way to use Redis, and its body says how."""

import contextlib
import json
import os
import sys
import time
import urllib.request
import uuid
from collections.abc import Iterator

import psycopg
import redis
from driver import Reply, serve

# With the default timeout, a blocking pop fails after five idle seconds.
store = redis.Redis.from_url(
    os.environ["REDIS_URL"], protocol=int(os.environ.get("RESP", "3")), decode_responses=True, socket_timeout=None
)
database = psycopg.connect(autocommit=True)
release = store.register_script("if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end")


def amount() -> int:
    return int(database.execute("select amount from stock where id = 1").fetchall()[0][0])


def sell() -> None:
    if amount() > 0:
        database.execute("with taken as (update stock set amount = 0 where id = 1) insert into sale values (1)")


def sell_if_in_stock() -> None:
    take = "update stock set amount = 0 where id = 1 and amount > 0 returning id"
    database.execute(f"with taken as ({take}) insert into sale select id from taken")


@contextlib.contextmanager
def lock(how: str, milliseconds: int | None, tries: int) -> Iterator[bool]:
    token = str(uuid.uuid4())
    for _ in range(tries):
        if how == "look first":
            is_taken = not store.exists("lock") and store.set("lock", token, px=milliseconds)
        else:
            is_taken = store.set("lock", token, nx=True, px=milliseconds)
        if is_taken:
            yield True
            release(keys=["lock"], args=[token])
            return
        time.sleep(0.002)
    yield False


def read_through_cache(how: str) -> int:
    if (cached := store.get("amount")) is not None:
        return int(cached)
    found = amount()
    store.set("amount", found, ex=60, nx=how == "write through")
    return found


def restock(how: str) -> None:
    database.execute("update stock set amount = 5 where id = 1")
    if how == "write through":
        store.set("amount", 5, ex=60)
    else:
        store.delete("amount")


def count(how: str) -> None:
    def add_one(pipe: redis.client.Pipeline) -> None:
        seen = int(pipe.get("count") or 0)
        pipe.multi()
        pipe.set("count", seen + 1)

    store.transaction(add_one, "count" if how == "watch" else "another key")


def enqueue(how: str) -> None:
    announce = store.publish if "publish" in how else store.lpush
    with database.transaction():
        database.execute("insert into inbox values ('order')")
        if "early" in how:
            announce("jobs", "order")
    if "early" not in how:
        announce("jobs", "order")


def answer(path: str, body: str) -> Reply:
    options = json.loads(body or "{}")
    how = options.get("how", "")
    match path:
        case "/sell":
            with lock(how, options.get("milliseconds"), options.get("tries", 1)) as is_taken:
                if is_taken:
                    sell_if_in_stock() if how == "guarded" else sell()
            return (200 if is_taken else 409), None
        case "/amount":
            return 200, read_through_cache(how)
        case "/restock":
            restock(how)
        case "/count":
            count(how)
        case "/enqueue":
            enqueue(how)
        case "/commands":
            for command in options["commands"]:
                time.sleep(options.get("pause", 0))
                try:
                    reply = store.execute_command(*command)
                except redis.ResponseError as error:
                    reply = str(error)
            return 200, reply
    return 200, None


def handle(job: str) -> None:
    if database.execute("select from inbox where id = %s", [job]).rowcount:
        urllib.request.urlopen(f"{os.environ['OUTSIDE']}/mail", b"{}").close()


match sys.argv[1:]:
    case ["pop"]:
        while True:
            handle(store.brpop(["jobs"])[1])
    case ["poll"]:
        while True:
            handle(job) if (job := store.rpop("jobs")) else time.sleep(0.05)
    case ["subscribe"]:
        subscriber = store.pubsub(ignore_subscribe_messages=True)
        subscriber.subscribe("jobs")
        for message in subscriber.listen():
            handle(message["data"])
    case ["seed"]:
        store.set("count", 10, px=200)
    case _:
        serve(answer)
