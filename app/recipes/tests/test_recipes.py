"""Plays every scenario in both languages: with the files that the site shows, and with each mutation of them.

`./dev test recipes` runs this. Afterwards, this runs the tests of one recipe:

    server/engine/throwaway-postgres.sh ~/.cache/interleave/recipes-python/bin/python -B app/recipes/tests/test_recipes.py -k outbox
"""

import importlib
import os
import re
import subprocess
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path

from harness import (
    LANGUAGES,
    PATIENCE_SECONDS,
    RECIPES,
    SCENARIOS,
    Broken,
    Mutation,
    Scenario,
    Workers,
    World,
    compile_typescript,
    copy_recipe,
)

NAMES = sorted(schema.parent.name for schema in RECIPES.glob("*/schema.sql"))
for name in NAMES:
    importlib.import_module(f"scenarios.{name.replace('-', '_')}")

VARIANTS = [(scenario, mutation) for scenario in SCENARIOS for mutation in (None, *scenario.mutations)]


class Handlers(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.url = os.environ.get("INTERLEAVE_TEST_POSTGRES")
        if not cls.url:
            raise RuntimeError("INTERLEAVE_TEST_POSTGRES names no PostgreSQL; run ./dev test recipes, which starts one")
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="interleave-recipes-")))
        for number, (scenario, mutation) in enumerate(VARIANTS):
            copy_recipe(scenario.recipe, mutation, cls.folder / str(number))
        compile_typescript(cls.folder)
        cls.workers = {language: Workers(language, cls.folder) for language in LANGUAGES}
        for workers in cls.workers.values():
            cls.addClassCleanup(workers.close)

    def test_typescript_pool_and_transaction(self) -> None:
        command = ["node", self.folder / "tests/helpers.js"]
        ran = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)


def handler_test(number: int, scenario: Scenario, mutation: Mutation | None, language: str) -> Callable:
    def test(self: Handlers) -> None:
        world = World(self.url, scenario.recipe, self.folder / str(number), self.workers[language])
        self.addCleanup(world.close)
        if mutation is None:
            scenario.play(world)
            return
        with self.assertRaises(Broken, msg="the test does not notice that the protection is gone") as caught:
            scenario.play(world)
        self.assertEqual(caught.exception.invariant, mutation.breaks, caught.exception)

    return test


for number, (scenario, mutation) in enumerate(VARIANTS):
    for language in LANGUAGES:
        variant = f" fails without {mutation.name}" if mutation else ""
        title = re.sub(r"\W", "_", f"test {scenario.recipe} {language} {scenario.play.__name__}{variant}")
        assert not hasattr(Handlers, title), title
        setattr(Handlers, title, handler_test(number, scenario, mutation, language))


def statements(texts: list[str]) -> set[str]:
    """The texts that are SQL statements, with uniform spaces and placeholders."""
    uniform = (re.sub(r"\$\d+|%s|:\w+", "?", " ".join(text.split())) for text in texts)
    return {text for text in uniform if text.startswith(("select ", "insert ", "update ", "delete ", "with "))}


class Files(unittest.TestCase):
    def test_queries_sql_has_the_statements_of_both_handlers(self) -> None:
        for name in NAMES:
            with self.subTest(name):
                shown = statements(re.sub(r"--.*", "", (RECIPES / name / "queries.sql").read_text()).split(";"))
                self.assertTrue(shown)
                self.assertEqual(shown, statements((RECIPES / name / "handler.ts").read_text().split("`")[1::2]))
                self.assertEqual(shown, statements((RECIPES / name / "handler.py").read_text().split('"""')[1::2]))


if __name__ == "__main__":
    unittest.main()
