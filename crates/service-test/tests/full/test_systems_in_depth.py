"""Calls between services, invariants across databases, change data capture, and what is refused."""

import json

from consumers import KAFKA, WALLET, balance_is
from harness import EXAMPLES, LONG_SEARCH, Table, python, session
from scripted import (
    ADD,
    COUNTER,
    READ,
    WORKER,
    WRITE,
    ScriptedCase,
    ask,
    branch,
    environment,
    in_database,
    need,
    one,
    request,
    scripted,
    transaction,
    worker,
)
from systems import OUTBOX, clients, counts, database, event, named, system

INBOX = "create table inbox (id int primary key);"
ADD_ONCE = transaction(branch("insert into inbox values (1) on conflict do nothing returning id", [ADD]))
WITH_INBOX = [database("orders", COUNTER + OUTBOX), database("billing", COUNTER + INBOX)]


class Calls(ScriptedCase):
    def test_retry_after_a_lost_answer_repeats_the_work(self) -> None:
        file = system(clients(ask("BILLING", ADD, tries=2)), invariant=counts(0, 1), faults=["lost-call"])
        report = self.assert_cause("repeated-work", file)
        self.assertIn("billing", report["explanation"]["cause"]["sentence"])

    def test_retry_after_a_crash_of_the_callee_repeats_the_work(self) -> None:
        steps = [need("select from counter where n = 0", 200), ADD, ask("BILLING", ADD, tries=2)]
        file = system(clients(*steps), invariant="select n <= 1 from billing.counter", faults=["crash"])
        report = self.assert_cause("repeated-work", file)
        self.assertIn("crash: billing", json.dumps(report["counterexample"]))

    def test_idempotent_callee_survives_both(self) -> None:
        sessions = clients(ask("BILLING", *ADD_ONCE, tries=2), copies=2)
        file = system(sessions, invariant=counts(0, 1), faults=["crash", "lost-call"], database=WITH_INBOX)
        self.assert_holds(file, "--preemptions", "1")

    def test_retry_overlaps_the_call_of_a_crashed_caller(self) -> None:
        charge = branch("select from counter where n = 0", [ADD])
        self.assert_broken(system(clients(ask("BILLING", charge)), invariant=counts(0, 1), faults=["crash"]))

    def test_worker_calls_a_service(self) -> None:
        job = transaction(need("delete from outbox returning id"), ask("BILLING", ADD))
        relay = worker(job, BILLING="{{service:billing}}") | {"database": "orders"}
        file = system(clients(event(1)), invariant=counts(0, 1), worker=[relay])
        self.assert_holds(file)
        self.assert_broken(file | {"faults": ["crash"]})

    def test_lock_is_held_across_a_call(self) -> None:
        steps = transaction(ADD, ask("BILLING", READ, WRITE))
        self.assert_holds(system(clients(*steps, copies=2), invariant=counts(2, 2)))

    def test_one_session_sends_to_two_services(self) -> None:
        both = session(request(ADD), request(READ, WRITE) | {"service": "billing"}, name="client")
        self.assert_cause("lost-update", system(both, invariant=counts(2, 2)))

    def test_serial_orders_are_the_judge_without_an_invariant(self) -> None:
        self.assert_holds(system(clients(ask("BILLING", ADD), copies=2), invariant=None))
        self.assert_broken(system(clients(ask("BILLING", READ, WRITE), copies=2), invariant=None), invariant=None)

    def test_endless_cycle_is_named(self) -> None:
        services = [named("orders", NEXT="{{service:billing}}"), named("billing", NEXT="{{service:orders}}")]
        file = system(clients(ask("NEXT")), invariant=counts(0, 0), service=services)
        self.assert_refused(file, "cycle", "orders calls billing calls orders")

    def test_callback_is_no_error(self) -> None:
        services = [named("orders", NEXT="{{service:billing}}"), named("billing", NEXT="{{service:orders}}")]
        self.assert_holds(system(clients(ask("NEXT", ask("NEXT", ADD))), invariant=counts(1, 0), service=services))


