"""Outbox relays, job queues, listeners and pollers: as workers, and inside the service's process."""

import json

from harness import BAD_FILE, BROKEN, LONG_SEARCH, UNDECIDED, Table, steps
from queues import (
    ADD_EVENT,
    ADD_JOB,
    ALL_PUBLISHED,
    CLAIM,
    EACH_JOB_COUNTED,
    FINISH,
    FINISH_ONCE,
    JOBS,
    LEASE,
    MARK_SENT,
    MARKS_FIRST,
    NEXT_EVENT,
    OUTBOX,
    PUBLISHED_ONCE,
    PUBLISHES_FIRST,
    REAP,
    followed_by_cursor,
    queued,
    relayed,
)
from scripted import (
    ADD,
    COUNTED_ONCE,
    COUNTER,
    READ,
    WRITE,
    ScriptedCase,
    Step,
    Steps,
    aside,
    branch,
    call,
    die,
    later,
    need,
    one,
    repeat,
    request,
    say,
    scripted,
    service,
    sleep,
    transaction,
    two,
    worker,
)

FOR_EVER = 10**9
LOCK_JOB = need("select id from job where state = 'new' order by id limit 1 for update skip locked")
MARK_DONE = "update job set state = 'done' where id = %(id)s"


class Relays(ScriptedCase):
    def test_two_relays_with_a_lock_publish_once(self) -> None:
        self.assert_holds(relayed(PUBLISHES_FIRST, PUBLISHED_ONCE, copies=2))

    def test_relay_publishes_twice_after_a_crash(self) -> None:
        self.assert_cause("handled-twice", relayed(PUBLISHES_FIRST, PUBLISHED_ONCE, faults=["crash"]))

    def test_two_relays_and_two_events_survive_expiry_and_crash(self) -> None:
        relays = [worker(PUBLISHES_FIRST, copies=2)]
        sql = f"{OUTBOX} {ADD_EVENT}; {ADD_EVENT}"
        self.assert_holds(scripted(sql=sql, invariant=ALL_PUBLISHED, worker=relays, faults=["expire", "crash"]))

    def test_relay_publishes_again_after_a_lost_call(self) -> None:
        self.assert_holds(relayed(PUBLISHES_FIRST, faults=["lost-call"]))

    def test_publishing_after_the_commit_loses_an_event_in_a_crash(self) -> None:
        publish = branch("insert into outbox values (1) on conflict do nothing returning id", then=[call()])
        self.assert_cause("event-lost", scripted(one(publish), sql=OUTBOX, invariant=ALL_PUBLISHED, faults=["crash"]))

    def test_cursor_holds_if_writers_commit_in_order(self) -> None:
        self.assert_holds(followed_by_cursor("select pg_advisory_xact_lock(1)"))


class Jobs(ScriptedCase):
    def test_two_workers_lose_an_update(self) -> None:
        workers = worker(transaction(LOCK_JOB, READ, WRITE, MARK_DONE), copies=2)
        self.assert_cause("lost-update", queued(workers, jobs=2))

    def test_lost_update_of_workers_is_found_without_an_invariant(self) -> None:
        workers = worker(transaction(LOCK_JOB, READ, WRITE, MARK_DONE), copies=2)
        self.assert_broken(queued(workers, jobs=2, invariant=None), invariant=None)

    def test_two_workers_hold_without_an_invariant(self) -> None:
        self.assert_holds(queued(worker([LEASE, *FINISH_ONCE], copies=2), jobs=2, invariant=None))

    def test_worker_races_with_a_request(self) -> None:
        workers = [worker(transaction(LOCK_JOB, READ, WRITE, MARK_DONE))]
        self.assert_cause("lost-update", scripted(one(ADD), sql=JOBS + ADD_JOB, worker=workers))

    def ordered(self, enqueue: Step) -> Table:
        job = transaction(LOCK_JOB, branch("select 1 from purchase where id = %(id)s", then=[ADD]), MARK_DONE)
        buyer = one(*transaction("insert into purchase values (1)", enqueue))
        sql = f"{JOBS} create table purchase (id int primary key)"
        return scripted(buyer, sql=sql, invariant=COUNTED_ONCE, worker=[worker(job)])

    def test_job_that_is_queued_before_the_commit_misses_its_row(self) -> None:
        self.assert_cause("queued-before-commit", self.ordered(aside(ADD_JOB)))

    def test_job_that_is_queued_in_the_transaction_holds(self) -> None:
        self.assert_holds(self.ordered(ADD_JOB))


