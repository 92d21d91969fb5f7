"""Code that waits by itself: it pauses a partition, buffers records, sleeps, or is patient with a lock."""

from consumers import KAFKA, PAYMENTS, SQS, ConsumerCase, credit
from harness import HOLDS, LONG_SEARCH, Table, python
from queues import ADD_EVENT, OUTBOX, PUBLISHED_ONCE, PUBLISHES_FIRST
from scripted import (
    ADD,
    ScriptedCase,
    attempt,
    cause_of,
    checked_call,
    one,
    scripted,
    sleep,
    two,
    worker,
)


class Pauses(ConsumerCase):
    command = python("full/brokers/with_pauses.py")
    broker = KAFKA

    def early_credit(self, *faults: str, **env: str) -> Table:
        file = self.credits(*faults, HANDLER="add once", **env)
        file["message"].append({"topic": "payments", "json": credit(1), "deliveries": 1})
        return file | {"setup": {"sql": PAYMENTS}}

    def test_pause_until_the_payment_holds(self) -> None:
        for client in ("librdkafka", "kafka-python"):
            with self.subTest(client):
                self.assert_holds(self.early_credit(CLIENT=client))

    def test_pause_that_a_timer_ends_holds(self) -> None:
        slow, fast = (self.assert_holds(self.early_credit(RESUMES=time), "--preemptions", "0") for time in ("10", "0"))
        self.assertIn("shorten that pause", str(slow["notes"]))
        self.assertNotIn("shorten that pause", str(fast["notes"]))

    def test_timer_commits_no_paused_record_before_a_crash(self) -> None:
        self.assert_holds(self.early_credit("crash", ACK="store"), "--preemptions", "1")

    def test_record_in_memory_is_lost_only_if_the_timer_commits_it(self) -> None:
        broken, fixed = (self.early_credit("crash", ACK="store", KEEPS=end) for end in ("at once", "when done"))
        saved = str(self.folder / "lost.run")
        for flag in ("--save", "--replay"):
            report = self.assert_broken(broken, "--preemptions", "1", flag, saved)
            self.assertEqual(cause_of(report), "acknowledged-before-work")
        self.assert_holds(fixed, "--preemptions", "1")

    def test_pause_without_a_seek_loses_the_record(self) -> None:
        self.assert_broken(self.early_credit(SKIPS="yes"))

    def test_pause_without_an_end_is_named(self) -> None:
        report = self.assert_broken(self.early_credit(RESUMES="never"))
        self.assertIn("paused the partition credits/0", str(report["doubts"]))


class Buffers(ConsumerCase):
    command = python("full/brokers/with_buffer.py")
    broker = KAFKA

    def test_buffered_record_is_not_missed(self) -> None:
        self.assertNotIn("Unconfirmed", self.expect(HOLDS, self.credits(messages=2)).stderr)


class Threads(ConsumerCase):
    command = python("full/brokers/with_slow_thread.py")
    broker = SQS

    def test_slow_handler_keeps_its_message(self) -> None:
        self.assert_holds(self.credits(copies=2))


class Sleeps(ScriptedCase):
    def test_sleep_is_named_until_it_is_shortened(self) -> None:
        def file(seconds: float) -> Table:
            sessions = [one(ADD, sleep(seconds), name=name) for name in ("ann", "bob")]
            return scripted(*sessions, invariant="select n = 2 from counter")

        slow = self.expect(HOLDS, file(2))
        for output in (slow.stdout, slow.stderr):
            self.assertRegex(output, r"Waiting for the service took .* after `update counter.*shorten the sleep")
        self.assertNotIn("Waiting for", self.expect(HOLDS, file(0.01)).stdout)

    def assert_advice_helps(self, advice: str, slow: Table, fast: Table) -> None:
        self.assertIn(advice, self.expect(HOLDS, slow, *LONG_SEARCH).stdout)
        self.assertNotIn(advice, self.expect(HOLDS, fast, *LONG_SEARCH).stdout)

    def test_polling_interval_is_named_until_it_is_shortened(self) -> None:
        relays = [worker(PUBLISHES_FIRST, INTERVAL_SECONDS=seconds) for seconds in (2, 0.02)]
        files = [scripted(two(ADD_EVENT), sql=OUTBOX, invariant=PUBLISHED_ONCE, worker=[relay]) for relay in relays]
        self.assert_advice_helps("shorten its polling interval", *files)

    def test_backoff_is_named_until_it_is_shortened(self) -> None:
        def file(tries: int) -> Table:
            client = one(attempt(tries, sleep(0.1), checked_call()), ADD)
            return scripted(client, invariant="select n = 1 from counter", faults=["outage"])

        self.assert_advice_helps("shorten its retries", file(60), file(2))
