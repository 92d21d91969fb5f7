"""The baselines without Interleave: a test file's requests go straight to two replicas of the shop."""

import contextlib
import json
import os
import shlex
import socket
import subprocess
import threading
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import psycopg
from psycopg.types.json import Jsonb

POSTGRES = os.environ["INTERLEAVE_TEST_POSTGRES"]
REPLICAS = 2
START_SECONDS = 30
TABLES = ["orders", "stock", "shipments", "payments", "interleave.calls", "interleave.responses"]
RECORDS = """
create schema interleave;
create table interleave.calls (number serial, headers jsonb, body jsonb);
create table interleave.responses (status int)"""

Table = dict[str, Any]


@contextlib.contextmanager
def database(schema: str) -> Iterator[str]:
    """Yields the URL of a new database."""
    name = f"bench_{uuid.uuid4().hex}"
    url = urlsplit(POSTGRES)._replace(path=name).geturl()
    with psycopg.connect(POSTGRES, autocommit=True) as admin:
        admin.execute(f"create database {name}")
        try:
            with psycopg.connect(url) as conn:
                conn.execute(schema + RECORDS)
            yield url
        finally:
            admin.execute(f"drop database {name} with (force)")


def requests_of(file: Table) -> list[Table]:
    copies = [request for each in file.get("session", []) for request in each["request"] * each.get("copies", 1)]
    copies += [message for message in file.get("message", []) for _ in range(message["deliveries"])]
    return [json.loads(json.dumps(each).replace("{{client_id}}", str(number))) for number, each in enumerate(copies)]


class Shop(contextlib.ExitStack):
    def __init__(self, folder: Path, file: Table) -> None:
        super().__init__()
        self.folder, self.file, self.requests = folder, file, requests_of(file)
        self.calls: list[tuple[Jsonb, Jsonb]] = []

    def start(self) -> None:
        url = self.enter_context(database((self.folder / self.file["setup"]["sql_file"]).read_text()))
        self.conn = self.enter_context(psycopg.connect(url, autocommit=True))
        outside = self.start_outside()
        env = {
            name: value.replace("{{outside}}", outside) for name, value in self.file["service"].get("env", {}).items()
        }
        self.ports = [self.start_replica({**os.environ, **env, "DATABASE_URL": url}) for _ in range(REPLICAS)]

    def start_outside(self) -> str:
        calls = self.calls

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                calls.append((Jsonb({name.lower(): value for name, value in self.headers.items()}), Jsonb(body)))
                self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n{"id": "charge-1"}')

        server = self.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.callback(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def start_replica(self, env: dict[str, str]) -> int:
        with socket.create_server(("127.0.0.1", 0)) as free:
            port: int = free.getsockname()[1]
        command = shlex.split(self.file["service"]["command"])
        replica = subprocess.Popen(command, cwd=self.folder, env={**env, "PORT": str(port)}, stderr=subprocess.DEVNULL)
        self.callback(self.enter_context(replica).kill)
        deadline = time.monotonic() + START_SECONDS
        while time.monotonic() < deadline:
            with contextlib.suppress(ConnectionError), socket.create_connection(("127.0.0.1", port)):
                return port
            time.sleep(0.02)
        raise TimeoutError(f"{command} did not start")

    def reset(self) -> None:
        self.calls.clear()
        self.conn.execute("".join(f"delete from {table};" for table in TABLES) + self.file["setup"].get("sql", ""))

    def send(self, number: int, barrier: threading.Barrier | None = None) -> int:
        request = self.requests[number]
        with contextlib.closing(HTTPConnection("127.0.0.1", self.ports[number % REPLICAS])) as client:
            client.connect()
            if barrier:
                barrier.wait()
            client.request("POST", request["path"], json.dumps(request["json"]).encode(), request.get("headers", {}))
            response = client.getresponse()
            response.read()
        if response.status not in (200, 201, 409):
            raise RuntimeError(f"{request['path']} answered {response.status}")
        return response.status

    def burst_breaks(self) -> bool:
        """Sends all requests at once, and judges the file's invariants."""
        self.reset()
        count = len(self.requests)
        with ThreadPoolExecutor(count) as threads:
            statuses = list(threads.map(self.send, range(count), [threading.Barrier(count)] * count))
        cursor = self.conn.cursor()
        cursor.executemany("insert into interleave.responses values (%s)", [[status] for status in statuses])
        cursor.executemany("insert into interleave.calls (headers, body) values (%s, %s)", self.calls)
        return any(cursor.execute(each["sql"]).fetchone() != (True,) for each in self.file["invariant"])

    def serial_ms(self) -> float:
        """The time of the requests, one after another. The reset is not counted."""
        self.reset()
        began = time.perf_counter()
        for number in range(len(self.requests)):
            self.send(number)
        return 1000 * (time.perf_counter() - began)
