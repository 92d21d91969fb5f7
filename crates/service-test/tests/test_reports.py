"""The short report, and runs that are saved and replayed. full/test_options.py has more."""

from harness import BROKEN, HOLDS, Table, full_tier, steps
from scripted import (
    ADD,
    COUNTER,
    READ,
    WRITE,
    ScriptedCase,
    Step,
    call,
    cause_of,
    one,
    repeat,
    run_file,
    scripted,
    two,
)

LINES_MAX = 60
COLUMNS = [f"column{number}" for number in range(20)]


def among_wide_reads() -> Table:
    """A lost update, in requests that also read 40 rows as an ORM does."""
    listed = ", ".join(f'"settings"."{column}" AS "settings_{column}"' for column in COLUMNS)
    noise = repeat(20, f'SELECT {listed} FROM "settings" WHERE id = %(number)s')
    cells = ", ".join(f"'text' {column}" for column in COLUMNS)
    sql = f"{COUNTER} create table settings as select id, {cells} from generate_series(0, 19) id"
    return scripted(two(noise, READ, noise, WRITE), sql=sql)


class ShortReport(ScriptedCase):
    def test_first_five_of_sixty_lines_name_the_cause(self) -> None:
        lines = self.expect(BROKEN, among_wide_reads()).stdout.splitlines()
        self.assertLessEqual(len(lines), LINES_MAX, "\n".join(lines))
        self.assertRegex("\n".join(lines[:5]), r"^broken: the rule\n.*lost update.*\n.*n = 0.*\nFix")
        self.assertRegex("\n".join(lines), r"… \d+ statements")

    @full_tier
    def test_invariant_without_a_name_is_named_by_its_line_and_a_second_follows_the_values(self) -> None:
        invariants = [{"sql": "select n = 2 from counter"}, {"name": "it counts", "sql": "select n > 1 from counter"}]
        lines = self.expect(BROKEN, scripted(two(READ, WRITE)) | {"invariant": invariants}).stdout.splitlines()
        self.assertRegex(lines[0], r"^broken: the invariant on line \d+$")
        self.assertEqual(lines[1], "`n` is 1, expected 2 (lost update)")
        self.assertEqual(lines[2], "Also broken: it counts (`n` is 1, expected > 1).")

    @full_tier
    def test_long_trace_keeps_each_refusal_and_names_whose_row_it_met(self) -> None:
        noise = repeat(10, READ)
        claim = "insert into inbox values (1) on conflict do nothing"
        work: list[Step] = [noise, claim, "select pg_advisory_unlock(7)", call(), noise]
        sql = f"{COUNTER} create table inbox (id int primary key)"
        sessions = one(*work, name="notices"), one(*work, name="reviews")
        stub = {"path": "/events", "status": 409, "json": {"error": "settled"}}
        file = scripted(*sessions, sql=sql, invariant="select count(*) = 2 from inbox", stub=[stub], settle_ms=100)
        text = self.expect(BROKEN, file).stdout
        self.assertIn("0 rows, after notices's insert", text)
        self.assertEqual(text.count("pg_advisory_unlock = false"), 2, text)
        self.assertEqual(text.count('→ 409 {"error":"settled"}'), 2, text)

    @full_tier
    def test_sessions_and_faults_that_are_not_needed_are_dropped(self) -> None:
        bystander = one("insert into visit default values", name="bystander")
        sql = f"{COUNTER} create table visit (id serial primary key)"
        file = scripted(bystander, two(READ, WRITE), sql=sql, faults=["lost-call"])
        report = self.assert_broken(file)
        self.assertEqual(cause_of(report), "lost-update")
        self.assertEqual({step["session"] for step in report["counterexample"]}, {"client-1", "client-2"})
        self.assertEqual(steps(report, "fault"), [])

    @full_tier
    def test_log_says_why_a_statement_went_to_its_owner(self) -> None:
        self.env["RUST_LOG"] = "service=debug"
        log = self.expect(BROKEN, scripted(two("begin", READ, WRITE, "commit"))).stderr
        self.assertRegex(log, r"owner.*reason.*open transaction.*update counter")


class SavedRuns(ScriptedCase):
    def test_replay_breaks_the_same_code_and_judges_the_fix(self) -> None:
        code = self.folder / "steps.json"
        saved = str(self.folder / "race.run")
        file = scripted(two(run_file(code.name)))
        code.write_text(f'["{READ}", "{WRITE}"]')
        found = self.assert_broken(file, "--save", saved)

        replayed = self.assert_broken(file, "--replay", saved)
        self.assertEqual(replayed["runs"], 1)
        self.assertEqual(replayed["replay"]["followed"], replayed["replay"]["choices"])
        self.assertEqual(replayed["counterexample"], found["counterexample"])

        code.write_text(f'["{READ}", "{ADD}"]')
        fixed = self.report(HOLDS, "holds", file, "--replay", saved)
        self.assertFalse(fixed["complete"])
        self.assertLess(fixed["replay"]["followed"], fixed["replay"]["choices"])
