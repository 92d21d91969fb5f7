"""Runs the README's commands and the manual's first steps in a fresh copy of the clone, and tests `./dev install`.

`./dev test readme` runs these tests. INTERLEAVE_BIN names a built program, and INTERLEAVE_TEST_SITE its site.

The copy has an empty home folder, and differs from a user's clone in three ways:

- Its `./dev` compiles nothing, and puts that program and site where a build would.
- Servers listen on a free loopback port.
- The browser is a script that notes the address.
"""

import contextlib
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from urllib.parse import urljoin, urlsplit

ROOT = Path(__file__).resolve().parents[2]
README = (ROOT / "README.md").read_text(encoding="utf-8")
PROGRAM = Path(os.environ["INTERLEAVE_BIN"]).absolute()
SITE = Path(os.environ["INTERLEAVE_TEST_SITE"]).absolute()
IS_FULL_TIER = os.environ.get("INTERLEAVE_TEST_TIER") == "full"
# Only a test that has failed waits this long.
PATIENCE_SECONDS = 240
EXAMPLE = "interleave test double-charge.toml --engine postgres=temporary"
WORKSHOP = "interleave serve --listen 0.0.0.0:3000 --share --playlist workshop"
FREE_PORT = "127.0.0.1:0"
ADDRESS = re.compile(r"http://127\.0\.0\.1:\d+\S*(?=\s)")

# `./dev` reads its arguments here, after it has defined its functions.
DISPATCH = "\ncommand=${1:-serve}\n"
WITHOUT_COMPILING = """
need_wasm() { :; }
get_kafka() { return 1; }
start_wasm() { :; }
finish_wasm() { fill_site; }
compile_with_progress() {
    mkdir -p "${program%/*}"
    [ -e "$program" ] || ln "$BUILT_PROGRAM" "$program" 2>/dev/null || cp "$BUILT_PROGRAM" "$program"
}
fill_site() { [ -e "$site" ] || cp -R "$BUILT_SITE" "$site"; }
"""


def blocks(text: str, language: str) -> list[str]:
    found = re.findall(r"^ *```(\w*)\n(.*?)^ *```", text, re.MULTILINE | re.DOTALL)
    return [block for its, block in found if its == language]


def commands(text: str) -> list[str]:
    """Each line of the shell blocks, without its comment."""
    lines = (line for block in blocks(text, "sh") for line in block.splitlines())
    return [re.sub(r"\s+#.*", "", line).strip() for line in lines if line.strip()]


def get(address: str) -> str:
    """Follows redirects and keeps cookies, as a browser does."""
    browser = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())
    with browser.open(address, timeout=PATIENCE_SECONDS) as response:
        return str(response.read().decode(errors="replace"))


