"""However a test ends, no process and no database is left. `Case.finish` looks for processes and temporary files."""

import signal
import subprocess

import psycopg
from harness import (
    BAD_FILE,
    BROKEN,
    HOLDS,
    OVERSELL,
    POSTGRES,
    SAFE_SALE,
    SCHEMA,
    Case,
    Table,
    file_of,
    full_tier,
    node,
    post,
    session,
    wait_until,
)

RECORD = "echo $PGDATABASE >database"
# The service has a child that ignores polite signals.
SERVICE = {"command": f"(trap '' TERM INT HUP; sleep 600) & {node('habits')}"}
HANG = {"method": "POST", "path": "/hang"}


def recorded(request: Table, command: str = RECORD) -> Table:
    return file_of(session(request), service=SERVICE, setup={"command": command, "sql": SCHEMA}, timeout_ms=600_000)


class Cleanup(Case):
    def scratch_name(self) -> str:
        name = (self.folder / "database").read_text().strip()
        self.assertRegex(name, "^interleave_")
        return name

    def leftovers(self, name: str) -> list[tuple[str, ...]]:
        with psycopg.connect(POSTGRES) as admin:
            query = "select datname from pg_database union all select rolname from pg_roles"
            return [row for row in admin.execute(query) if row == (name,)]

    def assert_nothing_left(self) -> None:
        self.assertEqual(self.leftovers(self.scratch_name()), [])
        self.assertLessEqual({path.name for path in self.folder.iterdir()}, {"test.toml", "database", "hanging"})

    def start_hanging(self, file: Table) -> subprocess.Popen[str]:
        program = self.start(file)
        wait_until(lambda: (self.folder / "hanging").exists() or program.poll() is not None, "the service hung")
        self.assertNotEqual(self.processes(), [])
        self.assertNotEqual(self.leftovers(self.scratch_name()), [])
        return program

    def assert_clean_after(self, number: signal.Signals, file: Table) -> None:
        program = self.start_hanging(file)
        program.send_signal(number)
        self.assertNotIn(self.finish(program).code, [HOLDS, BROKEN])
        self.assert_nothing_left()

    @full_tier
    def test_nothing_is_left_after_holds(self) -> None:
        self.expect(HOLDS, recorded(post(*SAFE_SALE)))
        self.assert_nothing_left()

    @full_tier
    def test_nothing_is_left_after_a_crash_that_breaks(self) -> None:
        self.expect(
            BROKEN, recorded(post(*OVERSELL)) | {"faults": ["crash"], "session": [session(post(*OVERSELL), copies=1)]}
        )
        self.assert_nothing_left()

    def test_nothing_is_left_after_a_failed_setup(self) -> None:
        self.expect(BAD_FILE, recorded(HANG, f"{RECORD}; sleep 600 & exit 1"))
        self.assert_nothing_left()

    def test_nothing_is_left_after_sigint(self) -> None:
        self.assert_clean_after(signal.SIGINT, recorded(HANG))

    @full_tier
    def test_nothing_is_left_after_sigint_in_the_setup(self) -> None:
        self.assert_clean_after(signal.SIGINT, recorded(HANG, f"{RECORD}; touch hanging; sleep 600"))

    @full_tier
    def test_nothing_is_left_after_sigterm(self) -> None:
        self.assert_clean_after(signal.SIGTERM, recorded(HANG))

    @full_tier
    def test_sigkill_ends_the_processes_and_a_later_test_drops_the_database(self) -> None:
        program = self.start_hanging(recorded(HANG))
        program.kill()
        self.finish(program)
        name = self.scratch_name()

        def is_dropped_by_a_later_test() -> bool:
            self.expect(BAD_FILE, recorded(HANG, "false"))
            return not self.leftovers(name)

        # The server may not yet have noticed that the killed program's connections are closed.
        wait_until(is_dropped_by_a_later_test, "the database was dropped", seconds=60)
