"""Each fix that a report prints makes its test hold when it is followed."""

from consumers import AMQP, KAFKA, WALLET, ConsumerCase, balance_is, republished, rule
from harness import Table, python
from proofs import QUICK, FixCase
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
    Step,
    Steps,
    aside,
    ask,
    attempt,
    branch,
    call,
    checked_call,
    in_redis,
    later,
    need,
    one,
    read_committed,
    request,
    retry,
    scripted,
    send,
    service,
    take_lock,
    transaction,
    two,
    worker,
)
from systems import named

TABLES = f"{COUNTER} {OUTBOX} create table inbox (id int primary key); create table seat (id int);"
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
ADD_ONCE = f"{ADD} and n = 0"
ADD_EVENT = "insert into outbox values (1)"
COUNTED_AND_SEATED = f"select ({COUNTED_ONCE}) and ({ONE_SEAT})"
COUNTED_AND_CALLED = f"select ({COUNTED_ONCE}) and ({ONE_KEY})"
BOTH_COUNTED_TWICE = "select bool_and(n = 2) from counter"
KEYED_CALL = checked_call(key="order-1")
RELAY: Steps = [need(NEXT_EVENT), checked_call(key="event-%(id)s"), MARK_SENT]
FOR_EVER = 10**9


def race(*steps: Step, invariant: str = COUNTED_TWICE, sql: str = TABLES) -> Table:
    return scripted(two(*steps), sql=sql, invariant=invariant)


def struck(faults: str, *steps: Step, invariant: str = COUNTED_ONCE) -> Table:
    """One request, under the faults whose names `faults` separates by spaces."""
    return scripted(one(*steps), sql=TABLES, invariant=invariant, faults=faults.split(), preemptions=1)


def pair(first: Steps, second: Steps, invariant: str = BOTH_COUNTED_TWICE) -> Table:
    return scripted(one(*first, name="ann"), one(*second, name="bob"), sql=TWO_COUNTERS, invariant=invariant)


def with_relay(file: Table, job: Steps = RELAY) -> Table:
    return file | {"worker": [worker(job)]}


def with_redis(file: Table) -> Table:
    return file | {"service": service(REDIS_URL="{{redis_url}}")}