class Clone(unittest.TestCase):
    """A user's terminal, whose folder and PATH last from one command to the next."""

    # The files and folders that are copied.
    paths: tuple[str, ...] = (".",)

    def setUp(self) -> None:
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="interleave-readme-"))).resolve()
        self.clone = self.scratch / "ann's clone"
        self.home = self.scratch / "home"
        self.home.mkdir()
        self.folder = self.clone
        self.opened = self.scratch / "opened"
        self.copy_clone()
        self.env = self.environment()

    def copy_clone(self) -> None:
        listing = ["git", "-c", f"safe.directory={ROOT}", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        for name in subprocess.check_output([*listing, *self.paths], cwd=ROOT, text=True).split("\0"):
            if (ROOT / name).is_file():
                (self.clone / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(ROOT / name, self.clone / name)
        dev = self.clone / "dev"
        script = dev.read_text()
        self.assertEqual(script.count(DISPATCH), 1)
        dev.write_text(script.replace(DISPATCH, WITHOUT_COMPILING + DISPATCH))

    def environment(self) -> dict[str, str]:
        programs = self.scratch / "programs"
        programs.mkdir()
        for opener in ("xdg-open", "open"):
            (programs / opener).write_text(f"#!/bin/sh\necho \"$1\" >'{self.opened}'\n")
            (programs / opener).chmod(0o755)
        # Rust and npm stay installed and configured.
        tools = {
            "RUSTUP_HOME": str(Path.home() / ".rustup"),
            "CARGO_HOME": str(Path.home() / ".cargo"),
            "npm_config_userconfig": str(Path.home() / ".npmrc"),
            "npm_config_cache": str(Path.home() / ".npm"),
            "npm_config_prefer_offline": "true",
            "npm_config_audit": "false",
        }
        ours = ("INTERLEAVE_", "XDG_", "CARGO_TARGET_DIR", "RUST_LOG", "SHOP")
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(ours)}
        return tools | inherited | {
            "HOME": str(self.home),
            "PATH": f"{programs}{os.pathsep}{os.environ['PATH']}",
            "INTERLEAVE_LISTEN": FREE_PORT,
            "BUILT_PROGRAM": str(PROGRAM),
            "BUILT_SITE": str(SITE),
        }

    def shell(self, command: str, code: int = 0) -> str:
        """Runs a command to its end, checks its exit code, and returns what it printed."""
        state = self.scratch / "state"
        script = f"{command}\ncode=$?\nprintf '%s\\n' \"$PWD\" \"$PATH\" >'{state}'\nexit $code"
        with self.started(script) as (process, printed):
            self.assertEqual(process.wait(PATIENCE_SECONDS), code, printed())
        folder, self.env["PATH"] = state.read_text().splitlines()
        self.folder = Path(folder)
        return printed()

    @contextlib.contextmanager
    def started(self, script: str) -> Iterator[tuple[subprocess.Popen[bytes], Callable[[], str]]]:
        """Yields the process and a reader of its output. If it still runs at the end, it gets Ctrl-C."""
        log = self.scratch / "log"
        with log.open("wb") as output:
            process = subprocess.Popen(
                ["bash", "-c", script],
                cwd=self.folder,
                env=self.env,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )
        try:
            yield process, lambda: log.read_text(errors="replace")
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGINT)
            try:
                process.wait(PATIENCE_SECONDS)
            except subprocess.TimeoutExpired:
                os.killpg(process.pid, signal.SIGKILL)
                raise

    @contextlib.contextmanager
    def serving(self, command: str, address: re.Pattern[str] = ADDRESS) -> Iterator[str]:
        """Yields the address that a server opens in the browser, or without --open the one that it prints."""
        self.opened.write_text("")
        with self.started(command) as (process, printed):
            announced = self.opened.read_text if "--open" in command else printed
            deadline = time.monotonic() + PATIENCE_SECONDS
            while not (found := address.search(announced())):
                self.assertIsNone(process.poll(), printed())
                self.assertLess(time.monotonic(), deadline, printed())
                time.sleep(0.02)
            yield found[0]
            self.assertIsNone(process.poll(), printed())

    def assert_has_its_code(self, address: str) -> None:
        """A program that has not found its site serves pages too, but no wasm."""
        module = re.search(r"/pkg/[\w.-]+\.wasm", get(address))
        assert module, f"{address} names no wasm module"
        self.assertTrue(get(urljoin(address, module[0])).startswith("\0asm"))


