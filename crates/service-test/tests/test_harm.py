"""A test leaves the user's other databases alone, and shows no secret. The folder full has more."""

from development import DevelopmentCase, shop
from harness import BROKEN, Table, full_tier, session
from scripted import (
    ADD,
    COUNTER,
    READ,
    SERVICE,
    WRITE,
    NeighbourCase,
    ScriptedCase,
    request,
    say,
    scripted,
    service,
    transaction,
    two,
)

MIGRATE = """python3 -c '
import os, psycopg
url = os.environ.get("DIRECT_URL") or open(".env").read().strip().removeprefix("DIRECT_URL=")
psycopg.connect(url, autocommit=True).execute(os.environ["MIGRATION"])'"""


class Neighbours(NeighbourCase):
    def test_direct_url_in_a_dotenv_file_leads_to_the_scratch_database(self) -> None:
        (self.folder / ".env").write_text(f"DIRECT_URL={self.neighbour}\n")
        migrating = service(MIGRATION=f"drop table if exists counter; {COUNTER}")
        report = self.assert_holds(scripted(two(ADD), service=migrating, setup={"command": MIGRATE}))
        self.assertIn("DIRECT_URL in .env", " ".join(report["notes"]))
        self.assert_untouched(self.neighbour)

    def test_setup_cannot_drop_another_database(self) -> None:
        file = scripted(two(ADD), sql="drop database development")
        self.assert_refused(file, "refused", at="drop database")
        self.assert_untouched(self.neighbour)


class OwnServers(DevelopmentCase):
    def test_overriding_dotenv_leads_to_ours_without_privileges(self) -> None:
        self.drop_privileges()
        self.write_dotenv()
        self.assert_led_to_ours(shop(OVERRIDE="1"))

    @full_tier
    def test_address_that_is_pasted_into_env_leads_to_ours(self) -> None:
        self.assert_holds(shop(REDIS_URL=self.redis_url))
        self.assert_untouched()

    def test_unix_sockets_of_a_configuration_file_are_refused(self) -> None:
        self.write_configuration(DATABASE_URL=self.database_socket_url())
        self.assert_refused(shop(), r"the setup's command .* PostgreSQL at .*\.s\.PGSQL", "{{database_url}}")
        self.write_configuration(REDIS_URL=f"unix://:development@{self.redis_socket}")
        self.assert_refused(shop(), "Redis at .*cache.sock", "{{redis_url}}", at="migrate")
        self.assert_untouched()


class RowSecurity(ScriptedCase):
    def test_service_obeys_policies_and_the_invariant_sees_every_row(self) -> None:
        sql = """
            create table cart (tenant int primary key, items int);
            insert into cart values (0, 0), (1, 0);
            alter table cart enable row level security;
            alter table cart force row level security;
            create policy own on cart using (tenant::text = current_setting('app.tenant', true))"""
        add = transaction("select set_config('app.tenant', '{{client_id}}', true)", "update cart set items = items + 1")
        self.assert_holds(scripted(two(*add), sql=sql, invariant="select count(*) = 2 from cart where items = 1"))


class Secrets(ScriptedCase):
    def file(self) -> Table:
        """Every secret contains "made-up"."""
        self.env["REDIS_URL"] = f"redis://:inherited-made-up-1@127.0.0.1:{self.open_port()}"
        self.env["SHOP_TOKEN"] = "token-made-up-2"
        (self.folder / ".env").write_text("JWT_SIGNING=dotenv-made-up-10\n")
        register = "insert into account values ('ann', %(password_hash)s) returning password_hash"
        values = {"password_hash": "$2b$12$hash-made-up-3"}
        body = {"values": values, "user": {"password": "nested-made-up-4"}, "api_key": "key-made-up-5"}
        log = say("settings: $REDIS_URL $SHOP_TOKEN $OWN $DATABASE_URL $JWT_SIGNING")
        racing = request(READ, log, register, WRITE, **body) | {
            "path": "/steps?access_token=query-made-up-6",
            "headers": {"Authorization": "Bearer header-made-up-7"},
        }
        as_text = {"path": "/steps", "body": '{"steps": [], "password": "text-made-up-8"}'}
        sql = f"{COUNTER} create table account (name text, password_hash text)"
        program = service(OWN="own-made-up-9") | {"command": f"export $(cat .env); {SERVICE}"}
        return scripted(session(as_text, racing), sql=sql, service=program)

    def assert_masked(self, text: str) -> None:
        self.assertIn("counter", text)
        self.assertEqual([line for line in text.splitlines() if "made-up" in line], [])

    def test_no_secret_is_in_the_terminal_or_in_a_file(self) -> None:
        paths = {flag: self.folder / f"result.{flag}" for flag in ["html", "junit", "markdown", "save"]}
        ended = self.expect(BROKEN, self.file(), "--verbose", *(f"--{flag}={path}" for flag, path in paths.items()))
        self.assertIn("settings: redis://", ended.stdout)
        self.assert_masked(ended.stdout + ended.stderr)
        for flag, path in paths.items():
            with self.subTest(flag):
                self.assert_masked(path.read_text())

    def test_no_secret_is_in_the_json_or_in_the_log(self) -> None:
        self.env["RUST_LOG"] = "service=debug"
        ended = self.expect(BROKEN, self.file(), "--json")
        self.assert_masked(ended.stdout)
        self.assert_masked(ended.stderr)