class Databases(ScriptedCase):
    def test_connection_gets_the_database_that_it_names(self) -> None:
        self.assert_holds(system(clients(in_database("billing", ADD)), invariant=counts(0, 1)))

    def test_setting_gets_the_database_that_it_names(self) -> None:
        services = [named("orders", DATABASE_URL="postgres://app:secret@db.invalid/billing")]
        self.assert_holds(system(clients(ADD), invariant=counts(0, 1), service=services))

    def test_advisory_locks_of_two_databases_protect_nothing(self) -> None:
        lock = "select pg_advisory_xact_lock(1)"
        locked = clients(*transaction(lock, ask("BILLING", READ, WRITE)))
        other = clients(*transaction(lock, READ, WRITE), to="billing")
        self.assert_broken(system(locked, other, invariant=counts(0, 2)))

    def test_equal_workers_poll_their_own_tables(self) -> None:
        job = transaction(need("delete from outbox where id = (select min(id) from outbox) returning id"), ADD)
        databases = [database(name, COUNTER + OUTBOX) for name in ("orders", "billing")]
        workers = [worker(job, f"{name} relay") | {"database": name} for name in ("orders", "billing")]
        file = system(
            clients(event(1)),
            clients(event(1), event(2), to="billing"),
            invariant=counts(1, 2),
            database=databases,
            worker=workers,
        )
        self.assert_holds(file, "--preemptions", "0")

    def test_invariant_reads_views_other_schemas_and_own_types(self) -> None:
        sql = f"""{COUNTER} create type size as enum ('small', 'large'); create domain cents as bigint; create schema orders;
            create table orders.item (size size, price cents, tags text[], note jsonb);
            insert into orders.item values ('large', 9007199254740993, '{{"a,b",NULL}}', 'null');
            create view doubled as select 2 * n as n from counter"""
        invariant = """select size > 'small' and price = 9007199254740993 and tags[1] = 'a,b' and note = 'null'
            and (select n from billing.doubled) = 2 and (select n from counter) = 0
            and (select count(*) from interleave.responses) = 2 from billing.item"""
        databases = [database("orders"), database("billing", sql)]
        self.assert_holds(system(clients(ADD, to="billing"), invariant=invariant, database=databases))

    def test_invariant_runs_in_the_database_that_it_names(self) -> None:
        file = system(clients(ADD, to="billing"), invariant="select n = 1 from counter")
        file["invariant"][0]["database"] = "billing"
        self.assert_holds(file)

    def test_each_command_migrates_its_own_database_and_is_cached(self) -> None:
        (self.folder / "schema.sql").write_text(COUNTER)
        script = 'import psycopg; psycopg.connect(autocommit=True).execute(open("schema.sql").read())'
        migrate = {
            "command": f"echo migrated >>migrations.log; sleep 0.4; python3 -c '{script}'",
            "cache": ["schema.sql"],
        }
        databases = [{"name": name} | migrate for name in ("orders", "billing")]
        for _ in range(2):
            self.assert_holds(system(clients(ADD), invariant=counts(1, 0), database=databases))
        self.assertEqual((self.folder / "migrations.log").read_text().count("migrated"), 2)

    def test_two_names_without_a_declaration_are_an_error(self) -> None:
        self.assert_refused(scripted(one(in_database("a", ADD), in_database("b", ADD))), r"\[\[database\]\]")
        first, second = ({"DATABASE_URL": f"postgres://db.invalid/{name}"} for name in "ab")
        workers = [
            {"command": WORKER, "env": environment(JOB=[need("select where false")]) | env} for env in (first, second)
        ]
        self.assert_refused(scripted(worker=workers), r"\[\[database\]\]")

    def test_name_that_is_not_declared_is_an_error(self) -> None:
        file = system(clients(in_database("audit", ADD), to="api"), invariant=None, service=[named("api")])
        self.assert_refused(file, '"audit"', "orders, billing")