class Readme(Clone):
    def checks(self) -> dict[str, Callable[[str], object]]:
        """What each command must do."""
        return {
            './dev install && export PATH="$HOME/.local/bin:$PATH"': self.finds_the_program,
            "cd examples/events && npm install": self.shell,
            EXAMPLE: self.prints_the_quoted_report,
            "interleave serve --playlist short": self.serves_the_talk,
            "./dev": self.serves_the_dashboard,
            "./dev test": self.is_what_ci_runs,
        }

    def test_every_command_works(self) -> None:
        checks = self.checks()
        self.assertEqual(set(commands(README)), set(checks), "each of the README's commands needs a check here")
        languages = set(re.findall(r"^ *```(\w+)", README, re.MULTILINE))
        self.assertEqual(languages, {"sh", "text"})
        self.assertEqual(README.count("```"), 2 * sum(len(blocks(README, language)) for language in languages))
        # A reader may begin with any section, once the program is installed.
        for section in README.split("\n## "):
            self.folder = self.clone
            for command in commands(section):
                began = time.monotonic()
                checks[command](command)
                print(f"{time.monotonic() - began:5.1f} s  {command}", flush=True)
        self.follow_the_manual()

    def follow_the_manual(self) -> None:
        """Runs a command of each page that a new user reads next, in the clone that the README has set up."""
        steps: list[tuple[str, str, str, Callable[[str], None]]] = [
            ("README.md", ".", "cargo run", self.builds_the_page_and_serves),
            ("docs/learn/dashboard.md", ".", "interleave serve --open", self.serves_the_dashboard),
            ("docs/learn/dashboard.md", ".", "./dev full", self.serves_with_all_engines),
            ("docs/learn/labs.md", ".", "interleave serve --open", self.has_the_listed_lessons_and_scenes),
            ("docs/teach/workshop.md", ".", WORKSHOP, self.serves_the_room),
            ("docs/test/services.md", "examples/events", f"{EXAMPLE} --ui --open", self.shows_the_example),
            ("docs/test/tutorial.md", "examples/events", "interleave test --init", self.writes_a_test_file),
            ("docs/test/sql.md", ".", "interleave check shop.sql", self.finds_the_oversell),
            ("README.md", ".", "cargo test", self.selects_the_whole_workspace),
        ]
        for page, folder, command, check in steps:
            text = (ROOT / page).read_text(encoding="utf-8")
            self.assertTrue(command in commands(text) or f"`{command}`" in text, f"{page} lacks {command}")
            self.folder = self.clone / folder
            check(command)

    def finds_the_program(self, command: str) -> None:
        self.shell(command)
        self.assertEqual(self.shell("command -v interleave").strip(), str(self.home / ".local/bin/interleave"))

    def prints_the_quoted_report(self, command: str) -> None:
        [quoted] = blocks(README, "text")
        self.assertIn(quoted, self.shell(command, code=1))

    def shows_the_example(self, command: str) -> None:
        with self.serving(command) as address:
            self.assertIn("double-charge.toml", get(address))
        for path in re.findall(r"`(src/[^`]+)`", (ROOT / "docs/test/services.md").read_text(encoding="utf-8")):
            self.assertTrue((self.folder / path).is_file(), path)

    def serves_the_dashboard(self, command: str) -> None:
        with self.serving(command) as address:
            self.assert_has_its_code(urljoin(address, "/dashboard"))

    def builds_the_page_and_serves(self, _command: str) -> None:
        """Starts the program as `cargo run` does. A stand-in for bash notes the build's command, and copies the site."""
        target = self.scratch / "target"
        (target / "debug").mkdir(parents=True)
        shutil.copy(PROGRAM, target / "debug")
        (target / "bash").write_text(f'#!/bin/sh\necho "$@" >{target}/called\ncp -R "$BUILT_SITE" "$CARGO_TARGET_DIR/site"\n')
        (target / "bash").chmod(0o755)
        package = shlex.quote(str(ROOT / "server"))
        self.serves_the_dashboard(f'PATH={target}:"$PATH" CARGO_MANIFEST_DIR={package} {target}/debug/interleave')
        self.assertEqual((target / "called").read_text(), f"{ROOT}/server/../dev page\n")

    def selects_the_whole_workspace(self, _command: str) -> None:
        """`./dev test more` runs the command itself."""
        workspace = json.loads(self.shell("cargo metadata --quiet --no-deps --format-version 1"))
        self.assertCountEqual(workspace["workspace_default_members"], workspace["workspace_members"])

    def has_the_listed_lessons_and_scenes(self, command: str) -> None:
        with self.serving(command) as address:
            lessons = json.loads(get(urljoin(address, "/api/v1/catalog")))["lessons"]
            scenes = set(re.findall(r'href="/dashboard\?scene=([\w-]+)', get(urljoin(address, "/lessons"))))
        self.assertIn(f"[{len(lessons)} lessons]", README)
        self.assertIn(f"[{len(scenes)} scenes]", README)
        for lesson in lessons:
            self.assertIn(lesson["title"], (ROOT / "docs/learn/labs.md").read_text(encoding="utf-8"))
        for scene in scenes:
            self.assertIn(f"(`{scene}`)", (ROOT / "docs/learn/scenes.md").read_text(encoding="utf-8"))

    def serves_the_talk(self, command: str) -> None:
        first_stop = json.loads((ROOT / "server/talks/short.json").read_text(encoding="utf-8"))["stops"][0]
        with self.serving(command) as address:
            self.assertIn(first_stop["title"], get(urljoin(address, "/talk")))

    def serves_the_room(self, command: str) -> None:
        teachers_link = re.compile(r"http://\S+/teach/\w+(?=\s)")
        with self.serving(command.replace("0.0.0.0:3000", FREE_PORT), teachers_link) as link:
            self.assertEqual(urlsplit(link).hostname, "127.0.0.1")
            self.assertIn("Projector", get(link))

    def writes_a_test_file(self, command: str) -> None:
        self.shell(command)
        self.assertIn("[service]", (self.folder / "interleave.toml").read_text())

    def finds_the_oversell(self, command: str) -> None:
        page = (ROOT / "docs/test/sql.md").read_text(encoding="utf-8")
        (self.folder / "shop.sql").write_text(blocks(page, "sql")[0])
        self.assertIn(blocks(page, "text")[0], self.shell(command, code=1))

    def serves_with_all_engines(self, command: str) -> None:
        """Four servers take too long to start for the fast tier."""
        if not IS_FULL_TIER:
            self.assertIn(f"\n{command} ", self.shell("./dev help"))
            return
        with self.serving(command) as address:
            engines = json.loads(get(urljoin(address, "/api/v1/catalog")))["engines"]
            databases = json.loads(get(urljoin(address, "/api/v1/scripts/databases")))["databases"]
            available = {engine["name"] for engine in engines + databases if engine["available"]}
            self.assertLessEqual({"postgres", "mysql", "nats", "zookeeper"}, available)
            self.assert_has_its_code(address)

    def is_what_ci_runs(self, command: str) -> None:
        self.assertIn(f"\n{command} || ", (self.clone / ".ci/run").read_text())


