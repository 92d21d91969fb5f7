"""With default settings, a test shows no key that a service sends, sends no datagram out, and loses no SQLite file."""

import contextlib
import re
import shlex
import shutil
import socket
import sqlite3
from pathlib import Path

from harness import BAD_FILE, BROKEN, HOLDS, Table, full_tier, python, steps
from outsiders import in_python
from scripted import (
    ADD,
    COUNTER,
    READ,
    SERVICE,
    WRITE,
    ScriptedCase,
    call,
    run_file,
    say,
    scripted,
    service,
    two,
)

QUICK: Table = {"settle_ms": 100, "preemptions": 1}
ORDER = "3f2a9c1e-77b0-4d5e-9a41-0c6de2b81f53"


def with_setup(code: str, **keys: object) -> Table:
    return scripted(two(ADD), setup={"command": in_python(code), "sql": COUNTER}, **QUICK) | keys


class Tokens(ScriptedCase):
    def test_sent_keys_are_masked_whatever_their_names(self) -> None:
        """The steps are in a file of the service's own. Every secret contains "madeUP"."""
        self.env["SHOP_PAT"] = "madeUP1x7Kq9ZpL2mW4vB8"
        (self.folder / ".env").write_text("WEATHER=madeUP2x7Kq9ZpL2mW4vB8#prod\n")
        (self.folder / "steps.json").write_text(
            """[{"do": "checked_call", "tries": 1, "key": "madeUP3x7Kq9ZpL2mW4vB8",
                 "path": "/botmadeUP4x7Kq9ZpL2mW4vB8/send?appid=madeUP5x7Kq9ZpL2mW4vB8"},
                {"do": "say", "text": "printed madeUP2x7Kq9ZpL2mW4vB8 madeUP3x7Kq9ZpL2mW4vB8 madeUP6x7Kq9ZpL2mW4vB8"}]"""
        )
        read_order = "select md5('order')::uuid as of_row from counter"
        work = two(READ, read_order, run_file("steps.json"), say("$SHOP_PAT"), WRITE, values={"of_file": ORDER})
        paths = {flag: self.folder / f"result.{flag}" for flag in ["html", "junit", "markdown", "save"]}
        file = scripted(work, **QUICK)
        ended = self.expect(BROKEN, file, "--verbose", *(f"--{flag}={path}" for flag, path in paths.items()))
        for text in [ended.stdout + ended.stderr, *(path.read_text() for path in paths.values())]:
            self.assertNotIn("madeUP", text)
        self.assertIn("printed ***", ended.stdout)

        replayed = self.assert_broken(file, "--replay", str(paths["save"]))
        self.assertNotIn("madeUP", str(replayed))
        first, second = (step["sql"] for step in steps(replayed, "call"))
        self.assertRegex(first, rf"/\*\*\*1/send\?appid=\*\*\*2 .*{ORDER}.*70a17ffa-722a-3985-b86d-30b034ad06d7")
        self.assertEqual(first, second)

    @full_tier
    def test_changed_idempotency_key_can_still_be_seen(self) -> None:
        invariant = "select count(distinct headers ->> 'idempotency-key') = 1 from interleave.calls"
        file = scripted(two(call(2)) | {"copies": 1}, invariant=invariant, faults=["lost-call"])
        self.assertIn("another idempotency key: `***1`, then `***2`", self.expect(BROKEN, file).stdout)

    def test_error_does_not_quote_a_key_that_the_setup_has_only_printed(self) -> None:
        (self.folder / "key").write_text("madeUP1x7Kq9ZpL2mW4vB8")
        self.assert_refused(with_setup("exit(open('key').read() + ' is no good')"), r"\n  \*\*\* is no good")

    @full_tier
    def test_error_does_not_quote_a_key_that_the_setup_has_sent(self) -> None:
        (self.folder / "key").write_text("madeUP1x7Kq9ZpL2mW4vB8")
        code = """import http.client
key = open("key").read()
outside = http.client.HTTPConnection(os.environ["OUTSIDE"].removeprefix("http://"))
outside.request("POST", "/", headers={"x-shop": key})
outside.getresponse()
exit(f"{key} was refused")"""
        self.assert_refused(with_setup(code), r"\*\*\* was refused")


