"""Each fix that a report prints makes its test hold when it is followed."""

import json

from consumers import AMQP, WALLET, ConsumerCase, balance_is, rule
from harness import Table, python
from queues import (
    ADD_JOB,
    FINISH,
    FINISH_ONCE,
    JOBS,
    LEASE,
    MARK_SENT,
    NEXT_EVENT,
    OUTBOX,
    PUBLISHED_ONCE,
    PUBLISHES_FIRST,
    TAKES_NO_LOCK,
    followed_by_cursor,
    queued,
    relayed,
)
from scripted import (
    ADD,
    COUNTED_ONCE,
    COUNTED_TWICE,
    COUNTER,
    READ,
    WRITE,
    ScriptedCase,
    Step,
    Steps,
    aside,
    attempt,
    branch,
    call,
    in_redis,
    need,
    one,
    request,
    retry,
    scripted,
    send,
    service,
    transaction,
    two,
    worker,
)

TABLES = f"{COUNTER} create table inbox (id int primary key); create table seat (id int);"
TWO_COUNTERS = f"{TABLES} insert into counter values (2, 0);"
ADD_SECOND = "update counter set n = n + 1 where id = 2"
LOCKED_READ = f"{READ} for update"
LOCK = "select pg_advisory_xact_lock(1)"
IS_UNUSED = "select n from counter where n = 0"
RECORD = "insert into inbox values (1)"
IS_NEW = f"{RECORD} on conflict do nothing returning id"
TAKE_SEAT = "insert into seat values (1)"
ONE_SEAT = "select count(*) = 1 from seat"
ONE_CALL = "select count(*) = 1 from interleave.calls"
ONE_KEY = "select count(distinct coalesce(headers->>'idempotency-key', number::text)) = 1 from interleave.calls"
SERIALIZABLE = "begin isolation level serializable"
REPEATABLE_READ = "begin isolation level repeatable read"
WAS_SET = "select where %(reply)s::bool"
# No process here has a slow timer.
QUICK: Table = {"settle_ms": 100}


def race(*steps: Step, invariant: str = COUNTED_TWICE, sql: str = TABLES) -> Table:
    return scripted(two(*steps), sql=sql, invariant=invariant)


def struck(fault: str, *steps: Step, invariant: str = COUNTED_ONCE) -> Table:
    return scripted(one(*steps), sql=TABLES, invariant=invariant, faults=[fault])


def pair(first: Steps, second: Steps, invariant: str = "select true") -> Table:
    return scripted(one(*first, name="ann"), one(*second, name="bob"), sql=TWO_COUNTERS, invariant=invariant)


def with_redis(file: Table) -> Table:
    return file | {"service": service(REDIS_URL="{{redis_url}}")}


class FixCase(ScriptedCase):
    def assert_fixes(self, advice: str, broken: Table, *followed: Table) -> Table:
        """`followed` has a file for each way that the advice offers. Returns the summary of the broken one."""
        summary: Table = self.assert_broken(broken | QUICK, invariant=None)["summary"]
        self.assertIn(advice, summary["fix"] or "", json.dumps(summary))
        for file in followed:
            self.assert_holds(file | QUICK)
        return summary


