"""Runs the lists of steps that steps_service.py and steps_worker.py are given.

A step is a statement, or a table that one of the functions in ../scripted.py makes. The cells of each first row become
values, which later statements use as `%(column)s`, and which are the body of a call.
"""

import contextlib
import functools
import importlib
import itertools
import json
import os
import queue
import shlex
import socket
import threading
import time
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import psycopg
from psycopg.pq import ExecStatus, TransactionStatus
from psycopg.rows import DictRow, dict_row

Connection = psycopg.Connection[DictRow]
Step = str | dict[str, Any]

PROCESS_ID = str(uuid.uuid4())
RETRY_PAUSE_SECONDS = 0.01
# The default level of every connection. If it is set, work starts again after error 40001.
ISOLATION = os.environ.get("ISOLATION")
RETRIES_MAX = 9

idle: queue.LifoQueue[Connection] = queue.LifoQueue()
sockets: list[socket.socket] = []
cached: set[str] = set()
id_blocks: dict[str, list[int]] = {}
counter = itertools.count(1)
mutex = threading.Lock()


@dataclass
class Stopped(Exception):
    status: int


def connect() -> Connection:
    options = "-cdefault_transaction_isolation=" + ISOLATION.replace(" ", r"\ ") if ISOLATION else None
    return psycopg.connect(os.environ["DATABASE_URL"], autocommit=True, row_factory=dict_row, options=options)


shared = connect() if "SHARES_CONNECTION" in os.environ else None


@contextlib.contextmanager
def borrowed() -> Iterator[Connection]:
    if shared:
        yield shared
        return
    try:
        conn = idle.get_nowait()
    except queue.Empty:
        conn = connect()
    try:
        yield conn
    finally:
        if not conn.broken:
            roll_back(conn)
            idle.put(conn)


@functools.cache
def kafka_producer() -> Any:  # noqa: ANN401
    return importlib.import_module("confluent_kafka").Producer({"bootstrap.servers": os.environ["KAFKA_BROKERS"]})


def roll_back(conn: Connection) -> None:
    if conn.info.transaction_status != TransactionStatus.IDLE:
        conn.execute("rollback")