class Locks(FixCase):
    def test_lost_update(self) -> None:
        locked = race(*transaction(LOCKED_READ, WRITE))
        self.assert_fixes("LOCK_OR_ONE_UPDATE", race(*transaction(READ, WRITE)), locked, race(ADD))

    def test_read_outside_a_transaction_needs_one_for_its_lock(self) -> None:
        locked = race(*transaction(LOCKED_READ, call(), WRITE))
        self.assert_fixes("LOCK_IN_TRANSACTION", race(READ, call(), WRITE), locked)

    def test_check_then_act(self) -> None:
        def sale(check: str, write: Step) -> Table:
            return race(*transaction(need(check), write, TAKE_SEAT), invariant=COUNTED_AND_SEATED)

        locked, guarded = sale(f"{IS_UNUSED} for update", ADD), sale(IS_UNUSED, need(f"{ADD_ONCE} returning id"))
        self.assert_fixes("LOCK_OR_CHECK_AGAIN", sale(IS_UNUSED, ADD), locked, guarded)

    def test_lock_after_the_read(self) -> None:
        ways = [[READ, LOCK], [LOCK, READ], [READ, LOCK, READ]]
        self.assert_fixes("READ_UNDER_LOCK", *(race(*transaction(*way, WRITE)) for way in ways))

    def test_row_lock_that_ends_with_its_statement(self) -> None:
        self.assert_fixes("HOLD_LOCK", race(LOCKED_READ, WRITE), race(*transaction(LOCKED_READ, WRITE)))

    def test_redis_lock_that_is_released_before_the_commit(self) -> None:
        def locked(*end: Step) -> Table:
            steps: Steps = [in_redis("SET lock 1 NX"), need(WAS_SET), "begin", branch(IS_UNUSED, then=[ADD]), *end]
            return with_redis(race(*steps, invariant=COUNTED_ONCE))

        unlock = in_redis("DEL lock")
        self.assert_fixes("HOLD_LOCK", locked(unlock, "commit"), locked("commit", unlock))

    def test_rows_that_do_not_exist_yet_need_an_advisory_lock(self) -> None:
        book: Steps = [need("select count(*) from seat having count(*) < 2"), TAKE_SEAT]
        keys = {"sql": TABLES + TAKE_SEAT, "invariant": "select count(*) = 2 from seat"}
        self.assert_fixes("COMMON_LOCK", race(*book, **keys), race(*read_committed(LOCK, *book), **keys))

    def test_lock_cannot_refresh_a_snapshot(self) -> None:
        book: Steps = [LOCK, branch("select count(*) from seat having count(*) < 2", then=[TAKE_SEAT]), "commit"]
        keys = {"sql": TABLES + TAKE_SEAT, "invariant": "select count(*) = 2 from seat"}
        fixed = race(attempt(9, SERIALIZABLE, *book), **keys)
        self.assert_fixes("SERIALIZABLE", race(REPEATABLE_READ, *book, **keys), fixed)

    def test_read_skew(self) -> None:
        def audit(*reads: Step) -> Table:
            is_even = "select array_agg(id) = '{0}' from seat"
            return pair(transaction(ADD, ADD_SECOND), [*reads, "insert into seat values (%(gap)s)"], is_even)

        reads = ["select id, n from counter where id = 1", "select id, n, n - %(n)s as gap from counter where id = 2"]
        at_once = audit(f"select n - ({READ}) as gap from counter where id = 2")
        self.assert_fixes("ONE_SNAPSHOT", audit(*reads), at_once, audit(REPEATABLE_READ, *reads, "commit"))

    def test_lock_that_is_kept_after_a_refusal(self) -> None:
        def checkout(*on_refusal: Step) -> Table:
            work: Steps = [
                "update counter set n = n + 1 where id = %(id)s and n = 0",
                in_redis("DEL cart%(id)s customer"),
            ]
            steps = [in_redis("SET cart%(id)s 1 NX"), need(WAS_SET), in_redis("SET customer 1 NX")]
            steps.append(branch(WAS_SET, then=work, otherwise=on_refusal))
            tabs = [one(*steps, name=f"tab{cart}", values={"id": cart}) for cart in (1, 2)]
            again = [request(*steps, values={"id": cart}) for cart in (1, 2)]
            all_done = "select bool_and(n = 1) from counter"
            return with_redis(scripted(*tabs, sql=TWO_COUNTERS, invariant=all_done, after=again, preemptions=1))

        summary = self.assert_fixes("RELEASE_LOCKS", checkout(), checkout(in_redis("DEL cart%(id)s")))
        self.assertEqual(sum(line["is_marked"] and "NX" in line["text"] for line in summary["lines"]), 3)

    def test_lock_that_outlives_a_crash(self) -> None:
        def locked(command: str) -> Table:
            return with_redis(struck("crash", in_redis(command), need(WAS_SET), ADD_ONCE, in_redis("DEL lock")))

        self.assert_fixes("EXPIRE_LOCK", locked("SET lock 1 NX"), locked("SET lock 1 NX EX 30"))


class Inserts(FixCase):
    def test_duplicate(self) -> None:
        broken = race(branch("select id from seat", otherwise=[TAKE_SEAT]), invariant=ONE_SEAT)
        insert = need(f"{TAKE_SEAT} on conflict do nothing returning id")
        book = attempt(10, branch("select id from seat", otherwise=[insert]))
        schemas = [f"{TABLES} alter table seat add {kind}" for kind in ("unique (id)", "exclude (id with =)")]
        self.assert_fixes("CONSTRAINT", broken, *(race(book, invariant=ONE_SEAT, sql=sql) for sql in schemas))

    def test_get_or_create(self) -> None:
        def visit(insert: Step) -> Steps:
            return transaction(branch("select id from inbox", otherwise=[insert]), ADD)

        self.assert_fixes("ON_CONFLICT", race(*visit(RECORD)), race(attempt(10, *visit(need(IS_NEW)))))

    def test_next_number_is_not_dropped(self) -> None:
        read, insert = "select coalesce(max(id), 0) as last from inbox", "insert into inbox values (%(last)s + 1)"
        again = attempt(10, read, need(f"{insert} on conflict do nothing returning id"))
        both = "select array_agg(id order by id) = '{1,2}' from inbox"
        self.assert_fixes("ON_CONFLICT", race(read, insert, invariant=both), race(again, invariant=both))

    def test_marker_after_a_call(self) -> None:
        broken = race(branch("select id from inbox", otherwise=[call(), RECORD]), invariant=ONE_CALL)
        self.assert_fixes("INSERT_FIRST", broken, race(*transaction(branch(IS_NEW, then=[call()])), invariant=ONE_CALL))