class Datagrams(ScriptedCase):
    # Each way of sending must report that it has sent everything.
    SENDS = """import ctypes, struct
pinned = ctypes.create_string_buffer
def new(): return socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
def send_all(connected, to, message, batch):
    client = new()
    client.connect(connected)
    assert [client.send(b"one") for _ in range(3)] == [3, 3, 3]
    assert new().sendto(b"two", to) == 3
    assert new().sendmsg([b"th", b"ree"], [], 0, message) == 5
    name = pinned(struct.pack("=H", socket.AF_INET) + struct.pack("!H4B8x", batch[1], 127, 0, 0, 1))
    data = pinned(b"four")
    buffer = pinned(struct.pack("PN", ctypes.addressof(data), 4))
    header = pinned(struct.pack("PIPN32x", ctypes.addressof(name), 16, ctypes.addressof(buffer), 1))
    client = new()
    assert ctypes.CDLL(None).sendmmsg(client.fileno(), header, 1, 0) == 1
    assert struct.unpack_from("I", header, 56) == (4,)
"""

    def start_mock(self) -> socket.socket:
        mock = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        mock.bind(("127.0.0.1", 0))
        return mock

    def received(self, mock: socket.socket) -> set[bytes]:
        datagrams = set()
        with contextlib.suppress(BlockingIOError):
            while True:
                datagrams.add(mock.recv(100, socket.MSG_DONTWAIT))
        return datagrams

    def assert_only_allowed_ones_arrive(self) -> None:
        *others, ignored, only_connected = (self.start_mock() for _ in range(6))
        names = [f"127.0.0.1:{mock.getsockname()[1]}" for mock in others]
        (self.folder / ".env").write_text(f"TELEMETRY_ADDR={names[0]}\n")
        code = f"""{self.SENDS}
send_all(*{[mock.getsockname() for mock in others]})
send_all(*[{ignored.getsockname()}] * 4)
new().connect({only_connected.getsockname()})
own = new()
own.bind(("127.0.0.1", 0))
own.settimeout(60)
send_all(*[own.getsockname()] * 4)
assert len({{own.recv(100) for _ in range(6)}}) == 4"""
        report = self.assert_holds(with_setup(code, ignore_connections=[f"localhost:{ignored.getsockname()[1]}"]))
        self.assertEqual([self.received(mock) for mock in others], [set()] * 4)
        self.assertEqual(self.received(ignored), {b"one", b"two", b"three", b"four"})
        (note,) = (note for note in report["notes"] if "dropped the datagrams" in note)
        self.assertCountEqual(re.findall(r"127\.0\.0\.1:\d+", note), names)

    def test_datagrams_reach_only_own_ports_and_ignored_addresses(self) -> None:
        self.assert_only_allowed_ones_arrive()

    @full_tier
    def test_socket_that_cannot_be_copied_is_replaced(self) -> None:
        self.launcher = [*shlex.split(python("python/without_call.py")), "pidfd_getfd"]
        self.assert_only_allowed_ones_arrive()

    @full_tier
    def test_datagram_to_another_unix_socket_is_dropped(self) -> None:
        path = str(self.folder.parent / "statsd.sock")
        mock = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        mock.bind(path)
        code = f"assert socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(b'one', {path!r}) == 3"
        self.assertIn(f"datagrams to {path}", " ".join(self.assert_holds(with_setup(code))["notes"]))
        self.assertEqual(self.received(mock), set())


class SqliteFiles(ScriptedCase):
    """The project has a database of 500 rows, whose name does not show its format."""

    NAME = "data/development.store"

    def setUp(self) -> None:
        super().setUp()
        self.database = self.folder / self.NAME
        self.database.parent.mkdir()
        with contextlib.closing(sqlite3.connect(self.database, autocommit=True)) as conn:
            conn.execute("pragma journal_mode = wal")
            conn.execute("create table stock (id)")
            conn.execute("insert into stock values " + ", ".join(["(1)"] * 500))
        (self.folder / ".env").write_text(f"STORE={self.NAME}\n")
        self.copies = self.folder.parent / "copies"
        self.copies.mkdir()
        self.env["TMPDIR"] = str(self.copies)

    def code(self, sql: str, path: str = NAME) -> str:
        """It leaves its changes in the write-ahead log, as a killed process does."""
        return f"import sqlite3; conn = sqlite3.connect({path!r}, autocommit=True); conn.execute({sql!r}); os._exit(0)"

    def assert_names_copy(self, text: str) -> None:
        (copy,) = re.findall(rf"{re.escape(str(self.database))} has changed; its copy .*? is (\S+)\.", text)
        self.assertEqual(Path(copy).parent.stat().st_mode & 0o777, 0o700)
        with contextlib.closing(sqlite3.connect(copy)) as conn:
            self.assertEqual(conn.execute("select count(*) from stock").fetchone(), (500,))

    def test_setup_that_changes_a_file_is_stopped(self) -> None:
        ended = self.expect(BAD_FILE, with_setup(self.code("delete from stock")))
        self.assert_names_copy(ended.stderr)

    @full_tier
    def test_later_change_is_a_note(self) -> None:
        program = service() | {"command": f"{in_python(self.code('delete from stock'))}; {SERVICE}", "processes": 1}
        self.assert_names_copy(self.expect(HOLDS, scripted(two(ADD), service=program, **QUICK)).stdout)

    @full_tier
    def test_change_by_a_process_that_fails_is_named(self) -> None:
        program = {"command": in_python(self.code("delete from stock")), "processes": 1}
        self.assert_names_copy(self.expect(BAD_FILE, scripted(two(ADD), service=program)).stderr)

    @full_tier
    def test_no_copy_stays_of_a_file_that_is_read_or_is_not_the_projects(self) -> None:
        commands = [in_python(self.code("select * from stock"))]
        for path in [".cache.db", "node_modules/cache.db"]:
            (self.folder / path).parent.mkdir(exist_ok=True)
            shutil.copy(self.database, self.folder / path)
            commands.append(in_python(self.code("delete from stock", path)))
        self.assert_holds(scripted(two(ADD), setup={"command": " && ".join(commands), "sql": COUNTER}, **QUICK))
        self.assertEqual(list(self.copies.iterdir()), [])
