"""Pollers that see the same row until another actor changes it, and sweepers that race with a consumer."""

from pathlib import Path
from tempfile import TemporaryDirectory

from consumers import AMQP
from harness import LONG_SEARCH, UNDECIDED, Table, full_tier, python
from queues import ADD_JOB, FINISH, FINISH_ONCE, JOBS, queued
from scripted import (
    COUNTED_ONCE,
    ScriptedCase,
    Step,
    Steps,
    branch,
    call,
    checked_call,
    count,
    die,
    environment,
    every_nth,
    in_redis,
    need,
    one,
    scripted,
    send,
    service,
    transaction,
    worker,
)

WAITING = need("select id from job where state = 'new'")
EXPIRED = need("select id from orders where not paid and created < now() - interval '1 hour'")
DELETE = "delete from orders where id = %(id)s"
PAY = "update orders set paid = true where id = 1"
IGNORES_REFUSAL: Steps = [EXPIRED, call(), DELETE]
ROLLS_BACK: Steps = [EXPIRED, *transaction(DELETE, checked_call("/void"))]


def consumer(*steps: Step) -> Table:
    env = environment(HANDLER=steps, **AMQP)
    return {"name": "consumer", "command": python("python/steps_consumer.py"), "env": env}


def swept(sweeper: Steps, age: str, *sessions: Table, **keys: object) -> Table:
    """A sweeper deletes an order of this age after an hour, but the provider refuses to void its invoice.

    The payment comes from `sessions`, or else as a broker's message.
    """
    sql = f"""
    create table orders (id int primary key, paid bool, created timestamptz);
    create table item (order_id int references orders on delete cascade);
    insert into orders values (1, false, now() - interval '{age}');
    insert into item values (1)"""
    file = scripted(*sessions, sql=sql, invariant="select count(*) = 1 from orders where paid", **keys)
    file |= {"worker": [worker(sweeper, "sweeper")], "stub": [{"path": "/void", "status": 409}]}
    if not sessions:
        file.setdefault("faults", [])
        file["worker"].append(consumer(PAY))
        file["message"] = [{"queue": "events", "json": {}}]
    return file


class Sweepers(ScriptedCase):
    def test_sweeper_that_rolls_back_until_the_payment_holds_within_a_stated_bound(self) -> None:
        report = self.assert_holds(swept(ROLLS_BACK, "61 minutes", preemptions=1), *LONG_SEARCH)
        self.assertRegex(" ".join(report["caveats"]), "sweeper.*2 times in a row")

    @full_tier
    def test_sweeper_that_rolls_back_waits_for_a_request_too(self) -> None:
        self.assert_holds(swept(ROLLS_BACK, "61 minutes", one(PAY)), *LONG_SEARCH)

    @full_tier
    def test_copies_that_wait_for_each_others_lock_do_not_block_the_setup(self) -> None:
        file = swept(ROLLS_BACK, "61 minutes", preemptions=0)
        file["worker"][0]["copies"] = 2
        self.assert_holds(file, *LONG_SEARCH)

    @full_tier
    def test_sweeper_overtakes_a_paused_consumer(self) -> None:
        race = {"faults": ["expire"], "horizon_seconds": 7200}
        self.assert_broken(swept(IGNORES_REFUSAL, "0", **race))
        self.assert_holds(swept(ROLLS_BACK, "0", **race), *LONG_SEARCH)

    @full_tier
    def test_sweeper_that_nothing_frees_is_undecided(self) -> None:
        self.assert_undecided(swept(ROLLS_BACK, "61 minutes", one("select 1")), "sweeper", "40 jobs")

    @full_tier
    def test_claim_that_is_rolled_back_is_not_taken_for_an_idle_poll(self) -> None:
        """The worker gives up on an unpaid order at every 15th try, under the order's lock, which is correct."""
        ship: list[Step] = ["update orders set state = 'shipped'", "insert into parcel values (1)"]
        give_up: list[Step] = [count(), need("select 1 where mod(%(count)s, 15) = 0"), "update orders set state = 'failed'"]
        claim = need("select id from orders where state = 'open' for update skip locked")
        sql = """
        create table orders (id int primary key, state text);
        create table payment (id int);
        create table parcel (id int);
        insert into orders values (1, 'open')"""
        invariant = "select (state = 'shipped') = exists (select from parcel) from orders"
        file = scripted(one("insert into payment values (1)"), sql=sql, invariant=invariant)
        file["worker"] = [worker(transaction(claim, branch("select id from payment", ship, give_up)))]
        self.assertGreater(self.assert_holds(file, *LONG_SEARCH)["runs"], 2)

    @full_tier
    def test_job_that_one_copy_rolls_back_and_another_does_is_not_left_in_the_queue(self) -> None:
        claim = need("select id from orders where not paid for update skip locked")
        sql = """
        create table orders (id int primary key, paid bool);
        create table payment (id int);
        insert into orders values (1, false)"""
        file = scripted(one("insert into payment values (1)"), sql=sql, invariant="select paid from orders")
        file["worker"] = [worker(transaction(claim, need("select id from payment"), PAY), copies=2)]
        self.assert_holds(file, *LONG_SEARCH)