class Conflicts(FixCase):
    def test_deadlock(self) -> None:
        up, down = transaction(ADD, ADD_SECOND), transaction(ADD_SECOND, ADD)
        self.assert_fixes("LOCK_ORDER_OR_RETRY", pair(up, down), pair(up, up), pair([retry(*up)], [retry(*down)]))

    def test_deadlock_after_a_call_is_not_retried(self) -> None:
        up, down = transaction(ADD, call(), ADD_SECOND), transaction(ADD_SECOND, call(), ADD)
        self.assert_fixes("LOCK_ORDER", pair(up, down), pair(up, up))

    def test_call_of_a_deadlock_victim_needs_an_outbox_and_a_retry(self) -> None:
        def orders(notify: Step) -> list[Steps]:
            return [transaction(ADD, notify, ADD_SECOND), transaction(ADD_SECOND, notify, ADD)]

        each_once = f"select ({BOTH_COUNTED_TWICE}) and count(*) = 2 from interleave.calls"
        broken = pair(*orders(call()), invariant=each_once)
        fixed = pair(*([retry(*steps)] for steps in orders("insert into outbox default values")), invariant=each_once)
        self.assert_fixes("OUTBOX_AND_RETRY", broken | {"preemptions": 1}, with_relay(fixed) | {"preemptions": 1})

    def test_deadlock_in_one_order(self) -> None:
        upgrade = transaction("select pg_advisory_xact_lock_shared(1)", LOCK, ADD)
        self.assert_fixes("RETRY_DEADLOCK", race(*upgrade), race(retry(*upgrade)))

    def test_serialization_failure(self) -> None:
        steps = [SERIALIZABLE, READ, WRITE, "commit"]
        self.assert_fixes("RETRY_SERIALIZATION", race(*steps), race(attempt(9, *steps)))

    def test_serialization_failure_after_a_call_has_no_fix(self) -> None:
        summary = self.assert_broken(race(SERIALIZABLE, READ, call(), WRITE, "commit") | QUICK)["summary"]
        self.assertIn("40001", summary["cause"])
        self.assertIsNone(summary["fix"])

    def test_lock_during_a_call_names_its_cost(self) -> None:
        self.assertIn("Cost:", self.assert_broken(race(READ, call(), WRITE) | QUICK)["summary"]["fix"])
        self.assertNotIn("Cost:", self.assert_broken(race(READ, WRITE) | QUICK)["summary"]["fix"])

    def test_retries_that_run_out(self) -> None:
        def counted(tries: int) -> Table:
            add = attempt(tries, READ, need(f"{WRITE} and n = %(n)s returning id"))
            return pair([add], [add, add], "select sum(n) = 3 from counter") | {"preemptions": 3}

        self.assertEqual(
            self.assert_fixes("KEEP_RETRYING", counted(2), counted(10))["anomaly"], "retries ran out"
        )

    def test_ignored_row_count(self) -> None:
        claim = "update counter set n = 1 where n = 0 returning id"
        ways = [race(need(IS_UNUSED), step, call(key="none"), invariant=ONE_CALL) for step in (claim, need(claim))]
        self.assert_fixes("CHECK_ROW_COUNT", *ways)

    def test_update_that_an_optimistic_lock_refused(self) -> None:
        sql = f"{TABLES} alter table counter add version int default 0"
        read = "select n, version from counter where id = 1"
        write = "update counter set n = %(n)s + 1, version = version + 1 where version = %(version)s returning id"
        ways: list[Steps] = [[read, write], [attempt(10, read, need(write))]]
        self.assert_fixes("RETRY_IF_NO_ROW", *(race(*way, sql=sql) for way in ways))

    def test_stale_cache(self) -> None:
        def cached(get_generation: Steps, write: Steps) -> Table:
            fill: Steps = [READ, in_redis("SET n:%(generation)s %(n)s")]
            is_hit = "select convert_from(%(reply)s, 'utf8')::int as n where %(reply)s::bytea is not null"
            read = [*get_generation, in_redis("GET n:%(generation)s"), branch(is_hit, otherwise=fill)]
            look = request(*read, "insert into seat values (%(n)s)")
            return with_redis(pair(read, write, "select array_agg(id) = '{1}' from seat") | {"after": [look]})

        constant, delete = ["select 0 as generation"], in_redis("DEL n:0")
        fixed = cached(
            [in_redis("GET generation"), "select convert_from(%(reply)s, 'utf8') as generation"],
            [ADD, "select gen_random_uuid() as random", in_redis("SET generation %(random)s")],
        )
        self.assert_fixes("CACHE_GENERATION", cached(constant, [ADD, delete]), fixed)
        self.assert_gets("CACHE_GENERATION", cached(constant, transaction(ADD, delete)))