class Locks(FixCase):
    def test_lost_update(self) -> None:
        locked = race(*transaction(LOCKED_READ, WRITE))
        self.assert_fixes("when you read it", race(*transaction(READ, WRITE)), locked, race(ADD))

    def test_read_outside_a_transaction_needs_one_for_its_lock(self) -> None:
        self.assert_fixes("keep that transaction open", race(READ, WRITE), race(*transaction(LOCKED_READ, WRITE)))

    def test_check_then_act(self) -> None:
        ways: list[Steps] = [[need(IS_UNUSED), ADD], [need(f"{IS_UNUSED} for update"), ADD], [f"{ADD} and n = 0"]]
        self.assert_fixes("before you check", *(race(*transaction(*way), invariant=COUNTED_ONCE) for way in ways))

    def test_lock_after_the_read(self) -> None:
        late, early = transaction(READ, LOCK, WRITE), transaction(LOCK, READ, WRITE)
        self.assert_fixes("before the read", race(*late), race(*early))

    def test_row_lock_that_ends_with_its_statement(self) -> None:
        self.assert_fixes("hold the lock", race(LOCKED_READ, WRITE), race(*transaction(LOCKED_READ, WRITE)))

    def test_redis_lock_that_is_released_before_the_commit(self) -> None:
        def locked(*end: Step) -> Table:
            steps: Steps = [in_redis("SET lock 1 NX"), need(WAS_SET), "begin", branch(IS_UNUSED, then=[ADD]), *end]
            return with_redis(race(*steps, invariant=COUNTED_ONCE))

        unlock = in_redis("DEL lock")
        self.assert_fixes("hold the lock", locked(unlock, "commit"), locked("commit", unlock))

    def test_rows_that_do_not_exist_yet_need_an_advisory_lock(self) -> None:
        book: Steps = [need("select count(*) from seat having count(*) < 2"), TAKE_SEAT]
        keys = {"sql": TABLES + TAKE_SEAT, "invariant": "select count(*) = 2 from seat"}
        self.assert_fixes("pg_advisory_xact_lock", race(*book, **keys), race(*transaction(LOCK, *book), **keys))

    def test_lock_cannot_refresh_a_snapshot(self) -> None:
        book: Steps = [LOCK, branch("select count(*) from seat having count(*) < 2", then=[TAKE_SEAT]), "commit"]
        keys = {"sql": TABLES + TAKE_SEAT, "invariant": "select count(*) = 2 from seat"}
        fixed = race(attempt(9, SERIALIZABLE, *book), **keys)
        self.assert_fixes("SERIALIZABLE", race(REPEATABLE_READ, *book, **keys), fixed)

    def test_read_skew(self) -> None:
        audit = ["select id, n from counter where id = 1", "select id, n, n - %(n)s as gap from counter where id = 2"]
        audit.append("insert into seat values (%(gap)s)")
        both, is_even = transaction(ADD, ADD_SECOND), "select bool_and(id = 0) from seat"
        fixed = pair(both, [REPEATABLE_READ, *audit, "commit"], is_even)
        self.assert_fixes("REPEATABLE READ", pair(both, audit, is_even), fixed)

    def test_lock_that_is_kept_after_a_refusal(self) -> None:
        def checkout(*on_refusal: Step) -> Table:
            work: Steps = ["update counter set n = 1 where id = %(id)s", in_redis("DEL cart%(id)s customer")]
            steps = [in_redis("SET cart%(id)s 1 NX"), need(WAS_SET), in_redis("SET customer 1 NX")]
            steps.append(branch(WAS_SET, then=work, otherwise=on_refusal))
            tabs = [one(*steps, name=f"tab{cart}", values={"id": cart}) for cart in (1, 2)]
            again = [request(*steps, values={"id": cart}) for cart in (1, 2)]
            all_done = "select min(n) = 1 from counter"
            return with_redis(scripted(*tabs, sql=TWO_COUNTERS, invariant=all_done, after=again, preemptions=1))

        summary = self.assert_fixes("on every path", checkout(), checkout(in_redis("DEL cart%(id)s")))
        self.assertEqual(sum(line["is_marked"] and "NX" in line["text"] for line in summary["lines"]), 3)

    def test_lock_that_outlives_a_crash(self) -> None:
        def locked(command: str) -> Table:
            work = "update counter set n = 1"
            return with_redis(struck("crash", in_redis(command), need(WAS_SET), work, in_redis("DEL lock")))

        self.assert_fixes("time to live", locked("SET lock 1 NX"), locked("SET lock 1 NX EX 30"))


class Inserts(FixCase):
    def test_duplicate(self) -> None:
        broken = race(branch("select id from seat", otherwise=[TAKE_SEAT]), invariant=ONE_SEAT)
        unique = f"{TABLES} create unique index on seat (id)"
        fixed = race(f"{TAKE_SEAT} on conflict do nothing", invariant=ONE_SEAT, sql=unique)
        self.assert_fixes("add a unique", broken, fixed)

    def test_get_or_create(self) -> None:
        broken = race(branch("select id from inbox", otherwise=[RECORD]), ADD)
        self.assert_fixes("insert with ON CONFLICT, or", broken, race(IS_NEW, ADD))

    def test_marker_after_a_call(self) -> None:
        broken = race(branch("select id from inbox", otherwise=[call(), RECORD]), invariant=ONE_CALL)
        self.assert_fixes("insert that row first", broken, race(branch(IS_NEW, then=[call()]), invariant=ONE_CALL))