class ChangeDataCapture(ScriptedCase):
    def credited(self, handler: str) -> Table:
        env = KAFKA | {"HANDLER": handler}
        billing = {"name": "billing", "command": python("python/with_kafka_python.py"), "env": env}
        credit = """insert into outbox (aggregatetype, aggregateid, payload) values ('credits', 'k', '{"id": "m1", "amount": 1}')"""
        return {
            "faults": ["crash"],
            "database": [database("orders", OUTBOX), database("billing", WALLET)],
            "service": [named("orders")],
            "worker": [billing],
            "cdc": [{"table": "outbox", "topic": "{{aggregatetype}}"}],
            "session": [clients(branch("select from outbox", otherwise=[credit]))],
        } | {"invariant": [balance_is(1)["invariant"][0] | {"database": "billing"}]}

    def published(self, condition: str, *steps: str, **keys: object) -> Table:
        invariant = f"select bool_and({condition}) from interleave.published"
        return system(clients(*steps), invariant=invariant, cdc=[{"table": "outbox", **keys}])

    def test_crash_repeats_the_last_message(self) -> None:
        self.assert_cause("handled-twice", self.credited("add"))
        self.assert_holds(self.credited("add once"))

    def test_repeat_has_the_same_id(self) -> None:
        invariant = "select count(*) = count(distinct headers->>'id') from interleave.published"
        self.assert_broken(system(clients(event(1)), invariant=invariant, cdc=[{"table": "outbox"}], faults=["crash"]))

    def test_messages_are_in_the_order_of_the_commits(self) -> None:
        steps = transaction(
            event(0),
            "update counter set n = n + 1 returning n",
            "update outbox set aggregateid = %(n)s where id = lastval()",
        )
        invariant = """select array_agg(aggregateid order by number) = '{1,2}'
                       from interleave.published join orders.outbox on id::text = headers->>'id'"""
        self.assert_holds(system(clients(*steps, copies=2), invariant=invariant, cdc=[{"table": "outbox"}]))

    def test_later_id_may_be_published_first(self) -> None:
        invariant = "select array_agg(headers->>'id' order by number) = '{1,2}' from interleave.published"
        others = clients(*transaction(event(2))) | {"name": "other"}
        file = system(clients(*transaction(event(1))), others, invariant=invariant, cdc=[{"table": "outbox"}])
        self.assert_broken(file)

    def test_converters_and_headers(self) -> None:
        self.assert_holds(self.published("""body = '"{\\"n\\": 1}"'""", event(1), converter="json"))
        condition = "body->'payload'->>'n' = '1' and body->'schema'->>'type' = 'struct' and headers->>'kind' = 'order'"
        keys = {"converter": "json-with-schema", "expand_json": True, "headers": {"kind": "aggregatetype"}}
        self.assert_holds(self.published(condition, event(1), **keys))

    def test_rows_of_the_setup_reach_the_consumer(self) -> None:
        file = self.credited("add") | {"faults": []}
        file["setup"] = {"request": file["session"][0]["request"]}
        file["session"] = [clients("update outbox set aggregateid = 'other'")]
        self.assert_holds(file)

    def test_missing_table_and_column_are_named(self) -> None:
        self.assert_refused(self.published("true", event(1), table="events"), "no table events")
        file = self.published("true", event(1), key_column="key", payload_column="text")
        self.assert_refused(file, "no column key or text", "aggregateid")


class SchemaRegistry(ScriptedCase):
    def test_confluents_serializer_and_deserializer_share_a_schema(self) -> None:
        def program(role: str) -> Table:
            env = KAFKA | {"REGISTRY": "{{schema_registry}}", "ROLE": role}
            return {"name": role, "command": python("full/brokers/with_avro.py"), "env": env}

        message = {"topic": "credits", "json": {"id": "m1", "amount": 1}}
        file = {"worker": [program("encoder"), program("billing")], "setup": {"sql": WALLET}, "message": [message]}
        self.assert_holds(file | balance_is(1) | {"faults": []})
        self.assert_broken(file | balance_is(1) | {"faults": ["crash"]})


class Example(ScriptedCase):
    def test_solution_holds(self) -> None:
        self.env["STOCK"] = "solution"
        self.assert_holds({"extends": str(EXAMPLES / "saga/declined.toml")}, *LONG_SEARCH)
