"""What reaches beyond the scratch database is led back, refused, undone or named."""

import shlex

import psycopg
from harness import BAD_FILE, HOLDS, wait_until
from scripted import (
    ADD,
    COUNTER,
    READ,
    SERVICE,
    NeighbourCase,
    ScriptedCase,
    dial,
    query,
    scripted,
    service,
    two,
)


def with_psycopg(code: str) -> str:
    return shlex.join(["python3", "-c", f"import os, time, psycopg; {code}"])


class Bypass(NeighbourCase):
    def test_url_in_the_environment_leads_to_the_scratch_database(self) -> None:
        self.env["SHOP_DB"] = self.neighbour
        file = scripted(two(ADD), service={"command": f'DATABASE_URL="$SHOP_DB" {SERVICE}'})
        self.assertIn("SHOP_DB", " ".join(self.assert_holds(file)["notes"]))
        self.assert_untouched(self.neighbour)

    def test_unguarded_setup_that_connects_to_a_server_of_the_dotenv_file_is_stopped(self) -> None:
        other = self.create_neighbour(self.start_postgres())
        (self.folder / ".env").write_text(f"DIRECT_URL={other}\n")
        connect = "conn = psycopg.connect(open('.env').read().strip().removeprefix('DIRECT_URL='), autocommit=True)"
        command = with_psycopg(f"{connect}; time.sleep(30); conn.execute('drop table counter')")
        file = scripted(two(ADD), setup={"command": command})
        message = self.expect(BAD_FILE, file, "--no-guard").stderr
        self.assertRegex(message, "DIRECT_URL in .env.*Another database may have changed")
        self.assert_untouched(other)

    def test_service_that_connects_to_the_engine_itself_is_led_back_or_stopped(self) -> None:
        (self.folder / "address").write_text(self.neighbour)
        bypassing = {"command": f"DATABASE_URL=$(cat address) {SERVICE}"}
        self.assert_holds(scripted(two(ADD), service=bypassing))
        self.assert_untouched(self.neighbour)
        ended = self.expect(BAD_FILE, scripted(two(READ), service=bypassing), "--no-guard")
        self.assertIn("not through the proxy", ended.stderr)

    def test_setup_that_never_uses_the_proxy_may_have_changed_another_database(self) -> None:
        file = scripted(two(ADD), setup={"command": "echo migrated elsewhere"})
        self.assert_refused(file, "never connected through the proxy", "another database may have changed")


class Refusals(NeighbourCase):
    STATEMENTS = (
        "drop database development",
        "alter database development set work_mem = '7MB'",
        "alter role lab set work_mem = '7MB'",
        "alter system set work_mem = '7MB'",
        "select pg_create_physical_replication_slot('kept')",
    )

    def assert_server_is_unchanged(self) -> None:
        self.assert_untouched(self.neighbour)
        self.assertEqual(query(self.postgres, "select * from pg_db_role_setting"), [])
        self.assertEqual(query(self.postgres, "select slot_name from pg_replication_slots"), [])
        self.assertEqual(query(self.postgres, "select setting from pg_file_settings where name = 'work_mem'"), [])

    def test_setup_sql_cannot_change_the_server(self) -> None:
        for statement in self.STATEMENTS:
            with self.subTest(statement):
                self.assert_refused(scripted(two(ADD), sql=statement), "refused", at=statement)
        self.assert_server_is_unchanged()

    def test_setup_command_cannot_change_the_server(self) -> None:
        for statement in self.STATEMENTS:
            with self.subTest(statement):
                command = with_psycopg(f"psycopg.connect(autocommit=True).execute({statement!r})")
                self.assert_refused(scripted(two(ADD), setup={"command": command}), "statement is refused")
        self.assert_server_is_unchanged()

    def test_service_cannot_change_the_server(self) -> None:
        for statement in self.STATEMENTS:
            with self.subTest(statement):
                starting = service(START=[statement])
                self.assert_refused(scripted(two(ADD), service=starting), "statement is refused")
        self.assert_server_is_unchanged()

    def test_roles_of_the_setup_are_dropped_and_extensions_work(self) -> None:
        before = self.roles()
        command = with_psycopg(
            "psycopg.connect(autocommit=True).execute('create role writer; create extension citext')"
        )
        sql = f"{COUNTER} create role reader; grant select on counter to reader, writer; create table tag (name citext)"
        self.assert_holds(scripted(two(ADD), setup={"command": command, "sql": sql}))
        self.assertEqual(self.roles(), before)


class FailedCleanup(NeighbourCase):
    def test_verdict_is_given_with_a_warning(self) -> None:
        wait = "touch waiting; until [ -e resume ]; do sleep 0.05; done"
        file = scripted(two(ADD), service={"command": f"{wait}; {SERVICE}"}, sql=f"{COUNTER} create role reader")
        program = self.start(file)
        wait_until(lambda: (self.folder / "waiting").exists() or program.poll() is not None, "the setup had run")
        # A role cannot be dropped while it has a privilege in another database.
        query(self.neighbour, "grant select on counter to reader")
        (self.folder / "resume").touch()
        ended = self.finish(program)
        self.assertEqual(ended.code, HOLDS, ended.stderr)
        self.assertRegex(ended.stdout + ended.stderr, "role reader.* could not be dropped")

    def test_visitor_of_the_scratch_database_does_not_cost_the_verdict(self) -> None:
        query(self.postgres, "create role tenant login createdb password 'tenant'")
        server = self.postgres
        self.postgres = f"postgres://tenant:tenant@{server.partition('@')[2]}"
        wait = "echo $PGDATABASE >name; mv name database; until [ -e resume ]; do sleep 0.05; done"
        program = self.start(scripted(two(ADD), setup={"command": wait, "sql": COUNTER}))
        wait_until(lambda: (self.folder / "database").exists() or program.poll() is not None, "the setup ran")
        name = (self.folder / "database").read_text().strip()
        with psycopg.connect(server, dbname=name, autocommit=True):
            (self.folder / "resume").touch()
            ended = self.finish(program)
        self.assertEqual(ended.code, HOLDS, ended.stderr)
        self.assertIn(f"{name} could not be dropped", ended.stdout + ended.stderr)


class OtherConnections(ScriptedCase):
    """Without the guard, a connection to another server is made, and can only be watched."""

    def setUp(self) -> None:
        super().setUp()
        port = self.open_port()
        self.address = f"127.0.0.1:{port}"
        self.file = scripted(two(ADD), invariant="select n >= 2 from counter", service=service(START=[dial(port)]))

    def test_connection_is_named(self) -> None:
        self.assertIn(self.address, " ".join(self.assert_holds(self.file, "--no-guard")["notes"]))

    def test_connection_leaves_faults_undecided(self) -> None:
        file = self.file | {"faults": ["lost-response"]}
        self.assert_undecided(file, self.address, "ignore_connections", flags=("--no-guard",))

    def test_assumption_is_stated_in_the_first_line(self) -> None:
        file = self.file | {"faults": ["lost-response"], "assume": ["other-connections"]}
        ended = self.expect(HOLDS, file, "--no-guard")
        self.assertIn("other-connections", ended.stdout.splitlines()[0])