class Schedulers(ScriptedCase):
    def scheduled(self, *handler: Step) -> Table:
        return queued(worker([WAITING, send("events")], "scheduler", 1, **AMQP), consumer(*handler), faults=[])

    @full_tier
    def test_job_that_is_published_on_each_tick_is_done_twice(self) -> None:
        self.assert_broken(self.scheduled(*FINISH))

    @full_tier
    def test_consumer_that_checks_the_state_survives_that(self) -> None:
        finish = "with done as (update job set state = 'done' where state = 'new' returning id) "
        self.assert_holds(self.scheduled(finish + "update counter set n = n + 1 from done"), *LONG_SEARCH)

    @full_tier
    def test_job_that_is_pushed_to_redis_on_each_tick_is_done_twice(self) -> None:
        def pushed(*handler: Step) -> Table:
            redis = {"REDIS_URL": "{{redis_url}}"}
            scheduler = worker([WAITING, in_redis("lpush jobs %(id)s")], "scheduler", 1, **redis)
            return queued(scheduler, worker([in_redis("brpop jobs 0"), "select 1 id", *handler], "runner", 1, **redis))

        self.assert_broken(pushed(*FINISH))
        self.assert_holds(pushed(*FINISH_ONCE), *LONG_SEARCH)

    @full_tier
    def test_job_that_is_inserted_on_each_tick_is_done_twice(self) -> None:
        def inserted(*handler: Step) -> Table:
            scheduler = worker([WAITING, "insert into task (id) values (%(id)s)"], "scheduler")
            take = need("delete from task where number = (select min(number) from task) returning id")
            sql = f"{JOBS} create table task (number serial primary key, id int);"
            workers = [scheduler, worker([take, *handler], "runner")]
            return scripted(one(ADD_JOB), sql=sql, invariant=COUNTED_ONCE, worker=workers, preemptions=1)

        self.assert_broken(inserted(*FINISH))
        self.assert_holds(inserted(*FINISH_ONCE), *LONG_SEARCH)


def giving_up_at(tries: int) -> list[Step]:
    """Counts a try in memory, and marks the job as dead at every try with this number."""
    return [count(), need(f"select 1 where mod(%(count)s, {tries}) = 0"), "update job set state = 'dead'"]


