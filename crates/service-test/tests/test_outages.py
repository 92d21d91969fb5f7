"""The fault `outage`. Each bug is beside the fix that its report prints."""

import json

from harness import BROKEN, HOLDS, Table, full_tier, python, steps
from queues import ADD_EVENT, ALL_PUBLISHED, MARK_SENT, NEXT_EVENT, OUTBOX, relayed
from scripted import (
    ADD,
    CLOCK,
    COUNTER,
    ScriptedCase,
    ask,
    attempt,
    branch,
    call,
    checked_call,
    in_redis,
    later,
    need,
    one,
    scripted,
    service,
    sleep,
    two,
    worker,
)
from systems import counts, system

ADDRESSES = {"pika": "{{amqp_url}}", "kafka-python": "{{kafka_brokers}}", "boto3": "{{sqs_url}}"}
CALLED_ONCE = "select count(*) = 1 from interleave.calls"
FOR_EVER = 10**9
# No process here retries from its memory.
OUTAGE: Table = {"faults": ["outage"], "settle_ms": 100}


def relay(client: str, on_failure: str) -> Table:
    env = {"CLIENT": client, "BROKER": ADDRESSES[client.split()[0]], "ON_FAILURE": on_failure}
    worker = {"name": "relay", "command": python("python/with_publishers.py"), "env": env}
    is_published = "select count(*) >= 1 from interleave.published"
    return scripted(sql=OUTBOX + ADD_EVENT, invariant=is_published, worker=[worker]) | OUTAGE


class Publishes(ScriptedCase):
    def assert_needs_its_result(self, client: str, fixed: str = "retry") -> None:
        report = self.assert_broken(relay(client, "ignore"))
        self.assertEqual(report["summary"]["anomaly"], "failed publish not repeated")
        self.assertIn("check the result of the publish", report["summary"]["fix"])
        self.assertEqual((len(steps(report, "fault")), steps(report, "call")), (1, []))
        self.assert_holds(relay(client, fixed))

    @full_tier
    def test_rabbitmq(self) -> None:
        self.assert_needs_its_result("pika", fixed="reconnect")

    @full_tier
    def test_kafka(self) -> None:
        self.assert_needs_its_result("kafka-python with a short timeout")

    @full_tier
    def test_relay_that_keeps_its_lost_connection_is_broken(self) -> None:
        self.assertEqual(self.assert_broken(relay("pika", "retry"))["summary"]["anomaly"], "stuck until a restart")

    @full_tier
    def test_saved_run_of_an_earlier_release_fails_one_publish(self) -> None:
        file, saved = relay("pika", "retry"), self.folder / "outage.run"
        self.assert_broken(file, "--save", str(saved))
        self.assert_broken(file, "--replay", str(saved))
        run = json.loads(saved.read_text())
        del run["outage_lasts"]
        saved.write_text(json.dumps(run))
        self.report(HOLDS, "holds", file, "--replay", str(saved))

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
        swallows = one(ADD, attempt(3, checked_call("/refunds")))
        summary = self.assert_broken(scripted(swallows, invariant=CALLED_ONCE) | OUTAGE)["summary"]
        self.assertIn("repeat the call", summary["fix"])
        self.assert_holds(scripted(one(ADD, checked_call("/refunds", tries=2)), invariant=CALLED_ONCE) | OUTAGE)

    @full_tier
    def test_stored_failure_and_early_record_get_their_own_fixes(self) -> None:
        is_new = need("select 1 from counter where n = 0", 200)
        stores = one(is_new, attempt(1, checked_call(), ADD), ADD, need("select 1 from counter where n = 2", 500))
        records_early = one(is_new, ADD, checked_call())
        for anomaly, client in ("failure stored as the result", stores), ("recorded before the work", records_early):
            report = self.assert_broken(scripted(client, invariant=CALLED_ONCE) | OUTAGE)
            self.assertEqual(report["summary"]["anomaly"], anomaly)
        self.assert_holds(scripted(one(is_new, checked_call(), ADD), invariant=CALLED_ONCE) | OUTAGE)

    @full_tier
    def test_client_waits_for_retry_after_unless_that_is_huge(self) -> None:
        def file(seconds: str) -> Table:
            is_rested = need(f"select 1 where not exists (select from try where pause_end > {CLOCK})", 503)
            note = f"insert into try values ({CLOCK} + 2)"
            client = one(is_rested, note, checked_call(), retry_after=seconds)
            return scripted(client, sql="create table try (pause_end numeric)", invariant=CALLED_ONCE) | OUTAGE

        self.assertNotIn("caveats", self.assert_holds(file("2")))
        self.assert_undecided(file("9" * 30), "Retry-After")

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
        self.assert_holds(file(FOR_EVER))

    @full_tier
    def test_retry_after_the_response_holds(self) -> None:
        client = one(ADD, later(0.3, checked_call(tries=FOR_EVER)))
        self.assert_holds(scripted(client, invariant=CALLED_ONCE, faults=["outage"]))

    @full_tier
    def test_file_without_an_invariant_is_undecided(self) -> None:
        file = scripted(one(attempt(1, checked_call(), ADD)), sql=COUNTER, invariant=None) | OUTAGE
        self.assert_undecided(file, r"add an \[\[invariant\]\]")

    @full_tier
    def test_outage_lasts_through_tries_that_redis_counts(self) -> None:
        def file(tries: int) -> Table:
            client = one(ADD, attempt(tries, in_redis("incr tries"), checked_call()))
            return scripted(client, invariant=CALLED_ONCE, service=service(REDIS_URL="{{redis_url}}")) | OUTAGE

        self.assert_undecided(file(20), "fewer than 12 tries")
        self.assert_broken(file(11))

    @full_tier
    def test_each_job_gets_a_whole_outage(self) -> None:
        deliver = branch("select 1 where %(id)s = 1", [checked_call(tries=FOR_EVER)], [attempt(3, checked_call())])
        sender = worker([need(NEXT_EVENT), deliver, MARK_SENT])
        sql = f"{OUTBOX} {ADD_EVENT}; {ADD_EVENT}"
        self.assert_broken(scripted(sql=sql, invariant=ALL_PUBLISHED, worker=[sender]) | OUTAGE)

    @full_tier
    def test_cause_names_the_row_that_the_retry_reads(self) -> None:
        client = one(need("select 1 from counter where n = 0", 200), ADD, "insert into log values (1)", checked_call())
        file = scripted(client, sql=f"{COUNTER} create table log (id int)", invariant=CALLED_ONCE)
        self.assertIn("`counter` was committed", self.expect(BROKEN, file | OUTAGE).stdout)

    @full_tier
    def test_cause_is_found_after_a_session_was_left_out(self) -> None:
        sender = worker([need(NEXT_EVENT), attempt(1, checked_call()), MARK_SENT])
        file = scripted(two(ADD_EVENT), sql=OUTBOX, invariant=ALL_PUBLISHED, worker=[sender])
        self.assertIn("repeat the call", self.assert_broken(file | OUTAGE)["summary"]["fix"])

    @full_tier
    def test_call_that_is_retried_for_ever_is_broken(self) -> None:
        client = one(attempt(FOR_EVER, sleep(0.2), checked_call()))
        file = scripted(client, invariant=CALLED_ONCE, stub=[{"path": "/events", "status": 503}])
        self.assertIn("one round of a loop", self.assert_broken(file)["summary"]["cause"])
