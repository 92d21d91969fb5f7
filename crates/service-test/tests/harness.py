"""Writes a test file, runs `interleave test` on it, and checks that no process or temporary file is left.

`./dev test services` runs the tests. INTERLEAVE_BIN names the program, and INTERLEAVE_TEST_POSTGRES a superuser's URL.

The service of each driver has these routes:

- /statements runs `statements`, in a transaction if there is an `isolation`. $1 is 1. It answers 409 as soon as one
  returns no row or has a serialization failure, and else 201.
- /values runs the body with six parameters of different types.
- /tour uses the rarer parts of the protocol, and answers with what it saw.
"""

import contextlib
import json
import os
import shlex
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import tomli_w

TESTS = Path(__file__).resolve().parent
EXAMPLES = TESTS.parents[2] / "examples"
PROGRAM = Path(os.environ["INTERLEAVE_BIN"]).absolute()
POSTGRES = os.environ["INTERLEAVE_TEST_POSTGRES"]
# For a search of hundreds of runs, which a busy machine must not cut short.
LONG_SEARCH = ("--max-time", "800")
SHORT_GRACE = ("--grace", "2.2")
FULL_GRACE = ("--grace", "60")
# Only a test that has failed waits this long.
PATIENCE_SECONDS = 900

HOLDS, BROKEN, BAD_FILE, UNDECIDED, NO_DATABASE = range(5)
IS_FULL_TIER = os.environ.get("INTERLEAVE_TEST_TIER") == "full"
# A decorator for a test or a class that only the full tier runs. The fast tier counts it as skipped.
full_tier = unittest.skipUnless(IS_FULL_TIER, "only in the full tier: ./dev test full services")
# Each crash costs the start of a process, so the fast tier tries faults only in runs without a preemption.
FAULT_BOUND = ("--preemptions", "2" if IS_FULL_TIER else "1", *LONG_SEARCH)

Table = dict[str, Any]

SCHEMA = """
create type size as enum ('small', 'large');
create table stock (id int primary key, amount int not null);
create table sale (product int not null);
create table note (id serial primary key, body text, parent int references note deferrable initially deferred);
create table inbox (id text primary key);
create table outbox (id serial primary key);
insert into stock values (1, 1), (2, 1);
"""
IN_STOCK = "select amount from stock where id = $1 and amount > 0"
TAKE = "update stock set amount = amount - 1 where id = $1 returning amount"
TAKE_IF_IN_STOCK = "update stock set amount = amount - 1 where id = $1 and amount > 0 returning amount"
SELL = "insert into sale values ($1) returning product"
OVERSELL = [IN_STOCK, TAKE, SELL]
SAFE_SALE = [TAKE_IF_IN_STOCK, SELL]
SOLD_ONCE = "select count(*) = 1 from sale"


def node(name: str) -> str:
    return shlex.join(["node", str(TESTS / "node/dist" / f"{name}.js")])


def python(path: str) -> str:
    return shlex.join([sys.executable, "-B", str(TESTS / path)])


# A launcher under which no guard can be had, as on macOS.
WITHOUT_SECCOMP = [*shlex.split(python("python/without_call.py")), "seccomp"]


def post(*statements: str, path: str = "/statements", isolation: str | None = None, **keys: object) -> Table:
    work = {"statements": statements} | ({"isolation": isolation} if isolation else {})
    return {"path": path, "json": work, **keys}


def session(*requests: Table, name: str = "buyer", copies: int = 2) -> Table:
    return {"name": name, "copies": copies, "request": requests}


def file_of(*sessions: Table, invariant: str | None = SOLD_ONCE, service: Table | None = None, **keys: object) -> Table:
    """A test file with SCHEMA, for node/src/habits.ts unless `service` has another command."""
    return {
        "service": {"command": node("habits"), **(service or {})},
        "setup": {"sql": SCHEMA},
        **({"session": sessions} if sessions else {}),
        **({"invariant": [{"name": "the rule", "sql": invariant}]} if invariant else {}),
        **keys,
    }


def steps(report: Table, kind: str) -> list[Table]:
    """The counterexample's steps of one kind."""
    return [step for step, its in zip(report["counterexample"], report["step_kinds"], strict=True) if its == kind]


def rows(report: Table, table: str) -> list[list[str | None]]:
    """The rows at the counterexample's end."""
    return list(next(found["rows"] for found in report["ending"]["tables"] if found["name"] == table))