class Faults(FixCase):
    def test_repeated_write(self) -> None:
        ways: list[Steps] = [[ADD, checked_call()], transaction(branch(IS_NEW, then=[ADD, KEYED_CALL]))]
        self.assert_fixes("STORE_KEY", *(struck("lost-response", *way, invariant=COUNTED_AND_CALLED) for way in ways))

    def test_repeated_call(self) -> None:
        keyless, changing, steady = (
            struck("lost-call", READ, call(2, key), invariant=ONE_KEY) for key in ("none", "", "a")
        )
        self.assert_fixes("SEND_KEY", keyless, steady)
        self.assert_fixes("SAME_KEY", changing, steady)

    def test_two_commits(self) -> None:
        work = branch(IS_NEW, then=[ADD])
        self.assert_fixes("STORE_KEY", struck("crash", work), struck("crash", *transaction(work)))

    def test_call_and_commit_share_no_transaction(self) -> None:
        broken = struck("crash", branch(IS_NEW, then=[KEYED_CALL, ADD]))
        fixed = struck("crash", IS_NEW, KEYED_CALL, ADD_ONCE)
        # Work that is lost before its call is another anomaly, so a second search covers it.
        both_or_neither = rule(f"select n = ({ONE_KEY})::int from counter")
        self.assert_fixes("FINISH_ON_RETRY", broken | both_or_neither, fixed | both_or_neither)
        self.assert_holds(QUICK | fixed | rule(COUNTED_AND_CALLED))

    def test_lost_event(self) -> None:
        broken = struck("crash", branch(IS_NEW, then=[checked_call()]), invariant=ONE_KEY)
        fixed = struck("crash", *transaction(branch(IS_NEW, then=[ADD_EVENT])), invariant=ONE_KEY)
        self.assert_fixes("CALL_FROM_OUTBOX", broken, with_relay(fixed))

    def test_answer_before_the_work(self) -> None:
        ways = [struck("crash", READ, work) | {"settle_ms": 2000} for work in (later(0.2, ADD), ADD_ONCE)]
        self.assert_fixes("MARK_LAST", *ways)

    def test_lock_that_expires_between_a_read_and_its_write(self) -> None:
        def deposits(*work: Step) -> Table:
            sql = f"{TABLES} alter table counter add token int default 0"
            all_counted = "select n = (select count(*) from interleave.responses where status = 200) from counter"
            steps = [take_lock("lock", tries=1, milliseconds=30_000), *work, in_redis("DEL lock")]
            return with_redis(race(*steps, sql=sql, invariant=all_counted)) | {"faults": ["expire"]}

        new_token = "update counter set token = token + 1 returning token"
        fenced = deposits(new_token, READ, need(f"{WRITE} and token = %(token)s returning id"))
        self.assert_fixes("FENCING_TOKEN", deposits(READ, WRITE), fenced)

    def test_fault_without_a_known_anomaly_is_named_and_has_no_fix(self) -> None:
        file = struck("lost-call", attempt(1, call(), ADD))
        summary = self.assert_broken(file | QUICK)["summary"]
        self.assertIn("call was lost", summary["cause"])
        self.assertIsNone(summary["fix"])
        self.assertIn("fault", [line["kind"] for line in summary["lines"] if line["is_marked"]])


