"""A faulty file or service gets a message with its line or last output, and secrets are masked."""

import json
import shlex
import sys

import tomli_w
from harness import (
    BROKEN,
    NO_DATABASE,
    OVERSELL,
    SAFE_SALE,
    SCHEMA,
    UNDECIDED,
    Case,
    Table,
    file_of,
    full_tier,
    node,
    post,
    session,
)

BUYERS = session(post(*SAFE_SALE))
TEXT = tomli_w.dumps(file_of(BUYERS), multiline_strings=True)


def started_by(command: str, **keys: object) -> Table:
    return file_of(BUYERS, service={"command": command, **keys})


class File(Case):
    def test_misspelt_key_gets_a_suggestion(self) -> None:
        self.assert_refused(TEXT.replace("copies", "copise"), "copise", "did you mean copies", at="copise")

    def test_misspelt_fault_gets_a_suggestion(self) -> None:
        self.assert_refused(f'faults = ["crsh"]\n{TEXT}', "did you mean crash", at="crsh")

    def test_top_key_inside_a_table_is_sent_to_the_top(self) -> None:
        self.assert_refused(f'{TEXT}\n[[stub]]\npath = "/"\nfaults = ["crash"]', "top of the file", at="faults")

    def test_unknown_name_gets_a_suggestion(self) -> None:
        text = TEXT.replace("/statements", "/statements?id={{clientid}}")
        self.assert_refused(text, "clientid", "client_id", at="clientid")

    def test_invalid_toml_names_its_line(self) -> None:
        self.assert_refused(TEXT.replace("copies = 2", "copies = two"), "TOML", at="copies")

    def test_empty_file_is_refused(self) -> None:
        self.assert_refused("", r"\[service\]")

    def test_binary_file_is_refused(self) -> None:
        self.assert_refused(bytes(range(256)), "test.toml")

    def test_url_in_place_of_a_path_is_refused(self) -> None:
        self.assert_refused(TEXT.replace("/statements", "http://127.0.0.1/statements"), "without a host", at="http://")

    @full_tier
    def test_utf8_with_bom_and_crlf_is_accepted(self) -> None:
        self.assert_holds(TEXT.replace("\n", "\r\n").encode("utf-8-sig"))

    @full_tier
    def test_utf16_is_accepted_also_for_the_schema(self) -> None:
        (self.folder / "schema.sql").write_bytes(SCHEMA.replace("\n", "\r\n").encode("utf-16"))
        self.assert_holds(tomli_w.dumps(file_of(BUYERS, setup={"sql_file": "schema.sql"})).encode("utf-16"))

    def test_invariant_with_an_unknown_table_is_refused(self) -> None:
        self.assert_refused(file_of(BUYERS, invariant="select true from slae"), "slae", "does not exist", at="slae")

    def test_unreachable_database_has_its_own_exit_code(self) -> None:
        self.postgres = self.postgres.rsplit("/", 1)[0] + "/no_such_database"
        self.assertIn("no_such_database", self.expect(NO_DATABASE, TEXT).stderr)


class Setup(Case):
    def test_failing_command_shows_its_output(self) -> None:
        file = file_of(BUYERS, setup={"command": "printf 'migration %s failed' 12 >&2; exit 3"})
        self.assert_refused(file, "migration 12 failed", r"\b3\b", at="printf")

    def test_failing_sql_names_its_line(self) -> None:
        file = file_of(BUYERS, setup={"sql": f"{SCHEMA}insert into stok values (1);\n"})
        self.assert_refused(file, "stok", "does not exist", at="stok")

    def test_missing_sql_file_is_named(self) -> None:
        self.assert_refused(file_of(BUYERS, setup={"sql_file": "missing.sql"}), "missing.sql", at="missing.sql")

    @full_tier
    def test_failing_request_shows_its_status(self) -> None:
        self.assert_refused(file_of(BUYERS, setup={"sql": SCHEMA, "request": [{"path": "/logn"}]}), "/logn", "404")

    @full_tier
    def test_capture_that_finds_nothing_shows_the_response(self) -> None:
        login = {"method": "POST", "path": "/login", "capture": {"token": "/access_token"}}
        file = file_of(BUYERS, setup={"sql": SCHEMA, "request": [login]})
        self.assert_refused(file, "token finds nothing", "user", at="/access_token")

    @full_tier
    def test_capture_of_a_session_that_finds_nothing_is_refused(self) -> None:
        login = {"method": "POST", "path": "/login", "capture": {"token": "cookie:session"}}
        self.assert_refused(file_of(session(login, post(*SAFE_SALE))), "token finds nothing", at="cookie:session")


