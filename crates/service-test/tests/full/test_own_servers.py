"""However the processes find the user's own servers, those stay as they are."""

import json
import os
import shlex
import signal
import socket
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from consumers import CLIENTS, ConsumerCase, credit
from development import DevelopmentCase, free_port, shop
from harness import BAD_FILE, HOLDS, Table, python, wait_until
from kafka import KafkaAdminClient, KafkaProducer
from python.walker import open_channel
from real_brokers import throwaway
from scripted import (
    ADD,
    COUNTER,
    ScriptedCase,
    in_database,
    query,
    scripted,
    through,
    two,
)

WAITING = 5


def without(call: str) -> list[str]:
    return [*shlex.split(python("python/without_call.py")), call]


def with_setup(code: str, **keys: object) -> Table:
    """A test that holds if this Python code succeeds as its setup's command."""
    command = shlex.join(["python3", "-c", f"import os, socket, ssl, time\n{code}"])
    return scripted(two(ADD), setup={"command": command, "sql": COUNTER}, preemptions=0, settle_ms=50, **keys)


class Guarded(DevelopmentCase):
    def test_dotenv_leads_to_ours(self) -> None:
        self.write_dotenv()
        self.assertIn("Connections are guarded", self.expect(HOLDS, shop()).stderr.splitlines()[0])
        self.assert_untouched()

    def test_overriding_dotenv_leads_to_ours(self) -> None:
        self.write_dotenv()
        self.assert_led_to_ours(shop(OVERRIDE="1", REDIS_URL="{{redis_url}}"))

    def test_configuration_file_leads_to_ours(self) -> None:
        self.write_configuration()
        self.assert_led_to_ours(shop())

    def test_guard_works_under_the_default_profile_of_docker(self) -> None:
        self.write_configuration()
        self.launcher = without("pidfd_getfd")
        self.assert_led_to_ours(shop())

    def test_several_redis_servers_are_undecided(self) -> None:
        ports = [free_port(), free_port()]
        code = f"import redis\nfor port in {ports}: redis.Redis('localhost', port).ping()"
        self.assert_undecided(with_setup(code), *(f":{port}" for port in ports), "keys mix")

    def test_redis_of_a_placeholder_and_another_are_undecided(self) -> None:
        port = free_port()
        file = with_setup(f"import redis; redis.Redis('localhost', {port}).ping()")
        ping = "import os, redis; redis.from_url(os.environ['CACHE']).ping()"
        file["service"]["command"] = f'python3 -c "{ping}"; {file["service"]["command"]}'
        file["service"].setdefault("env", {})["CACHE"] = "{{redis_url}}"
        self.assert_undecided(file, f":{port}", "redis_url", "keys mix")

    def test_advisory_locks_through_a_second_setting_are_undecided(self) -> None:
        (self.folder / ".env").write_text("LOCKS=host=127.0.0.1 port=1 dbname=locks\n")
        lock = "select pg_advisory_xact_lock(1)"
        self.expect(HOLDS, scripted(two(lock, ADD), preemptions=0))
        self.assert_undecided(scripted(two(through("LOCKS", lock), lock, ADD), preemptions=0), "several databases")

    def test_advisory_locks_in_several_databases_are_undecided(self) -> None:
        lock = "select pg_advisory_xact_lock(1)"
        self.expect(HOLDS, scripted(two(in_database("audit", lock), ADD), preemptions=0))
        self.assert_undecided(scripted(two(in_database("audit", lock), lock, ADD), preemptions=0), "several databases")

    def test_exceptions_are_named_before_the_first_command(self) -> None:
        assumed = with_setup("", assume=["other-connections"])
        self.assertRegex(self.expect(HOLDS, assumed).stderr.splitlines()[1], "Not guarded: .*other-connections")

    def test_servers_need_not_run(self) -> None:
        database = f"postgres://shop:wrong@localhost:{free_port()}/shop"
        self.write_configuration(DATABASE_URL=database, REDIS_URL=f"redis://shop:wrong@localhost:{free_port()}/2")
        self.assert_holds(shop())

    def test_unix_sockets_are_refused_without_privileges(self) -> None:
        self.drop_privileges()
        self.write_dotenv(REDIS_URL=f"unix://:development@{self.redis_socket}")
        self.assert_refused(shop(), "the setup's command", "Redis at .*cache.sock", "REDIS_URL in .env")
        self.write_dotenv()
        self.write_configuration(REDIS_URL=f"unix://:development@{self.redis_socket}")
        self.assert_refused(shop(), "Redis at .*cache.sock")
        self.write_configuration(DATABASE_URL=self.database_socket_url())
        self.assert_refused(shop(), r"PostgreSQL at .*\.s\.PGSQL")
        self.assert_untouched()

    def test_tls_is_refused_with_its_setting(self) -> None:
        self.write_dotenv(REDIS_URL=self.redis_url.replace("redis", "rediss", 1))
        self.assert_refused(shop(), f":{self.redis_port} with TLS", "REDIS_URL in .env", "{{redis_url}}", at="migrate")
        self.write_configuration(DATABASE_URL=f"{self.database_url}?sslmode=require")
        self.assert_refused(shop(), "asked for TLS", "It had asked for 127.0.0.1")
        self.assert_untouched()

    def test_client_that_is_slow_to_speak_leads_to_ours(self) -> None:
        code = f"""
client = socket.create_connection(("127.0.0.1", {self.redis_port}))
time.sleep(0.5)
client.sendall(b"*2\\r\\n$6\\r\\nEXISTS\\r\\n$4\\r\\ncart\\r\\n")
assert client.recv(100) == b":0\\r\\n"
"""
        self.assert_holds(with_setup(code))

    def test_redis_is_reached_only_with_the_assumption(self) -> None:
        self.write_dotenv()
        self.finish(self.start(shop() | {"assume": ["other-connections"]}))
        self.assertEqual(self.cache.keys(), [b"visits"])
        self.assertEqual(query(self.database_url, "select n from counter"), [(77,)])

    def test_missing_redis_server_is_named(self) -> None:
        self.write_dotenv()
        self.env["PATH"] = str(self.folder)
        self.assert_refused(shop(), f"connects to Redis at .*:{self.redis_port}", "apt-get install redis-server")
        self.assert_untouched()

    def test_process_that_outlives_a_killed_test_cannot_connect(self) -> None:
        code = f"""
os.chdir("..")
if os.fork() == 0:
    os.setsid()
    open("started", "w").close()
    while not os.path.exists("killed"): time.sleep(0.02)
    open("draft", "w").write(str(socket.socket().connect_ex(("127.0.0.1", {self.redis_port}))))
    os.rename("draft", "result")
else: time.sleep(600)
"""
        root, program = self.folder.parent, self.start(with_setup(code))
        try:
            wait_until(lambda: (root / "started").exists() or program.poll() is not None, "the setup ran")
            program.send_signal(signal.SIGKILL)
            program.wait()
        finally:
            (root / "killed").touch()
        wait_until((root / "result").exists, "the process had tried to connect")
        self.assertEqual(os.strerror(int((root / "result").read_text())), "Function not implemented")


