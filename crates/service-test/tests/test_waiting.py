"""Work that may only be late, a worker's start, a ticker, and the causes that need an experiment."""

import signal

from harness import BROKEN, FULL_GRACE, UNDECIDED, Table, full_tier, python
from queues import ADD_JOB, EACH_JOB_COUNTED, FINISH, JOBS, MARKS_FIRST, queued, relayed
from scripted import (
    ADD,
    CLOCK,
    COUNTER,
    ScriptedCase,
    Steps,
    ask,
    attempt,
    checked_call,
    every,
    later,
    need,
    one,
    request,
    scripted,
    service,
    transaction,
    worker,
)

NEXT_JOB = need("select id from job where state = 'new' order by id limit 1")


@full_tier
class Grace(ScriptedCase):
    def test_wait_follows_the_values_and_is_outside_the_time_limit(self) -> None:
        file = relayed(MARKS_FIRST, faults=["crash"], settle_ms=50_000)
        text = self.expect(BROKEN, file, "--max-time", "30").stdout
        self.assertRegex(text, r"\Abroken: the rule\n.*even after 50 s\n")

    def test_sweeper_may_remove_the_row_of_a_crashed_try(self) -> None:
        client = one("insert into job default values returning id", "update job set state = 'done' where id = %(id)s")
        sweeps = service(START=[later(15, every(15, "delete from job where state = 'new'"))])
        invariant = "select count(*) = 0 from job where state = 'new'"
        file = scripted(client, sql=JOBS, invariant=invariant, service=sweeps, faults=["crash"])
        self.assertIn("the work was only late", self.expect(UNDECIDED, file).stdout)

    def test_breaker_gets_its_pause_before_the_only_retry(self) -> None:
        sql = f"{JOBS} {ADD_JOB} create table breaker (open_until numeric)"
        is_closed = need(f"select 1 where not exists (select from breaker where open_until > {CLOCK})")
        give_up = "update job set state = case state when 'new' then 'failed' else 'dead' end,"
        give_up += " leased_until = now() + interval '1 minute' where state <> 'done'"
        job: Steps = [
            need("select id from job where state = 'new' or state = 'failed' and leased_until < now()"),
            attempt(1, is_closed, checked_call(), "update job set state = 'done'"),
            f"insert into breaker values ({CLOCK} + 4)",
            give_up,
        ]
        invariant = "select state = 'done' from job"
        file = scripted(sql=sql, invariant=invariant, worker=[worker(job)], faults=["outage"])
        report = self.assert_holds(file, *FULL_GRACE)
        self.assertIn("new work waited", report["caveats"][0])

    def test_after_is_sent_again_when_the_wait_ends(self) -> None:
        def file(*first: str) -> Table:
            after = request(*first, need(f"select 1 from cache where ends < {CLOCK}"))
            fill = one(f"insert into cache values ({CLOCK} + 5)")
            sql = f"{COUNTER} create table cache (ends numeric)"
            invariant = "select status < 300 from interleave.responses where session = 'after'"
            return scripted(fill, sql=sql, invariant=invariant, after=[after], settle_ms=6000)

        self.assert_undecided(file(), "was sent a second time")
        self.assert_undecided(file(ADD), "let it only read")
        self.assert_broken(file(ADD, "delete from cache"))

    def test_control_c_prints_the_unconfirmed_finding(self) -> None:
        program = self.start(relayed(MARKS_FIRST, faults=["crash"]))
        assert program.stderr
        next(line for line in program.stderr if "Unconfirmed" in line)
        program.send_signal(signal.SIGINT)
        self.assertRegex(self.finish(program).stdout, r"(?s)\Aundecided: unconfirmed: .*was interrupted")


@full_tier
class Workers(ScriptedCase):
    def test_unnamed_statement_outlives_a_parked_poll(self) -> None:
        self.assert_holds(queued({"command": python("python/with_unnamed_statement.py"), "copies": 2}))

    def test_catching_up_before_listen_is_undecided(self) -> None:
        def file(**start: object) -> Table:
            listener = worker([NEXT_JOB, *FINISH], "listener", 1, CHANNEL="jobs", **start)
            client = one(*transaction("insert into job values (1) on conflict do nothing", "notify jobs"))
            return scripted(client, sql=JOBS, invariant=EACH_JOB_COUNTED, worker=[listener], faults=["crash"])

        catch_up = "with done as (update job set state = 'done' where state = 'new' returning id)"
        catch_up += " update counter set n = n + 1 from done"
        self.assert_undecided(file(START=[catch_up], AFTER_LISTEN=["delete from job where id < 0"]), "Send LISTEN")
        self.assert_holds(file(CATCHES_UP=True))

    def test_ticker_drives_its_task(self) -> None:
        def file(*task: str) -> Table:
            command, env = python("python/with_ticker.py"), {"AMQP_URL": "{{amqp_url}}"}
            consumer = {"name": "task", "command": command, "env": env | {"TASK": "\n".join(task)}}
            return queued({"name": "beat", "command": command, "env": env}, consumer, faults=["crash"])

        take = "update job set state = 'done' where state = 'new' returning id"
        self.assert_broken(file(take, ADD))
        at_once = f"with done as ({take}) update counter set n = n + 1 from done"
        self.assertIn("in a loop", self.expect(UNDECIDED, file(at_once)).stdout)


@full_tier
class Causes(ScriptedCase):
    def test_race_of_two_messages_is_no_reordering(self) -> None:
        recount = transaction(ADD_JOB, "select count(*) as jobs from job", "update counter set n = %(jobs)s")
        messages = [request(*recount, values={"id": number}) | {"deliveries": 1} for number in (1, 2)]
        file = scripted(sql=JOBS, invariant=EACH_JOB_COUNTED, service=service(), message=messages)
        self.assertIn("lock", self.assert_broken(file)["summary"]["fix"])

    def test_call_before_the_commit(self) -> None:
        copy = ask("SITE", "select n from counter", "insert into copy values (%(n)s)")
        services = [{"name": "cms", **service(SITE="{{service:site}}")}, {"name": "site", **service()}]
        sql, invariant = f"{COUNTER} create table copy (n int)", "select n = 1 from copy"
        file = scripted(one(*transaction(ADD, copy)), sql=sql, invariant=invariant, service=services)
        self.assertEqual(self.assert_broken(file)["summary"]["anomaly"], "call before the commit")

    def test_request_that_always_fails_is_shown_beside_the_idle_worker(self) -> None:
        file = scripted(one("select 1 / 0"), sql=JOBS, invariant=EACH_JOB_COUNTED, worker=[worker([NEXT_JOB, *FINISH])])
        self.assertRegex(self.expect(UNDECIDED, file).stdout, r"(?s)\Aundecided: unconfirmed: .*500.*never got work")

    def test_error_of_the_setup_keeps_its_end(self) -> None:
        setup = {"command": "echo cannot run $(seq 500): the reason; exit 1"}
        self.assert_refused(scripted(one(ADD), setup=setup), "500: the reason")