class Service(Case):
    def test_unknown_command_is_named(self) -> None:
        self.assert_refused(started_by("no-such-program"), "no-such-program.*not found", at="no-such-program")

    def test_service_that_exits_shows_its_output(self) -> None:
        self.assert_refused(started_by("printf 'missing %s' config; exit 1"), "missing config", at="printf")

    @full_tier
    def test_service_that_ignores_port_is_told(self) -> None:
        self.assert_refused(started_by(f"PORT=0 {node('pg')}", start_seconds=1), r"\bPORT\b(?!=0)")

    @full_tier
    def test_ready_path_that_fails_is_named(self) -> None:
        self.assert_refused(started_by(node("pg"), ready="/helth"), "/helth", "404")

    @full_tier
    def test_service_that_never_connects_is_told(self) -> None:
        file = file_of(session({"method": "POST", "path": "/no-database"}), invariant="select true")
        self.assert_refused(file, "DATABASE_URL")

    @full_tier
    def test_service_that_requires_tls_is_told(self) -> None:
        self.assert_refused(started_by(f"PGSSLMODE=require {node('pg')}"), "TLS", "sslmode")

    @full_tier
    def test_request_that_hangs_shows_the_last_output(self) -> None:
        file = file_of(session({"method": "POST", "path": "/hang"}), timeout_ms=2000)
        self.assert_refused(file, "/hang", "timeout_ms", "waiting for the cache")

    @full_tier
    def test_flood_before_the_start_is_cut(self) -> None:
        message = self.assert_refused(started_by("yes flood", start_seconds=1), "flood\n.*flood")
        self.assertLess(len(message), 20_000)

    @full_tier
    def test_flood_during_runs_is_cut(self) -> None:
        report = self.assert_broken(file_of(session(post(*OVERSELL, path="/noisy"))))
        self.assertIn("noise", report["output"][0]["text"])
        self.assertLess(len(json.dumps(report)), 100_000)

    @full_tier
    def test_service_that_speaks_no_http_does_not_pass(self) -> None:
        code = """if True:
            import os, psycopg, socket
            conn = psycopg.connect()
            server = socket.create_server(("127.0.0.1", int(os.environ["PORT"])))
            while True:
                client = server.accept()[0]
                if client.recv(9999):
                    client.sendall(b"220 ready\\r\\n")
                client.close()"""
        text = self.expect(BROKEN, started_by(shlex.join([sys.executable, "-c", code]))).stdout
        self.assertIn("invalid HTTP", text)


class NothingTested(Case):
    def test_404_for_all_does_not_pass(self) -> None:
        self.assert_undecided(file_of(session(post(path="/statments")), invariant="select true"), "404")

    @full_tier
    def test_401_for_all_does_not_pass(self) -> None:
        self.assert_undecided(file_of(session(post(path="/private")), invariant="select true"), "401")

    @full_tier
    def test_401_is_not_blamed_on_a_race(self) -> None:
        self.assertIn("401", self.expect(UNDECIDED, file_of(session(post(path="/private")))).stdout)

    @full_tier
    def test_reads_alone_do_not_pass(self) -> None:
        self.assert_undecided(file_of(session(post("select * from stock")), invariant="select true"), "changed a row")

    @full_tier
    def test_one_session_without_faults_does_not_pass(self) -> None:
        self.assert_undecided(file_of(session(post(*OVERSELL), copies=1)), "single session")


class Secrets(Case):
    def careless(self) -> Table:
        login = {"method": "POST", "path": "/login", "capture": {"token": "/user/token"}}
        careless = {"path": "/careless", "headers": {"Authorization": "Bearer hush-header"}, "body": "<{{token}}>"}
        return file_of(
            session(careless),
            invariant="select count(*) < 2 from sale",
            service={"env": {"API_SECRET": "hush-env", "OUTSIDE": "{{outside}}"}},
            setup={"sql": SCHEMA, "request": [login]},
        )

    def assert_masked(self, text: str) -> None:
        self.assertIn("***", text)
        self.assertNotIn("hush", text)
        self.assertNotRegex(text, "[0-9a-f]{8}-[0-9a-f]{4}-", "the captured token is shown")

    def test_text_and_report_files_are_masked(self) -> None:
        paths = {flag: self.folder / f"result.{flag}" for flag in ["html", "junit", "markdown"]}
        ended = self.expect(BROKEN, self.careless(), *(f"--{flag}={path}" for flag, path in paths.items()))
        # The HTML also holds the SVG, from which Share makes its image.
        self.assertIn("data-svg=", paths["html"].read_text())
        for text in [ended.stdout + ended.stderr, *(path.read_text() for path in paths.values())]:
            # Markdown has a backslash before each asterisk.
            self.assert_masked(text.replace("\\", ""))

    @full_tier
    def test_json_is_masked(self) -> None:
        self.assert_masked(json.dumps(self.assert_broken(self.careless())))

    @full_tier
    def test_last_output_is_masked(self) -> None:
        self.assert_masked(self.assert_refused(started_by("echo $API_SECRET; exit 1", env={"API_SECRET": "hush-env"})))