class Work:
    def __init__(self, conn: Connection, values: dict[str, Any]) -> None:
        self.conn = conn
        self.values = values

    def execute(self, sql: str) -> bool:
        """Tells whether it returned a row."""
        generated = {"process": PROCESS_ID, "now_ms": int(1000 * time.time())}
        cursor = self.conn.execute(sql, generated | self.values if "%(" in sql else None)
        row = cursor.fetchone() if cursor.description is not None else None
        self.values.update(row or {})
        return row is not None

    def run(self, steps: list[Step]) -> None:
        for step in steps:
            if isinstance(step, str):
                self.execute(step)
            else:
                arguments = dict(step)
                getattr(self, arguments.pop("do"))(**arguments)

    def need(self, sql: str, status: int) -> None:
        if not self.execute(sql):
            raise Stopped(status)

    def branch(self, sql: str, then: list[Step], otherwise: list[Step]) -> None:
        self.run(then if self.execute(sql) else otherwise)

    def spin(self, sql: str, tries: int) -> None:
        for _ in range(tries):
            if self.execute(sql):
                return
            time.sleep(RETRY_PAUSE_SECONDS)

    def retry(self, steps: list[Step]) -> None:
        while True:
            try:
                self.run(steps)
                return
            except psycopg.errors.DeadlockDetected:
                roll_back(self.conn)

    def attempt(self, steps: list[Step], tries: int) -> None:
        for _ in range(tries):
            try:
                self.run(steps)
                return
            except (Stopped, psycopg.errors.SerializationFailure):
                roll_back(self.conn)

    def redis(self, command: str) -> None:
        # Only a few tests need this package and pika, and each import slows every start.
        client = importlib.import_module("redis").from_url(os.environ["REDIS_URL"], socket_timeout=None)
        self.values["reply"] = client.execute_command(*shlex.split(command % self.values))

    def send(self, queue: str) -> None:
        pika = importlib.import_module("pika")
        with pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            channel.basic_publish("", queue, json.dumps(self.values))

    def produce(self, key: str) -> None:
        kafka_producer().produce("events", json.dumps(self.values), key % self.values or None)
        kafka_producer().flush()

    def repeat(self, steps: list[Step], times: int) -> None:
        for number in range(times):
            self.values["number"] = number
            self.run(steps)

    def in_mutex(self, steps: list[Step]) -> None:
        with mutex:
            self.run(steps)

    def aside(self, steps: list[Step]) -> None:
        run(steps, self.values)

    def in_database(self, name: str, sql: str) -> None:
        with psycopg.connect(os.environ["DATABASE_URL"], dbname=name, autocommit=True) as conn:
            conn.execute(sql.encode())

    def through(self, variable: str, sql: str) -> None:
        with psycopg.connect(os.environ[variable], autocommit=True) as conn:
            conn.execute(sql.encode())

    def once(self, sql: str) -> None:
        if sql not in cached:
            cached.add(sql)
            self.execute(sql)

    def take_id(self, sequence: str, size: int) -> None:
        block = id_blocks.setdefault(sequence, [])
        if not block:
            self.execute(f"select nextval('{sequence}')")
            block.extend(range(self.values["nextval"], self.values["nextval"] + size))
        self.values["id"] = block.pop(0)

    def count(self) -> None:
        self.values["count"] = next(counter)

    def every_nth(self, times: int, steps: list[Step]) -> None:
        if next(counter) % times == 0:
            self.run(steps)

    def first_time(self, value: str, status: int) -> None:
        if self.values[value] in cached:
            raise Stopped(status)
        cached.add(self.values[value])

    def batch(self, statements: list[str], value: int) -> None:
        wire = self.conn.pgconn
        names = [uuid.uuid4().hex.encode() for _ in statements]
        wire.enter_pipeline_mode()
        for name, sql in zip(names, statements, strict=True):
            wire.send_prepare(name, sql.encode())
            wire.send_describe_prepared(name)
        wire.pipeline_sync()
        wire.nonblocking = 0
        while (result := wire.get_result()) is None or result.status != ExecStatus.PIPELINE_SYNC:
            pass
        wire.exit_pipeline_mode()
        for name in names:
            wire.exec_prepared(name, [value.to_bytes(4, signed=True)], [1], result_format=1)

    def later(self, steps: list[Step], seconds: float) -> None:
        threading.Timer(seconds, run, [steps, self.values]).start()

    def every(self, steps: list[Step], seconds: float) -> None:
        def repeat() -> None:
            while True:
                time.sleep(seconds)
                run(steps, {})

        threading.Thread(target=repeat, daemon=True).start()

    def lead(self) -> None:
        while self.execute("select pg_try_advisory_lock(1) as leads") and not self.values["leads"]:
            time.sleep(RETRY_PAUSE_SECONDS)

    def run_file(self, path: str) -> None:
        self.run(json.loads(Path(path).read_text()))

    def call(self, tries: int, key: str | None) -> None:
        for _ in range(tries):
            outside = HTTPConnection(urlsplit(os.environ["OUTSIDE"]).netloc)
            headers = {"content-type": "application/json", "idempotency-key": key or str(uuid.uuid4())}
            if key == "none":
                del headers["idempotency-key"]
            with contextlib.closing(outside), contextlib.suppress(ConnectionError):
                outside.request("POST", "/events", json.dumps(self.values, default=str).encode(), headers)
                outside.getresponse().read()
                return
        raise Stopped(502)

    def checked_call(self, path: str, tries: int, key: str) -> None:
        headers = {"idempotency-key": key % self.values} if key else {}
        for _ in range(tries):
            outside = HTTPConnection(urlsplit(os.environ["OUTSIDE"]).netloc)
            with contextlib.closing(outside), contextlib.suppress(ConnectionError):
                outside.request("POST", path % self.values, json.dumps(self.values, default=str).encode(), headers)
                status = outside.getresponse().status
                if status < 400:
                    return
                print("the call was refused with", status, flush=True)
        raise Stopped(502)

    def take_lock(self, key: str, tries: int, milliseconds: int) -> None:
        client = importlib.import_module("redis").from_url(os.environ["REDIS_URL"])
        for _ in range(tries):
            if client.set(key, "taken", nx=True, px=milliseconds or None):
                return
            time.sleep(RETRY_PAUSE_SECONDS)
        raise Stopped(409)

    def ask(self, variable: str, steps: list[Step], tries: int) -> None:
        endless = [{"do": "ask", "variable": variable, "steps": [], "tries": 1}]
        body = json.dumps({"steps": steps or endless, "values": self.values}, default=str).encode()
        for _ in range(tries):
            other = HTTPConnection(urlsplit(os.environ[variable]).netloc)
            with contextlib.closing(other), contextlib.suppress(ConnectionError):
                other.request("POST", "/steps", body, {"content-type": "application/json"})
                status = other.getresponse().status
                if status == 200:
                    return
                raise Stopped(status)
        raise Stopped(502)

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    def pause_at(self, numbers: list[int], seconds: float) -> None:
        with Path("requests.count").open("a") as count:
            count.write(".")
            number = count.tell()
        if number in numbers:
            time.sleep(seconds)

    def say(self, text: str) -> None:
        print(os.path.expandvars(text), flush=True)

    def write_down(self, sql: str, path: str) -> None:
        self.execute(sql)
        with Path(path).open("a") as file:
            print(self.values["line"], file=file)

    def dial(self, port: int) -> None:
        sockets.append(socket.create_connection(("127.0.0.1", port)))

    def die(self, code: int) -> None:
        os._exit(code)


def run(steps: list[Step], values: dict[str, Any]) -> None:
    with borrowed() as conn:
        for _ in range(RETRIES_MAX if ISOLATION else 0):
            given = dict(values)
            try:
                Work(conn, values).run(steps)
                return
            except psycopg.errors.SerializationFailure:
                roll_back(conn)
                values.update(given)
        Work(conn, values).run(steps)


def steps_in(variable: str) -> list[Step]:
    return list(json.loads(os.environ.get(variable, "[]")))


def try_job() -> bool:
    """Runs the steps in JOB, and tells whether they came to their end."""
    try:
        run(steps_in("JOB"), {})
    except Stopped:
        return False
    except psycopg.Error as error:
        print("the job failed:", error, flush=True)
        if "EXITS_ON_ERROR" in os.environ:
            os._exit(1)
        return False
    return True


def poll() -> None:
    while True:
        time.sleep(float(os.environ.get("INTERVAL_SECONDS", "0.02")))
        try_job()