class Watched(DevelopmentCase):
    def test_variables_lead_to_ours_where_seccomp_is_denied(self) -> None:
        self.write_dotenv()
        ended = self.expect(HOLDS, shop(), "--no-guard")
        self.assertRegex(ended.stderr.splitlines()[0], "only watched .*seccomp")
        self.assertIn("REDIS_URL in .env", ended.stdout)
        self.assert_untouched()

    def test_address_in_env_leads_to_ours(self) -> None:
        self.assert_holds(shop(REDIS_URL=self.redis_url), "--no-guard")
        self.assert_untouched()

    def test_host_and_port_lead_to_ours(self) -> None:
        self.write_dotenv(REDIS_HOST="localhost", REDIS_PORT=str(self.redis_port))
        self.assert_holds(shop(), "--no-guard")
        self.assert_untouched()

    def test_connection_to_the_users_redis_stops_the_test(self) -> None:
        self.write_dotenv()
        code = f"client = socket.create_connection(('127.0.0.1', {self.redis_port})); time.sleep(600)"
        self.assertIn("REDIS_URL in .env", self.expect(BAD_FILE, with_setup(code), "--no-guard").stderr)


class OtherProtocols(ScriptedCase):
    def serve_once(self, greeting: bytes) -> int:
        """A server on IPv4 alone that greets, and then echoes."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))

        def serve() -> None:
            with listener.accept()[0] as client:
                client.sendall(greeting)
                client.sendall(client.recv(100))

        threading.Thread(target=serve, daemon=True).start()
        return int(listener.getsockname()[1])

    def test_ignored_addresses_pass_whoever_speaks_first(self) -> None:
        ports = [self.serve_once(b"220 ready"), self.serve_once(b"")]
        code = f"""
mail = socket.create_connection(("localhost", {ports[0]}))
assert mail.recv(100) == b"220 ready"
web = socket.create_connection(("localhost", {ports[1]}))
for client in [mail, web]:
    client.sendall(b"GET /")
    assert client.recv(100) == b"GET /"
echo, datagrams = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
echo.bind(("127.0.0.1", 0))
datagrams.connect(echo.getsockname())
datagrams.send(b"*1")
assert echo.recv(100) == b"*1"
"""
        self.assert_holds(with_setup(code, ignore_connections=[f"localhost:{port}" for port in ports]))

    def test_silent_connection_to_a_closed_port_ends(self) -> None:
        self.assert_holds(with_setup(f"assert socket.create_connection(('127.0.0.1', {free_port()})).recv(1) == b''"))

    def test_server_of_the_tests_own_process_is_reached(self) -> None:
        code = """
own = socket.create_server(("127.0.0.1", 0))
for _ in range(2):
    client = socket.create_connection(own.getsockname())
    client.sendall(b"*1")
    assert own.accept()[0].recv(100) == b"*1"