class TriesInMemory(ScriptedCase):
    SQL = "create table job (id int primary key, state text, due timestamptz, note text);"
    IS_DONE = "select state = 'done' from job"
    DO = "update job set state = 'done'"

    @full_tier
    def test_poller_gives_up_while_a_transaction_has_locked_its_row(self) -> None:
        def locked_out(*otherwise: Step) -> Table:
            request = one("insert into job values (1, 'new')", *transaction("update job set note = 'checked'"))
            job = [WAITING, *transaction(branch("select id from job for update skip locked", [self.DO], otherwise))]
            return scripted(request, sql=self.SQL, invariant=self.IS_DONE, worker=[worker(job)])

        self.assert_broken(locked_out(*giving_up_at(5)))
        report = self.assert_holds(locked_out(), *LONG_SEARCH)
        self.assertIn("changed nothing in 32 tries", " ".join(report["caveats"]))

    @full_tier
    def test_poller_gives_up_before_the_lease_of_a_crashed_one_ends(self) -> None:
        def leased(*otherwise: Step) -> Table:
            claim = "update job set due = now() + interval '10 minutes' where due is null or due < now() returning id"
            job = [WAITING, branch(claim, [self.DO], otherwise)]
            request = one("insert into job values (1, 'new') on conflict do nothing")
            return scripted(request, sql=self.SQL, invariant=self.IS_DONE, worker=[worker(job)], faults=["crash"])

        self.assert_broken(leased(*giving_up_at(5)))
        self.assert_holds(leased(), *LONG_SEARCH)

    @full_tier
    def test_lease_in_redis_does_not_end_before_its_time(self) -> None:
        def leased(milliseconds: int, *otherwise: Step) -> Table:
            is_taken = "select 1 where %(reply)s::text is not null"
            finish: Steps = [self.DO, in_redis("del lease")]
            job = [WAITING, in_redis(f"set lease 1 nx px {milliseconds}"), branch(is_taken, finish, otherwise)]
            request = one("insert into job values (1, 'new') on conflict do nothing")
            workers = [worker(job, REDIS_URL="{{redis_url}}")]
            return scripted(request, sql=self.SQL, invariant=self.IS_DONE, worker=workers, faults=["crash"])

        self.assert_broken(leased(600_000, *giving_up_at(20)))
        self.assert_holds(leased(600_000), *LONG_SEARCH)
        report = self.report(UNDECIDED, "undecided", leased(300, *giving_up_at(20)), *LONG_SEARCH)
        self.assertIn("tries outlast any lease", report["doubts"][0]["message"])
        self.assert_holds(leased(300, *giving_up_at(33)), *LONG_SEARCH)

    @full_tier
    def test_poller_inside_the_service_gives_up_on_the_setups_row(self) -> None:
        job = [WAITING, branch("select id from job where note = 'paid'", [self.DO], giving_up_at(30))]
        sql = f"{self.SQL} insert into job values (1, 'new')"
        file = scripted(one("update job set note = 'paid'"), sql=sql, invariant=self.IS_DONE)
        self.assert_broken(file | {"service": service(JOB=job, INTERVAL_SECONDS=0.2)})

    @full_tier
    def test_delay_that_ends_during_the_tries_is_not_taken_for_a_count(self) -> None:
        """The second delay has the same statements as the first, and no number of tries would outlast it."""
        is_due = need("select id from job where due < now()")
        put_off = "update job set note = 'later', due = now() + interval '1 minute'"
        job = [need("select id, due from job where state = 'new'"), is_due]
        job.append(branch("select id from job where note is null", [put_off], [self.DO]))
        request = one("insert into job values (1, 'new', now() + interval '2 seconds')")
        workers = [worker(job, INTERVAL_SECONDS="0.1")]
        file = scripted(request, sql=self.SQL, invariant=self.IS_DONE, worker=workers, preemptions=0)
        self.assert_holds(file, *LONG_SEARCH)


