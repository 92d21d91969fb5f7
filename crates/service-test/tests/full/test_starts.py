"""What goes wrong before or in the first run gets a verdict, or a remedy that works as it is printed."""

import re
import shlex
import subprocess
import sys
import tomllib

from consumers import AMQP, KAFKA, SQS, ConsumerCase, texts
from development import free_port
from harness import BAD_FILE, HOLDS, LONG_SEARCH, UNDECIDED, Table, python
from proofs import QUICK
from scripted import (
    ADD,
    COUNTED_ONCE,
    COUNTER,
    SERVICE,
    WORKER,
    ScriptedCase,
    Steps,
    need,
    one,
    scripted,
    service,
    sleep,
    through,
    transaction,
    two,
    worker,
)

OUTBOX = f"{COUNTER} create table outbox (id int primary key); insert into outbox values (1)"


def relay_job(lock: str, seconds: float = 0) -> Steps:
    take = need(f"select id from outbox limit 1 {lock}")
    return transaction(take, sleep(seconds), "delete from outbox where id = %(id)s", ADD)


def relays(program: Table) -> Table:
    return scripted(worker=[program], sql=OUTBOX, invariant=COUNTED_ONCE, **QUICK)


def printed_key(text: str, name: str) -> Table:
    found = re.search(rf"\b{name} = (\d+|\[.*?\])", text)
    assert found, text
    return tomllib.loads(found[0])


class AckCase(ConsumerCase):
    def assert_unacknowledged(self, file: Table) -> str:
        """Returns the steps of the run that is shown."""
        report = self.report(UNDECIDED, "undecided", file, *LONG_SEARCH)
        self.assertIn("did not acknowledge", report["summary"]["headline"])
        self.assertIn("on every path", report["doubts"][0]["message"])
        return texts(report)


class AmqpAcks(AckCase):
    command, broker = python("python/with_pika.py"), AMQP

    def test_missing_ack_is_shown_until_every_path_has_one(self) -> None:
        never, if_new, always = (self.credits("crash", HANDLER="add once", ACK=ack) for ack in ("no", "if new", "last"))
        self.assertNotIn("again", self.assert_unacknowledged(never))
        self.assertIn("again", self.assert_unacknowledged(if_new))
        self.assert_holds(always, *LONG_SEARCH)

    def test_remedy_follows_the_headline_and_its_values(self) -> None:
        text = self.expect(UNDECIDED, self.credits(ACK="no") | {"timeout_ms": 1500}).stdout
        self.assertIn("on every path", text.splitlines()[2])
        self.assertEqual(text.count("on every path"), 1)

    def test_late_ack_needs_a_longer_timeout(self) -> None:
        file = self.credits(copies=2, ACK="late")
        self.assert_unacknowledged(file | {"timeout_ms": 1500})
        self.assert_holds(file | {"timeout_ms": 20000}, *LONG_SEARCH)


class SqsAcks(AckCase):
    command, broker = python("python/with_boto3.py"), SQS

    def test_missing_delete_is_shown(self) -> None:
        self.assertIn("again", self.assert_unacknowledged(self.credits(copies=2, HANDLER="add once", ACK="no")))
        self.assert_holds(self.credits(copies=2, HANDLER="add once"), *LONG_SEARCH)

    def test_redrive_policy_hides_no_missing_delete(self) -> None:
        never, last = (self.credits(copies=2, HANDLER="add once", ACK=ack, RECEIVES_MAX="2") for ack in ("no", "last"))
        self.assert_undecided(never, "did not acknowledge any message", flags=LONG_SEARCH)
        self.assert_holds(last, *LONG_SEARCH)

    def test_redrive_policy_ends_the_deliveries_of_a_message_that_fails(self) -> None:
        self.assert_holds(self.credits(messages=2, HANDLER="add once", FAILS_ON="m1", RECEIVES_MAX="2"), *LONG_SEARCH)


class KafkaAcks(AckCase):
    command, broker = python("python/with_kafka_python.py"), KAFKA

    def test_missing_commit_is_a_note_without_faults_and_a_doubt_with_them(self) -> None:
        self.assertIn("committed no offset", self.expect(HOLDS, self.credits(copies=2, ACK="no")).stdout)
        self.assert_undecided(self.credits("crash", ACK="no"), "did not acknowledge")


