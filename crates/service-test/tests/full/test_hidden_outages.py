"""Clients whose retries outlast an outage. The settings that confirm a bug are read from the report's own advice."""

import ast
import json
import re
import socket

from consumers import node_client, texts
from harness import LONG_SEARCH, UNDECIDED, Table, python
from proofs import FIXES, FixCase
from queues import ADD_EVENT, OUTBOX
from scripted import ADD, ScriptedCase, attempt, checked_call, one, scripted

ADDRESSES = {"amqplib": "{{amqp_url}}", "boto3": "{{sqs_url}}"}
IN_ORDER = "select string_agg(body::text, ',' order by number) = '1,2' from interleave.published"
# A setting in the advice, such as `request_timeout_ms=3000`.
SETTING = r"([\w.]+)=(\w+)"


def relay(client: str, on_failure: str, settings: Table) -> Table:
    is_node = client in {"kafkajs", "amqplib"}
    command = node_client("publishers") if is_node else python("python/with_publishers.py")
    address = ADDRESSES.get(client, "{{kafka_brokers}}")
    env = {"CLIENT": client, "BROKER": address, "ON_FAILURE": on_failure, "SETTINGS": json.dumps(settings)}
    worker = {"name": "relay", "command": command, "env": env | {"BATCH": "2"}}
    sql = f"{OUTBOX} {ADD_EVENT}; {ADD_EVENT}"
    return scripted(sql=sql, invariant=IN_ORDER, worker=[worker], faults=["outage"], settle_ms=100)


def settings_in(advice: str, pattern: str = SETTING) -> Table:
    return {name: ast.literal_eval(value) for name, value in re.findall(pattern, advice)}


class HiddenOutages(ScriptedCase):
    def advice_for(self, client: str, settings: Table, *flags: str) -> str:
        """A relay that goes on after a failed publish must be undecided, and the report must show the run."""
        report = self.report(UNDECIDED, "undecided", relay(client, "skip", settings), *flags, *LONG_SEARCH)
        self.assertEqual(report["broken_invariants"], ["the rule"])
        self.assertIn("the publish to events fails", texts(report))
        [doubt] = report["doubts"]
        return str(doubt["message"])

    def assert_decides(self, client: str, settings: Table) -> None:
        self.assert_broken(relay(client, "skip", settings), *LONG_SEARCH)
        self.assertNotIn("caveats", self.assert_holds(relay(client, "retry", settings), *LONG_SEARCH))

    def test_librdkafka(self) -> None:
        self.assert_decides("librdkafka", settings_in(self.advice_for("librdkafka", {})))

    def test_flush_is_no_confirmation(self) -> None:
        client = "librdkafka that only flushes"
        self.assert_broken(relay(client, "retry", settings_in(self.advice_for(client, {}))), *LONG_SEARCH)
        self.assertIn("result of each", FIXES["AWAIT_PUBLISH"].text)

    def test_kafka_python(self) -> None:
        self.assert_decides("kafka-python", settings_in(self.advice_for("kafka-python", {})))

    def test_aiokafka(self) -> None:
        settings = {"enable_idempotence": True}
        self.assert_decides("aiokafka", settings | settings_in(self.advice_for("aiokafka", settings)))

    def test_kafkajs(self) -> None:
        advice = self.advice_for("kafkajs", {"retries": 100, "maxRetryTime": 2000})
        self.assert_decides("kafkajs", settings_in(advice, r"retry: \{ (\w+): (\d+) \}"))

    def test_sqs(self) -> None:
        self.assert_decides("boto3", settings_in(self.advice_for("boto3", {"max_attempts": 20})))

    def test_rabbitmq(self) -> None:
        [seconds] = re.findall(r"within (\d+) s", self.advice_for("amqplib", {}))
        self.assert_decides("amqplib", {"seconds": int(seconds)})

    def test_correct_relay_holds_and_the_verdict_names_the_settings(self) -> None:
        [caveat] = self.assert_holds(relay("kafka-python", "retry", {}), *LONG_SEARCH)["caveats"]
        self.assertEqual(set(settings_in(caveat)), {"delivery_timeout_ms", "request_timeout_ms"})

    def test_saved_run_stays_undecided(self) -> None:
        saved = str(self.folder / "refusal.run")
        advice = self.advice_for("librdkafka", {}, "--save", saved)
        self.assertEqual(self.advice_for("librdkafka", {}, "--replay", saved), advice)


class NextMessages(FixCase):
    """The server comes back between a message that was given up and the next."""

    def test_relay_must_stop_at_a_failure(self) -> None:
        settings = {"retries": 1}
        self.assert_fixes("STOP_AT_FAILURE", relay("kafkajs", "skip", settings), relay("kafkajs", "retry", settings))

    def test_call_overtakes_one_that_was_given_up(self) -> None:
        first, second = checked_call("/events?n=1"), checked_call("/events?n=2")
        rule = "select coalesce((select query::text like '%1%' from interleave.calls order by number limit 1), true)"
        self.assert_broken(scripted(one(ADD, attempt(2, first), attempt(2, second)), invariant=rule, faults=["outage"]))
        self.assert_holds(scripted(one(ADD, attempt(2, first, second)), invariant=rule, faults=["outage"]))


class RefusedConnections(ScriptedCase):
    """The relay loses its event unless each connection during the outage fails with ECONNREFUSED."""

    def test_at_the_address_of_the_placeholder(self) -> None:
        self.assert_holds(relay("amqplib", "ignore", {"resendsNacked": True}), *LONG_SEARCH)

    def test_without_the_guard(self) -> None:
        self.assert_holds(relay("amqplib", "ignore", {"resendsNacked": True}), "--no-guard", *LONG_SEARCH)
        self.assert_holds(relay("kafkajs", "retry", {"retries": 1}), "--no-guard", *LONG_SEARCH)

    def test_at_a_redirected_address(self) -> None:
        reserved = self.enterContext(socket.socket())
        reserved.bind(("127.0.0.1", 0))
        self.env["BROKER"] = f"amqp://127.0.0.1:{reserved.getsockname()[1]}"
        file = relay("amqplib", "ignore", {"resendsNacked": True})
        del file["worker"][0]["env"]["BROKER"]
        self.assert_holds(file, *LONG_SEARCH)
