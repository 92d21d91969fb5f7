"""A relay is `broken` under the fault `outage` exactly if it loses an event while a real broker restarts."""

import os
import signal
import subprocess
import sys
import time
from pathlib import Path

from harness import BROKEN, HOLDS, TESTS, Case, wait_until
from queues import ADD_EVENT, OUTBOX
from real_brokers import scratch_database
from scripted import query
from test_outages import relay

# Longer than the short timeout of a client.
DOWN_SECONDS = 8
# How long the relays that lose the event get after the others have published it.
REST_SECONDS = 10


class RealOutages(Case):
    def start_broker(self, broker: str) -> tuple[str, Path]:
        """Returns its address, and the folder with its process id and its command."""
        variable, script = f"INTERLEAVE_TEST_{broker.upper()}", TESTS.parents[1] / f"test-support/throwaway-{broker}.sh"
        command = [str(script), "sh", "-c", f"echo ${variable} ${variable}_FOLDER; cat"]
        server = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        assert server.stdout
        address, folder = server.stdout.readline().split()
        return address, Path(folder)

    def start_relay(self, address: str, client: str, on_failure: str) -> tuple[str, Path]:
        """Returns its database and its log, once it has published a first event."""
        database, log = self.enterContext(scratch_database()), self.folder / f"{client} {on_failure}.log"
        query(database, OUTBOX + ADD_EVENT)
        env = self.env | {"DATABASE_URL": database, "BROKER": address, "CLIENT": client, "ON_FAILURE": on_failure}
        command = [sys.executable, str(TESTS / "python/with_publishers.py")]
        process = self.enterContext(subprocess.Popen(command, env=env, stdout=self.enterContext(log.open("w"))))
        self.addCleanup(process.kill)
        wait_until(lambda: "published 1" in log.read_text(), "the relay had published")
        return database, log

    def compare(self, broker: str, verdicts: dict[tuple[str, str], int]) -> None:
        for kind, verdict in verdicts.items():
            self.expect(verdict, relay(*kind))
        address, folder = self.start_broker(broker)
        relays = {kind: self.start_relay(address, *kind) for kind in verdicts}
        os.kill(int((folder / "pid").read_text()), signal.SIGKILL)
        for database, _ in relays.values():
            query(database, ADD_EVENT)
        time.sleep(DOWN_SECONDS)
        self.addCleanup(self.enterContext(subprocess.Popen(folder / "run", stdout=subprocess.DEVNULL)).terminate)

        def survivors() -> set[tuple[str, str]]:
            return {kind for kind, (_, log) in relays.items() if "published 2" in log.read_text()}

        expected = {kind for kind, verdict in verdicts.items() if verdict == HOLDS}
        wait_until(lambda: survivors() >= expected, "the relays had published again")
        time.sleep(REST_SECONDS)
        self.assertEqual(survivors(), expected)

    def test_rabbitmq(self) -> None:
        self.compare("rabbitmq", {("pika", "ignore"): BROKEN, ("pika", "retry"): BROKEN, ("pika", "reconnect"): HOLDS})

    def test_kafka(self) -> None:
        hasty = "kafka-python with a short timeout"
        self.compare("kafka", {(hasty, "ignore"): BROKEN, (hasty, "retry"): HOLDS, ("kafka-python", "retry"): HOLDS})
