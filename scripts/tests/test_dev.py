"""Tests how ./dev selects tests and servers, and reports its steps. `./dev test lint` runs these tests."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]
# `./dev` reads its arguments here, after it has defined its functions.
DISPATCH = "\ncommand=${1:-serve}\n"

RUNNERS = """
test engine::holds ... ok
test engine::breaks ... FAILED
error: test failed, to rerun pass `-p lab-runner --test engine`
FAIL: test_sale (test_shop.Shop.test_sale) (copies=2)
ERROR: test_refund (test_shop.Shop.test_refund)
  ✓   1 [ssr] › tests/home.ssr.spec.ts:3:1 › has a title (1.0s)
  \033[31m✘\033[39m   2 [ssr] › tests/home.ssr.spec.ts:9:1 › has links (all of them) (120ms)
"""

COUNTS = """
test result: FAILED. 1000 passed; 1 failed; 100 ignored; 0 measured; 7 filtered out; finished in 1.00s
Ran 215 tests in 3.0s
FAILED (failures=2, errors=3, skipped=10)
Ran 4 tests in 1.0s
OK
  4 failed
  1 skipped
  \033[32m30 passed\033[39m (2.0m)
"""


def dev(script: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Runs a script in place of a command of ./dev."""
    functions, _ = (ROOT / "dev").read_text(encoding="utf-8").split(DISPATCH)
    text = functions.replace("${BASH_SOURCE[0]}", "./dev") + "\n" + script
    command = ["bash", "-c", text, "dev", *arguments]
    return subprocess.run(command, cwd=ROOT, capture_output=True, encoding="utf-8", check=False)


def run_steps(steps: str) -> subprocess.CompletedProcess[str]:
    return dev(f"test_all() {{\n{steps}\n}}\nrun_tests")


class Steps(unittest.TestCase):
    def test_a_failure_ends_its_step_and_hides_no_independent_step(self) -> None:
        ran = run_steps("""
            fails() { false; echo went on; }
            attempt first fails
            attempt second true
            after second after first attempt third echo went on
            after third after second attempt fourth echo went on
            after second attempt fifth true
        """)
        self.assertEqual(ran.returncode, 1)
        self.assertNotIn("went on", ran.stdout)
        results = {"first": "FAILED", "second": "ok", "third": 'NOT RUN.*"first"', "fourth": "NOT RUN", "fifth": "ok"}
        for name, result in results.items():
            self.assertRegex(ran.stdout, rf"(?m)^{name} +\d+ s +{result}")

    def test_a_run_without_a_failure_succeeds(self) -> None:
        ran = run_steps("attempt first recording_failures true; after first attempt second true")
        self.assertEqual(ran.returncode, 0, ran.stderr)
        self.assertNotIn("Failed", ran.stdout)

    def test_the_summary_names_the_failed_tests_of_each_runner(self) -> None:
        ran = dev(
            """output=$1; test_all() { attempt "a step" recording_failures sh -c 'echo "$0"; false' "$output"; }; run_tests""",
            RUNNERS,
        )
        self.assertEqual(ran.returncode, 1)
        self.assertEqual(
            [line.removeprefix("  a step: ").strip() for line in ran.stdout.split("Failed tests:\n")[1].splitlines()[:-2]],
            [
                "engine::breaks",
                "(in -p lab-runner --test engine)",
                "test_shop.Shop.test_sale",
                "test_shop.Shop.test_refund",
                "[ssr] › tests/home.ssr.spec.ts:9:1 › has links (all of them)",
            ],
        )

    def test_the_last_line_has_the_totals_of_all_runners(self) -> None:
        ran = dev('output=$1; test_all() { attempt tests recording_failures echo "$output"; }; run_tests', COUNTS)
        self.assertEqual(ran.stdout.splitlines()[-1], "ok: 1234 passed, 10 failed, 111 skipped")

    def test_the_totals_do_not_hide_a_failed_step_without_tests(self) -> None:
        self.assertEqual(run_steps("attempt linter false").stdout.splitlines()[-1], "FAILED: 0 passed, 0 failed, 0 skipped")

    def test_progress_counts_good_tests_and_shows_a_failure(self) -> None:
        lines = "test good ... ok\n" * 250 + "test bad ... FAILED"
        ran = dev('show_progress 251 <<<"$1"', lines)
        self.assertEqual(ran.stdout, "test bad ... FAILED\n")
        self.assertRegex(ran.stderr, r"\A +100 of 251 tests.*\n +200 of 251 tests.*\n\Z")

    def test_a_warning_of_clippy_in_the_background_fails_the_run(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            steps = "lint_host() { echo a warning; false; }; lint_page() { true; }; start_clippy; finish_clippy"
            ran = run_steps(f"target={folder}; {steps}")
        self.assertEqual(ran.returncode, 1)
        self.assertIn("a warning", ran.stderr)
        self.assertRegex(ran.stdout, "clippy.* FAILED")


class Isolation(unittest.TestCase):
    def test_ci_fails_if_a_test_uses_the_default_data_folder(self) -> None:
        for name, code in {"interleave": 1, "another-program": 0}.items():
            ran = dev(f'CI=true; unset XDG_DATA_HOME; test_all() {{ mkdir "$XDG_DATA_HOME/{name}"; }}; run_tests')
            self.assertEqual(ran.returncode, code, ran.stderr)
            self.assertRegex(ran.stdout, f"default data folder .* {'FAILED' if code else 'ok'}")

    def test_the_settings_of_the_users_server_reach_no_test(self) -> None:
        ran = dev('export INTERLEAVE_DATA=mine; test_all() { echo "data: ${INTERLEAVE_DATA:-none}"; }; run_tests')
        self.assertIn("data: none", ran.stdout)


class WithoutBrowserPackage(unittest.TestCase):
    def run_tests(self, download: str) -> subprocess.CompletedProcess[str]:
        """Runs the steps of `./dev test` where apt has no Chromium. `download` stands in for Playwright's installer."""
        script = """
            browser=$1/downloaded download=$2 INTERLEAVE_TEST_TIER=fast
            for name in need_{cargo,openssl,postgres,node_modules} check_lock_file build_for_tests compile_tests run_rust_tests; do
                eval "$name() { :; }"
            done
            have() { [ "$1" = "$browser" ] && [ -x "$1" ]; }
            can_install() { true; }
            install_packages() { false; }
            node() { echo "$browser"; }
            npx() { eval "$download"; }
            run_browser_tests() { use_chromium; echo "tested in ${INTERLEAVE_CHROMIUM##*/}"; }
            run_tests
        """
        with tempfile.TemporaryDirectory() as folder:
            return dev(script, folder, download)

    def test_playwrights_download_is_used(self) -> None:
        ran = self.run_tests('echo "exit 0" >"$browser"; chmod +x "$browser"')
        self.assertEqual(ran.returncode, 0, ran.stderr)
        self.assertIn("tested in downloaded", ran.stdout)

    def test_the_remedy_is_named_and_the_rust_tests_run(self) -> None:
        for download in ("false", 'echo "exit 127" >"$browser"; chmod +x "$browser"'):
            ran = self.run_tests(download)
            self.assertEqual(ran.returncode, 1)
            self.assertIn("INTERLEAVE_CHROMIUM", ran.stderr)
            self.assertRegex(ran.stdout, "rust tests .* ok\nbrowser journeys .* NOT RUN")


class IgnoredTests(unittest.TestCase):
    LIST = "a::b needs PostgreSQL: ./dev test\nc needs NATS: ./dev test more\nd slow: ./dev test full rust"

    def test_each_command_gets_its_own_tests(self) -> None:
        for command, name in {"./dev test": "a::b", "./dev test more": "c", "./dev test full rust": "d"}.items():
            self.assertEqual(dev('names_for "$1" <<<"$2"', command, self.LIST).stdout.split(), [name])

    def test_a_test_that_no_command_runs_is_an_error(self) -> None:
        self.assertEqual(dev('check_ignored_tests <<<"$1"', self.LIST).returncode, 0)
        ran = dev('check_ignored_tests <<<"$1"', self.LIST + "\nforgotten::test flaky")
        self.assertEqual(ran.returncode, 1)
        self.assertIn("forgotten::test", ran.stderr)


class Full(unittest.TestCase):
    def test_a_server_that_cannot_be_had_is_left_out_with_its_own_error(self) -> None:
        ran = dev("""
            get_server() { fail "no package for $1"; }
            get_kafka() { echo "the download broke"; false; echo "went on"; }
            need_rabbitmq() { :; }
            build() { program=echo; }
            full --open
        """)
        self.assertEqual(ran.stdout, "serve --engine rabbitmq=temporary --open\n")
        self.assertIn("Kafka is left out:\n    the download broke\n", ran.stderr)
        self.assertRegex(ran.stderr, "ZooKeeper is left out:\n.*no package for zookeeper")


class Servers(unittest.TestCase):
    """Gets each server on a machine that has none, with stand-ins for apt and for root's commands."""

    MACHINE = """
        have() { false; }
        can_install() { true; }
        update_package_lists() { :; }
        need_openssl() { :; }
        crates/test-support/throwaway-nats.sh() { false; }
        crates/test-support/throwaway-postgres.sh() { false; }
        crates/test-support/throwaway-rabbitmq.sh() { [ "$1" = --fetch ] && echo "unpacked rabbitmq"; }
        apt-get() { [ "$1" = download ] && touch "$3_1.deb"; }
        dpkg-deb() { echo "unpacked ${2%_*}"; }
        as_root() { "${@/#\\/etc/$XDG_CACHE_HOME/etc}"; }
        install_packages() { echo "installed ${*:2}"; }
    """

    def setUp(self) -> None:
        self.cache = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.cache)))

    def test_no_package_with_a_service_is_installed(self) -> None:
        ran = dev(self.MACHINE + "need_nats; need_redis; need_proxies; need_rabbitmq")
        self.assertEqual(
            ran.stdout.splitlines(),
            ["unpacked nats-server", "installed redis-tools", "unpacked caddy", "unpacked nginx", "unpacked rabbitmq"],
            ran.stderr,
        )

    def test_a_later_step_finds_the_redis_of_an_earlier_one(self) -> None:
        ran = dev(self.MACHINE + "attempt packages need_redis >/dev/null; printenv PATH")
        [link] = [path for path in self.cache.rglob("*") if path.name == "redis-server"]
        self.assertIn(str(link.parent), ran.stdout.strip().split(":"))

    def test_postgresql_creates_no_cluster_and_the_setting_is_removed(self) -> None:
        for status in (0, 100):
            install = f'install_packages() {{ cat "$XDG_CACHE_HOME"/etc/postgresql-common/createcluster.d/*.conf; return {status}; }}'
            ran = dev(f"{self.MACHINE}{install}; need_postgres")
            self.assertEqual((ran.returncode, ran.stdout), (status, "create_main_cluster = false\n"), ran.stderr)
            self.assertEqual(list(self.cache.rglob("*.conf")), [])


class Progress(unittest.TestCase):
    def test_a_build_keeps_its_exit_status_after_bash_has_forgotten_its_job(self) -> None:
        script = """
            run_build "$1/log" sh -c "echo a warning; exit $2" &
            job=$!
            wait "$job" || true
            # A subshell knows no job of its parent.
            (await_build "$job" "$1/log")
        """
        for status in (0, 101):
            with tempfile.TemporaryDirectory() as folder:
                ran = dev(script, folder, str(status))
            self.assertEqual((ran.returncode, ran.stderr), (status, "a warning\n"))

    def build(self, compile_host: str, compile_wasm: str = "true") -> subprocess.CompletedProcess[str]:
        script = f"""
            need_cargo() {{ :; }}
            need_wasm() {{ :; }}
            wasm_job= target=$1 host_log=$1/build.log site=$1/site
            has_linked_builder() {{ echo '{{"reason":"compiler-artifact","executable":"/debug/site-builder"}}'; }}
            compile_host() {{ {compile_host}; }}
            compile_wasm() {{ {compile_wasm}; }}
            fill_site() {{ touch "$site"; echo "site $*"; }}
            build
        """
        with tempfile.TemporaryDirectory() as folder:
            return dev(script, folder)

    def test_the_site_is_made_while_the_program_compiles(self) -> None:
        ran = self.build('has_linked_builder; for _ in {1..600}; do [ -e "$site" ] && return; sleep 0.1; done; false')
        self.assertEqual(ran.returncode, 0, ran.stderr)
        self.assertIn("site --fast", ran.stderr)
        self.assertNotIn("compiler-artifact", ran.stderr)

    def test_no_site_is_made_without_the_builder_or_the_page(self) -> None:
        for ran in (self.build("return 101"), self.build("has_linked_builder", "return 101")):
            self.assertEqual(ran.returncode, 101)
            self.assertNotIn("site --fast", ran.stderr)

    def test_a_build_is_done_only_when_its_job_has_ended(self) -> None:
        def progress(job: str, log: str) -> str:
            return dev(f'true & wait; progress_of {job} <(echo "$1") 9', log).stdout.strip()

        running, ended = "$$", "$!"
        self.assertEqual(progress(running, "==> compiling the standard library for wasm"), "standard library")
        self.assertEqual(progress(running, "Finished\nCompiling lab\nCompiling app"), "2 of at most 9 crates (app)")
        self.assertEqual(progress(ended, "Compiling app\nFinished"), "done")
        self.assertEqual(progress(ended, "Compiling app\nerror"), "failed")
