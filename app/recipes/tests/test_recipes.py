"""Plays every scenario in each language: with the files that the site shows, and with each mutation of them.

`./dev test recipes` runs this, and `./dev test full recipes` adds Java and Go, every isolation level, and pgx's modes
for poolers. Afterwards, this runs the tests of one recipe:

    crates/test-support/throwaway-postgres.sh ~/.cache/interleave/recipes-python/bin/python -B app/recipes/tests/test_recipes.py -k outbox
"""

import importlib
import os
import re
import runpy
import subprocess
import tempfile
import unittest
from collections.abc import Callable, Iterator
from pathlib import Path

from harness import (
    LEVELS,
    PATIENCE_SECONDS,
    READ_COMMITTED,
    SCENARIOS,
    Broken,
    Mutation,
    Scenario,
    Workers,
    World,
    full_tier,
    mutated_files,
)
from languages import (
    GO,
    JAVA,
    LANGUAGES,
    PYTHON,
    RECIPES,
    TYPESCRIPT,
    Command,
    Language,
    java_command,
)
from operations import Operations  # noqa: F401 - unittest finds it here

NAMES = sorted(schema.parent.name for schema in RECIPES.glob("*/schema.sql"))
for name in NAMES:
    importlib.import_module(f"scenarios.{name.replace('-', '_')}")

CASES = [(scenario, mutation) for scenario in SCENARIOS for mutation in (None, *scenario.mutations)]
# Cases with the same recipe and mutation share one compiled copy, whose number is that of the first.
VARIANTS = [(scenario.recipe, mutation) for scenario, mutation in CASES]
# In these modes, pgx does not ask the server for the types of parameters.
POOLER_MODES = ("exec", "simple_protocol")


def cases_in(language: Language) -> list[tuple[Scenario, Mutation | None]]:
    return [(scenario, mutation) for scenario, mutation in CASES if language in scenario.languages]


class Handlers(unittest.TestCase):
    """Compiles the variants of one language. Each subclass gets a test for each case."""

    language: Language

    @classmethod
    def setUpClass(cls) -> None:
        cls.url = os.environ.get("INTERLEAVE_TEST_POSTGRES")
        if not cls.url:
            raise RuntimeError("INTERLEAVE_TEST_POSTGRES names no PostgreSQL; run ./dev test recipes, which starts one")
        # The temporary folder may be in /dev/shm, where a container runs no programs.
        (RECIPES / "target").mkdir(exist_ok=True)
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir=RECIPES / "target")))
        for scenario, mutation in cases_in(cls.language):
            recipe = scenario.recipe
            folder = cls.folder_of(recipe, mutation)
            (folder / recipe).mkdir(parents=True, exist_ok=True)
            for path, text in mutated_files(recipe, mutation, cls.language).items():
                (folder / path).write_text(text)
        cls.workers = Workers(cls.language.build(cls.folder))
        cls.addClassCleanup(cls.workers.close)

    @classmethod
    def folder_of(cls, recipe: str, mutation: Mutation | None) -> Path:
        return cls.folder / f"v{VARIANTS.index((recipe, mutation))}"

    def open_world(self, recipe: str, mutation: Mutation | None = None, level: str = READ_COMMITTED) -> World:
        world = World(self.url, recipe, self.folder_of(recipe, mutation), self.workers, level)
        self.addCleanup(world.close)
        return world

    def assert_succeeds(self, command: Command, url: str) -> None:
        env = {**os.environ, "INTERLEAVE_TEST_POSTGRES": url}
        ran = subprocess.run(command, env=env, capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)


class TypeScript(Handlers):
    language = TYPESCRIPT

    def test_typescript_pool_and_transaction(self) -> None:
        self.assert_succeeds(["node", self.folder / "tests/helpers.js"], self.url)


class Python(Handlers):
    language = PYTHON

    def test_outbox_python_relay_with_every_statement_prepared(self) -> None:
        world = self.open_world("outbox")
        world.sql("insert into outbox (key, payload) values ('o1', '{}')")
        world.conn.prepare_threshold = 0
        relay = runpy.run_path(str(RECIPES / "outbox/handler.py"))["relay"]
        self.assertEqual(relay(world.conn, 10, lambda *_: None), 1)
        self.assertEqual(world.value("show enable_seqscan"), "on")


@full_tier
class Java(Handlers):
    language = JAVA

    def test_java_transactions_and_the_traps_of_spring(self) -> None:
        self.assert_succeeds(java_command(self.folder, "Transactions"), self.open_world("outbox").url)


@full_tier
class Go(Handlers):
    language = GO


def handler_test(scenario: Scenario, mutation: Mutation | None, level: str, pgx_mode: str = "") -> Callable:
    def test(self: Handlers) -> None:
        world = self.open_world(scenario.recipe, mutation, level)
        if pgx_mode:
            world.url += f"&default_query_exec_mode={pgx_mode}"
        if mutation is None:
            scenario.play(world)
            return
        with self.assertRaises(Broken, msg="the test does not notice that the protection is gone") as caught:
            scenario.play(world)
        self.assertEqual(caught.exception.invariant, mutation.breaks, caught.exception)

    return full_tier(test) if scenario.is_slow or level != scenario.level else test


def tests_of(scenario: Scenario, language: Language) -> Iterator[tuple[str, Callable]]:
    """Each test of a scenario, with the end of its name."""
    for level in LEVELS:
        yield f"at {level}", handler_test(scenario, None, level)
    for mutation in scenario.mutations:
        yield f"fails without {mutation.name}", handler_test(scenario, mutation, scenario.level)
    for mode in POOLER_MODES if language == GO else ():
        yield f"in mode {mode}", handler_test(scenario, None, scenario.level, mode)


def add_tests() -> None:
    for handlers in Handlers.__subclasses__():
        language = handlers.language
        for scenario in SCENARIOS:
            for variant, test in tests_of(scenario, language) if language in scenario.languages else ():
                title = re.sub(r"\W", "_", f"test {scenario.recipe} {language.name} {scenario.play.__name__} {variant}")
                assert not hasattr(handlers, title), title
                setattr(handlers, title, test)


add_tests()


def statements(texts: list[str]) -> set[str]:
    """The texts that are SQL statements, with uniform spaces and placeholders."""
    uniform = (re.sub(r"\$\d+|%s|\?::jsonb|:\w+", "?", " ".join(text.split())) for text in texts)
    return {text for text in uniform if text.startswith(("select ", "insert ", "update ", "delete ", "with ", "set "))}


class Files(unittest.TestCase):
    def test_queries_sql_has_the_statements_of_every_handler(self) -> None:
        for name in NAMES:
            with self.subTest(name):
                shown = statements(re.sub(r"--.*", "", (RECIPES / name / "queries.sql").read_text()).split(";"))
                self.assertTrue(shown)
                for language in LANGUAGES:
                    strings = re.split(language.quote, (RECIPES / name / language.handler).read_text())[1::2]
                    self.assertEqual(shown, statements(";".join(strings).split(";")), language.name)

    def test_every_mutation_changes_every_language(self) -> None:
        for scenario, mutation in CASES:
            recipe = scenario.recipe
            for language in scenario.languages if mutation else ():
                self.assertNotEqual(mutated_files(recipe, mutation, language), mutated_files(recipe, None, language))


if __name__ == "__main__":
    unittest.main()
