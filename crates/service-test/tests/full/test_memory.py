"""Services that keep something in memory from one run to the next."""

from harness import Table
from scripted import (
    ADD,
    COUNTER,
    READ,
    WRITE,
    ScriptedCase,
    Step,
    branch,
    count,
    first_time,
    later,
    once,
    one,
    request,
    scripted,
    service,
    take_id,
    two,
    write_down,
)

SETTINGS = once("select current_date, count(*) from counter where id = 0")


class Caches(ScriptedCase):
    def test_cache_that_only_saves_reads_needs_no_restart(self) -> None:
        report = self.assert_holds(scripted(two(SETTINGS, ADD)))
        self.assertNotIn("restarted for each run", " ".join(report["notes"]))

    def test_cache_does_not_hide_a_race(self) -> None:
        self.assert_broken(scripted(two(SETTINGS, READ, WRITE)))


def notes(report: Table) -> str:
    return " ".join(report["notes"])


class IdBlocks(ScriptedCase):
    """Blocks of three, so that they run out in the middle of runs."""

    SQL = f"""{COUNTER}
        create sequence sale_seq increment by 3;
        create table sale (id bigint primary key, quantity int);
        create table line (sale bigint references sale)"""
    SELL: tuple[Step, ...] = (
        take_id("sale_seq", 3),
        "insert into sale values (%(id)s, 1)",
        "insert into line values (%(id)s)",
    )

    def file(self, *steps: Step, sql: str = "", **keys: str | None) -> Table:
        file = scripted(two(*self.SELL, *steps), sql=f"{self.SQL}; {sql}", **keys)
        return file | {"service": service(START=[write_down("select 1 as line", "starts")])}

    def test_processes_start_once(self) -> None:
        report = self.assert_holds(self.file(READ, ADD))
        self.assertIn("kept them between runs", notes(report))
        self.assertEqual((self.folder / "starts").read_text().split(), ["1", "1"])

    def test_ids_are_renamed_without_an_invariant(self) -> None:
        self.assertNotIn("restarted", notes(self.assert_holds(self.file(READ, ADD, invariant=None))))
        self.assert_broken(self.file(READ, WRITE, invariant=None), invariant=None)

    def test_race_is_found_without_restarts(self) -> None:
        self.assertNotIn("restarted", notes(self.assert_broken(self.file(READ, WRITE))))

    def test_invariant_that_names_an_id_gets_it_in_each_run(self) -> None:
        invariant = "select not exists (select from sale, counter where sale.id = 1 and n <> 2)"
        report = self.assert_broken(self.file(READ, WRITE, invariant=invariant))
        self.assertRegex(notes(report), "restarted for each run, because .* id 1 of sale.id")

    def test_both_orders_of_ids_are_tried_if_a_query_sorts_by_them(self) -> None:
        def seller(quantity: int) -> Table:
            return one(self.SELL[0], f"insert into sale values (%(id)s, {quantity})", name=f"seller{quantity}")

        invariant = "select quantity = 1 from sale order by id limit 1"
        report = self.assert_broken(scripted(seller(1), seller(2), sql=self.SQL, invariant=invariant))
        self.assertRegex(notes(report), "restarted for each run, because .* order of those in sale.id")

    def test_ids_never_reach_a_seeded_row(self) -> None:
        report = self.assert_holds(self.file(READ, ADD, sql="insert into sale values (10, 1)"))
        self.assertRegex(notes(report), "restarted for each run, because .* the setup left in sale.id")

    def test_counter_in_memory_is_not_taken_for_an_id(self) -> None:
        number = "update sale set quantity = %(count)s where id = %(id)s"
        report = self.assert_holds(self.file(count(), number, ADD), "--preemptions", "1")
        self.assertRegex(notes(report), "restarted for each run, because .* sale.quantity got other numbers")


class Logins(ScriptedCase):
    """Each process accepts a token only once."""

    def file(self, *steps: Step, login: tuple[Step, ...] = (), token: str = "gen_random_uuid()::text") -> Table:
        log_in = request(f"insert into login values ({token})", *login)
        file = scripted(two(first_time("token"), *steps, values={"token": "{{token}}"}))
        file["setup"] = {
            "sql": f"{COUNTER} create table login (token text)",
            "request": [log_in | {"capture": {"token": "sql:select token from login"}}],
        }
        return file

    def test_new_tokens_spare_the_restarts(self) -> None:
        report = self.assert_holds(self.file(ADD))
        self.assertIn("sent again before each run", notes(report))
        self.assertNotIn("restarted", notes(report))

    def test_new_tokens_hide_no_race(self) -> None:
        self.assertIn("sent again before each run", notes(self.assert_broken(self.file(READ, WRITE))))

    def test_processes_that_take_other_steps_as_they_get_older_need_restarts(self) -> None:
        work = branch("select 1 where %(count)s <= 3", then=[READ, ADD], otherwise=["update counter set n = 1 + n"])
        report = self.assert_holds(self.file(count(), work), "--preemptions", "1")
        self.assertIn("restarted for each run", notes(report))

    def assert_restarts(self, file: Table) -> None:
        report = self.assert_broken(file)
        self.assertRegex(notes(report), "restarted for each run, because .* answered with 200, and then with 409")
        self.assertNotIn("sent again", notes(report))

    def test_token_that_is_always_the_same_needs_restarts(self) -> None:
        self.assert_restarts(self.file(READ, WRITE, token="'always the same'"))

    def test_login_that_cannot_be_repeated_needs_restarts(self) -> None:
        self.assert_restarts(self.file(READ, WRITE, login=("select 'ann' as name", first_time("name"))))

    def test_login_that_creates_a_table_needs_restarts(self) -> None:
        self.assert_restarts(self.file(READ, WRITE, login=("create table audit (n int)",)))

    def test_login_with_late_work_needs_restarts(self) -> None:
        self.assert_restarts(self.file(READ, WRITE, login=(later(0.5, "insert into login values ('late')"),)))
