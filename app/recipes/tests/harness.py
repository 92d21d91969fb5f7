"""Runs the recipes' handlers in real processes, one step at a time.

A worker process (such as worker.py) reads a JSON line that names a handler and its arguments. Before each SQL
statement and each callback it prints a `step` and waits for an answer, and at the end it prints `returned` or `raised`.
The test therefore chooses the interleaving and the moment of a kill, and no outcome depends on timing. Callbacks stand
for the broker and other services; they run in the test's process, so their state survives a kill.

Above READ COMMITTED, the harness calls a handler again after error 40001, as each recipe tells its caller to.
"""

import itertools
import json
import os
import select
import signal
import subprocess
import time
import unittest
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import quote

import psycopg
from languages import LANGUAGES, RECIPES, Command, Language

# Ends a test that hangs. No test waits this long on purpose.
PATIENCE_SECONDS = 120
# How often PostgreSQL is asked whether a silent handler waits for a lock.
POLL_SECONDS = 0.01
# A handler that takes more steps than this is in an endless loop.
STEPS_MAX = 500

READ_COMMITTED, REPEATABLE_READ, SERIALIZABLE = LEVELS = ("read committed", "repeatable read", "serializable")
SERIALIZATION_FAILURE = "40001"

full_tier = unittest.skipUnless(os.environ.get("INTERLEAVE_TEST_TIER") == "full", "slow: ./dev test full recipes")

Edits = list[tuple[str, str]]


class Broken(AssertionError):
    """An invariant does not hold. Any other exception is a fault of the test, and no proof against a mutant."""

    def __init__(self, invariant: str, found: object, expected: object) -> None:
        super().__init__(f"{invariant}: expected {expected!r}, found {found!r}")
        self.invariant = invariant


def check(invariant: str, found: object, expected: object) -> None:
    if found != expected:
        raise Broken(invariant, found, expected)


@dataclass
class Mutation:
    """Replacements that take a protection out of a recipe's files, and the invariant that must then break."""

    name: str
    breaks: str
    typescript: Edits = field(default_factory=list)
    python: Edits = field(default_factory=list)
    java: Edits = field(default_factory=list)
    go: Edits = field(default_factory=list)


def without(name: str, breaks: str, *edits: tuple[str, str]) -> Mutation:
    """A mutation that is the same in all languages."""
    return Mutation(name, breaks, list(edits), list(edits), list(edits), list(edits))


def without_transaction(breaks: str) -> Mutation:
    return Mutation(
        "transaction",
        breaks,
        typescript=[("query('begin')", "query('select')")],
        python=[("with conn.transaction():", "if True:")],
        java=[(f"connection.{call};", "") for call in ("setAutoCommit(false)", "commit()", "rollback()")],
        go=[("pgx.BeginFunc(ctx, pool,", 'pgx.BeginTxFunc(ctx, pool, pgx.TxOptions{BeginQuery: "select"},')],
    )


KEEPS_CONNECTION = Mutation(
    "returning the connection",
    "no connection is held while another service works",
    java=[("try (var connection = borrow(false)) {", "{ var connection = borrow(false);")],
)


def mutated_files(recipe: str, mutation: Mutation | None, language: Language) -> dict[str, str]:
    """A recipe's files by their paths. A replacement that finds nothing to replace is an error."""
    texts = {name: (RECIPES / name).read_text() for name in (f"{recipe}/{language.handler}", *language.shared)}
    for old, new in getattr(mutation, language.name) if mutation else []:
        changed = {name: text.replace(old, new) for name, text in texts.items()}
        if changed == texts:
            raise LookupError(f"{recipe} in {language.name} does not contain {old!r}")
        texts = changed
    return texts


def polls(what: str) -> Iterator[None]:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < deadline:
        yield
    raise TimeoutError(what)