class Install(Clone):
    paths = ("dev", "scripts/*.sh")

    def setUp(self) -> None:
        super().setUp()
        (self.clone / "Cargo.toml").write_text("[workspace]\n")

    def test_launcher_is_the_only_file_written_and_can_be_replaced(self) -> None:
        for _ in range(2):
            advice = self.shell("./dev install").splitlines()[-1]
        self.assertEqual([path for path in self.home.rglob("*") if path.is_file()], [self.home / ".local/bin/interleave"])
        self.shell(advice)
        self.assertIn("interleave", self.shell("interleave --version"))
        self.assertNotIn("PATH", self.shell("./dev install"))
        shutil.rmtree(self.clone / "target")
        self.assertIn("./dev install", self.shell("interleave --version", code=127))

    def test_what_is_not_ours_stays_and_nothing_is_built(self) -> None:
        self.shell("mkdir file link dangling && echo theirs >file/interleave")
        self.shell("ln -s ../file/interleave link/interleave && ln -s nowhere dangling/interleave")
        for folder in ("file", "link", "dangling"):
            self.assertIn("did not write it", self.shell(f"./dev install {folder}", code=1))
        self.assertIn("no folder", self.shell("./dev install file/interleave", code=1))
        self.assertEqual((self.clone / "file/interleave").read_text(), "theirs\n")
        self.assertFalse((self.clone / "dangling/nowhere").exists())
        self.assertFalse((self.clone / "target/debug").exists())

    def test_relative_folder_starts_where_the_user_is(self) -> None:
        self.shell("cd scripts && ../dev install 'my programs'")
        self.assertIn("interleave", self.shell("'my programs/interleave' --version"))
