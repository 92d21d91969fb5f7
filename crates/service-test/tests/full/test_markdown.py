"""Mermaid's own parser accepts what `--markdown` writes for every example of `test` and of `check`."""

import shutil
import subprocess
from pathlib import Path

from harness import BROKEN, EXAMPLES, HOLDS, POSTGRES, PROGRAM, Case

ROOT = EXAMPLES.parent
SCRIPTS = ROOT / "crates/sql-check/src/examples"
# These are no test by themselves.
BASES = {EXAMPLES / "events/base.toml"}


class Markdown(Case):
    def assert_accepted(self, reports: list[Path]) -> None:
        """The checker also refuses a report without a diagram."""
        checker = ["node", str(ROOT / "end2end/tests/mermaid.ts"), *map(str, reports)]
        checked = subprocess.run(checker, capture_output=True, text=True, check=False)
        self.assertEqual(checked.returncode, 0, checked.stderr)
        self.assertEqual(checked.stdout.count("accepted: "), len(reports))

    def assert_examples_accepted(self, name: str, holding: tuple[str, ...] = ()) -> None:
        """Tests each file of a folder of examples, in a copy, because their setups write files."""
        source, copy = EXAMPLES / name, self.folder / name
        shutil.copy(EXAMPLES / "schema.sql", self.folder)
        shutil.copytree(source, copy, ignore=shutil.ignore_patterns("node_modules", "dist", ".venv"))
        if (source / "node_modules").exists():
            (copy / "node_modules").symlink_to(source / "node_modules")
        self.env.pop("SHOP", None)
        self.path = copy / "test.toml"
        reports = []
        for file in sorted(set(source.glob("*.toml")) - BASES):
            report = self.folder / f"{file.stem}.md"
            code, verdict = (HOLDS, "Holds") if file.stem in holding else (BROKEN, "Broken: ")
            self.expect(code, file.read_text(), "--markdown", str(report))
            self.assertIn(f"\n## {verdict}", report.read_text())
            if code == BROKEN:
                self.assertIn("**Fix:**", report.read_text())
                reports.append(report)
        self.assertTrue(reports)
        self.assert_accepted(reports)

    def test_events(self) -> None:
        self.assert_examples_accepted("events", holding=("three-orders",))

    def test_typescript(self) -> None:
        self.assert_examples_accepted("typescript")

    def test_python(self) -> None:
        self.assert_examples_accepted("python")

    def test_saga(self) -> None:
        self.assert_examples_accepted("saga")

    def test_every_folder_of_examples_has_its_test(self) -> None:
        self.assertEqual({file.parent.name for file in EXAMPLES.glob("*/*.toml")}, {"events", "typescript", "python", "saga"})

    def start_mariadb(self) -> str:
        """Returns an administrator's URL. The server ends when its input is closed."""
        command = [str(ROOT / "crates/test-support/throwaway-mariadb.sh"), "sh", "-c", "echo $INTERLEAVE_TEST_MYSQL; cat"]
        server = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        assert server.stdout
        return str(server.stdout.readline().strip())

    def test_scripts_of_check(self) -> None:
        engines = [f"--engine=postgres={POSTGRES}", f"--engine=mysql={self.start_mariadb()}"]
        with_steps = []
        for script in sorted(SCRIPTS.glob("*.sql")):
            report = self.folder / f"{script.stem}.md"
            command = [str(PROGRAM), "check", str(script), "--markdown", str(report), *engines]
            checked = subprocess.run(command, env=self.env, capture_output=True, text=True, check=False)
            self.assertIn(checked.returncode, (HOLDS, BROKEN), checked.stdout + checked.stderr)
            self.assertIn("\n## Broken" if checked.returncode == BROKEN else "\n## Holds", report.read_text())
            # A script that holds has steps only if a session can fail.
            if checked.returncode == BROKEN or "```mermaid" in report.read_text():
                with_steps.append(report)
        self.assertTrue(with_steps)
        self.assert_accepted(with_steps)
