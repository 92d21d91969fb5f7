"""Runs the test files of examples/events in a copy, because their setup writes files."""

import shutil

from harness import EXAMPLES, Case

EVENTS = EXAMPLES / "events"


class EventsCase(Case):
    def setUp(self) -> None:
        super().setUp()
        shutil.copytree(EVENTS, self.folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("node_modules", "dist"))
        (self.folder / "node_modules").symlink_to(EVENTS / "node_modules")
        self.env.pop("SHOP", None)

    def example(self, name: str) -> str:
        """The text of one test file."""
        return (EVENTS / f"{name}.toml").read_text()
