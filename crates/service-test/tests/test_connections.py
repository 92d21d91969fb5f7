"""A guarded command reaches only the test's own servers, and what `ignore_connections` names."""

import json

from harness import (
    BAD_FILE,
    HOLDS,
    SHORT_GRACE,
    UNDECIDED,
    WITHOUT_SECCOMP,
    Table,
    full_tier,
)
from outsiders import Outsider, OutsiderCase, in_python
from scripted import (
    ADD,
    COUNTER,
    READ,
    SERVICE,
    WRITE,
    Step,
    attempt,
    call,
    checked_call,
    scripted,
    service,
    two,
)

QUICK: Table = {"settle_ms": 100, "preemptions": 1}


def calling(outsider: Outsider, *steps: Step, **keys: object) -> Table:
    program = service(OUTSIDE=f"http://ann:made-up-password@{outsider.address}")
    program["command"] = f"OUTSIDE=http://{outsider.address} {SERVICE}"
    return scripted(two(*steps), service=program, **QUICK) | keys


def with_setup(code: str, **keys: object) -> Table:
    return scripted(two(ADD), setup={"command": in_python(code), "sql": COUNTER}, **QUICK) | keys


def ask(outsider: Outsider) -> str:
    """Python code that fails unless the outsider answers."""
    host, port = outsider.address.split(":")
    return f"client = socket.create_connection(({host!r}, {port})); client.sendall(b'hello'); assert client.recv(9)"


class InRuns(OutsiderCase):
    def test_call_is_refused_and_named_once(self) -> None:
        api = self.start_outsider()
        ended = self.expect(UNDECIDED, calling(api, ADD, attempt(3, call())))
        text = ended.stdout + ended.stderr
        self.assertEqual((api.connections, text.count(api.address)), (0, 1), text)
        self.assertRegex(text, r"\{\{outside\}\}.*telemetry.*ignore_connections.*really calls")
        self.assertNotIn("made-up", text)

    def test_race_beside_a_refusal_is_still_printed(self) -> None:
        api = self.start_outsider()
        ended = self.expect(UNDECIDED, calling(api, READ, WRITE, attempt(1, call())), *SHORT_GRACE)
        self.assertRegex(ended.stdout, r"(?s)^undecided: .*lost update.*Fix: .*update counter")
        self.assertEqual(ended.stdout.count(api.address), 1, ended.stdout)

    @full_tier
    def test_request_that_fails_by_the_refusal_is_not_broken(self) -> None:
        api = self.start_outsider()
        for keys in [{}, {"assume": ["other-connections"]}]:
            self.assert_undecided(calling(api, ADD, checked_call(), **keys), api.address)
        self.assertEqual(api.connections, 0)

    @full_tier
    def test_address_is_named_although_a_dotenv_has_it(self) -> None:
        api = self.start_outsider()
        (self.folder / ".env").write_text(f"PAYMENTS={api.address}\n")
        self.assert_undecided(calling(api, ADD, attempt(1, call())), api.address)

    @full_tier
    def test_ignored_address_is_really_called(self) -> None:
        api = self.start_outsider()
        self.assert_holds(calling(api, ADD, checked_call(), ignore_connections=[api.address]))
        self.assertGreater(api.connections, 0)

    @full_tier
    def test_flag_changes_nothing_where_the_guard_works(self) -> None:
        api, self.keeps_guard = self.start_outsider(), True
        self.assert_undecided(calling(api, ADD, attempt(1, call())), api.address, flags=("--no-guard",))
        self.assertEqual(api.connections, 0)


class BeforeRuns(OutsiderCase):
    def test_nothing_starts_where_no_guard_can_be_had(self) -> None:
        self.launcher = WITHOUT_SECCOMP
        file = with_setup("open('started', 'w')", build="touch started")
        for flags in [(), ("--ui",)]:
            self.assertRegex(self.expect(BAD_FILE, file, *flags).stderr, "may empty your own database.*--no-guard")
        self.assertFalse((self.folder / "started").exists())

    def test_setup_that_waits_for_a_greeting_fails_with_the_address(self) -> None:
        mail = self.start_outsider(b"220 ready\r\n")
        code = f"import smtplib; smtplib.SMTP({mail.address!r})"
        self.assert_refused(with_setup(code), mail.address, r"\{\{outside\}\}", "build")
        self.assertEqual(mail.connections, 0)

    def test_real_keys_of_aws_are_hidden(self) -> None:
        (self.folder / ".aws").mkdir()
        (self.folder / ".aws/credentials").write_text("[default]\naws_access_key_id=real\naws_secret_access_key=real\n")
        self.env |= {"HOME": str(self.folder), "AWS_SESSION_TOKEN": "real", "AWS_BUCKET": "kept"}
        code = "import boto3; keys = boto3.Session().get_credentials()\n"
        code += "assert (keys.access_key, keys.token, os.environ['AWS_BUCKET']) == (os.environ['KEY'], None, 'kept')"
        self.assert_holds(with_setup(code, service=service(KEY="interleave")))

    @full_tier
    def test_keys_of_the_test_file_are_kept(self) -> None:
        code = "import boto3; assert boto3.Session().get_credentials().access_key == 'own'"
        self.assert_holds(with_setup(code, service=service(AWS_ACCESS_KEY_ID="own")))

    @full_tier
    def test_only_the_build_reaches_a_registry(self) -> None:
        registry = self.start_outsider()
        self.assert_holds(with_setup("", build=in_python(ask(registry))))
        self.assert_refused(with_setup(ask(registry)), registry.address)
        self.assertEqual(registry.connections, 1)

    @full_tier
    def test_start_that_survives_a_refusal_gets_a_note_also_after_a_crash(self) -> None:
        collector = self.start_outsider()
        program = {"command": f"{in_python(ask(collector))} 2>/dev/null; {SERVICE}"}
        file = scripted(two(ADD), service=program, invariant="select n >= 2 from counter", faults=["crash"], **QUICK)
        self.assertEqual(self.expect(HOLDS, file).stdout.count(collector.address), 1)
        self.assertEqual(collector.connections, 0)

    @full_tier
    def test_start_that_needs_the_server_is_undecided(self) -> None:
        broker = self.start_outsider()
        file = scripted(two(ADD), service={"command": f"{in_python(ask(broker))} && {SERVICE}"})
        report = self.report(UNDECIDED, "undecided", file)
        self.assertIn(broker.address, report["doubts"][0]["message"])
        self.assertNotIn(broker.address, json.dumps(report["notes"]))

    @full_tier
    def test_unix_socket_must_be_the_tests_own_or_named(self) -> None:
        database = self.start_outsider_on_socket()
        code = "own = socket.create_server('own.sock', family=socket.AF_UNIX)\n"
        code += f"for path in ['own.sock', {database.address!r}]: socket.socket(socket.AF_UNIX).connect(path)\n"
        self.assertNotIn("reach " + str(self.folder), self.assert_refused(with_setup(code), database.address))
        self.assertEqual(database.connections, 0)
        (self.folder / "own.sock").unlink()
        self.assert_holds(with_setup(code, ignore_connections=[database.address]))

    @full_tier
    def test_host_of_a_handshake_is_named(self) -> None:
        """The name is only in the handshake. The connection goes to a port of this test."""
        api = self.start_outsider()
        client = f"socket.create_connection(('127.0.0.1', {api.address.split(':')[1]}))"
        code = f"ssl.create_default_context().wrap_socket({client}, server_hostname='pay.example')"
        self.assert_refused(with_setup(code), rf"{api.address} \(for pay.example\)")
