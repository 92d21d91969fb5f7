"""Bugs that depend on chance, on a clock or on a slow timer, which the search does not choose."""

import json

from harness import BROKEN, UNDECIDED, Table
from queues import ADD_EVENT, OUTBOX, TAKES_NO_LOCK
from scripted import (
    ADD,
    COUNTER,
    ScriptedCase,
    need,
    one,
    scripted,
    service,
    sleep,
    two,
)


class Chance(ScriptedCase):
    SEATS = "create table booking (seat int)"
    BOOK = """
        insert into booking select seat from generate_series(1, 60) seat
        where seat not in (select seat from booking) order by random() limit 1"""

    def test_random_seat_does_not_hold(self) -> None:
        for invariant in [None, "select count(distinct seat) = count(*) from booking"]:
            ended = self.finish(self.start(scripted(two(self.BOOK), sql=self.SEATS, invariant=invariant)))
            # Both results are true: a run is broken only if the two clients happen to draw the same seat.
            self.assertIn(ended.code, [BROKEN, UNDECIDED], ended.stdout + ended.stderr)

    def test_random_value_that_is_not_judged_holds(self) -> None:
        file = scripted(two(ADD, self.BOOK), sql=COUNTER + self.SEATS)
        self.assert_holds(file)
        del file["invariant"]
        self.assert_holds(file | {"ignore": ["booking.seat"]})

    def test_measured_duration_holds(self) -> None:
        log = "insert into log values (random() * 50)"
        self.assert_holds(scripted(two(ADD, log), sql=f"{COUNTER} create table log (took_ms int)", invariant=None))


class Clocks(ScriptedCase):
    def test_order_of_readings_in_a_number_or_a_text_is_tried(self) -> None:
        milliseconds = "extract(epoch from clock_timestamp()) * 1000"
        for kind, reading in [("bigint", milliseconds), ("text", "clock_timestamp()::text")]:
            writers = [one(sleep(0.01), f"update {name} set at = {reading}", name=name) for name in ["paid", "sent"]]
            sql = f"create table paid as select null::{kind} at; create table sent as table paid"
            rule = "select paid.at <= sent.at from paid, sent"
            self.assert_broken(scripted(*writers, sql=sql, invariant=rule))


class SlowTimers(ScriptedCase):
    def relayed(self, seconds: int, invariant: str) -> Table:
        poller = service(JOB=TAKES_NO_LOCK, INTERVAL_SECONDS=seconds)
        return scripted(two(ADD_EVENT), sql=OUTBOX, invariant=invariant, service=poller)

    def test_relay_of_five_seconds_is_noticed(self) -> None:
        rule = "select count(*) = 2 and not bool_or(is_sent) from outbox"
        self.expect(BROKEN, self.relayed(5, rule))

    def test_relay_of_a_minute_is_undecided(self) -> None:
        rule = "select count(*) = count(distinct body) from interleave.calls"
        self.assert_undecided(self.relayed(60, rule), "nothing took up the rows of outbox")

    def test_outbox_of_another_name_is_known_by_its_columns(self) -> None:
        rule = "select count(*) = count(distinct body) from interleave.calls"
        file = json.loads(json.dumps(self.relayed(60, rule)).replace("outbox", "events"))
        self.assert_undecided(file, "nothing took up the rows of events")

    def test_inbox_is_no_queue(self) -> None:
        sql = f"{COUNTER} create table inbox (processed_at timestamptz)"
        file = scripted(two(ADD, "insert into inbox values (now())"), sql=sql, invariant="select n = 2 from counter")
        self.assertNotIn("inbox", " ".join(self.assert_holds(file)["notes"]))

    def test_outbox_without_its_relay_holds(self) -> None:
        buyers = two(need(f"{ADD} returning id"), ADD_EVENT)
        rule = "select n = (select count(*) from outbox) from counter"
        report = self.assert_holds(scripted(buyers, sql=COUNTER + OUTBOX, invariant=rule))
        self.assertIn("Nothing took up the rows of outbox", " ".join(report["notes"]))
