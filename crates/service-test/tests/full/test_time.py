"""One clock, heartbeats and standbys, with the real PostgreSQL. The crate's own tests have many more cases."""

from harness import UNDECIDED, Table
from queues import (
    ADD_EVENT,
    ADD_JOB,
    CLAIM,
    FINISH,
    FINISH_ONCE,
    JOBS,
    MARK_SENT,
    NEXT_EVENT,
    OUTBOX,
    queued,
)
from scripted import (
    ADD,
    COUNTED_ONCE,
    ScriptedCase,
    Steps,
    call,
    every,
    lead,
    need,
    one,
    scripted,
    transaction,
    two,
    worker,
)

MARK_DONE = "update job set state = 'done' where id = %(id)s"


class Clock(ScriptedCase):
    def delayed(self, delay: str, more_sql: str = "", invariant: str = COUNTED_ONCE, **keys: object) -> Table:
        job = transaction(need("select id from job where state = 'new' and due <= now() for update"), ADD, MARK_DONE)
        enqueue = one(f"insert into job (due) values (now() + interval '{delay}')")
        sql = f"{JOBS} alter table job add due timestamptz; {more_sql}"
        return scripted(enqueue, sql=sql, invariant=invariant, worker=[worker(job, copies=2)], **keys)

    def test_job_runs_if_it_is_due_within_the_horizon(self) -> None:
        self.assert_holds(self.delayed("3 hours"))
        self.assert_undecided(self.delayed("3 days"), "table job", "horizon_seconds")
        self.assert_holds(self.delayed("3 days", horizon_seconds=400_000))

    def test_aging_fires_no_trigger_of_a_row_that_waits_for_nothing(self) -> None:
        audited = """
            alter table counter add touched timestamptz;
            create table audit (n int);
            create function audit() returns trigger language plpgsql as 'begin insert into audit values (1); return null; end';
            create trigger audit after update on counter for each row execute function audit()"""
        file = self.delayed("10 minutes", audited, invariant="select count(*) = 2 from audit")
        file["session"][0]["request"][0]["json"]["steps"] += ("update counter set touched = now()",)
        self.assert_holds(file)

    def test_unpaid_order_is_judged_before_it_is_cancelled(self) -> None:
        cancel = "update purchase set state = 'cancelled' where state = 'unpaid' and at < now() - interval '15 minutes'"
        sql = "create table purchase (id serial primary key, state text default 'unpaid', at timestamptz default now())"
        invariant = "select count(*) = 2 from purchase where state = 'unpaid'"
        file = scripted(two("insert into purchase default values"), sql=sql, invariant=invariant)
        file["service"]["env"]["JOB"] = f'["{cancel}"]'
        self.assertRegex("\n".join(self.assert_holds(file)["notes"]), "judged before .* 15 minutes")

    def test_lease_inside_json(self) -> None:
        lease = need("""
            update job set meta = jsonb_build_object('until', now() + interval '30 s')
            where state = 'new' and coalesce((meta ->> 'until')::timestamptz, '-infinity') < now() returning id""")
        sql = f"{JOBS} alter table job add meta jsonb; {ADD_JOB}"
        workers = [worker([lease, *FINISH], copies=2)]
        self.assert_cause("lease-lost", scripted(sql=sql, invariant=COUNTED_ONCE, worker=workers, faults=["expire"]))

    def test_claim_that_nothing_frees_asks_for_a_reaper(self) -> None:
        self.assert_undecided(queued(worker([CLAIM, *FINISH], copies=2), faults=["expire"]), "table job", "reaper")


class Heartbeats(ScriptedCase):
    def file(self, finish: Steps, fault: str) -> Table:
        beat = "insert into runner values (%(process)s, now()) on conflict (id) do update set seen = now()"
        take = need("""
            update job set owner = %(process)s where id = (
                select id from job where state = 'new'
                and not exists (select from runner where runner.id = owner and seen > now() - interval '30 s')
                for update skip locked
            ) returning id""")
        sql = f"{JOBS} alter table job add owner text; {ADD_JOB} create table runner (id text primary key, seen timestamptz)"
        workers = [worker([take, *finish], copies=2, START=[beat, every(0.5, beat)])]
        return scripted(sql=sql, invariant=COUNTED_ONCE, worker=workers, faults=[fault])

    def test_paused_owner_loses_its_job(self) -> None:
        self.assert_cause("lease-lost", self.file(FINISH, "expire"))
        self.assert_holds(self.file(FINISH_ONCE, "expire"))

    def test_job_of_a_crashed_owner_comes_again(self) -> None:
        self.assert_holds(self.file(FINISH, "crash"))


class Standbys(ScriptedCase):
    def check(self, election: Table | str) -> None:
        def file(relay: Steps) -> Table:
            workers = [worker([need(NEXT_EVENT), *relay], copies=2, START=[election], SHARES_CONNECTION=True)]
            invariant = "select count(*) >= 1 from interleave.calls"
            return scripted(sql=OUTBOX + ADD_EVENT, invariant=invariant, worker=workers, faults=["crash"])

        self.assert_holds(file([call(), MARK_SENT]))
        self.assert_broken(file([MARK_SENT, call()]))

    def test_standby_that_tries_the_lock(self) -> None:
        self.check(lead())

    def test_standby_that_waits_for_the_lock(self) -> None:
        self.check("select pg_advisory_lock(1)")


class OwnErrors(ScriptedCase):
    def test_misspelt_table_comes_first(self) -> None:
        for job in [["select id from jobz"], [need("select id from job where state = 'new'"), "delete from jobz"]]:
            report = self.report(UNDECIDED, "undecided", queued(worker(job, copies=2)))
            self.assertRegex(report["doubts"][0]["message"], 'relation "jobz" does not exist')