class Workers(FixCase):
    def test_relays_without_a_lock(self) -> None:
        ways = [relayed(relay, PUBLISHED_ONCE, copies=2) for relay in (TAKES_NO_LOCK, PUBLISHES_FIRST)]
        self.assert_fixes("CLAIM_ROWS", *ways)

    def test_relays_that_commit_their_lock(self) -> None:
        early: Steps = [*transaction(need(f"{NEXT_EVENT} for update skip locked")), call(), MARK_SENT]
        ways = [relayed(relay, PUBLISHED_ONCE, copies=2) for relay in (early, PUBLISHES_FIRST)]
        self.assertEqual(self.assert_fixes("HOLD_LOCK", *ways)["anomaly"], "lock released before the work was done")

    def test_relays_that_overtake_each_other(self) -> None:
        def relays(poll: Step) -> Table:
            in_order = "select string_agg(body->>'id', '' order by number) = '12' from interleave.calls"
            relay = worker(transaction(poll, call(), MARK_SENT), copies=2)
            return scripted(sql=f"{OUTBOX} insert into outbox values (1), (2)", invariant=in_order, worker=[relay])

        next_free, in_turn = need(f"{NEXT_EVENT} for update skip locked"), need(f"{NEXT_EVENT} for update")
        if_due = need(f"select id from outbox where not is_sent and id = ({NEXT_EVENT}) for update skip locked")
        self.assert_fixes("KEEP_ORDER", relays(next_free), relays(in_turn), relays(if_due))

    def test_cursor(self) -> None:
        each_once = rule("select count(*) = 2 and count(distinct body) = 2 from interleave.calls")
        broken = followed_by_cursor() | each_once
        ends = [MARK_SENT, "delete from outbox where id = %(id)s"]
        self.assert_fixes(
            "MARK_EACH_ROW", broken, *(with_relay(broken, [need(NEXT_EVENT), call(), end]) for end in ends)
        )

    def test_lost_lease(self) -> None:
        def leased(*job: Step) -> Table:
            schema = {"sql": f"{JOBS} alter table job add token int default 0; {ADD_JOB}"}
            return queued(worker(job, copies=2), faults=["expire"]) | {"setup": schema}

        lease = need(LEASE["sql"].replace("set ", "set token = token + 1, ") + ", token")
        finish = need("update job set state = 'done' where id = %(id)s and token = %(token)s returning id")
        self.assert_fixes("FENCING_TOKEN", leased(LEASE, *FINISH), leased(lease, *transaction(ADD, finish)))

    def test_lost_lease_of_a_job_that_is_finished_after_its_work(self) -> None:
        once = transaction(branch("insert into seen values (%(id)s) on conflict do nothing returning id", then=[ADD]))
        schema = {"sql": f"{JOBS} create table seen (id int primary key); {ADD_JOB}"}
        jobs: list[Steps] = [[LEASE, *work, "update job set state = 'done'"] for work in ([ADD], once)]
        self.assert_fixes("JOB_ONCE", *(queued(worker(job, copies=2), faults=["expire"], setup=schema) for job in jobs))

    def test_claim_that_outlives_a_crash(self) -> None:
        claim = need("update job set state = 'running' where state = 'new' returning id")
        lease = need("""update job set state = 'running', leased_until = now() + interval '30 seconds'
                        where state = 'new' or state = 'running' and leased_until < now() returning id""")
        jobs: list[Steps] = [[claim, *FINISH], [lease, *FINISH_ONCE]]
        self.assert_fixes("EXPIRE_CLAIM", *(queued(worker(job), faults=["crash"]) for job in jobs))

    def test_mark_before_the_work(self) -> None:
        jobs: list[Steps] = [[need(NEXT_EVENT), MARK_SENT, checked_call()], RELAY]
        self.assert_fixes("MARK_LAST", *(relayed(job, ONE_KEY, faults=["crash"], preemptions=1) for job in jobs))

    def test_row_that_always_fails(self) -> None:
        def relay(*on_failure: Step) -> Table:
            sql = f"{OUTBOX} alter table outbox add attempts int default 0; insert into outbox values (1), (2)"
            poll = need("select id from outbox where not is_sent and attempts < 3 order by id limit 1")
            job = [poll, branch("select where %(id)s <> 1", then=[checked_call(), MARK_SENT], otherwise=on_failure)]
            return scripted(sql=sql, invariant=ONE_CALL, worker=[worker(job)], faults=["outage"]) | {"settle_ms": 2000}

        self.assert_fixes("SET_ASIDE", relay(), relay("update outbox set attempts = attempts + 1 where id = %(id)s"))

    def test_call_before_the_commit(self) -> None:
        def edit(*steps: Step, **variables: object) -> Table:
            services = [named("cms", SITE="{{service:site}}", **variables), named("site")]
            is_copied = "select array_agg(id) = '{1}' from inbox"
            return scripted(one(*steps), one(READ, name="reader"), sql=TABLES, invariant=is_copied, service=services)

        copy = ask("SITE", READ, "insert into inbox values (%(n)s) on conflict do nothing")
        through_outbox = edit(*transaction(ADD, ADD_EVENT), JOB=[need(NEXT_EVENT), copy, MARK_SENT])
        self.assert_fixes("COMMIT_FIRST", edit(*transaction(ADD, copy)), edit(*transaction(ADD), copy), through_outbox)

    def test_job_before_its_row(self) -> None:
        def booking(enqueue: Step, *relays: Table) -> Table:
            job = transaction(need("delete from job returning id"), branch("select id from seat", then=[ADD]))
            sql, workers = f"{JOBS} {OUTBOX} create table seat (id int)", [worker(job, name="counter"), *relays]
            return scripted(one(*transaction(TAKE_SEAT, enqueue)), sql=sql, invariant=COUNTED_ONCE, worker=workers)

        through_outbox = booking(ADD_EVENT, worker([need(NEXT_EVENT), aside(ADD_JOB), MARK_SENT]))
        self.assert_fixes("ENQUEUE_WITH_COMMIT", booking(aside(ADD_JOB)), booking(ADD_JOB), through_outbox)