class Conflicts(FixCase):
    def test_deadlock(self) -> None:
        up, down = transaction(ADD, ADD_SECOND), transaction(ADD_SECOND, ADD)
        self.assert_fixes("everywhere, or retry", pair(up, down), pair(up, up), pair([retry(*up)], [retry(*down)]))

    def test_deadlock_after_a_call_is_not_retried(self) -> None:
        up, down = transaction(ADD, call(), ADD_SECOND), transaction(ADD_SECOND, call(), ADD)
        self.assert_fixes("same order everywhere.", pair(up, down), pair(up, up))

    def test_deadlock_in_one_order(self) -> None:
        upgrade = transaction(f"{READ} for share", ADD)
        self.assert_fixes("after error 40P01", race(*upgrade), race(retry(*upgrade)))

    def test_serialization_failure(self) -> None:
        steps = [SERIALIZABLE, READ, WRITE, "commit"]
        self.assert_fixes("after error 40001", race(*steps), race(attempt(9, *steps)))

    def test_serialization_failure_after_a_call_has_no_fix(self) -> None:
        summary = self.assert_broken(race(SERIALIZABLE, READ, call(), WRITE, "commit") | QUICK)["summary"]
        self.assertIn("40001", summary["cause"])
        self.assertIsNone(summary["fix"])

    def test_retries_that_run_out(self) -> None:
        def counted(tries: int) -> Table:
            add = attempt(tries, READ, need(f"{WRITE} and n = %(n)s returning id"))
            return pair([add], [add, add], "select sum(n) = 3 from counter") | {"preemptions": 3}

        self.assertEqual(self.assert_fixes("retry until", counted(2), counted(99))["anomaly"], "retries ran out")

    def test_ignored_row_count(self) -> None:
        claim = "update counter set n = 1 where n = 0 returning id"
        ways = [race(need(IS_UNUSED), step, call(key="none"), invariant=ONE_CALL) for step in (claim, need(claim))]
        self.assert_fixes("how many rows", *ways)

    def test_stale_cache(self) -> None:
        def cached(fill: str, invalidate: str) -> Table:
            look = request(in_redis("ZSCORE cache n"), "insert into seat values (coalesce(%(reply)s::float, 1))")
            file = pair([READ, in_redis(fill)], [ADD, in_redis(invalidate)], "select id = 1 from seat")
            return with_redis(file | {"after": [look]})

        fixed = cached("ZADD cache GT %(n)s n", "ZADD cache GT 1 n")
        self.assert_fixes("version", cached("ZADD cache %(n)s n", "DEL cache"), fixed)


class Faults(FixCase):
    def test_repeated_write(self) -> None:
        fixed = struck("lost-response", *transaction(branch(IS_NEW, then=[ADD])))
        self.assert_fixes("store an idempotency key", struck("lost-response", ADD), fixed)

    def test_repeated_call(self) -> None:
        keyless, changing, steady = (
            struck("lost-call", READ, call(2, key), invariant=ONE_KEY) for key in ("none", "", "a")
        )
        self.assert_fixes("send an idempotency key", keyless, steady)
        self.assert_fixes("every attempt sends the same key", changing, steady)

    def test_two_commits(self) -> None:
        work = branch(IS_NEW, then=[ADD])
        self.assert_fixes("commit both", struck("crash", work), struck("crash", *transaction(work)))

    def test_call_and_commit_share_no_transaction(self) -> None:
        broken = struck("crash", branch(IS_NEW, then=[call(key="a"), ADD]))
        counted = rule(f"select n = 1 or not ({ONE_CALL}) from counter")
        fixed = struck("crash", IS_NEW, call(key="a"), f"{ADD} and n = 0")
        self.assert_fixes("make each step safe", broken | counted, fixed | counted)

    def test_lost_event(self) -> None:
        broken = struck("crash", branch(IS_NEW, then=[call()]), invariant="select count(*) > 0 from interleave.calls")
        self.assert_fixes("to an outbox", broken, relayed(PUBLISHES_FIRST, faults=["crash"], preemptions=1))

    def test_fault_without_a_known_anomaly_is_named_and_has_no_fix(self) -> None:
        file = struck("lost-call", attempt(1, call(), ADD))
        summary = self.assert_broken(file | QUICK)["summary"]
        self.assertIn("call was lost", summary["cause"])
        self.assertIsNone(summary["fix"])
        self.assertIn("fault", [line["kind"] for line in summary["lines"] if line["is_marked"]])


