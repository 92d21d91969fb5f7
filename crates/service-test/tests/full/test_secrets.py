"""Secrets in Redis, in a webhook's URL, in a table of settings and in a hash function appear in no report."""

from harness import BROKEN, Table, python, session
from live_page import page_for
from scripted import COUNTER, ScriptedCase, scripted

SQL = f"""{COUNTER} create table login (password text); create table setting (name text, value text);
insert into setting values ('api_token', 'made-up-6')"""
SEED = 'redis-cli -p {{redis_port}} hset user:2 password made-up-7; redis-cli -p {{redis_port}} set api_key made-up-8'


class Places(ScriptedCase):
    def file(self) -> Table:
        """Every secret contains "made-up"."""
        (self.folder / ".env").write_text("ALERTS=https://chat.example.invalid/hooks/T1/hook-made-up-9abcdefgh\n")
        service = {"command": python("python/careless.py"), "env": {"REDIS_URL": "{{redis_url}}"}}
        return scripted(session({"path": "/"}), service=service, setup={"command": SEED, "sql": SQL})

    def assert_masked(self, text: str) -> None:
        self.assertIn("counter", text)
        self.assertEqual([line for line in text.replace("<", "\n").splitlines() if "made-up" in line], [])

    def test_no_format_has_them(self) -> None:
        paths = {flag: self.folder / f"result.{flag}" for flag in ["html", "junit", "markdown", "save"]}
        ended = self.expect(BROKEN, self.file(), "--verbose", *(f"--{flag}={path}" for flag, path in paths.items()))
        self.assertIn("readable", ended.stdout)
        self.assert_masked(ended.stdout + ended.stderr)
        for path in paths.values():
            self.assert_masked(path.read_text())
        self.assert_masked(self.expect(BROKEN, self.file(), "--json").stdout)

    def test_live_page_does_not_have_them(self) -> None:
        with page_for(self, self.file()) as page:
            self.assertEqual(page.press("burst"), "broken")
            self.assertIn("HSET", "".join(page.parts.values()))
            self.assert_masked("".join(page.parts.values()))