class Leases(ScriptedCase):
    def test_lease_holds_while_it_cannot_expire(self) -> None:
        self.assert_holds(queued(worker([LEASE, *FINISH], copies=2)))

    def test_leased_job_of_a_crashed_worker_comes_again(self) -> None:
        self.assert_holds(queued(worker([LEASE, *FINISH]), faults=["crash"]))

    def test_two_workers_and_two_jobs_survive_expiry_and_crash(self) -> None:
        self.assert_holds(queued(worker([LEASE, *FINISH_ONCE], copies=2), jobs=2, faults=["expire", "crash"]))

    def test_lost_lease_is_found_without_an_invariant(self) -> None:
        file = queued(worker([LEASE, *FINISH], copies=2), invariant=None, faults=["expire"])
        self.assert_broken(file, invariant=None)

    def test_leased_idempotency_key_survives_a_crash(self) -> None:
        take_key = """
            insert into attempt (key) values ('k') on conflict (key) do update set at = now()
            where not attempt.is_done and attempt.at < now() - interval '20 seconds' returning key"""
        pay = transaction(branch("update attempt set is_done = true where not is_done returning key", then=[ADD]))
        payer = one(branch(take_key, then=pay, otherwise=[need("select 1 from attempt where is_done")]))
        sql = f"""{COUNTER}
            create table attempt (key text primary key, is_done bool default false, at timestamptz default now())"""
        self.assert_holds(scripted(payer, sql=sql, invariant=None, faults=["crash"]))


class Reapers(ScriptedCase):
    def test_reaper_frees_the_job_of_a_crashed_worker(self) -> None:
        self.assert_holds(queued(worker([CLAIM, *FINISH]) | {"reaper": REAP}, faults=["crash"]))

    def test_reaper_frees_a_job_that_is_still_running(self) -> None:
        workers = worker([CLAIM, *FINISH], copies=2) | {"reaper": REAP}
        self.assert_cause("lease-lost", queued(workers, faults=["expire"]))

    def test_job_that_checks_its_state_survives_the_reaper(self) -> None:
        self.assert_holds(queued(worker([CLAIM, *FINISH_ONCE], copies=2) | {"reaper": REAP}, faults=["expire"]))

    def test_reaper_may_be_a_worker_of_its_own(self) -> None:
        self.assert_holds(queued(worker([CLAIM, *FINISH]), worker([REAP], name="reaper"), faults=["crash"]))

    def test_abandoned_job_without_a_reaper_is_undecided(self) -> None:
        self.assert_undecided(queued(worker([CLAIM, *FINISH]), faults=["crash"]), "table job", "reaper")

    def test_abandoned_job_is_broken_if_no_redelivery_is_assumed(self) -> None:
        self.assert_broken(queued(worker([CLAIM, *FINISH]), faults=["crash"], assume=["no-redelivery"]))

    def test_reaper_that_is_no_valid_sql_gets_its_line(self) -> None:
        workers = worker([CLAIM, *FINISH]) | {"reaper": "update jobz set state = 'new'"}
        self.assert_refused(queued(workers, faults=["crash"]), "jobz", at="jobz")


class Listeners(ScriptedCase):
    def file(self, job: Steps, invariant: str, copies: int, faults: list[str], catches_up: bool = False) -> Table:
        writer = one(*transaction("insert into outbox values (1) on conflict do nothing", "notify events"))
        listeners = [worker(job, copies=copies, CHANNEL="events", CATCHES_UP=catches_up)]
        return scripted(writer, sql=OUTBOX, invariant=invariant, worker=listeners, faults=faults)

    def test_two_listeners_without_a_lock_publish_twice(self) -> None:
        self.assert_broken(self.file([need(NEXT_EVENT), call(), MARK_SENT], PUBLISHED_ONCE, copies=2, faults=[]))

    def test_two_listeners_with_a_lock_publish_once(self) -> None:
        self.assert_holds(self.file(PUBLISHES_FIRST, PUBLISHED_ONCE, copies=2, faults=[]))

    def test_listener_that_does_not_catch_up_after_a_crash_is_broken(self) -> None:
        self.expect(BROKEN, self.file(PUBLISHES_FIRST, ALL_PUBLISHED, copies=1, faults=["crash"]))

    def test_listener_that_catches_up_survives_every_crash(self) -> None:
        self.assert_holds(self.file(PUBLISHES_FIRST, ALL_PUBLISHED, copies=1, faults=["crash"], catches_up=True))


