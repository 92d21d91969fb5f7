"""Every driver gets the same verdicts, its values are shown decoded, and the proxy changes nothing that it sees."""

import json
import shlex
import socket
import subprocess
import uuid
from typing import ClassVar
from urllib.parse import urlsplit
from urllib.request import urlopen

import psycopg
from harness import (
    IN_STOCK,
    OVERSELL,
    PATIENCE_SECONDS,
    POSTGRES,
    PROGRAM,
    SAFE_SALE,
    SCHEMA,
    SELL,
    TAKE,
    Case,
    Table,
    file_of,
    full_tier,
    node,
    post,
    python,
    rows,
    session,
    steps,
    wait_until,
)

UNSOLD = "select 1 where not exists (select from sale where product = $1)"
# Under REPEATABLE READ the snapshot is older than the lock, so the lock protects nothing.
ADVISORY_LOCK = ["select 1 from pg_advisory_xact_lock($1::int)", UNSOLD, SELL]
NOTES = "select string_agg(note::text, ' ' order by id) from note"

ITEM = """
create table item (
  number int8, name text, flag bool, ratio float8, bytes bytea, list int4[],
  price numeric default -12345.50, moment timestamp default '2024-02-29 12:30:00.5', day date default '1999-12-31',
  id uuid default 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', extra jsonb default '{"a": [1]}', size size default 'large',
  nothing text
)"""
ITEM_AS_TEXT = [
    *["-7", "it's é", "true", "1.5", "\\x00ff", "{1,2}", "-12345.50", "2024-02-29 12:30:00.5", "1999-12-31"],
    *["a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", '{"a": [1]}', "large", None],
]


def is_listening(port: int) -> bool:
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


class Driver:
    """Hides the base class from test discovery."""

    class Tests(Case):
        command: str
        # How the driver sends the array [1, 2].
        array = "'{1,2}'"
        # Some of what the tour must see, so that two equal failures do not pass.
        sights: ClassVar[Table] = {"cancelled": "57014"}

        def buyers(self, statements: list[str], isolation: str | None = None) -> Table:
            return file_of(session(post(*statements, isolation=isolation)), service={"command": self.command})

        def assert_oversold(self, statements: list[str], isolation: str | None = None) -> None:
            self.assertEqual(rows(self.assert_broken(self.buyers(statements, isolation)), "sale"), [["1"], ["1"]])

        @full_tier
        def test_autocommit_check_then_write_is_broken(self) -> None:
            self.assert_oversold(OVERSELL)

        @full_tier
        def test_autocommit_insert_where_not_exists_is_broken(self) -> None:
            self.assert_oversold([f"insert into sale {UNSOLD} returning product"])

        @full_tier
        def test_autocommit_conditional_update_holds(self) -> None:
            self.assert_holds(self.buyers(SAFE_SALE))

        def test_transaction_alone_is_broken(self) -> None:
            self.assert_oversold(OVERSELL, "read committed")

        @full_tier
        def test_row_lock_holds(self) -> None:
            self.assert_holds(self.buyers([f"{IN_STOCK} for update", TAKE, SELL], "read committed"))

        @full_tier
        def test_repeatable_read_prevents_the_oversell(self) -> None:
            self.assert_holds(self.buyers(OVERSELL, "repeatable read"))

        @full_tier
        def test_advisory_lock_holds_under_read_committed(self) -> None:
            self.assert_holds(self.buyers(ADVISORY_LOCK, "read committed"))

        @full_tier
        def test_advisory_lock_is_broken_under_repeatable_read(self) -> None:
            self.assert_oversold(ADVISORY_LOCK, "repeatable read")

        @full_tier
        def test_parameters_and_rows_are_decoded(self) -> None:
            insert = {"path": "/values", "body": "insert into item values ($1, $2, $3, $4, $5, $6) returning *"}
            file = file_of(
                session(insert),
                invariant="select count(*) < 2 from item",
                service={"command": self.command},
                setup={"sql": SCHEMA + ITEM},
            )
            inserts = [step for step in steps(self.assert_broken(file), "statement") if "into item" in step["sql"]]
            self.assertEqual(len(inserts), 2)
            for step in inserts:
                self.assertRegex(step["sql"], r"\(-7, 'it''s é', '?true'?, 1\.5, '\\x00ff', ")
                self.assertIn(self.array, step["sql"])
                self.assertEqual((step["columns"][:2], step["rows"]), (["number", "name"], [ITEM_AS_TEXT]))

        def tour_without_proxy(self) -> tuple[Table, object]:
            """Returns the response and the rows."""
            name = f"tour_{uuid.uuid4().hex}"
            admin = self.enterContext(psycopg.connect(POSTGRES, autocommit=True))
            admin.execute(f"create database {name}")
            self.addCleanup(admin.execute, f"drop database {name} with (force)")
            url = urlsplit(POSTGRES)._replace(path=name).geturl()
            database = self.enterContext(psycopg.connect(url, autocommit=True))
            database.execute(SCHEMA)
            with socket.create_server(("127.0.0.1", 0)) as free:
                port = free.getsockname()[1]
            env = {**self.env, "DATABASE_URL": url, "PORT": str(port)}
            with subprocess.Popen(shlex.split(self.command), env=env) as service:
                try:
                    wait_until(lambda: is_listening(port) or service.poll() is not None, "the service listened")
                    with urlopen(f"http://127.0.0.1:{port}/tour", b"", PATIENCE_SECONDS) as response:
                        return json.load(response), database.execute(NOTES).fetchall()[0][0]
                finally:
                    service.kill()

        def test_proxy_is_transparent(self) -> None:
            seen, notes = self.tour_without_proxy()
            sights = {"duplicate": "23505", "deferred": "23503", "syntax": "42601", "severalFailed": "22012"}
            self.assertEqual(seen, seen | sights | self.sights)
            # The invariant is false exactly if both are equal, so the verdict proves that they were compared.
            same_response = f"(select body = $${json.dumps(seen)}$$ from interleave.responses)"
            file = file_of(
                session({"method": "POST", "path": "/tour"}, copies=1),
                invariant=f"select ({same_response} and ({NOTES}) = $${notes}$$) is not true",
                service={"command": self.command},
            )
            report = self.assert_broken(file)
            self.assertEqual(report["ending"]["invariants"][0]["returned"], "false")


