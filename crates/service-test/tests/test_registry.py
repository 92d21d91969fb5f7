"""Each entry of the registry of fixes has a proof, and links only a recipe and a scene that exist."""

import ast
import unittest
from collections.abc import Iterator
from pathlib import Path

from harness import EXAMPLES, TESTS
from proofs import FIXES, SCENES

APP = EXAMPLES.parent / "app"


def proved_in(path: Path) -> Iterator[object]:
    """The names that a module passes to `assert_fixes`."""
    for node in ast.walk(ast.parse(path.read_text())):
        match node:
            case ast.Call(func=ast.Attribute(attr="assert_fixes"), args=[ast.Constant(value=name), *_]):
                yield name


class Registry(unittest.TestCase):
    def test_no_two_entries_look_alike(self) -> None:
        self.assertEqual(len(set(FIXES.values())), len(FIXES))

    def test_every_entry_has_a_proof(self) -> None:
        modules = [*TESTS.glob("test_*.py"), *TESTS.glob("full/test_*.py")]
        self.assertEqual(set(FIXES), {name for path in modules for name in proved_in(path)})

    def test_recipes_exist(self) -> None:
        recipes = {path.parent.name for path in APP.glob("recipes/*/queries.sql")}
        self.assertEqual({fix.recipe for fix in FIXES.values() if fix.recipe} - recipes, set())

    def test_scenes_exist(self) -> None:
        self.assertEqual({fix.scene for fix in FIXES.values() if fix.scene} - SCENES, set())
