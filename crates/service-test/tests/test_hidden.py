"""Races that the text of a statement does not show must not be taken for safe."""

from harness import (
    IN_STOCK,
    OVERSELL,
    SAFE_SALE,
    SCHEMA,
    SELL,
    TAKE,
    Case,
    Table,
    file_of,
    full_tier,
    post,
    session,
)

SELL_IF_UNSOLD = "insert into sale select 1 where not exists (select from sale)"
UNSOLD = "select 1 where not exists (select from sale)"


def with_objects(sql: str, *statements: str) -> Table:
    return file_of(session(post(*statements)), setup={"sql": SCHEMA + sql})


class Hidden(Case):
    def test_function_that_writes_is_split_from_its_commit(self) -> None:
        function = f"create function sell() returns int language sql as $$ {SELL_IF_UNSOLD}; select 1 $$"
        self.assert_broken(with_objects(function, "select sell()"))

    @full_tier
    def test_several_statements_in_one_string_race(self) -> None:
        self.assert_broken(with_objects("", f"{SELL_IF_UNSOLD}; select 1"))

    @full_tier
    def test_write_by_a_trigger_races_and_is_reset(self) -> None:
        trigger = """
            create function sell() returns trigger language plpgsql as $$ begin insert into sale values (1); return new; end $$;
            create trigger sell after insert on outbox for each row execute function sell()"""
        self.assert_broken(with_objects(trigger, UNSOLD, "insert into outbox default values returning id"))

    @full_tier
    def test_read_through_a_view_races(self) -> None:
        self.assert_broken(with_objects(f"create view unsold as {UNSOLD}", "select * from unsold", SELL))

    @full_tier
    def test_partitions_in_another_schema_race(self) -> None:
        tables = """
            create schema "Other";
            create table "Other".seat (id int) partition by list (id);
            create table "Other".seat_1 partition of "Other".seat for values in (1)"""
        check = 'select 1 where not exists (select from "Other".seat_1)'
        self.assert_broken(with_objects(tables, check, 'insert into "Other".seat values ($1) returning id', SELL))

    @full_tier
    def test_lock_that_ends_too_early_is_broken(self) -> None:
        self.assert_broken(with_objects("", f"{IN_STOCK} for update", TAKE, SELL))

    def test_serializable_holds(self) -> None:
        self.assert_holds(file_of(session(post(UNSOLD, SELL, isolation="serializable"))))

    @full_tier
    def test_skip_locked_holds(self) -> None:
        self.assert_holds(
            file_of(session(post(f"{IN_STOCK} for update skip locked", TAKE, SELL, isolation="read committed")))
        )

    @full_tier
    def test_race_of_three_is_found(self) -> None:
        self.assert_broken(file_of(session(post(*OVERSELL), copies=3), invariant="select count(*) < 3 from sale"))

    @full_tier
    def test_race_after_a_backoff_is_found(self) -> None:
        # The second buyer retries after a pause. It goes wrong only if that comes before the first buyer's sale.
        work = {"statements": SAFE_SALE, "retry": [UNSOLD, SELL]}
        self.assert_broken(file_of(session({"path": "/with-backoff", "json": work})))

    @full_tier
    def test_next_request_overlaps_work_after_the_response(self) -> None:
        for milliseconds in 5, 80:
            with self.subTest(milliseconds=milliseconds):
                later = post(UNSOLD, SELL, path=f"/later?ms={milliseconds}")
                self.assert_broken(file_of(session(later, later, copies=1)))

    @full_tier
    def test_timer_on_a_rare_path_stays_in_its_run(self) -> None:
        request = {"path": "/charge-or-refund", "json": {"check": IN_STOCK, "statements": SAFE_SALE}}
        invariant = "select sum(case path when '/charges' then 1 else -1 end) = 1 from interleave.calls"
        file = file_of(session(request), invariant=invariant, service={"env": {"OUTSIDE": "{{outside}}"}})
        self.assert_holds(file, "--preemptions", "1")

    @full_tier
    def test_retry_that_a_crash_logs_out_is_undecided(self) -> None:
        login = {"method": "POST", "path": "/login-in-memory", "capture": {"token": "/token"}}
        sale = post(SELL, path="/private-in-memory", headers={"Authorization": "{{token}}"})
        file = file_of(session(login, sale, copies=1), invariant="select count(*) <= 1 from sale", faults=["crash"])
        self.assert_undecided(file, "401")


class WithoutInvariant(Case):
    def file(self, schema: str, *statements: str) -> Table:
        return file_of(session(post(*statements)), invariant=None, setup={"sql": SCHEMA + schema})

    @full_tier
    def test_code_that_is_sometimes_a_number_holds(self) -> None:
        code = "insert into ticket select (random() * 1e8)::int || case when random() < 0.5 then 'a' else '' end returning 1"
        self.assert_holds(self.file("create table ticket (code text)", TAKE, code))

    def test_second_token_is_broken(self) -> None:
        schema = "create table token (value uuid); create table used (value uuid)"
        issue = "insert into token select gen_random_uuid() where not exists (select from token)"
        use = "insert into used select value from token limit 1 returning 1"
        self.assert_broken(self.file(schema, f"with new as ({issue}) select 1", use), invariant=None)

    @full_tier
    def test_atomic_update_of_a_document_with_a_time_holds(self) -> None:
        schema = "create table cart (items jsonb); insert into cart values ('[]')"
        add = "update cart set items = items || to_jsonb(clock_timestamp()) returning 1"
        self.assert_holds(self.file(schema, TAKE, add))