class Workers(FixCase):
    def test_relays_without_a_lock(self) -> None:
        ways = [relayed(relay, PUBLISHED_ONCE, copies=2) for relay in (TAKES_NO_LOCK, PUBLISHES_FIRST)]
        self.assert_fixes("SKIP LOCKED", *ways)

    def test_relays_that_commit_their_lock(self) -> None:
        early: Steps = [*transaction(need(f"{NEXT_EVENT} for update skip locked")), call(), MARK_SENT]
        ways = [relayed(relay, PUBLISHED_ONCE, copies=2) for relay in (early, PUBLISHES_FIRST)]
        self.assertEqual(self.assert_fixes("hold the lock", *ways)["anomaly"], "lock released before the work was done")

    def test_relays_that_overtake_each_other(self) -> None:
        sql = f"{OUTBOX} insert into outbox values (1), (2)"
        in_order = "select string_agg(body->>'id', '' order by number) = '12' from interleave.calls"
        in_turn = transaction(need(f"{NEXT_EVENT} for update"), call(), MARK_SENT)
        ways = [
            scripted(sql=sql, invariant=in_order, worker=[worker(job, copies=2)]) for job in (PUBLISHES_FIRST, in_turn)
        ]
        self.assert_fixes("one at a time and in order", *ways)

    def test_cursor(self) -> None:
        fixed = followed_by_cursor() | {"worker": [worker(TAKES_NO_LOCK)], "preemptions": 1}
        self.assert_fixes("mark or delete each row", followed_by_cursor(), fixed)

    def test_lost_lease(self) -> None:
        ways = [queued(worker([LEASE, *end], copies=2), faults=["expire"]) for end in (FINISH, FINISH_ONCE)]
        self.assert_fixes("fencing token", *ways)

    def test_job_before_its_row(self) -> None:
        job = transaction(need("delete from job returning id"), branch("select id from seat", then=[ADD]))
        keys: Table = {"sql": f"{JOBS} create table seat (id int)", "invariant": COUNTED_ONCE, "worker": [worker(job)]}
        ways = [scripted(one(*transaction(TAKE_SEAT, enqueue)), **keys) for enqueue in (aside(ADD_JOB), ADD_JOB)]
        self.assert_fixes("enqueue the job in the same", *ways)


class Brokers(FixCase, ConsumerCase):
    command = python("python/with_pika.py")
    broker = AMQP

    def relay(self, *steps: Step, handler: str = "add once") -> Table:
        job = [need("select id, 1 as amount from outbox where not is_sent"), *steps]
        workers = [worker(job, AMQP_URL="{{amqp_url}}"), self.worker(HANDLER=handler)]
        sql = f"{WALLET} {OUTBOX} insert into outbox values (1)"
        return scripted(sql=sql, worker=workers, faults=["crash"], preemptions=1) | balance_is(1)

    def test_redelivery_and_early_ack(self) -> None:
        fixed = self.credits("crash", HANDLER="add once")
        self.assert_fixes("record the message's id", self.credits("crash"), fixed)
        self.assert_fixes("after the work", self.credits("crash", ACK="first"), fixed)

    def test_older_message(self) -> None:
        ways = [self.credits(messages=2, copies=2, HANDLER=how) for how in ("overwrite", "overwrite if newer")]
        self.assert_fixes("only if it is newer", *(way | balance_is(10) for way in ways))

    def test_mark_before_the_publish(self) -> None:
        self.assert_fixes(
            "only then mark", self.relay(MARK_SENT, send("credits")), self.relay(send("credits"), MARK_SENT)
        )

    def test_repeated_publish(self) -> None:
        broken, fixed = (self.relay(send("credits"), MARK_SENT, handler=how) for how in ("add", "add once"))
        # The invariant is about the publishes, so that the repeated one is the cause.
        each_once = rule("select (select count(distinct body) from interleave.published) = (select * from total)")
        for file in (broken, fixed):
            file["setup"]["sql"] += "; create view total as select balance from wallet"
        self.assert_fixes("give the event a fixed id", broken | each_once, fixed | each_once)