class InsideTheService(ScriptedCase):
    def relayed(self, relay: Steps, sql: str = OUTBOX, **variables: object) -> Table:
        return scripted(two(ADD_EVENT), sql=sql, invariant=PUBLISHED_ONCE, service=service(JOB=relay, **variables))

    def test_relay_that_polls_every_two_seconds_holds(self) -> None:
        self.assert_holds(self.relayed(PUBLISHES_FIRST, INTERVAL_SECONDS=2))

    def test_event_of_the_setup_belongs_to_each_run(self) -> None:
        self.assert_holds(self.relayed(PUBLISHES_FIRST, sql=OUTBOX + ADD_EVENT), "--preemptions", "1")

    def test_job_that_sleeps_is_awaited(self) -> None:
        self.assert_holds(self.relayed([MARKS_FIRST[0], sleep(1.5), call()]))

    def test_relay_that_marks_first_loses_an_event_in_a_crash(self) -> None:
        writer = one("insert into outbox values (1) on conflict do nothing")
        relay = service(JOB=MARKS_FIRST)
        self.assert_broken(scripted(writer, sql=OUTBOX, invariant=ALL_PUBLISHED, service=relay, faults=["crash"]))

    def test_slow_poller_of_an_untouched_table_is_no_doubt(self) -> None:
        poller = service(JOB=["select * from reminder"], INTERVAL_SECONDS=4)
        sql = f"{COUNTER} create table reminder (due timestamptz)"
        self.assert_holds(scripted(two(repeat(10, READ), ADD), sql=sql, service=poller))

    def test_timers_of_the_setup_may_share_a_query_with_requests(self) -> None:
        file = scripted(two(READ, ADD))
        file["setup"]["request"] = [request(later(0.5, READ), later(0.8, READ))]
        self.assert_holds(file)

    def test_slow_sweeper_is_not_taken_for_lost_work(self) -> None:
        apply = "with done as (delete from job returning id) update counter set n = n + 1 from done"
        deposit = """
            with new as (insert into deposit values (1) on conflict do nothing returning id)
            insert into job select id from new"""
        sweeper = service(
            JOB=[need("select id from job where at < now() - interval '30 s'"), apply], INTERVAL_SECONDS=60
        )
        sql = f"""{COUNTER}
            create table deposit (id int primary key);
            create table job (id int primary key, at timestamptz default now())"""
        client = one(deposit, later(0, apply))
        self.expect(UNDECIDED, scripted(client, sql=sql, invariant=COUNTED_ONCE, service=sweeper, faults=["crash"]))


class AdvisoryLocks(ScriptedCase):
    """A claim is an advisory lock, so the job of a dead process can be taken at once."""

    IS_NEW = "insert into inbox values (%(id)s) on conflict do nothing returning id"

    def file(self, *work: Step, copies: int, **keys: object) -> Table:
        job = [
            need("select id from job where pg_try_advisory_lock(id) limit 1"),
            *transaction(*work),
            "delete from job where id = %(id)s",
            "select pg_advisory_unlock_all()",
        ]
        is_first = "insert into deposit values (%(id)s) on conflict do nothing returning id"
        deposit = transaction(branch(is_first, then=["insert into job values (%(id)s)"]))
        clients = two(*deposit, values={"id": "{{client_id}}"}) | {"copies": copies}
        tables = "".join(f"create table {name} (id int primary key);" for name in ["deposit", "job", "inbox"])
        invariant = f"select n = {copies} from counter"
        return scripted(clients, sql=COUNTER + tables, invariant=invariant, service=service(JOB=job), **keys)

    def test_two_pollers_lose_an_update(self) -> None:
        self.assert_broken(self.file(branch(self.IS_NEW, then=[READ, WRITE]), copies=2))

    def test_job_is_applied_twice_after_a_crash(self) -> None:
        report = self.assert_broken(self.file(ADD, copies=1, faults=["crash"]))
        self.assertEqual(len(steps(report, "fault")), 1)

    def test_inbox_survives_every_crash(self) -> None:
        file = self.file(branch(self.IS_NEW, then=[ADD]), copies=2, faults=["crash"], preemptions=1)
        self.assert_holds(file, *LONG_SEARCH)


