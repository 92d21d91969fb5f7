"""Asks the program for its fixes and scenes, and proves the fixes."""

import json
import re
import subprocess
from dataclasses import dataclass

from harness import LONG_SEARCH, PROGRAM, Table
from scripted import ScriptedCase

INVENTORY: Table = json.loads(subprocess.check_output([PROGRAM, "inventory"]))
SCENES: set[str] = set(INVENTORY["scenes"])
# For processes without a slow timer.
QUICK: Table = {"settle_ms": 100}
STRICTER_LEVELS = ("repeatable read", "serializable")
ADVISES_LOCK = re.compile(r"\block|_lock|FOR UPDATE")


@dataclass(frozen=True)
class Fix:
    text: str
    recipe: str | None
    scene: str | None


FIXES = {name: Fix(**fix) for name, fix in INVENTORY["fixes"].items()}


def advice(summary: Table) -> str:
    """The printed fix, without the cost of a call under its lock."""
    return str(summary["fix"]).split(" Cost: ")[0]


def at_level(level: str, file: Table) -> Table:
    """The same test, whose scripted processes have this default level, and retry after error 40001."""

    def changed(process: Table) -> Table:
        assert "python/steps_" in process["command"], "only scripted processes read ISOLATION"
        return process | {"env": process["env"] | {"ISOLATION": level}}

    file = dict(file)
    if "service" in file:
        file["service"] = changed(file["service"])
    if "worker" in file:
        file["worker"] = [changed(worker) for worker in file["worker"]]
    return file


class FixCase(ScriptedCase):
    def assert_gets(self, name: str, broken: Table) -> Table:
        """The file must be broken, and get the registry's entry of this name. Returns the report's summary."""
        summary: Table = self.assert_broken(QUICK | broken, *LONG_SEARCH, invariant=None)["summary"]
        self.assertEqual(Fix(advice(summary), summary["recipe"], summary["scene"]), FIXES[name], json.dumps(summary))
        return summary

    def assert_fixes(self, name: str, broken: Table, followed: Table, *other_ways: Table) -> Table:
        """Proves a fix. `followed` is `broken` with the sentence followed to the letter, and must pass the same test.

        The invariant should reject both lost and doubled work, so that the fix cannot trade one bug for the other.
        A fix with a lock must also hold at each stricter default level. Its program may set a level that the fix names.
        """
        summary = self.assert_gets(name, broken)
        for file in (followed, *other_ways):
            for key in ("invariant", "faults", "assume", "preemptions"):
                self.assertEqual(file.get(key), broken.get(key), f"the fixed program has an easier test: {key}")
            self.assert_holds(QUICK | file, *LONG_SEARCH)
            if "read committed" in json.dumps(file):
                self.assertIn("READ COMMITTED", FIXES[name].text)
            for level in STRICTER_LEVELS if ADVISES_LOCK.search(FIXES[name].text) else ():
                with self.subTest(name, level=level):
                    self.assert_holds(QUICK | at_level(level, file), *LONG_SEARCH)
        return summary
