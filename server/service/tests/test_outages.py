"""The fault `outage`. Each bug is beside the fix that its report prints."""

from harness import Table, full_tier, python, steps
from queues import ADD_EVENT, MARK_SENT, NEXT_EVENT, OUTBOX, relayed
from scripted import (
    ADD,
    COUNTER,
    ScriptedCase,
    ask,
    attempt,
    call,
    checked_call,
    later,
    need,
    one,
    scripted,
)
from systems import counts, system

ADDRESSES = {"pika": "{{amqp_url}}", "kafka-python": "{{kafka_brokers}}", "boto3": "{{sqs_url}}"}
CALLED_ONCE = "select count(*) = 1 from interleave.calls"
# No process here retries from its memory.
OUTAGE: Table = {"faults": ["outage"], "settle_ms": 100}


def relay(client: str, on_failure: str) -> Table:
    env = {"CLIENT": client, "BROKER": ADDRESSES[client.split()[0]], "ON_FAILURE": on_failure}
    worker = {"name": "relay", "command": python("python/with_publishers.py"), "env": env}
    is_published = "select count(*) >= 1 from interleave.published"
    return scripted(sql=OUTBOX + ADD_EVENT, invariant=is_published, worker=[worker]) | OUTAGE


class Publishes(ScriptedCase):
    def assert_needs_its_result(self, client: str) -> None:
        report = self.assert_broken(relay(client, "ignore"))
        self.assertEqual(report["summary"]["anomaly"], "failed publish not repeated")
        self.assertIn("check the result of the publish", report["summary"]["fix"])
        self.assertEqual((len(steps(report, "fault")), steps(report, "call")), (1, []))
        self.assert_holds(relay(client, "retry"))

    def test_rabbitmq(self) -> None:
        self.assert_needs_its_result("pika")

    @full_tier
    def test_kafka(self) -> None:
        self.assert_needs_its_result("kafka-python")

    @full_tier
    def test_sqs(self) -> None:
        self.assert_needs_its_result("boto3")

    @full_tier
    def test_rabbitmq_without_confirms_loses_the_message(self) -> None:
        summary = self.assert_broken(relay("pika without confirms", "retry"))["summary"]
        self.assertIn("publisher confirms", summary["fix"])

    @full_tier
    def test_relay_that_exits_is_restarted(self) -> None:
        for client in ADDRESSES:
            with self.subTest(client):
                self.assert_holds(relay(client, "exit"))


class Calls(ScriptedCase):
    def test_swallowed_failure_is_broken_and_a_retry_holds(self) -> None:
        swallows = one(ADD, attempt(1, checked_call("/refunds")))
        summary = self.assert_broken(scripted(swallows, invariant=CALLED_ONCE) | OUTAGE)["summary"]
        self.assertIn("repeat the call", summary["fix"])
        self.assert_holds(scripted(one(ADD, checked_call("/refunds", tries=2)), invariant=CALLED_ONCE) | OUTAGE)

    @full_tier
    def test_retry_that_reads_no_status_is_broken(self) -> None:
        report = self.assert_broken(scripted(one(ADD, call(tries=3)), invariant=CALLED_ONCE) | OUTAGE)
        self.assertIn("503", steps(report, "fault")[0]["sql"])

    @full_tier
    def test_retry_of_the_client_repeats_an_earlier_write(self) -> None:
        is_once = f"select n = 1 and ({CALLED_ONCE}) from counter"
        summary = self.assert_broken(scripted(one(ADD, checked_call()), invariant=is_once) | OUTAGE)["summary"]
        self.assertIn("make each step safe to repeat", summary["fix"])
        self.assert_holds(scripted(one(f"{ADD} and n = 0", checked_call()), invariant=is_once) | OUTAGE)

    @full_tier
    def test_relay_that_leaves_the_row_pending_holds(self) -> None:
        self.assert_holds(relayed([need(NEXT_EVENT), checked_call(), MARK_SENT], copies=2) | OUTAGE)

    @full_tier
    def test_call_to_another_service(self) -> None:
        def file(tries: int) -> Table:
            return system(one(attempt(tries, ask("BILLING", ADD))), invariant=counts(0, 1), **OUTAGE)

        self.assertEqual(self.assert_broken(file(1))["summary"]["anomaly"], "failed call not repeated")
        self.assert_holds(file(2))

    @full_tier
    def test_retry_after_the_response_holds(self) -> None:
        client = one(ADD, later(0.3, checked_call(tries=2)))
        self.assert_holds(scripted(client, invariant=CALLED_ONCE, faults=["outage"]))

    @full_tier
    def test_file_without_an_invariant_is_undecided(self) -> None:
        file = scripted(one(attempt(1, checked_call(), ADD)), sql=COUNTER, invariant=None) | OUTAGE
        self.assert_undecided(file, r"add an \[\[invariant\]\]")
