"""How many runs a search needs, when it ends, and what its server and its report provide."""

from harness import BROKEN, UNDECIDED, full_tier
from scripted import (
    ADD,
    COUNTER,
    READ,
    ScriptedCase,
    batch,
    one,
    pause_at,
    scripted,
    transaction,
    two,
)


class Runs(ScriptedCase):
    @full_tier
    def test_steps_under_one_lock_add_no_runs(self) -> None:
        def runs(updates: int) -> int:
            under_the_lock = [f"update total set n = n + 1 where id = {row}" for row in range(updates)]
            sql = f"{COUNTER} create table total as select generate_series(0, 9) id, 0 n"
            file = scripted(two(*transaction(READ, ADD, *under_the_lock)), sql=sql, settle_ms=100)
            return int(self.assert_holds(file)["runs"])

        self.assertEqual(runs(10), runs(1))

    @full_tier
    def test_run_that_outlasts_the_time_limit_is_ended(self) -> None:
        # The first four requests belong to two serial runs, which count as setup.
        file = scripted(two(pause_at([5], 3_000), ADD), timeout_ms=600_000)
        report = self.report(UNDECIDED, "undecided", file, "--max-time", "1")
        self.assertIn("raise --max-time", report["incomplete_reason"])

    @full_tier
    def test_migration_may_name_the_role_postgres_on_the_temporary_server(self) -> None:
        self.postgres = "temporary"
        migrate = """python3 -c 'import psycopg; psycopg.connect(autocommit=True).execute(open("schema.sql").read())'"""
        (self.folder / "schema.sql").write_text(f"{COUNTER} alter table counter owner to postgres")
        self.assert_holds(scripted(two(ADD), setup={"command": migrate}, settle_ms=100))

    def test_binary_values_of_a_batch_are_shown_as_values(self) -> None:
        work = batch("update counter set n = n + $1 returning n", "update counter set n = n * $1", value=-10)
        text = self.expect(BROKEN, scripted(one(work), settle_ms=100), "--verbose").stdout
        self.assertRegex(text, r"n = n \+ -10 returning n\s[\s\S]*n = -10\b[\s\S]*n = n \* -10")
