"""Published races of real applications are found and explained, and the releases that fix them hold.

`./dev test corpus` installs the releases and runs these tests.
"""

import json
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness import BROKEN, HOLDS, POSTGRES, PROGRAM, Table

CORPUS = Path(__file__).resolve().parent
REPORT_LINES_MAX = 60
ANSWER_LINES = 5
# These end only what hangs.
SEARCH_SECONDS = 3_000
PATIENCE_SECONDS = SEARCH_SECONDS + 600


class Application:
    """Hides the base class from test discovery."""

    class Tests(unittest.TestCase):
        folder: str
        broken: str
        fixed: str
        # Patterns for the first lines of the report.
        answer: tuple[str, ...]

        def setUp(self) -> None:
            self.cache = self.enterContext(tempfile.TemporaryDirectory(prefix="interleave-corpus-"))

        def expect(self, code: int, release: str, *flags: str) -> str:
            file = CORPUS / self.folder / f"{release}.toml"
            limit = ["--max-time", str(SEARCH_SECONDS)]
            ended = subprocess.run(
                [str(PROGRAM), "test", str(file), "--engine", f"postgres={POSTGRES}", *limit, *flags],
                env={**os.environ, "XDG_CACHE_HOME": self.cache},
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                timeout=PATIENCE_SECONDS,
                check=False,
            )
            self.assertEqual(ended.returncode, code, f"\n{ended.stdout}\n{ended.stderr}")
            return ended.stdout

        def report(self, code: int, release: str) -> Table:
            report: Table = json.loads(self.expect(code, release, "--json"))
            return report

        def test_short_report_starts_with_the_cause(self) -> None:
            text = self.expect(BROKEN, self.broken)
            lines = text.splitlines()
            self.assertLessEqual(len(lines), REPORT_LINES_MAX, text)
            for pattern in self.answer:
                self.assertRegex("\n".join(lines[:ANSWER_LINES]), pattern)

        def test_fix_holds(self) -> None:
            self.assertTrue(self.report(HOLDS, self.fixed)["complete"])


class BetterAuth(Application.Tests):
    folder = "better-auth"
    broken = "1.4.18"
    fixed = "1.7.30"
    answer = (r"acted on `status = pending`",)


class Casbin(Application.Tests):
    folder = "casbin"
    broken = "3.26.0"
    fixed = "3.27.0"
    answer = (r"answered with 500", r"acted on an empty result")


class Oscar(Application.Tests):
    folder = "oscar"
    broken = "4.1"
    fixed = "4.2"
    answer = (r"\(deadlock\)",)

    def test_second_command_takes_its_setup_from_the_cache(self) -> None:
        first = self.report(BROKEN, self.broken)
        second = self.report(BROKEN, self.broken)
        self.assertNotIn("came from the cache", " ".join(first["notes"]))
        self.assertIn("came from the cache", " ".join(second["notes"]))


class Vendure(Application.Tests):
    folder = "vendure"
    broken = "3.6.1"
    fixed = "3.8.2"
    answer = (r"\(lost update\)", r"acted on `stockAllocated = 0`")