class Pg(Driver.Tests):
    command = node("pg")
    array = """'{"1","2"}'"""

    @full_tier
    def test_simple_protocol_write_is_split_from_its_commit(self) -> None:
        self.assert_oversold([f"insert into sale {UNSOLD} returning product".replace("$1", "1")])

    def test_simple_protocol_conditional_update_holds(self) -> None:
        self.assert_holds(self.buyers([sql.replace("$1", "1") for sql in SAFE_SALE]))


class PostgresJs(Driver.Tests):
    command = node("postgres-js")
    array = """'{"1","2"}'"""


class Psycopg(Driver.Tests):
    command = python("python/with_psycopg.py")


class Asyncpg(Driver.Tests):
    command = python("python/with_asyncpg.py")
    sights: ClassVar[Table] = {"enums": ["small", "large"], "afterCancel": 6}

    def side_by_side(self, sql: str) -> Table:
        return {
            "service": {"command": self.command},
            "setup": {"sql": "create table total (amount int); insert into total values (0)"},
            "session": [{"name": "adder", "request": [post(sql) | {"path": "/side-by-side"}]}],
            "invariant": [{"name": "the rule", "sql": "select amount = 3 from total"}],
        }

    @full_tier
    def test_parallel_statements_are_told_apart_by_their_parameters(self) -> None:
        self.assert_holds(self.side_by_side("update total set amount = amount + $1"))
        # It is right only if 1 comes first.
        report = self.assert_broken(self.side_by_side("update total set amount = amount * $1 + 1"))
        self.assertEqual(rows(report, "total"), [["2"]])

    @full_tier
    def test_error_in_preparing_parallel_statements_is_shown(self) -> None:
        ended = self.finish(self.start(self.side_by_side("update totl set amount = $1")))
        self.assertIn('relation "totl" does not exist', ended.stdout)


class Sqlx(Driver.Tests):
    command = shlex.quote(str(PROGRAM.parent / "examples/sqlx_service"))
    sights: ClassVar[Table] = {"copied": 2}
