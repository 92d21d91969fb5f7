"""The examples of the tutorial, the frameworks and the consumer in docs/test work as they are printed."""

import re
import shlex
import shutil
import subprocess
import tomllib
from pathlib import Path

from consumers import CLIENTS, WALLET, balance_is, credit
from harness import (
    BROKEN,
    EXAMPLES,
    HOLDS,
    PATIENCE_SECONDS,
    POSTGRES,
    PROGRAM,
    SCHEMA,
    TESTS,
    Case,
    Table,
    session,
)

DOCS = EXAMPLES.parent / "docs/test"
FULL = TESTS / "full"


def blocks(page: str, heading: str, language: str) -> list[str]:
    [section] = [part for part in (DOCS / page).read_text().split("\n## ") if part.startswith(heading)]
    return re.findall(rf"^```{language}\n(.*?)^```", section, re.MULTILINE | re.DOTALL)


def settings(heading: str) -> Table:
    [text] = blocks("frameworks.md", heading, "toml")
    return tomllib.loads(text)


class Frameworks(Case):
    def buyers(self, heading: str, path: str, sql: str = SCHEMA) -> Table:
        file = settings(heading)
        file.setdefault("setup", {})["sql"] = sql
        invariant = {"name": "the rule", "sql": "select count(*) = 1 from note"}
        return file | {"session": [session({"method": "POST", "path": path})], "invariant": [invariant]}

    def test_spring_boot_with_default_ids_is_not_restarted(self) -> None:
        (self.folder / "target").symlink_to(FULL / "dist/jpa")
        # Tomcat leaves temporary files when it is killed.
        self.env["JAVA_TOOL_OPTIONS"] = f"-Djava.io.tmpdir={self.folder}"
        stock = "insert into stock (id, amount) values (1, 1)"
        broken = self.assert_broken(self.buyers("Spring Boot", "/broken", stock))
        fixed = self.assert_holds(self.buyers("Spring Boot", "/fixed", stock))
        self.assertNotIn("restarted", " ".join(broken["notes"] + fixed["notes"]))
        self.assertIn("take ids in blocks", " ".join(fixed["notes"]))

    def test_go(self) -> None:
        shutil.copytree(CLIENTS / "go", self.folder, dirs_exist_ok=True)
        (self.folder / "schema.sql").write_text(WALLET)
        file = settings("Go") | {"faults": ["crash"], "message": [{"topic": "credits", "json": credit(1)}]}
        self.assert_broken(file | balance_is(1))

    def test_django(self) -> None:
        shutil.copy(FULL / "with_django.py", self.folder / "manage.py")
        self.assert_broken(self.buyers("Django", "/broken"))
        self.assert_holds(self.buyers("Django", "/fixed"))

    def test_node(self) -> None:
        (self.folder / "dist").mkdir()
        (self.folder / "dist/server.js").symlink_to(FULL / "dist/with-prisma.js")
        (self.folder / "schema.sql").write_text(SCHEMA)
        migrate = "import psycopg; psycopg.connect(autocommit=True).execute(open('schema.sql').read())"
        (self.folder / "migrate.py").write_text(migrate)
        (self.folder / "package.json").write_text('{"scripts": {"migrate": "python3 migrate.py"}}')
        self.assert_broken(self.buyers("Node", "/broken", "select"))
        self.assert_holds(self.buyers("Node", "/fixed", "select"))


class Consumer(Case):
    def test_credit_without_an_inbox_is_handled_twice(self) -> None:
        shutil.copy(TESTS / "python/with_kafka_python.py", self.folder / "consumer.py")
        shutil.copy(TESTS / "python/wallet.py", self.folder)
        [file] = blocks("workers.md", "Test a consumer", "toml")
        report = self.assert_broken(file, invariant="credited once")
        self.assertEqual(report["explanation"]["cause"]["kind"], "handled-twice")


class Tutorial(Case):
    def setUp(self) -> None:
        super().setUp()
        self.project = self.folder / "typescript"
        left_out = shutil.ignore_patterns("*.toml", "node_modules", "dist")
        shutil.copytree(EXAMPLES / "typescript", self.project, ignore=left_out)
        shutil.copy(EXAMPLES / "schema.sql", self.folder)
        (self.project / "node_modules").symlink_to(EXAMPLES / "typescript/node_modules")
        self.env = {name: value for name, value in self.env.items() if name != "SHOP"}

    def step(self, number: int, language: str) -> str:
        return "\n".join(blocks("tutorial.md", f"{number}. ", language))

    def shell(self, command: str, code: int = HOLDS) -> str:
        name, *arguments = shlex.split(command)
        self.assertEqual(name, "interleave")
        ended = subprocess.run(
            [PROGRAM, *arguments],
            cwd=self.project,
            env=self.env,
            capture_output=True,
            text=True,
            timeout=PATIENCE_SECONDS,
            check=False,
        )
        self.assertEqual(ended.returncode, code, ended.stdout + ended.stderr)
        return ended.stdout

    def patch(self, path: Path, diff: str) -> None:
        old, new = (line[1:] for line in diff.splitlines())
        self.assertEqual(path.read_text().count(old), 1)
        path.write_text(path.read_text().replace(old, new))

    def test_every_step_works(self) -> None:
        file = self.project / "interleave.toml"
        self.shell(self.step(1, "sh"))
        self.assertIn("[service]", file.read_text())

        file.write_text("\n".join(self.step(number, "toml") for number in [2, 3, 4]))
        self.assertIn(self.step(5, "text"), self.shell(self.step(5, "sh"), BROKEN))

        self.patch(self.project / "src/shop.ts", self.step(6, "diff"))
        *_, searched = (self.shell(command) for command in self.step(6, "sh").splitlines())
        self.assertIn(self.step(6, "text"), searched)

        self.env["INTERLEAVE_ENGINE"] = f"postgres={POSTGRES}"
        [in_ci] = re.findall(r"run: (interleave .*)", self.step(7, "yaml"))
        summary = self.folder / "step_summary"
        summary.write_text("An earlier command's text")
        self.shell(in_ci.replace("$GITHUB_STEP_SUMMARY", str(summary)))
        self.assertRegex(summary.read_text(), r"(?s)^An earlier command's text\n.*\n## Holds")
        self.assertEqual({path.name for path in self.project.glob("races.*")}, {"races.xml", "races.html"})

        file.write_text(self.step(8, "toml") + file.read_text())
        self.assertIn("crash", self.shell("interleave test"))