class Worker:
    """A process that runs one handler at a time."""

    def __init__(self, command: Command) -> None:
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.unread = b""

    def send(self, message: dict) -> None:
        self.process.stdin.write(json.dumps(message).encode() + b"\n")

    def receive(self) -> dict | None:
        """The next message, or None if none arrives within one poll."""
        while b"\n" not in self.unread:
            if not select.select([self.process.stdout], [], [], POLL_SECONDS)[0]:
                return None
            chunk = os.read(self.process.stdout.fileno(), 65536)
            if not chunk:
                raise RuntimeError(f"the worker ended with status {self.process.wait()}")
            self.unread += chunk
        line, self.unread = self.unread.split(b"\n", 1)
        return json.loads(line)

    def kill(self) -> int:
        self.process.send_signal(signal.SIGKILL)
        self.process.stdin.close()
        self.process.stdout.close()
        return self.process.wait()


class Workers:
    """The idle workers of one language. They are reused, because starting one takes longer than most tests."""

    def __init__(self, command: Command) -> None:
        self.command = command
        self.idle: list[Worker] = []

    def take(self) -> Worker:
        return self.idle.pop() if self.idle else Worker(self.command)

    def close(self) -> None:
        while self.idle:
            self.idle.pop().kill()


class Call:
    """One call of a handler. Between the test's instructions it stands before a step, waits for a lock, or has ended."""

    def __init__(self, world: World, function: str, args: tuple, times: int) -> None:
        self.world = world
        self.name = f"{world.schema}_{len(world.calls)}"
        self.callbacks = {arg.__name__: arg for arg in args if callable(arg)}
        self.message: dict | None = None
        self.worker: Worker | None = world.workers.take()
        url = f"{world.url}&application_name={self.name}"
        sent = [{"callback": arg.__name__} if callable(arg) else arg for arg in args]
        self.command = {"folder": str(world.folder), "function": function, "args": sent, "url": url, "times": times}
        self.worker.send(self.command)

    def until(self, step: str) -> Call:
        """Runs up to the next step that begins with this text, and stops before it."""
        if self._advance(step) != "arrived":
            raise RuntimeError(f"the handler did not reach {step!r}: {self.message or 'it waits for a lock'}")
        return self

    def proceed(self) -> str:
        """Runs as far as it can, and returns "ended" or "blocked"."""
        return self._advance(None)

    def ending(self) -> dict:
        if self.proceed() != "ended":
            raise RuntimeError("the handler waits for a lock")
        return self.message

    def result(self) -> object:
        """Runs to the end, and returns what the handler returned."""
        if "raised" in self.ending():
            raise RuntimeError(f"the handler raised {self.message['raised']}")
        return self.message["returned"]

    def step(self, hangs_up: bool = False) -> Call:
        """Takes the step that the handler stands before. In Go, `hangs_up` cancels the caller's context meanwhile."""
        callback = self.callbacks.get(self.message["step"])
        try:
            answer = {"value": callback(*self.message["args"]) if callback else None}
        except TimeoutError:
            answer = {"error": "timed out"}
        self.message = None
        self.worker.send(answer | {"hangsUp": hangs_up})
        self._settle()
        return self

    def check_holds_no_connection(self) -> None:
        """Only the worker for Java counts the connections that a handler has borrowed."""
        check(KEEPS_CONNECTION.breaks, self.message["borrowed"], 0)

    def kill(self) -> None:
        """Sends SIGKILL, and waits until PostgreSQL has ended the process's sessions."""
        worker, self.worker = self.worker, None
        if worker.kill() != -signal.SIGKILL:
            raise RuntimeError("the worker had ended before the kill")
        self.disconnect_sessions(terminate=False)

    def disconnect_sessions(self, terminate: bool = True) -> None:
        """Waits until the handler's sessions are gone, and has PostgreSQL end them if `terminate` is set."""
        column = "pg_terminate_backend(pid)" if terminate else "pid"
        for _ in polls("a session did not end"):
            if not self.world.sql(f"select {column} from pg_stat_activity where application_name = %s", self.name):
                return
            time.sleep(POLL_SECONDS)

    def _advance(self, goal: str | None) -> str:
        for _ in range(STEPS_MAX):
            self._settle()
            if self.message is None:
                return "blocked"
            if "step" not in self.message:
                return "ended"
            if goal is not None and self.message["step"].startswith(goal):
                return "arrived"
            self.step()
        raise RuntimeError("the handler does not end")

    def _must_retry(self) -> bool:
        return self.world.level != READ_COMMITTED and (self.message or {}).get("sqlstate") == SERIALIZATION_FAILURE

    def _settle(self) -> None:
        """Waits until the handler has reported, or PostgreSQL shows it waiting for a lock."""
        # A wait for autovacuum ends by itself, so it does not count.
        blocked = """select holder.pid from pg_stat_activity waiter, pg_stat_activity holder
                     where waiter.application_name = %s and holder.backend_type = 'client backend'
                       and holder.pid = any(pg_blocking_pids(waiter.pid))"""
        for _ in polls("the handler neither reports nor waits for a lock"):
            self.message = self.message or self.worker.receive()
            if self._must_retry():
                self.message = None
                self.worker.send(self.command)
            if self.message:
                break
            # Inside a transaction, PostgreSQL would keep showing the activity that it saw first.
            self.world.sql("select pg_stat_clear_snapshot()")
            if self.world.sql(blocked, self.name):
                break
        if self.message and "step" not in self.message and self.worker:
            self.world.workers.idle.append(self.worker)
            self.worker = None