def wait_until(condition: Callable[[], object], what: str, seconds: int = PATIENCE_SECONDS) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting until {what}")
        time.sleep(0.02)


@dataclass
class Ended:
    code: int
    stdout: str
    stderr: str


class Case(unittest.TestCase):
    def setUp(self) -> None:
        root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="interleave-service-"))).resolve()
        self.folder, self.temporary = root / "work", root / "tmp"
        self.folder.mkdir()
        self.temporary.mkdir()
        self.path = self.folder / "test.toml"
        self.postgres = POSTGRES
        # A command that runs the program, such as under another user.
        self.launcher: list[str] = []
        # Otherwise --no-guard also takes the guard away, since the flag changes nothing where it works.
        self.keeps_guard = False
        # `python3` is the one that has our packages.
        path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
        self.env = {**os.environ, "PATH": path, "TMPDIR": str(self.temporary), "NODE_DISABLE_COMPILE_CACHE": "1"}

    def start(self, file: Table | str | bytes, *flags: str) -> subprocess.Popen[str]:
        text = tomli_w.dumps(file, multiline_strings=True) if isinstance(file, dict) else file
        self.path.write_bytes(text.encode() if isinstance(text, str) else text)
        launcher = self.launcher + (WITHOUT_SECCOMP if "--no-guard" in flags and not self.keeps_guard else [])
        command = [*launcher, str(PROGRAM), "test", str(self.path), f"--engine=postgres={self.postgres}", *flags]
        pipe = subprocess.PIPE
        program = subprocess.Popen(command, env=self.env, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe, text=True)
        self.enterContext(program)
        self.addCleanup(program.kill)
        return program

    def processes(self) -> list[str]:
        """Those that work in the test file's folder."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "cwd").readlink().is_relative_to(self.folder):
                    found.append(process.name)
        return found

    def finish(self, program: subprocess.Popen[str]) -> Ended:
        stdout, stderr = program.communicate(timeout=PATIENCE_SECONDS)
        wait_until(lambda: not self.processes(), "the service's processes had ended", seconds=20)
        self.assertEqual(list(self.temporary.iterdir()), [])
        self.assertNotIn("panicked", stderr)
        return Ended(program.returncode, stdout, stderr)

    def expect(self, code: int, file: Table | str | bytes, *flags: str) -> Ended:
        # Both `holds` and `broken` wait for the grace period first. A test that needs all of it says so in its flags.
        grace = SHORT_GRACE if code in (HOLDS, BROKEN) and "--grace" not in flags else ()
        ended = self.finish(self.start(file, *flags, *grace))
        text = self.path.read_text(errors="replace")
        self.assertEqual(ended.code, code, f"\n{text}\n{ended.stdout}\n{ended.stderr}")
        return ended

    def report(self, code: int, verdict: str, file: Table | str | bytes, *flags: str) -> Table:
        report: Table = json.loads(self.expect(code, file, "--json", *flags).stdout)
        self.assertEqual(report["verdict"], verdict)
        return report

    def assert_holds(self, file: Table | str | bytes, *flags: str) -> Table:
        report = self.report(HOLDS, "holds", file, *flags)
        self.assertTrue(report["complete"])
        return report

    def assert_broken(self, file: Table | str | bytes, *flags: str, invariant: str | None = "the rule") -> Table:
        report = self.report(BROKEN, "broken", file, *flags)
        if invariant:
            self.assertIn(invariant, report["broken_invariants"])
        return report

    def assert_undecided(self, file: Table | str, *causes: str, flags: tuple[str, ...] = ()) -> None:
        """Each of `causes` is a pattern that the stated reasons must match."""
        report = self.report(UNDECIDED, "undecided", file, *flags)
        reasons = [doubt["message"] for doubt in report["doubts"]] + [report["incomplete_reason"] or ""]
        for cause in causes:
            self.assertRegex("\n".join(reasons), cause)

    def assert_refused(self, file: Table | str | bytes, *causes: str, at: str | None = None) -> str:
        """The message must match each pattern of `causes`, and name the first line that contains `at`."""
        message = self.expect(BAD_FILE, file).stderr
        for cause in causes:
            self.assertRegex(message, cause)
        if at:
            lines = enumerate(self.path.read_text().splitlines(), 1)
            self.assertRegex(message, rf"(test\.toml:|line ){next(number for number, line in lines if at in line)}\b")
        return message
