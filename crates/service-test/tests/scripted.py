"""Writes test files for python/steps_service.py and python/steps_worker.py, which do what a list of steps says."""

import json
import socket
import subprocess
from collections.abc import Sequence
from typing import Any
from urllib.parse import urlsplit

import psycopg
from harness import TESTS, Case, Table, python, session

Step = str | Table
Steps = Sequence[Step]

SERVICE = python("python/steps_service.py")
WORKER = python("python/steps_worker.py")
# Runs schema.sql, and takes long enough to be cached.
MIGRATE = """echo migrated >>migrations.log; sleep 0.4
python3 -c 'import psycopg; psycopg.connect(autocommit=True).execute(open("schema.sql").read())'"""

# Seconds that the test does not take for a time, and so never makes older.
CLOCK = "(extract(epoch from now()) - 1e9)"
COUNTER = "create table counter (id int primary key, n int not null); insert into counter values (1, 0);"
READ = "select n from counter where id = 1"
WRITE = "update counter set n = %(n)s + 1 where id = 1"
ADD = "update counter set n = n + 1 where id = 1"
COUNTED_ONCE = "select n = 1 from counter"
COUNTED_TWICE = "select n = 2 from counter"


def need(sql: str, status: int = 409) -> Table:
    """Without a row, the work is rolled back and ends with this status."""
    return {"do": "need", "sql": sql, "status": status}


def branch(sql: str, then: Steps = (), otherwise: Steps = ()) -> Table:
    return {"do": "branch", "sql": sql, "then": then, "otherwise": otherwise}


def spin(sql: str, tries: int) -> Table:
    """Repeats a statement until it returns a row, and goes on either way."""
    return {"do": "spin", "sql": sql, "tries": tries}


def retry(*steps: Step) -> Table:
    """Repeats the steps after a deadlock."""
    return {"do": "retry", "steps": steps}


def attempt(tries: int, *steps: Step) -> Table:
    """Repeats the steps after a serialization failure or a `need` without a row, and goes on either way."""
    return {"do": "attempt", "steps": steps, "tries": tries}


def in_redis(command: str) -> Table:
    """Sends a command to REDIS_URL, and sets the value `reply`."""
    return {"do": "redis", "command": command}


def send(queue: str) -> Table:
    """Publishes the values to AMQP_URL, and waits for the confirmation."""
    return {"do": "send", "queue": queue}


def produce(key: str) -> Table:
    """Publishes the values to the topic `events` at KAFKA_BROKERS, and waits for the confirmation."""
    return {"do": "produce", "key": key}


def repeat(times: int, *steps: Step) -> Table:
    """The value `number` counts the rounds."""
    return {"do": "repeat", "steps": steps, "times": times}


def in_mutex(*steps: Step) -> Table:
    """Runs the steps under a lock in the memory of the process."""
    return {"do": "in_mutex", "steps": steps}


def aside(*steps: Step) -> Table:
    """Runs the steps on another connection."""
    return {"do": "aside", "steps": steps}


def in_database(name: str, sql: str) -> Table:
    """Runs a statement on a connection that asks for this database."""
    return {"do": "in_database", "name": name, "sql": sql}


def through(variable: str, sql: str) -> Table:
    """Runs a statement on a connection to the address in this variable."""
    return {"do": "through", "variable": variable, "sql": sql}


def once(sql: str) -> Table:
    """Runs a statement only the first time in each process, as behind a cache."""
    return {"do": "once", "sql": sql}


def take_id(sequence: str, size: int) -> Table:
    """Sets the value `id` from a block in memory, as Hibernate does. `size` is the sequence's increment."""
    return {"do": "take_id", "sequence": sequence, "size": size}


def count() -> Table:
    """Sets the value `count` from a counter in memory."""
    return {"do": "count"}


def every_nth(times: int, *steps: Step) -> Table:
    """Runs the steps each time that a counter in memory reaches a multiple of `times`."""
    return {"do": "every_nth", "times": times, "steps": steps}


def first_time(value: str, status: int = 409) -> Table:
    """Ends the work with this status if the process has seen this value before."""
    return {"do": "first_time", "value": value, "status": status}


def batch(*statements: str, value: int) -> Table:
    """Prepares all statements at once, as pgx does, and runs each with one binary `int` as $1."""
    return {"do": "batch", "statements": statements, "value": value}


def later(seconds: float, *steps: Step) -> Table:
    return {"do": "later", "steps": steps, "seconds": seconds}


def every(seconds: float, *steps: Step) -> Table:
    """Repeats the steps in a thread of their own."""
    return {"do": "every", "steps": steps, "seconds": seconds}


def lead() -> Table:
    """Tries an advisory lock until it has it."""
    return {"do": "lead"}


def run_file(path: str) -> Table:
    """Runs the steps in a JSON file, which can change while the test file stays the same."""
    return {"do": "run_file", "path": path}


def call(tries: int = 1, key: str = "") -> Table:
    """Sends the values to {{outside}}. Without an idempotency key, each try has a new one; "none" sends none."""
    return {"do": "call", "tries": tries, "key": key}


def checked_call(path: str = "/events", tries: int = 1, key: str = "") -> Table:
    """Sends the values to {{outside}}, and ends the work with 502 unless a try is answered below 400."""
    return {"do": "checked_call", "path": path, "tries": tries, "key": key}