class EmptyPolls(ScriptedCase):
    """A worker ships paid orders, and does something else after a number of polls that find none."""

    SQL = "create table orders (id int primary key, state text, paid bool);"
    OPEN = "insert into orders values (1, 'open', false)"
    SHIP = "update orders set state = 'shipped' where state = 'open'"
    GIVE_UP = "update orders set state = 'failed' where state = 'open'"
    IS_SHIPPED = "select state = 'shipped' from orders"

    def shipping(self, *otherwise: Step) -> Table:
        job = [branch("select id from orders where state = 'open' and paid", [self.SHIP], otherwise)]
        return scripted(one(self.OPEN, PAY), sql=self.SQL, invariant=self.IS_SHIPPED, worker=[worker(job)])

    @full_tier
    def test_poller_gives_up_after_empty_polls(self) -> None:
        for polls in (3, 25):
            self.assert_broken(self.shipping(every_nth(polls, self.GIVE_UP)), *LONG_SEARCH)

    @full_tier
    def test_slow_poller_that_gives_up_is_broken_once_its_interval_is_shortened(self) -> None:
        file = self.shipping(every_nth(12, self.GIVE_UP))
        file["worker"][0]["env"]["INTERVAL_SECONDS"] = "1"
        report = self.report(UNDECIDED, "undecided", file, *LONG_SEARCH)
        self.assertIn("shorten the polling interval", report["doubts"][0]["message"])
        file["worker"][0]["env"]["INTERVAL_SECONDS"] = "0.05"
        self.assert_broken(file, *LONG_SEARCH)

    @full_tier
    def test_saved_run_with_a_task_after_empty_polls_is_replayed(self) -> None:
        file = self.shipping(every_nth(30, self.GIVE_UP))
        file["worker"][0]["env"]["INTERVAL_SECONDS"] = "0.1"
        with TemporaryDirectory() as folder:
            saved = str(Path(folder, "run.json"))
            self.assert_broken(file, "--save", saved, *LONG_SEARCH)
            self.assert_broken(file, "--replay", saved, *LONG_SEARCH)

    @full_tier
    def test_harmless_task_after_empty_polls_holds(self) -> None:
        clean_up = "delete from orders where state = 'failed'"
        report = self.assert_holds(self.shipping(every_nth(25, clean_up)), *LONG_SEARCH)
        self.assertIn("empty polls in a row", " ".join(report["notes"]))

    @full_tier
    def test_poller_that_exits_after_empty_polls_holds_once_it_keeps_polling(self) -> None:
        report = self.report(UNDECIDED, "undecided", self.shipping(every_nth(60, die(0))))
        self.assertIn("keep polling", report["doubts"][0]["message"])
        self.assert_holds(self.shipping())

    @full_tier
    def test_task_is_not_blamed_for_a_poll_that_the_test_answered(self) -> None:
        file = self.shipping(every_nth(25, self.GIVE_UP))
        file["session"] = [one("select 1")]
        file["setup"]["sql"] += "insert into orders values (1, 'open', true)"
        report = self.report(UNDECIDED, "undecided", file, *LONG_SEARCH)
        self.assertIn("a [[worker]] of its own", report["doubts"][0]["message"])

    @full_tier
    def test_worker_that_gives_up_after_empty_pops_does_not_hold(self) -> None:
        def popping(*otherwise: Step) -> Table:
            redis = {"REDIS_URL": "{{redis_url}}"}
            job = [in_redis("brpop jobs 0.05"), branch("select 1 where %(reply)s::text is not null", [self.SHIP], otherwise)]
            request = one(self.OPEN, in_redis("lpush jobs 1"))
            file = scripted(request, sql=self.SQL, invariant=self.IS_SHIPPED, worker=[worker(job, "shipper", 1, **redis)])
            return file | {"service": service(**redis)}

        report = self.report(UNDECIDED, "undecided", popping(every_nth(20, self.GIVE_UP)))
        self.assertIn("a [[worker]] of its own", report["doubts"][0]["message"])
        moved = popping()
        moved["worker"].append(worker([self.GIVE_UP], "sweeper"))
        self.assert_broken(moved)
        self.assertIn("empty polls in a row", " ".join(self.assert_holds(popping())["notes"]))


class Claims(ScriptedCase):
    def stranded(self) -> Table:
        claim = need("update job set state = 'running', leased_until = now() where state = 'new' returning id")
        return queued(worker([claim, *FINISH]), faults=["crash"])

    @full_tier
    def test_claim_that_a_crash_strands_is_not_sampled(self) -> None:
        report = self.report(UNDECIDED, "undecided", self.stranded())
        self.assertEqual(report["method"], "search")
        self.assertIn("no-redelivery", report["doubts"][0]["message"])

    @full_tier
    def test_claim_of_a_library_is_sampled_even_if_none_of_its_timers_has_fired(self) -> None:
        file = self.stranded()
        file["setup"]["sql"] += "create table river_job (id int primary key);"
        self.assertEqual(self.report(UNDECIDED, "undecided", file)["method"], "sampling")
