"""The shop in examples/: each bug is caught, each solution holds, and the mutex does not pass."""

import shutil
import tomllib
import unittest

from harness import EXAMPLES, FAULT_BOUND, Case, Table, full_tier, rows, steps


class Shop:
    """Hides the base class from test discovery."""

    class Tests(Case):
        language: str

        def example(self, name: str, handlers: str = "shop") -> str:
            """Copies the example, because its build writes files. Returns the text of one test file."""
            source, copy = EXAMPLES / self.language, self.folder / self.language
            shutil.copy(EXAMPLES / "schema.sql", self.folder)
            shutil.copytree(source, copy, ignore=shutil.ignore_patterns("node_modules", "dist", ".venv"))
            if self.language == "typescript":
                (copy / "node_modules").symlink_to(source / "node_modules")
            self.path = copy / "test.toml"
            self.env["SHOP"] = handlers
            return (source / f"{name}.toml").read_text()

        def assert_caught(self, name: str, invariant: str, handlers: str = "shop") -> Table:
            return self.assert_broken(self.example(name, handlers), invariant=invariant)

        def test_oversell_is_caught(self) -> None:
            report = self.assert_caught("oversell", "the lamp is sold once")
            self.assertEqual(rows(report, "stock"), [["lamp", "-1"]])

        @full_tier
        def test_out_of_order_is_caught(self) -> None:
            report = self.assert_caught("out-of-order", "the newest event wins")
            self.assertEqual(rows(report, "shipments"), [["order-1", "shipped", "1"]])

        @full_tier
        def test_double_charge_is_caught(self) -> None:
            report = self.assert_caught("double-charge", "the card is charged at most once")
            self.assertEqual(len(steps(report, "call")), 2)

        @full_tier
        def test_dual_write_is_caught(self) -> None:
            report = self.assert_caught("dual-write", "the cancellation is published")
            self.assertEqual((len(steps(report, "fault")), steps(report, "call")), (1, []))

        @full_tier
        def test_row_lock_holds(self) -> None:
            self.assert_holds(self.example("oversell", "solution"))

        @full_tier
        def test_version_check_holds(self) -> None:
            self.assert_holds(self.example("out-of-order", "solution"))

        @full_tier
        def test_idempotency_key_holds(self) -> None:
            self.assert_holds(self.example("double-charge", "solution"), *FAULT_BOUND)

        @full_tier
        def test_outbox_holds(self) -> None:
            self.assert_holds(self.example("dual-write", "solution"), *FAULT_BOUND)

        @full_tier
        def test_mutex_is_broken_with_replicas(self) -> None:
            self.assert_caught("oversell", "the lamp is sold once", "mutex")

        @full_tier
        def test_mutex_is_undecided_in_one_process(self) -> None:
            text = self.example("oversell", "mutex").replace("[service]", "[service]\nprocesses = 1")
            self.assert_undecided(text, "mutex")


class TypeScript(Shop.Tests):
    language = "typescript"


class Python(Shop.Tests):
    language = "python"

    @full_tier
    def test_publishing_inside_the_transaction_is_caught(self) -> None:
        text, shop = self.example("dual-write"), self.folder / "python/shop.py"
        shop.write_text(shop.read_text().replace("as conn:", "as conn, conn.transaction():"))
        self.assert_broken(text, invariant="no false cancellation is published")


class Files(unittest.TestCase):
    def test_languages_differ_only_in_commands(self) -> None:
        def files(language: str) -> dict[str, Table]:
            found = {path.name: tomllib.loads(path.read_text()) for path in (EXAMPLES / language).glob("*.toml")}
            for file in found.values():
                del file["service"]["command"]
                file["setup"].pop("command", None)
            return found

        self.assertEqual(len(files("python")), 4)
        self.assertEqual(files("python"), files("typescript"))