class Copies(ScriptedCase):
    def test_deadlock_on_the_rows_of_the_setup_is_searched(self) -> None:
        file = relays(worker(relay_job("for share", 1), copies=2, EXITS_ON_ERROR=True))
        self.assertIn("deadlock", str(self.assert_broken(file, *LONG_SEARCH, invariant=None)["errors"]))

    def test_deadlock_of_pollers_in_a_service_is_searched(self) -> None:
        program = service(JOB=relay_job("for share", 1), EXITS_ON_ERROR=True, INTERVAL_SECONDS=1)
        file = scripted(two("select 1"), service=program, sql=OUTBOX, invariant=COUNTED_ONCE)
        self.assertIn("deadlock", str(self.assert_broken(file, *LONG_SEARCH, invariant=None)["errors"]))

    def test_conflict_before_the_first_poll_is_undecided(self) -> None:
        program = worker(relay_job("for update skip locked"), copies=2, START=["insert into counter values (2, 1)"])
        file = relays(program) | {"service": service(), "session": [one("select from outbox")]}
        text = self.expect(UNDECIDED, file).stdout
        self.assertIn("duplicate key", text)
        self.assert_holds(file | {"worker": [program | {"copies": 1}]}, *LONG_SEARCH)


def with_ports(command: str, *ports: int) -> str:
    """The command also listens on these ports and connects to them. It ends without a word if one is taken."""
    code = f"""import os, socket, sys
try:
    listeners = [socket.create_server(("127.0.0.1", port)) for port in {ports}]
except OSError:
    sys.exit(1)
for port, listener in zip({ports}, listeners):
    with socket.create_connection(("127.0.0.1", port)):
        listener.accept()
os.system({command!r})"""
    return shlex.join([sys.executable, "-c", code])


class Ports(ScriptedCase):
    def assert_remedy(self, program: Table, key: str, *flags: str) -> None:
        remedy = printed_key(self.expect(BAD_FILE, scripted(two(ADD), service=program), *flags).stderr, key)
        self.assert_holds(scripted(two(ADD), service=program | remedy | {"start_seconds": 60}, **QUICK), *flags)

    def test_second_port_of_a_service_is_moved(self) -> None:
        self.assert_remedy({"command": with_ports(SERVICE, free_port())}, "other_ports")

    def test_second_port_without_the_guard_needs_one_process(self) -> None:
        self.assert_remedy({"command": with_ports(SERVICE, free_port())}, "processes", "--no-guard")

    def test_only_port_of_a_service_is_moved(self) -> None:
        self.assert_remedy({"command": f"PORT={free_port()} {SERVICE}", "start_seconds": 15}, "port")

    def test_ports_of_a_worker_are_moved_at_each_start(self) -> None:
        command = with_ports(WORKER, free_port(), free_port())
        program = worker(relay_job("for update skip locked"), copies=2) | {"command": command}
        message = self.assert_refused(relays(program))
        for key, flags in [("other_ports", []), ("copies", ["--no-guard"])]:
            file = relays(program | printed_key(message, key)) | {"faults": ["crash"], "preemptions": 1}
            self.assert_holds(file, *flags, *LONG_SEARCH)

    def test_other_ports_must_be_a_short_list_of_ports(self) -> None:
        for ports in (9090, [0], [65536], ["metrics"], list(range(1, 18))):
            self.assert_refused(scripted(two(ADD), service=service() | {"other_ports": ports}), "other_ports must be")


class Hosts(ScriptedCase):
    """The program runs in a mount namespace, with a hosts file of its own and no DNS."""

    def setUp(self) -> None:
        super().setUp()
        self.hosts, sources = self.folder.parent / "hosts", self.folder.parent / "nsswitch.conf"
        self.hosts.write_text("127.0.0.1 localhost\n")
        sources.write_text("hosts: files\n")
        script = 'mount --bind "$0" /etc/hosts && mount --bind "$1" /etc/nsswitch.conf && shift && exec "$@"'
        self.launcher = ["unshare", "-rm", "sh", "-c", script, str(self.hosts), str(sources)]
        if subprocess.run([*self.launcher, "true"], check=False).returncode:
            self.skipTest("this system allows no mount namespace")
        (self.folder / "compose.yml").write_text("services: { store: { image: postgres }, cache: { image: redis } }")

    def assert_remedy(self, file: Table) -> None:
        ended = self.finish(self.start(file))
        self.assertIn("`127.0.0.1 store` to /etc/hosts", " ".join((ended.stdout + ended.stderr).split()))
        self.assertNotIn("/etc/hosts", str(self.finish(self.start(file, "--no-guard"))))
        self.hosts.write_text("127.0.0.1 localhost\n127.0.0.1 store\n")
        self.assert_holds(file | QUICK)

    def test_host_that_no_error_names(self) -> None:
        (self.folder / "check.py").write_text("import psycopg; psycopg.connect(host='store', port=5432)")
        self.assert_remedy(scripted(two(ADD), service={"command": f"python3 check.py 2>/dev/null && {SERVICE}"}))

    def test_host_that_only_a_request_uses(self) -> None:
        program = {"command": f"OTHER='host=store port=5432' {SERVICE}"}
        self.assert_remedy(scripted(two(ADD, through("OTHER", "select 1")), service=program))
