"""The test files and saved runs of each release keep their verdicts, and reports keep their fields."""

import gzip
import json

from harness import EXAMPLES, TESTS, Case, Table, full_tier

STORED = EXAMPLES.parent / "server/tests/stored"


def missing(path: str, old: object, new: object) -> list[str]:
    """The paths that `old` has and `new` lacks. Lists count as sets, and None in `old` matches any value."""
    if old is None or old == new:
        return []
    found: list[str] = []
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            found += missing(f"{path}.{key}", value, new[key]) if key in new else [f"{path}.{key} is gone"]
    elif isinstance(old, list) and isinstance(new, list) and new:
        for item in old:
            candidates = [missing(f"{path}[]", item, other) for other in new]
            candidates.sort(key=len)
            found += candidates[0]
    else:
        found.append(f"{path} was {old}, and is {new}")
    return found


class Released(Case):
    def unpack(self, commit: str) -> dict[str, Table]:
        """Writes a release's Python shop into the test's folder, and returns its tests by name."""
        release = json.loads(gzip.decompress((STORED / commit / "services.json.gz").read_bytes()))
        self.path = self.folder / commit / "python/test.toml"
        self.path.parent.mkdir(parents=True)
        for name, text in release["files"].items():
            (self.folder / commit / name).write_text(text, encoding="utf-8")
        self.env.pop("SHOP", None)
        return {test["name"]: test for test in release["tests"]}

    def assert_report_is_kept(self, test: Table, *flags: str) -> Table:
        file = self.path.with_name(f"{test['name']}.toml").read_bytes()
        report = self.report(test["test"], test["report"]["verdict"], file, *flags)
        kept = dict(test["report"])
        if "--replay" not in flags and kept.get("broken_invariants"):
            # A search may first find another bug of the file, which breaks only some of those invariants.
            self.assertLessEqual(set(report["broken_invariants"]), set(kept.pop("broken_invariants")))
            self.assertTrue(report["broken_invariants"])
        self.assertEqual(missing(test["name"], kept, report), [])
        return report

    def assert_replays(self, test: Table) -> None:
        saved = self.path.with_name(f"{test['name']}.run")
        replay = self.assert_report_is_kept(test, "--replay", str(saved))["replay"]
        self.assertEqual(replay["followed"], replay["choices"])

    def test_oldest_saved_run_replays(self) -> None:
        self.assert_replays(self.unpack("b706aa87")["oversell"])

    @full_tier
    def test_every_saved_run_replays(self) -> None:
        for commit in ("b706aa87", "b9bbb5d8", "bfc03a96", "92b10db9"):
            for name, test in self.unpack(commit).items():
                with self.subTest(commit=commit, name=name):
                    self.assert_replays(test)

    @full_tier
    def test_saved_runs_with_quick_retries_and_a_called_service_replay(self) -> None:
        self.env["STEPS"] = str(TESTS / "python")
        for name in ("early", "called"):
            with self.subTest(name):
                file, saved = (STORED / "87188e5f" / f"{name}.{ending}" for ending in ("toml", "run"))
                replay = self.assert_broken(file.read_bytes(), "--replay", str(saved))["replay"]
                self.assertEqual(replay["followed"], replay["choices"])

    @full_tier
    def test_every_file_keeps_its_verdict(self) -> None:
        for commit in ("7b2d08df", "b706aa87", "b9bbb5d8", "bfc03a96", "92b10db9"):
            for name, test in self.unpack(commit).items():
                with self.subTest(commit=commit, name=name):
                    self.assert_report_is_kept(test)
