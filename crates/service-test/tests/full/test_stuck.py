"""Work that is stuck: a row that blocks an outbox, and locks in Redis that are taken in opposite orders."""

from harness import BROKEN, LONG_SEARCH, Table
from scripted import (
    ADD,
    ScriptedCase,
    Step,
    attempt,
    branch,
    checked_call,
    in_redis,
    need,
    one,
    say,
    scripted,
    service,
    take_lock,
    transaction,
    worker,
)

STUCK = "no work is stuck"
OUTBOX = """create table outbox (
    id int primary key, path text, state text default 'new', attempts int default 0, created timestamptz default now()
);"""
ADD_EVENTS = "insert into outbox (id, path) values (1, '/poison'), (2, '/healthy') on conflict do nothing"
NEXT = need("select id, path, attempts from outbox where state = 'new' order by id limit 1")
MARK_SENT = "update outbox set state = 'sent' where id = %(id)s"
COUNT = "update outbox set attempts = attempts + 1 where id = %(id)s"
PARK = "update outbox set state = 'dead' where id = %(id)s"
SEND = [checked_call("%(path)s"), MARK_SENT]
# The worker fails before it sends anything.
SEND_IF_VALID = branch("select where %(path)s <> '/poison'", SEND, otherwise=[say("cannot encode the event")])


def relay(*job: Step, is_seeded: bool = True) -> Table:
    return scripted(
        *([] if is_seeded else [one(ADD_EVENTS)]),
        sql=OUTBOX + (ADD_EVENTS if is_seeded else ""),
        invariant="select count(*) >= 1 from interleave.calls where path = '/healthy'",
        worker=[worker(job)],
        stub=[{"path": "/poison", "status": 422, "json": {}}],
        faults=["lost-call"],
    )


class BlockedOutbox(ScriptedCase):
    def assert_blocked(self, file: Table) -> Table:
        summary: Table = self.assert_broken(file, invariant=STUCK)["summary"]
        self.assertIn("`outbox` with id 1", summary["headline"])
        self.assertIn("set it aside", summary["fix"])
        return summary

    def test_row_and_error_are_shown_once(self) -> None:
        shown = self.expect(BROKEN, relay(NEXT, SEND_IF_VALID)).stdout
        self.assertIn("`outbox` with id 1 blocks", shown)
        self.assertEqual(shown.count("cannot encode the event"), 1, shown)

    def test_row_of_a_request(self) -> None:
        self.assert_blocked(relay(NEXT, SEND_IF_VALID, is_seeded=False))

    def test_call_that_is_refused_each_time(self) -> None:
        self.assert_blocked(relay(NEXT, *SEND, is_seeded=False))

    def test_attempts_without_a_limit_and_with_one(self) -> None:
        self.assert_blocked(relay(NEXT, COUNT, *SEND))
        self.assert_holds(relay(NEXT, COUNT, branch("select where %(attempts)s >= 3", [PARK], otherwise=SEND)))

    def test_high_limit_of_attempts_is_not_stuck(self) -> None:
        job = [NEXT, COUNT, branch("select where %(attempts)s >= 9000", [PARK], otherwise=SEND)]
        self.assert_undecided(relay(*job) | {"settle_ms": 2200}, "lower its limit on attempts")


def lockers(first: list[Step], second: list[Step]) -> Table:
    file = scripted(one(*first, name="ann"), one(*second, name="bob"), assume=["no-timeouts"])
    return file | {"service": service(REDIS_URL="{{redis_url}}")}


def locked(*keys: str, milliseconds: int = 0) -> list[Step]:
    locks = [take_lock(key, milliseconds=milliseconds) for key in keys]
    return [*locks, ADD, *(in_redis(f"DEL {key}") for key in keys)]


class Deadlocks(ScriptedCase):
    def test_opposite_orders_and_one_order(self) -> None:
        summary = self.assert_broken(lockers(locked("a", "b"), locked("b", "a")), invariant=STUCK)["summary"]
        self.assertEqual(summary["anomaly"], "deadlock")
        self.assertIn("ann held the lock `a` and waited for the lock `b`", summary["cause"])
        self.assertIn("same order", summary["fix"])
        self.assert_holds(lockers(locked("a", "b"), locked("a", "b")))

    def test_key_and_row_in_opposite_orders(self) -> None:
        row_first = transaction(ADD, take_lock("a"), in_redis("DEL a"))
        summary = self.assert_broken(lockers(locked("a"), row_first), invariant=STUCK)["summary"]
        self.assertIn("a lock in PostgreSQL", summary["cause"])

    def test_short_lock_expires(self) -> None:
        file = lockers(locked("a", "b", milliseconds=500), locked("b", "a", milliseconds=500))
        self.assert_holds(file | {"preemptions": 1})

    def test_long_lock_is_stuck_although_it_expires_within_the_grace_period(self) -> None:
        file = lockers(locked("a", "b", milliseconds=15_000), locked("b", "a", milliseconds=15_000))
        ended = self.finish(self.start(file, "--grace", "60"))
        self.assertRegex(ended.stdout, r"^broken: work is stuck\n.*\(deadlock\)")

    def test_locker_that_gives_up_within_the_grace_period_holds(self) -> None:
        def patient(first: str, second: str) -> list[Step]:
            # The tries take about 20 s.
            inner = attempt(1, take_lock(second, tries=700), in_redis(f"DEL {second}"))
            return [take_lock(first), inner, in_redis(f"DEL {first}"), ADD]

        file = lockers(patient("a", "b"), patient("b", "a"))
        report = self.assert_holds(file | {"preemptions": 1}, "--grace", "120", *LONG_SEARCH)
        self.assertIn("the timeout of that lock", " ".join(report["notes"]))

    def test_locker_that_backs_off_holds(self) -> None:
        backs_off = [take_lock("b"), attempt(1, take_lock("a", tries=8), in_redis("DEL a")), in_redis("DEL b"), ADD]
        self.assert_holds(lockers(locked("a", "b"), backs_off))