class Outages(FixCase):
    def order(self, *steps: Step) -> Table:
        return struck("outage", *steps, invariant=COUNTED_AND_CALLED)

    def test_call_that_is_given_up(self) -> None:
        self.assert_fixes("REPEAT_CALL", *(self.order(ADD, attempt(tries, KEYED_CALL)) for tries in (3, FOR_EVER)))

    def test_stored_failure(self) -> None:
        is_new = need("select where not exists (select from inbox)", 200)
        work, has_worked = attempt(1, KEYED_CALL, ADD), need("select from counter where n = 1", 503)
        stores, rolls_back = [RECORD, has_worked], transaction(RECORD, has_worked)
        self.assert_fixes("STORE_NO_FAILURE", self.order(is_new, work, *stores), self.order(is_new, work, *rolls_back))

    def test_record_before_the_work(self) -> None:
        is_new = need(IS_UNUSED, 200)
        early, last = self.order(is_new, ADD, KEYED_CALL), self.order(is_new, KEYED_CALL, ADD)
        self.assert_fixes("RECORD_LAST", early, last, with_relay(self.order(is_new, *transaction(ADD, ADD_EVENT))))

    def test_retry_repeats_an_earlier_write(self) -> None:
        self.assert_fixes("FINISH_ON_RETRY", self.order(ADD, KEYED_CALL), self.order(ADD_ONCE, KEYED_CALL))

    def test_retry_repeats_an_earlier_call(self) -> None:
        def mail_once(reader: int) -> Step:
            mail: Steps = [
                checked_call(f"/mail/{reader}", key=f"mail-{reader}"),
                f"insert into inbox values ({reader})",
            ]
            return branch(f"select from inbox where id = {reader}", otherwise=mail)

        each_once = "select count(*) = 2 and count(distinct path) = 2 from interleave.calls"
        ways: list[Steps] = [[checked_call("/mail/1"), checked_call("/mail/2")], [mail_once(1), mail_once(2)]]
        self.assert_fixes("RECORD_PROGRESS", *(struck("outage", READ, *way, invariant=each_once) for way in ways))

    def relay(self, on_failure: str, client: str = "pika") -> Table:
        env = {"CLIENT": client, "BROKER": "{{amqp_url}}", "ON_FAILURE": on_failure}
        relay = {"name": "relay", "command": python("python/with_publishers.py"), "env": env}
        once = "select count(*) = 1 from interleave.published"
        return scripted(sql=OUTBOX + ADD_EVENT, invariant=once, worker=[relay], faults=["outage"])

    def test_publish_that_is_given_up(self) -> None:
        self.assert_fixes("REPEAT_PUBLISH", self.relay("ignore"), self.relay("reconnect"))

    def test_publish_without_a_confirmation(self) -> None:
        self.assert_fixes("CONFIRM_PUBLISH", self.relay("retry", "pika without confirms"), self.relay("reconnect"))

    def test_lost_connection(self) -> None:
        self.assert_fixes("RECONNECT", self.relay("retry"), self.relay("exit"), self.relay("reconnect"))


