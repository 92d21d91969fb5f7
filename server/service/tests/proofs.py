"""Reads the registry of fixes, and proves its entries."""

import json
import re
from dataclasses import dataclass

from harness import LONG_SEARCH, TESTS, Table
from scripted import ScriptedCase

REGISTRY = (TESTS.parent / "src/analysis/explain/fixes/registry.rs").read_text()
ENTRY = re.compile(
    r"""const\ (\w+):\ Fix\ =\s*fix\(\s*"([^"]+)",?\s*\)
    (?:\s*\.recipe\("([^"]+)"\))?
    (?:\s*\.scene\("([^"]+)"\))?;""",
    re.VERBOSE,
)
# For processes without a slow timer.
QUICK: Table = {"settle_ms": 100}


@dataclass(frozen=True)
class Fix:
    text: str
    recipe: str | None
    scene: str | None


FIXES = {entry[1]: Fix(re.sub(r"\\\n\s*", "", entry[2]), entry[3], entry[4]) for entry in ENTRY.finditer(REGISTRY)}


class FixCase(ScriptedCase):
    def assert_gets(self, name: str, broken: Table) -> Table:
        """The file must be broken, and get the registry's entry of this name. Returns the report's summary."""
        summary: Table = self.assert_broken(QUICK | broken, *LONG_SEARCH, invariant=None)["summary"]
        self.assertEqual(Fix(summary["fix"], summary["recipe"], summary["scene"]), FIXES[name], json.dumps(summary))
        return summary

    def assert_fixes(self, name: str, broken: Table, followed: Table, *other_ways: Table) -> Table:
        """Proves a fix. `followed` is `broken` with the sentence followed to the letter, and must pass the same test.

        The invariant should reject both lost and doubled work, so that the fix cannot trade one bug for the other.
        """
        summary = self.assert_gets(name, broken)
        for file in (followed, *other_ways):
            for key in ("invariant", "faults", "assume", "preemptions"):
                self.assertEqual(file.get(key), broken.get(key), f"the fixed program has an easier test: {key}")
            self.assert_holds(QUICK | file, *LONG_SEARCH)
        return summary
