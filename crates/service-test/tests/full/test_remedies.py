"""The remedy of an undecided or a refused test works as it is printed, and costs no data."""

import re
import shlex
import socket
import tomllib

from development import DevelopmentCase, free_port, shop
from harness import BAD_FILE, HOLDS, UNDECIDED, Table, python
from queues import ADD_JOB, CLAIM, EACH_JOB_COUNTED, FINISH_ONCE, JOBS, REAP
from scripted import (
    ADD,
    COUNTER,
    SERVICE,
    ScriptedCase,
    call,
    dial,
    one,
    request,
    scripted,
    service,
    two,
)

QUICK: Table = {"settle_ms": 100, "preemptions": 1}


def printed_key(name: str, text: str) -> Table:
    found = re.search(rf"{name} = (\[.*\]|\d+)", text)
    assert found, text
    return tomllib.loads(found[0])


class Connections(DevelopmentCase):
    def test_ignored_address_is_excused_without_the_guard(self) -> None:
        services = [service() | {"name": "front"}, service(START=[dial(self.open_port())]) | {"name": "back"}]
        services[1]["command"] += " back"
        file = scripted(two(ADD), invariant="select n >= 2 from counter", service=services, faults=["lost-response"])
        [doubt] = self.report(UNDECIDED, "undecided", file | QUICK, "--no-guard")["doubts"]
        self.assertIn(".py back", self.path.read_text().splitlines()[doubt["line"] - 1])
        self.assert_holds(file | QUICK | printed_key("ignore_connections", doubt["message"]), "--no-guard")

    def test_ignored_address_stays_guarded(self) -> None:
        self.write_configuration()
        self.assert_led_to_ours(shop() | {"ignore_connections": [f"localhost:{self.redis_port}"]})

    def test_replaced_socket_that_epoll_knew_is_named(self) -> None:
        code = "import select, socket; client, epoll = socket.socket(), select.epoll(); epoll.register(client); "
        code += f"client.connect(('127.0.0.1', {self.open_port()})); exit(1)"
        self.launcher = [*shlex.split(python("python/without_call.py")), "pidfd_getfd"]
        self.assert_refused(scripted(two(ADD), setup={"command": shlex.join(["python3", "-c", code])}), "SYS_PTRACE")

    def test_connect_that_a_signal_interrupts_is_named(self) -> None:
        code = f"""import signal, socket
signal.signal(signal.SIGALRM, lambda *_: None)
for number in range(300):
    signal.setitimer(signal.ITIMER_REAL, number % 30 * 2e-6)
    socket.socket(type=socket.SOCK_DGRAM).connect_ex(("127.0.0.1", {self.open_port()}))
signal.setitimer(signal.ITIMER_REAL, 0)"""
        file = scripted(two(ADD), setup={"command": shlex.join(["python3", "-c", code]), "sql": COUNTER})
        self.assertIn("got a signal", self.expect(HOLDS, file | QUICK).stdout)


class Keys(ScriptedCase):
    def test_single_message_gets_deliveries(self) -> None:
        message = request("update counter set n = 2")
        file = scripted(service=service(), message=[message | {"deliveries": 1}], **QUICK)
        remedy = printed_key("deliveries", self.expect(UNDECIDED, file).stdout)
        self.assert_holds(file | {"message": [message | remedy]})

    def test_poller_in_a_service_takes_a_reaper(self) -> None:
        poller = service(JOB=[CLAIM, *FINISH_ONCE])
        file = scripted(one(ADD_JOB), sql=JOBS, invariant=EACH_JOB_COUNTED, faults=["crash"], preemptions=1)
        self.assert_undecided(file | {"service": poller}, "reaper in the worker or service")
        self.assert_holds(file | {"service": poller | {"reaper": REAP}})

    def test_fixed_port_without_the_guard_needs_one_process_and_a_free_port(self) -> None:
        port = free_port()
        file = scripted(two(ADD), service={"command": f"PORT={port} {SERVICE}", "port": port}, **QUICK)
        file["service"] |= printed_key("processes", self.expect(BAD_FILE, file, "--no-guard").stderr)
        with socket.create_server(("127.0.0.1", port)):
            self.assertIn("another program listens", self.expect(BAD_FILE, file, "--no-guard").stderr)
        self.assert_holds(file, "--no-guard")


class Refusals(ScriptedCase):
    def answered(self, clients: Table) -> Table:
        sql = f"{COUNTER} create table trail (path text)"
        return scripted(clients, sql=sql, invariant="select n in (0, 2) from counter", **QUICK)

    def test_request_that_compensates_has_tested_something(self) -> None:
        undo = "update counter set n = n - 1"
        self.assert_holds(self.answered(two(ADD, call(), undo, answer=402)))
        self.assert_holds(self.answered(two(ADD, undo, answer=422)))

    def test_request_that_is_only_logged_has_tested_nothing(self) -> None:
        for status in (303, 402):
            self.assert_undecided(self.answered(two("insert into trail values ('/')", answer=status)), f"with {status}")

    def test_writes_that_no_invariant_reads_have_tested_nothing(self) -> None:
        log = "insert into trail values ('/')"
        for status, second in [(303, "update trail set path = ''"), (402, log), (422, "delete from trail")]:
            self.assert_undecided(self.answered(two(log, second, answer=status)), f"with {status}")

    def test_declined_payment_that_rolls_back_has_tested_something(self) -> None:
        self.assert_holds(self.answered(two("begin", ADD, call(), "rollback", answer=402)))

    def test_logged_request_that_a_gateway_refuses_has_tested_nothing(self) -> None:
        self.assert_undecided(self.answered(two("insert into trail values ('/')", call(), answer=404)), "with 404")

    def test_form_that_redirects_after_its_work_holds(self) -> None:
        self.assert_holds(self.answered(two(ADD, "insert into trail values ('/')", answer=303)))
