"""Saved runs, the setup's cache, and the rarer uses of the test file's keys."""

import json
import shlex
import subprocess
from pathlib import Path

import tomli_w
from harness import BAD_FILE, BROKEN, HOLDS, TESTS, UNDECIDED, Table, session, steps
from scripted import (
    ADD,
    COUNTED_TWICE,
    COUNTER,
    MIGRATE,
    READ,
    WRITE,
    ScriptedCase,
    call,
    need,
    one,
    query,
    renamed,
    repeat,
    request,
    scripted,
    transaction,
    two,
    worker,
)

RACE = scripted(two(READ, WRITE))


class SavedRuns(ScriptedCase):
    def save(self, file: Table) -> Path:
        path = self.folder / "race.run"
        self.assert_broken(file, "--save", str(path))
        return path

    def test_run_that_does_not_fit_is_refused_with_the_reason(self) -> None:
        path = self.save(RACE)
        text = path.read_text()
        saved = json.loads(text)
        stranger = [saved["choices"][0] | {"actor": "stranger"}]
        cases = {
            "another test file": (scripted(two(READ, READ, WRITE)), text),
            "no file of --save": (RACE, text[: len(text) // 2]),
            "format 999": (RACE, json.dumps({"interleave_run": 999})),
            'no "stranger"': (RACE, json.dumps(saved | {"choices": stranger})),
        }
        for reason, (file, content) in cases.items():
            with self.subTest(reason):
                path.write_text(content)
                self.assertIn(reason, self.expect(BAD_FILE, file, "--replay", str(path)).stderr)

    def test_missing_run_is_named(self) -> None:
        self.assertIn("lost.run", self.expect(BAD_FILE, RACE, "--replay", str(self.folder / "lost.run")).stderr)

    def test_replay_is_judged_by_the_present_invariants(self) -> None:
        path = self.save(RACE)
        lenient = scripted(two(READ, WRITE), invariant="select n = 1 from counter")
        replay = self.report(HOLDS, "holds", lenient, "--replay", str(path))["replay"]
        self.assertEqual(replay["followed"], replay["choices"])

    def test_crash_of_a_worker_is_replayed(self) -> None:
        take = need("update counter set n = 1 where n = 0 returning n")
        invariant = "select count(*) = 1 from interleave.calls"
        file = scripted(invariant=invariant, worker=[worker([take, call()])], faults=["crash"])
        report = self.assert_broken(file, "--replay", str(self.save(file)))
        self.assertEqual((report["runs"], len(steps(report, "fault"))), (1, 1))


class Cache(ScriptedCase):
    def setUp(self) -> None:
        super().setUp()
        (self.folder / "schema.sql").write_text(COUNTER)
        self.file = scripted(two(ADD), setup={"command": MIGRATE, "cache": ["*.sql"]})

    def migrations(self) -> int:
        return len((self.folder / "migrations.log").read_text().splitlines())

    def test_edit_of_a_covered_file_runs_the_setup_again(self) -> None:
        self.assert_holds(self.file)
        (self.folder / "schema.sql").write_text(f"{COUNTER} update counter set n = 5")
        self.assert_broken(self.file)
        self.assertEqual(self.migrations(), 2)

    def test_edit_of_a_request_keeps_the_cache(self) -> None:
        self.assert_holds(self.file)
        self.assert_broken(self.file | {"session": RACE["session"]})
        self.assertEqual(self.migrations(), 1)

    def test_setup_that_builds_is_not_cached_even_when_its_build_is_up_to_date(self) -> None:
        self.file["setup"]["command"] = f"cmp -s source built || cp source built; {MIGRATE}"
        for source, cause in [("one", "wrote built in the project"), ("one", "has written files"), ("two", "wrote")]:
            (self.folder / "source").write_text(source)
            self.assertRegex(" ".join(self.assert_holds(self.file)["notes"]), f"not cached: its command {cause}")
            self.assertEqual((self.folder / "built").read_text(), source)

    def test_setup_that_stores_the_address_of_outside_is_not_cached(self) -> None:
        sql = "create table hook as select '{{outside}}'"
        store = f"import psycopg; psycopg.connect(autocommit=True).execute({sql!r})"
        self.file["setup"]["command"] = f"{MIGRATE}; python3 -c {shlex.quote(store)}"
        self.assertRegex(" ".join(self.assert_holds(self.file)["notes"]), "not cached: it stores an address")
        self.assertEqual(list(self.caches.rglob("*.dump")), [])

    def test_damaged_cache_is_reported_and_not_used(self) -> None:
        self.assert_holds(self.file)
        (dump,) = self.caches.rglob("*.dump")
        dump.write_text(dump.read_text().replace("counter", "kounter"))
        self.assertRegex(" ".join(self.assert_holds(self.file)["warnings"]), r"line \d+.*checksum")
        self.assertEqual(self.migrations(), 2)

    def test_pattern_that_matches_nothing_gets_its_line(self) -> None:
        self.file["setup"]["cache"] = ["migrations/**"]
        self.assert_refused(self.file, r"migrations/\*\*", at="migrations/**")

    def test_files_of_one_command_share_the_setup_and_keep_nothing(self) -> None:
        del self.file["setup"]["cache"]
        second = self.folder / "second.toml"
        second.write_text(tomli_w.dumps({"extends": "test.toml", "session": RACE["session"]}))
        reports = json.loads(self.expect(BROKEN, self.file, "--json", str(second)).stdout)
        self.assertEqual([report["verdict"] for report in reports], ["holds", "broken"])
        self.assertEqual((self.migrations(), list(self.caches.rglob("*.dump"))), (1, []))


class Keys(ScriptedCase):
    def test_extends_takes_what_the_file_lacks_from_another_folder(self) -> None:
        base = self.folder / "shared"
        base.mkdir()
        (base / "schema.sql").write_text(COUNTER)
        (base / "base.toml").write_text(tomli_w.dumps(scripted(two(ADD), setup={"sql_file": "schema.sql"})))
        self.assert_broken({"extends": "shared/base.toml", "session": RACE["session"]})

    def test_bound_of_the_file_may_be_zero(self) -> None:
        report = self.assert_holds(scripted(two(ADD, ADD), invariant="select n = 4 from counter", preemptions=0))
        self.assertEqual(report["bound"]["preemptions"], 0)

    def test_unexpected_refusal_advises_status(self) -> None:
        intruder = one(READ, name="intruder", answer=403)
        self.assert_undecided(scripted(two(ADD), intruder), r"status = \[403\]")

    def test_differing_cell_is_named_without_ignore(self) -> None:
        self.assertRegex(self.expect(BROKEN, renamed()).stdout, "label")

    def test_ignored_table_is_not_compared(self) -> None:
        self.assert_holds(renamed(ignore=["log"]))

    def test_routine_is_a_doubt_until_it_is_assumed_to_be_atomic(self) -> None:
        sql = f"""{COUNTER}
            create procedure add_one() language plpgsql as $$ declare seen int; begin
              select n into seen from counter for update; update counter set n = seen + 1; commit; end $$"""
        file = scripted(two("call add_one()"), sql=sql)
        self.assert_undecided(file, "add_one", "atomic-routines")
        self.assertEqual(self.assert_holds(file | {"assume": ["atomic-routines"]})["assumptions"], ["atomic-routines"])

    def test_each_session_keeps_its_own_cookies(self) -> None:
        login = request(set_cookie="id={{client_id}}")
        clients = session(login, request("insert into seen values (%(cookie)s)")) | {"cookies": True}
        invariant = "select array_agg(cookie order by cookie) = '{id=0,id=1}' from seen"
        self.assert_holds(scripted(clients, sql="create table seen (cookie text)", invariant=invariant))

    def test_capture_that_finds_nothing_gets_its_line(self) -> None:
        causes = {"sql:select n from counter where id = 9": "no row", "call:/link": "nothing has called"}
        for source, cause in causes.items():
            with self.subTest(source):
                setup = {"sql": COUNTER, "request": [request(READ) | {"capture": {"link": source}}]}
                self.assert_refused(scripted(two(ADD), setup=setup), "capture link", cause, at=source)

    def test_multipart_carries_fields_and_files(self) -> None:
        (self.folder / "logo.png").write_bytes(b"\x89PNG\x00\xff")
        upload = {"path": "/upload", "multipart": {"owner": "{{client_id}}", "logo": {"path": "logo.png"}}}
        invariant = """
            select array_agg(parts #>> '{owner,hex}' order by parts #>> '{owner,hex}') = '{30,31}' from upload
            where parts -> 'logo' = '{"filename": "logo.png", "type": "image/png", "hex": "89504e4700ff"}'"""
        self.assert_holds(scripted(session(upload), sql="create table upload (parts jsonb)", invariant=invariant))

    def test_unchanged_output_of_pg_dump_is_a_setup(self) -> None:
        source = self.start_postgres()
        query(source, f"create role shop_owner; {COUNTER} alter table counter owner to shop_owner")
        programs = subprocess.check_output([TESTS.parents[1] / "test-support/throwaway-postgres.sh", "--find"], text=True)
        subprocess.run([f"{programs.strip()}/pg_dump", "--file", self.folder / "dump.sql", source], check=True)
        self.assert_holds(scripted(two(ADD), setup={"sql_file": "dump.sql"}))


class Size(ScriptedCase):
    def checkouts(self, lines: int) -> Table:
        """Like an ORM, each reads rows of its own again and again. Only the last statement touches a shared row."""
        add_line = repeat(
            lines,
            "select * from purchase where id = %(id)s",
            "insert into line values (%(id)s, %(number)s)",
            "select count(*) from line where purchase = %(id)s",
        )
        sql = f"""{COUNTER}
            create table purchase (id serial primary key);
            create table line (purchase int references purchase, number int)"""
        return scripted(two(*transaction("insert into purchase default values returning id", add_line, ADD)), sql=sql)

    def test_statements_on_rows_of_their_own_need_few_runs(self) -> None:
        self.assert_holds(self.checkouts(lines=10), "--max-runs", "40")

    def test_request_of_hundreds_of_statements_holds(self) -> None:
        self.assert_holds(self.checkouts(lines=200))

    def test_large_seeded_table_is_reset(self) -> None:
        sql = f"""{COUNTER}
            create table purchase (id bigserial primary key, note text);
            insert into purchase (note) select md5(number::text) from generate_series(1, 100000) number"""
        invariant = f"select ({COUNTED_TWICE}) and (count(*), max(id)) = (100002, 100002) from purchase"
        self.assert_holds(scripted(two(READ, ADD, "insert into purchase default values"), sql=sql, invariant=invariant))

    def test_unfinished_search_says_which_bound_it_completed(self) -> None:
        file = scripted(two(repeat(6, ADD)), invariant="select n = 12 from counter")
        self.assertRegex(self.expect(UNDECIDED, file, "--max-runs", "8").stdout, "Covered: .* without preemptions")


class Shrinking(ScriptedCase):
    def test_deliveries_that_are_not_needed_are_dropped(self) -> None:
        message = request(READ, WRITE) | {"name": "credit", "deliveries": 3}
        invariant = "select n = (select count(*) from interleave.responses) from counter"
        file = scripted(invariant=invariant, service=RACE["service"], message=[message])
        self.assertEqual(len(steps(self.assert_broken(file), "request")), 2)