class World:
    """A recipe's tables in a schema of their own, and the calls of its handler in one language."""

    numbers = itertools.count()

    def __init__(self, url: str, recipe: str, folder: Path, workers: Workers, level: str) -> None:
        self.folder, self.workers, self.level = folder / recipe, workers, level
        self.schema = f"recipe_{os.getpid()}_{next(self.numbers)}"
        separator = "&" if "?" in url else "?"
        options = f"-csearch_path={self.schema} -cdefault_transaction_isolation=" + level.replace(" ", r"\ ")
        self.url = f"{url}{separator}options={quote(options)}"
        self.calls: list[Call] = []
        self.conn = psycopg.connect(url, autocommit=True)
        self.conn.execute(f"create schema {self.schema}; set search_path = {self.schema}")
        self.conn.execute((RECIPES / recipe / "schema.sql").read_text())

    def sql(self, statement: str, *values: object) -> list[tuple]:
        cursor = self.conn.execute(statement, values or None)
        return cursor.fetchall() if cursor.description is not None else []

    def value(self, query: str) -> object:
        ((value,),) = self.sql(query)
        return value

    def start(self, function: str, *args: object | Callable, times: int = 1) -> Call:
        """Starts a handler, by its name in Python. It takes no step until the test says so.

        The worker calls it `times` times on one connection, and reports the last result.
        """
        self.calls.append(Call(self, function, args, times))
        return self.calls[-1]

    def run(self, function: str, *args: object | Callable) -> object:
        return self.start(function, *args).result()

    def close(self) -> None:
        for call in self.calls:
            if call.worker:
                call.worker.kill()
                call.disconnect_sessions()
        self.conn.execute(f"drop schema {self.schema} cascade")
        self.conn.close()


@dataclass
class Scenario:
    recipe: str
    play: Callable[[World], None]
    mutations: tuple[Mutation, ...]
    # The isolation level at which the mutations are played.
    level: str = READ_COMMITTED
    languages: tuple[Language, ...] = LANGUAGES
    is_slow: bool = False


SCENARIOS: list[Scenario] = []


def scenario(recipe: str, first: Mutation, *more: Mutation, **options: object) -> Callable:
    """Registers a test. It must pass with the recipe's files, and break the named invariant with each mutation."""

    def register(play: Callable[[World], None]) -> None:
        SCENARIOS.append(Scenario(recipe, play, (first, *more), **options))

    return register