class Brokers(FixCase, ConsumerCase):
    command = python("python/with_pika.py")
    broker = AMQP

    def relay(self, *steps: Step, handler: str = "add once") -> Table:
        job = [need("select id, 1 as amount from outbox where not is_sent"), *steps]
        workers = [worker(job, AMQP_URL="{{amqp_url}}"), self.worker(HANDLER=handler)]
        sql = f"{WALLET} {OUTBOX} insert into outbox values (1)"
        return scripted(sql=sql, worker=workers, faults=["crash"], preemptions=1) | balance_is(1)

    def test_redelivery_and_early_ack(self) -> None:
        fixed = republished(self.credits("crash", HANDLER="add once"))
        self.assert_fixes("INBOX", republished(self.credits("crash")), fixed)
        self.assert_fixes("ACKNOWLEDGE_LAST", self.credits("crash", ACK="first"), fixed)

    def test_older_message(self) -> None:
        ways = [self.credits(messages=2, copies=2, HANDLER=how) for how in ("overwrite", "overwrite if newer")]
        self.assert_fixes("VERSION_CHECK", *(way | balance_is(10) for way in ways))

    def test_mark_before_the_publish(self) -> None:
        self.assert_fixes(
            "AWAIT_PUBLISH", self.relay(MARK_SENT, send("credits")), self.relay(send("credits"), MARK_SENT)
        )

    def test_repeated_publish(self) -> None:
        broken, fixed = (self.relay(send("credits"), MARK_SENT, handler=how) for how in ("add", "add once"))
        # The invariant is about the publishes, so that the repeated one is the cause.
        each_once = rule("select count(distinct body) = 1 and (table total) = 1 from interleave.published")
        for file in (broken, fixed):
            file["setup"]["sql"] += "; create view total as select balance from wallet"
        self.assert_fixes("CONSUME_ONCE", broken | each_once, fixed | each_once)


class Offsets(FixCase, ConsumerCase):
    command = python("python/with_kafka_python.py")
    broker = KAFKA

    def test_duplicates_that_are_dropped_by_their_offset(self) -> None:
        ways = [self.credits("crash", HANDLER="add once", IDENTIFIES_BY=field) for field in ("offset", "id")]
        summary = self.assert_fixes("EVENT_ID", *map(republished, ways))
        self.assertIn("receives the copy of", str(summary["lines"]))
