"""Leases and jobs in shapes that are easy to overlook."""

from queues import CLAIM, EACH_JOB_COUNTED, FINISH, FINISH_ONCE, JOBS, queued
from scripted import (
    ADD,
    COUNTED_ONCE,
    COUNTER,
    READ,
    WRITE,
    ScriptedCase,
    branch,
    later,
    need,
    one,
    scripted,
    transaction,
    two,
    worker,
)

NEXT_JOB = need("select id from job where state = 'new' order by id limit 1")
MARK_DONE = "update job set state = 'done' where id = %(id)s"
ONE_JOB = f"{JOBS} insert into job default values;"


class Leases(ScriptedCase):
    def test_lease_in_a_table_that_the_poll_does_not_read(self) -> None:
        lock = need("""
            insert into lock values (%(id)s, now() + interval '30 s')
            on conflict (id) do update set ends = excluded.ends where lock.ends < now() returning id""")
        job = [NEXT_JOB, lock, NEXT_JOB, *FINISH]
        sql = f"{ONE_JOB} create table lock (id int primary key, ends timestamptz)"
        workers = [worker(job, copies=2)]
        self.assert_broken(scripted(sql=sql, invariant=COUNTED_ONCE, worker=workers, faults=["expire"]))

    def test_lease_in_a_text_column(self) -> None:
        lease = need("""
            update job set ends = (now() at time zone 'utc' + interval '30 s')::text
            where state = 'new' and (ends is null or ends::timestamp < now() at time zone 'utc') returning id""")
        sql = f"{ONE_JOB} alter table job add ends text"
        workers = [worker([lease, *FINISH], copies=2)]
        self.assert_broken(scripted(sql=sql, invariant=COUNTED_ONCE, worker=workers, faults=["expire"]))

    def test_lease_of_a_day_is_undecided(self) -> None:
        lease = need("""
            update job set leased_until = now() + interval '1 day'
            where state = 'new' and (leased_until is null or leased_until < now()) returning id""")
        self.assert_undecided(queued(worker([lease, *FINISH], copies=2), faults=["expire"]), "more than 5 hours")

    def test_lease_whose_length_is_only_in_the_poll_is_undecided(self) -> None:
        lease = need("""
            update job set leased_until = now()
            where state = 'new' and (leased_until is null or leased_until < now() - interval '3 days') returning id""")
        self.assert_undecided(queued(worker([lease, *FINISH], copies=2), faults=["expire"]), "more than 5 hours")

    def test_lock_of_a_week_that_a_request_holds_is_undecided(self) -> None:
        lock = need("""
            insert into lock values (1, now() + interval '7 days')
            on conflict (id) do update set ends = excluded.ends where lock.ends < now() returning id""")
        sql = f"{COUNTER} create table lock (id int primary key, ends timestamptz)"
        invariant = "select n = (select count(*) from interleave.responses where status = 200) from counter"
        file = scripted(two(lock, READ, WRITE, "delete from lock"), sql=sql, invariant=invariant, faults=["expire"])
        self.assert_undecided(file, "more than 5 hours")
        self.assert_holds(file | {"assume": ["no-timeouts"]})

    def test_lock_whose_length_is_only_in_the_query_of_a_request_is_undecided(self) -> None:
        lock = need("""
            insert into lock values (1, now())
            on conflict (id) do update set since = now() where lock.since < now() - interval '1 day' returning id""")
        sql = f"{COUNTER} create table lock (id int primary key, since timestamptz)"
        invariant = "select n = (select count(*) from interleave.responses where status = 200) from counter"
        file = scripted(two(lock, READ, WRITE, "delete from lock"), sql=sql, invariant=invariant, faults=["expire"])
        self.assert_undecided(file, "more than 5 hours")
        self.assert_holds(file | {"assume": ["no-timeouts"]})

    def test_recovery_that_reads_and_then_writes_as_it_starts_is_undecided(self) -> None:
        free = "update job set state = 'new' where id = %(id)s and state = 'running'"
        recover = branch("select id from job where state = 'running'", then=[free])
        workers = worker([CLAIM, *FINISH_ONCE], copies=2, START=[recover])
        self.assert_undecided(queued(workers, jobs=2, faults=["crash"]), "as it starts")

    def test_idempotency_key_that_is_taken_over_after_an_hour(self) -> None:
        claim = need("""
            insert into seen values (1) on conflict (id) do update set at = now()
            where not seen.is_done and seen.at < now() - interval '1 hour' returning id""")
        sql = f"{COUNTER} create table seen (id int primary key, at timestamptz default now(), is_done bool default false)"
        payers = two(claim, *transaction("update seen set is_done = true", ADD))
        self.assert_broken(scripted(payers, sql=sql, invariant=COUNTED_ONCE, faults=["expire"]))


class Jobs(ScriptedCase):
    def test_threads_of_one_worker_race(self) -> None:
        hand_over = later(0, *transaction(READ, WRITE, MARK_DONE))
        self.assert_broken(queued(worker([CLAIM, hand_over]), jobs=2))

    def test_delay_in_local_time_passes(self) -> None:
        local_time = "now() at time zone 'Asia/Kolkata'"
        enqueue = one(f"insert into job (due) values ({local_time} + interval '30 s')")
        job = transaction(need(f"select id from job where state = 'new' and due <= {local_time} for update"), ADD, MARK_DONE)
        sql = f"{JOBS} alter table job add due timestamp"
        workers = [worker(job, copies=2)]
        self.assert_holds(scripted(enqueue, sql=sql, invariant=EACH_JOB_COUNTED, worker=workers))

    def test_worker_that_writes_a_heartbeat_with_each_poll(self) -> None:
        beat = "insert into beat values (%(process)s, now()) on conflict (process) do update set at = now()"
        sql = f"{ONE_JOB} create table beat (process text primary key, at timestamptz)"
        workers = [worker([beat, NEXT_JOB, *FINISH], copies=2)]
        self.assert_broken(scripted(sql=sql, invariant=COUNTED_ONCE, worker=workers))