def take_lock(key: str, tries: int = 10**9, milliseconds: int = 0) -> Table:
    """Repeats SET NX until it succeeds, or ends the work with 409. By default the lock never expires."""
    return {"do": "take_lock", "key": key, "tries": tries, "milliseconds": milliseconds}


def ask(variable: str, *steps: Step, tries: int = 1) -> Table:
    """Has the service at the URL in this variable run the steps. Without any, that service asks on in the same way."""
    return {"do": "ask", "variable": variable, "steps": steps, "tries": tries}


def sleep(seconds: float) -> Table:
    return {"do": "sleep", "seconds": seconds}


def pause_at(numbers: list[int], seconds: float) -> Table:
    """Sleeps in the requests with these numbers, which are counted over all processes and runs."""
    return {"do": "pause_at", "numbers": numbers, "seconds": seconds}


def say(text: str) -> Table:
    """Prints the text, with each $VARIABLE replaced."""
    return {"do": "say", "text": text}


def write_down(sql: str, path: str) -> Table:
    """Appends the query's column `line` to a file."""
    return {"do": "write_down", "sql": sql, "path": path}


def dial(port: int) -> Table:
    """Opens a connection to this loopback port, and keeps it."""
    return {"do": "dial", "port": port}


def die(code: int) -> Table:
    return {"do": "die", "code": code}


def transaction(*steps: Step) -> list[Step]:
    return ["begin", *steps, "commit"]


def read_committed(*steps: Step) -> list[Step]:
    return ["begin isolation level read committed", *steps, "commit"]


def request(*steps: Step, **body: object) -> Table:
    """`body` may have `values`, the statuses `answer` and `on_error`, a `reply`, `retry_after` and `set_cookie`."""
    return {"path": "/steps", "json": {"steps": steps, **body}}


def one(*steps: Step, name: str = "client", **body: object) -> Table:
    return session(request(*steps, **body), name=name, copies=1)


def two(*steps: Step, **body: object) -> Table:
    return session(request(*steps, **body), name="client")


def environment(**variables: object) -> dict[str, str]:
    texts = {name: value if isinstance(value, str) else json.dumps(value) for name, value in variables.items()}
    return {"OUTSIDE": "{{outside}}", **texts}


def service(**variables: object) -> Table:
    return {"command": SERVICE, "env": environment(**variables)}


def worker(job: Steps, name: str = "relay", copies: int = 1, **variables: object) -> Table:
    return {"name": name, "command": WORKER, "copies": copies, "env": environment(JOB=job, **variables)}


def scripted(*sessions: Table, sql: str = COUNTER, invariant: str | None = COUNTED_TWICE, **keys: object) -> Table:
    """A test file. It has a service if it has sessions."""
    return {
        **({"service": service(), "session": sessions} if sessions else {}),
        "setup": {"sql": sql},
        **({"invariant": [{"name": "the rule", "sql": invariant}]} if invariant else {}),
        **keys,
    }


def renamed(**keys: object) -> Table:
    """Two editors rename a page. Only the label in the log can differ from that of a serial order."""
    editors = two(
        "select title from page", "update page set title = 'new'", "insert into log values ('edit', %(title)s)"
    )
    sql = "create table page as select 'old' title; create table log (action text, label text)"
    return scripted(editors, sql=sql, invariant=None, **keys)


def cause_of(report: Table) -> str | None:
    """The kind of the counterexample's cause."""
    cause = report["explanation"].get("cause") or {}
    return cause.get("kind")


def query(url: str, sql: str) -> list[tuple[Any, ...]]:
    with psycopg.connect(url, autocommit=True) as conn:
        cursor = conn.execute(sql)
        return cursor.fetchall() if cursor.description else []


class ScriptedCase(Case):
    def setUp(self) -> None:
        super().setUp()
        self.caches = self.folder.parent / "caches"
        self.env["XDG_CACHE_HOME"] = str(self.caches)

    def assert_cause(self, kind: str, file: Table) -> Table:
        report = self.assert_broken(file)
        self.assertEqual(cause_of(report), kind, json.dumps(report["summary"], indent=1))
        return report

    def start_postgres(self) -> str:
        """Starts a server for this test alone, and returns a superuser's URL. It ends when its input is closed."""
        script = TESTS.parents[1] / "test-support/throwaway-postgres.sh"
        command = [str(script), "sh", "-c", "echo $INTERLEAVE_TEST_POSTGRES; cat"]
        server = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        assert server.stdout
        url: str = server.stdout.readline().strip()
        self.assertTrue(url, "the server did not start")
        return url

    def open_port(self) -> int:
        """A loopback port on which connections succeed, and get no answer."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        return int(listener.getsockname()[1])


class NeighbourCase(ScriptedCase):
    """The engine is a server of the test's own, with a database `development` that must stay as it is."""

    def setUp(self) -> None:
        super().setUp()
        self.postgres = self.start_postgres()
        self.neighbour = self.create_neighbour(self.postgres)

    def create_neighbour(self, server: str) -> str:
        query(server, "create database development")
        url = urlsplit(server)._replace(path="development").geturl()
        query(url, "create table counter (id int primary key, n int); insert into counter values (1, 77)")
        return url

    def assert_untouched(self, neighbour: str) -> None:
        self.assertEqual(query(neighbour, "select * from counter"), [(1, 77)])

    def roles(self) -> list[tuple[Any, ...]]:
        return query(self.postgres, "select rolname, rolconfig from pg_roles order by rolname")
