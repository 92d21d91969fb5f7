"""Bugs that look like correct code to a search, and correct code that looks like a bug."""

from harness import BROKEN
from scripted import (
    ADD,
    COUNTER,
    READ,
    WRITE,
    ScriptedCase,
    need,
    one,
    pause_at,
    retry,
    scripted,
    service,
    spin,
    transaction,
    two,
)


class Statuses(ScriptedCase):
    def test_graphql_errors_on_every_request_are_undecided(self) -> None:
        refusal = {"errors": [{"message": "Not logged in"}]}
        self.assert_undecided(scripted(two(ADD, reply=refusal)), "errors")

    def test_serial_500_does_not_hide_the_race_behind_it(self) -> None:
        deleter = one(*transaction("delete from issue", "delete from comment"), name="deleter")
        commenter = one(need("select id from issue", status=500), "insert into comment values (1)", name="commenter")
        sql = "create table issue as select 1 id; create table comment (issue int)"
        self.assert_broken(scripted(deleter, commenter, sql=sql, invariant="select count(*) = 0 from comment"))


class GeneratedValues(ScriptedCase):
    def test_two_invoices_with_one_number_are_broken(self) -> None:
        clients = two(
            "select max(id) + 1 as next from invoice", "insert into invoice (number) values ('INV-' || %(next)s)"
        )
        sql = "create table invoice (id serial primary key, number text); insert into invoice (number) values ('INV-1')"
        self.expect(BROKEN, scripted(clients, sql=sql, invariant=None))

    def test_lost_renewal_is_broken(self) -> None:
        renew = transaction(
            "select paid_until from plan",
            "update plan set paid_until = greatest(%(paid_until)s, now()) + interval '30 days'",
            "insert into payment default values",
        )
        sql = """
            create table payment (id serial primary key);
            create table plan (id int primary key, paid_until timestamptz);
            insert into plan values (1, '2020-01-01')"""
        self.expect(BROKEN, scripted(two(*renew), sql=sql, invariant=None))


class Statements(ScriptedCase):
    def test_procedure_that_commits_a_lost_update_is_broken(self) -> None:
        sql = f"""{COUNTER}
            create procedure add_one(key int) language plpgsql as $$ declare seen int; begin
              select n into seen from counter where id = key;
              update counter set n = seen + 1 where id = key; commit; end $$"""
        self.expect(BROKEN, scripted(two("call add_one(%(key)s)", values={"key": 1}), sql=sql))

    def test_deferred_trigger_that_reads_is_broken(self) -> None:
        sql = """
            create table seat (id serial primary key);
            create function check_seats() returns trigger language plpgsql as $$ begin
              if (select count(*) from seat) > 1 then raise 'sold out'; end if; return null; end $$;
            create constraint trigger check_seats after insert on seat deferrable initially deferred
              for each row execute function check_seats()"""
        buyers = two(*transaction("insert into seat default values"), on_error=409)
        self.expect(BROKEN, scripted(buyers, sql=sql, invariant="select count(*) = 1 from seat"))

    def test_lost_update_of_a_large_object_is_broken(self) -> None:
        clients = two(
            "select get_byte(lo_get(4711), 0) as n", "select lo_put(4711, 0, set_byte('x', 0, %(n)s + 1))", ADD
        )
        sql = rf"{COUNTER} select lo_from_bytea(4711, '\x00')"
        self.expect(BROKEN, scripted(clients, sql=sql, invariant="select get_byte(lo_get(4711), 0) = 2"))

    def test_table_whose_name_starts_with_pg_races(self) -> None:
        auditor = one("select n from bank", "select n + %(n)s as n from pg_wallet", "insert into seen values (%(n)s)")
        mover = one(*transaction("update bank set n = n - 10", "update pg_wallet set n = n + 10"), name="mover")
        sql = "create table bank as select 100 n; create table pg_wallet as select 0 n; create table seen (total int)"
        self.assert_broken(scripted(auditor, mover, sql=sql, invariant="select total = 100 from seen"))

    def test_lock_that_a_fetch_takes_holds(self) -> None:
        self.assert_holds(
            scripted(two(*transaction(f"declare locked cursor for {READ} for update", "fetch locked", WRITE)))
        )

    def test_table_that_a_restarted_service_creates_stays_in_its_schema(self) -> None:
        creating = service(START=["create table if not exists note (id int primary key)"])
        writer = one("insert into note values (1) on conflict do nothing")
        file = scripted(writer, invariant="select count(*) = 1 from public.note", service=creating, faults=["crash"])
        del file["setup"]
        self.assert_holds(file)


class Habits(ScriptedCase):
    def test_victim_of_a_deadlock_that_retries_holds(self) -> None:
        transfer = retry(
            *transaction(
                "update account set n = n - 1 where id = {{client_id}}",
                "update account set n = n + 1 where id = 1 - {{client_id}}",
            )
        )
        sql = "create table account (id int primary key, n int); insert into account values (0, 10), (1, 10)"
        self.assert_holds(scripted(two(transfer), sql=sql, invariant="select bool_and(n = 10) from account"))

    def test_lock_that_fails_open_after_ten_tries_is_broken(self) -> None:
        lock = spin("select 1 where pg_try_advisory_lock(1)", tries=10)
        self.expect(BROKEN, scripted(two(lock, READ, WRITE, "select pg_advisory_unlock_all()")))

    def test_row_lock_on_a_shared_connection_is_broken(self) -> None:
        sharing = service(SHARES_CONNECTION="yes") | {"processes": 1}
        self.expect(BROKEN, scripted(two(*transaction(f"{READ} for update", WRITE)), service=sharing))

    def test_heartbeat_does_not_hide_a_race(self) -> None:
        beat = "insert into heartbeat values (%(process)s, now()) on conflict (id) do update set at = now()"
        sql = f"{COUNTER} create table heartbeat (id text primary key, at timestamptz)"
        self.assert_broken(scripted(two(READ, WRITE), sql=sql, service=service(JOB=[beat], INTERVAL_SECONDS=0.1)))

    def test_three_slow_requests_are_broken(self) -> None:
        buyers = two(pause_at([7, 11, 15], seconds=4), READ, WRITE) | {"copies": 3}
        self.expect(BROKEN, scripted(buyers, invariant="select n = 3 from counter"))
