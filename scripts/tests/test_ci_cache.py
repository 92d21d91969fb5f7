"""Tests the copy of the checkout in which CI builds. `./dev test lint` runs these tests."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

CACHE_SCRIPT = Path(__file__).resolve().parents[2] / ".ci/cache.sh"
LONG_AGO = 1_000_000_000


class Copy(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.copy = self.folder / "copy"

    def copy_new_checkout(self, files: dict[str, str]) -> None:
        checkout = Path(tempfile.mkdtemp(dir=self.folder))
        for name, text in files.items():
            (checkout / name).write_text(text, encoding="utf-8")
        command = ["bash", "-ec", '. "$0"; copy_changed_files "$1"', CACHE_SCRIPT, self.copy]
        subprocess.run(command, cwd=checkout, check=True)

    def copied(self) -> dict[str, str]:
        return {path.name: path.read_text(encoding="utf-8") for path in self.copy.iterdir() if path.is_file()}

    def test_only_a_changed_file_gets_a_new_time(self) -> None:
        self.copy_new_checkout({"same": "1", "changed": "1"})
        for name in ("same", "changed"):
            os.utime(self.copy / name, (LONG_AGO, LONG_AGO))
        self.copy_new_checkout({"same": "1", "changed": "2"})
        self.assertEqual((self.copy / "same").stat().st_mtime, LONG_AGO)
        self.assertGreater((self.copy / "changed").stat().st_mtime, LONG_AGO)

    def test_nothing_is_left_of_an_earlier_run(self) -> None:
        self.copy_new_checkout({".gitignore": "built", "removed": "1", "edited": "1"})
        (self.copy / "built").write_text("by the earlier run", encoding="utf-8")
        (self.copy / "edited").write_text("by the earlier run", encoding="utf-8")
        files = {".gitignore": "built", "added": "1", "edited": "1"}
        self.copy_new_checkout(files)
        self.assertEqual(self.copied(), files)