"""
        self.assert_holds(with_setup(code))

    def test_failure_of_sudo_is_explained(self) -> None:
        file = with_setup("""exit('sudo: The "no new privileges" flag is set')""")
        self.assert_refused(file, "cannot gain privileges.*before the test")

    def test_tls_for_sqs_is_refused(self) -> None:
        """The name is only in the handshake. The connection goes to a port of this test."""
        client = f"socket.create_connection(('127.0.0.1', {self.open_port()}))"
        code = f"ssl.create_default_context().wrap_socket({client}, server_hostname='sqs.eu-west-1.amazonaws.com')"
        self.assert_refused(with_setup(code), "SQS at .* with TLS", "{{sqs_url}}")


class Placeholders(ScriptedCase):
    def test_redis_needs_only_its_host_and_port(self) -> None:
        self.assert_holds(shop(REDIS_HOST="{{redis_host}}", REDIS_PORT="{{redis_port}}"))

    def test_slow_setup_shows_its_last_line(self) -> None:
        self.env["SHOP_TOKEN"] = "token-made-up"
        code = "print('first'); print('waiting with', os.environ['SHOP_TOKEN']); time.sleep(6)"
        self.assertIn("Its last line: waiting with ***\n", self.expect(HOLDS, with_setup(code)).stderr)


class BrokerCase(ConsumerCase):
    """The test file has no placeholder. The consumer takes its broker from .env."""

    def from_dotenv(self, program: str, variable: str, address: str, destination: str = "queue") -> Table:
        (self.folder / ".env").write_text(f"{variable}={address}\n")
        self.broker, self.command = {}, f'export {variable}="${{{variable}:-$(cut -d= -f2 .env)}}"; {python(program)}'
        message = {"name": "credit", destination: "credits", "json": credit(1)}
        return self.credits(copies=2) | {"message": [message]}

    def assert_holds_both_ways(self, file: Table) -> None:
        self.assertIn("led to the test's own servers", " ".join(self.assert_holds(file)["notes"]))
        self.assertIn(" in .env", " ".join(self.assert_holds(file, "--no-guard")["notes"]))


class Brokers(BrokerCase):
    def test_rabbitmq_keeps_its_messages(self) -> None:
        address = self.enterContext(throwaway("rabbitmq"))
        channel = open_channel(address)
        self.addCleanup(channel.connection.close)
        channel.confirm_delivery()
        channel.queue_declare("credits", durable=True)
        for _ in range(WAITING):
            channel.basic_publish("", "credits", json.dumps(credit(2)))
        self.assert_holds_both_ways(self.from_dotenv("python/with_pika.py", "AMQP_URL", address))
        self.assertEqual(channel.queue_declare("credits", durable=True).method.message_count, WAITING)

    def test_endpoint_of_sqs_gets_no_request(self) -> None:
        requests = []

        class Endpoint(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                requests.append(self.headers["X-Amz-Target"])
                self.send_error(400)

        endpoint = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Endpoint))
        threading.Thread(target=endpoint.serve_forever).start()
        self.addCleanup(endpoint.shutdown)
        address = f"http://localhost:{endpoint.server_port}"
        self.assert_holds_both_ways(self.from_dotenv("python/with_boto3.py", "SQS_URL", address))
        self.assertEqual(requests, [])


class Kafka(BrokerCase):
    def test_kafka_and_the_database_of_spring_boot_stay_as_they_are(self) -> None:
        """One test, since Kafka starts slowly."""
        address, database = self.enterContext(throwaway("kafka")), self.start_postgres()
        query(database, "create table wallet as select 1 as id, 77 as balance")
        producer = KafkaProducer(bootstrap_servers=address)
        for _ in range(WAITING):
            producer.send("credits", json.dumps(credit(2)).encode()).get()
        producer.close()

        file = self.from_dotenv("python/with_kafka_python.py", "KAFKA_BROKERS", address, "topic")
        self.assert_holds_both_ways(file)

        (self.folder / ".env").unlink()
        login, _, place = database.removeprefix("postgres://").partition("@")
        user, _, password = login.partition(":")
        (self.folder / "application.properties").write_text(
            f"spring.datasource.url=jdbc:postgresql://{place}\n"
            f"spring.datasource.username={user}\nspring.datasource.password={password}\n"
            f"spring.kafka.bootstrap-servers={address}\nspring.kafka.consumer.auto-offset-reset=earliest\n"
        )
        jars = f"{CLIENTS}/dist/spring/classes:{CLIENTS}/dist/spring/dependency/*"
        java = ["java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Djava.io.tmpdir=.", "-cp", jars]
        file["worker"] = [{"command": shlex.join([*java, "billing.Billing"]), "copies": 2, "start_seconds": 120}]
        notes = " ".join(self.assert_holds(file)["notes"])
        self.assertRegex(notes, "PostgreSQL at .*, Kafka at ")

        self.assertEqual(query(database, "select balance from wallet"), [(77,)])
        admin = KafkaAdminClient(bootstrap_servers=address)
        self.addCleanup(admin.close)
        self.assertEqual(list(admin.list_groups()), [])