class BadWorkers(ScriptedCase):
    OUTPUT_CHARACTERS_MAX = 20_000

    def assert_named(self, code: int, bad: Table, *patterns: str) -> None:
        """The test ends without a verdict, and with a short message that has the worker's name."""
        ended = self.expect(code, queued(bad, invariant=EACH_JOB_COUNTED, faults=["crash"], timeout_ms=1000))
        message = ended.stdout + ended.stderr
        self.assertLess(len(message), self.OUTPUT_CHARACTERS_MAX)
        for pattern in ["relay", *patterns]:
            self.assertRegex(message, pattern)

    def test_worker_that_ends_with_success_must_keep_running(self) -> None:
        self.assert_named(BAD_FILE, {"name": "relay", "command": "echo all done"}, "keep running", "all done")

    def test_worker_that_exits_in_a_job(self) -> None:
        dies = worker([LOCK_JOB, say("out of memory"), die(9)])
        ended = self.expect(BAD_FILE, queued(dies, faults=["crash"]))
        for pattern in ["relay", "exit status: 9", "out of memory"]:
            self.assertRegex(ended.stdout + ended.stderr, pattern)

    def test_worker_that_never_connects(self) -> None:
        silent = {"name": "relay", "command": "echo waiting for a broker; sleep 600", "start_seconds": 1}
        self.assert_named(BAD_FILE, silent, "did not connect", "waiting for a broker")

    def test_worker_that_never_asks_for_work(self) -> None:
        asleep = worker([], START=[READ, say("paused by an operator"), sleep(600)]) | {"start_seconds": 4}
        self.assert_named(BAD_FILE, asleep, "ask.* for work", "paused by an operator")

    def test_worker_that_floods_its_output_at_its_start(self) -> None:
        flooding = {"name": "relay", "command": "yes still starting", "start_seconds": 1}
        self.assert_named(BAD_FILE, flooding, "still starting")

    def test_worker_that_floods_its_output_in_a_job(self) -> None:
        self.assert_named(BAD_FILE, worker([LEASE, repeat(FOR_EVER, say("still trying"))]), "still trying")

    def test_worker_that_hangs_in_a_job(self) -> None:
        hanging = worker([LEASE, say("waiting for the printer"), sleep(600)])
        self.assert_named(BAD_FILE, hanging, "waiting for the printer")

    def test_worker_whose_job_never_ends(self) -> None:
        self.assert_named(UNDECIDED, worker([LEASE, say("counting up"), repeat(FOR_EVER, ADD)]), "counting up")

    def test_worker_whose_jobs_queue_jobs_for_ever(self) -> None:
        breeds = worker(transaction(LOCK_JOB, say("one more"), ADD_JOB, MARK_DONE))
        # A fast machine reaches the limit on jobs. On a slow one, the test turns to sampling before that.
        self.assert_named(UNDECIDED, breeds, "comes back for ever|never came to rest", "one more")

    def test_job_that_fails_for_ever_gives_its_error(self) -> None:
        failing = worker(transaction(LOCK_JOB, "select 1 / (%(id)s - 1)", MARK_DONE))
        self.assert_named(UNDECIDED, failing, "division by zero")

    def test_job_of_a_request_that_fails_for_ever_gives_its_error(self) -> None:
        failing = [worker(transaction(LOCK_JOB, "update job set id = 1 / 0", MARK_DONE))]
        ended = self.finish(
            self.start(scripted(two(ADD_JOB), sql=JOBS, invariant="select true", worker=failing), "--json")
        )
        self.assertEqual(json.loads(ended.stdout)["verdict"], "undecided")
        self.assertRegex(ended.stdout, "job of .*relay.* fails each time.*division by zero")
