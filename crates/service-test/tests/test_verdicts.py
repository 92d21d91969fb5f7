"""What counts as a finding, what leaves a test undecided, and what requests can say."""

from harness import (
    BROKEN,
    HOLDS,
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
    steps,
)

NO_5XX = "no request fails with a 5xx"
# The second of two overlapping requests violates the primary key.
REGISTER = ["select 1 where not exists (select from inbox)", "insert into inbox values ('a') returning id", SELL]
GENERATED = """
create table receipt (
  id bigint generated always as identity, token uuid default gen_random_uuid(), issued timestamptz default now()
)"""
RECEIPT = "insert into receipt default values returning id"


class SerialOrders(Case):
    def receipts(self, *statements: str) -> Table:
        return file_of(session(post(*statements, RECEIPT)), invariant=None, setup={"sql": SCHEMA + GENERATED})

    def test_oversell_matches_no_serial_order(self) -> None:
        report = self.assert_broken(self.receipts(*OVERSELL), invariant=None)
        self.assertIsNotNone(report["ending"]["serial"])

    @full_tier
    def test_generated_ids_and_times_are_not_compared(self) -> None:
        report = self.assert_holds(self.receipts(TAKE, SELL))
        self.assertRegex(str(report["ignored_columns"]), "token.*issued|issued.*token")

    @full_tier
    def test_statuses_are_compared(self) -> None:
        # The rows are always the same, but both buyers can get 201.
        sell_out = post("select 1 from stock where id = $1 and amount > 0", "update stock set amount = 0 returning id")
        self.assert_broken(file_of(session(sell_out), invariant=None), invariant=None)


class Errors(Case):
    def test_5xx_is_a_finding_with_the_output(self) -> None:
        report = self.assert_broken(file_of(session(post(*REGISTER))), invariant=NO_5XX)
        self.assertEqual(len([step for step in steps(report, "statement") if "23505" in str(step["error"])]), 1)
        self.assertIn("duplicate key", "".join(output["text"] for output in report["output"]))

    @full_tier
    def test_allowed_status_is_no_finding(self) -> None:
        self.assert_holds(file_of(session(post(*REGISTER, path="/or-503")), allow_status=[503]))

    @full_tier
    def test_other_5xx_is_still_a_finding(self) -> None:
        self.assert_broken(file_of(session(post(*REGISTER)), allow_status=[503]), invariant=NO_5XX)

    @full_tier
    def test_exit_is_a_finding(self) -> None:
        report = self.assert_broken(
            file_of(session(post(*REGISTER, path="/or-exit"))), invariant="the service keeps running"
        )
        self.assertIn("fatal:", "".join(output["text"] for output in report["output"]))

    def transfers(self, first: str, second: str) -> Table:
        def transfer(name: str, order: str) -> Table:
            updates = [f"update stock set amount = amount + $1 where id = {row} returning id" for row in order]
            return session(post(*updates, isolation="read committed"), name=name, copies=1)

        return file_of(transfer("a", first), transfer("b", second), invariant="select sum(amount) % 2 = 0 from stock")

    def test_deadlock_is_found(self) -> None:
        report = self.assert_broken(self.transfers("12", "21"), invariant=NO_5XX)
        self.assertIn("40P01", str([step["error"] for step in report["counterexample"]]))

    @full_tier
    def test_locks_in_one_order_hold(self) -> None:
        self.assert_holds(self.transfers("12", "12"))


class Processes(Case):
    @full_tier
    def test_race_is_found_in_a_shared_process(self) -> None:
        self.assert_broken(file_of(session(post(*OVERSELL, isolation="read committed")), service={"processes": 1}))

    @full_tier
    def test_fix_holds_in_a_shared_process(self) -> None:
        self.assert_holds(file_of(session(post(*SAFE_SALE, isolation="read committed")), service={"processes": 1}))

    @full_tier
    def test_pool_of_one_is_undecided(self) -> None:
        service = {"processes": 1, "env": {"POOL_SIZE": "1"}}
        self.assert_undecided(file_of(session(post(*OVERSELL, isolation="read committed")), service=service), "pool")

    @full_tier
    def test_state_in_memory_does_not_hide_a_race(self) -> None:
        # Fresh processes sell twice. Those that have served a run sell nothing, and would seem to hold.
        self.assert_broken(
            file_of(session({"method": "POST", "path": "/cached"}), invariant="select count(*) < 2 from sale")
        )

    @full_tier
    def test_state_in_memory_is_reset_by_restarts(self) -> None:
        report = self.assert_holds(
            file_of(session({"method": "POST", "path": "/cached"}), invariant="select count(*) = 2 from sale")
        )
        self.assertIn("memory", " ".join(report["notes"]))

    @full_tier
    def test_state_that_no_restart_resets_is_undecided(self) -> None:
        file = file_of(
            session({"method": "POST", "path": "/cached-in-file"}), invariant="select count(*) < 2 from sale"
        )
        self.assert_undecided(file, "file")

    @full_tier
    def test_limit_of_runs_is_undecided(self) -> None:
        self.assert_undecided(
            file_of(session(post(TAKE, SELL)), invariant="select true"), "runs", flags=("--max-runs", "1")
        )


@full_tier
class Requests(Case):
    def private(self, statements: list[str]) -> tuple[Table, Table]:
        """A login, and a request that needs its captures."""
        capture = {"token": "/user/token", "product": "/user/product", "bearer": "header:X-Token", "sid": "cookie:sid"}
        private = {
            "path": "/private?token={{token}}",
            "headers": {"Authorization": "Bearer {{bearer}}", "Cookie": "sid={{sid}}"},
            "json": {"product": "{{product}}", "statements": statements},
        }
        return {"method": "POST", "path": "/login", "capture": capture}, private

    def test_captures_of_the_setup_reach_every_session(self) -> None:
        login, private = self.private(SAFE_SALE)
        self.assert_holds(file_of(session(private), setup={"sql": SCHEMA, "request": [login]}))

    def test_each_session_has_its_own_captures(self) -> None:
        self.assert_holds(file_of(session(*self.private(SAFE_SALE))))

    def test_race_behind_a_login_is_broken(self) -> None:
        self.assert_broken(file_of(session(*self.private(OVERSELL)), invariant="select count(*) < 2 from sale"))

    def test_bodies_arrive_as_written(self) -> None:
        bodies: list[Table] = [
            {"json": {"id": "{{client_id}}"}},
            {"form": {"a b": "c&{{client_id}}"}},
            {"body": "é {{client_id}}"},
        ]
        invariant = """
            select array_agg(body ->> 'text' order by number) = array['{"id":"1"}', 'a+b=c%261', 'é 1']
              and (array_agg(body ->> 'type' order by number))[1:2] = '{application/json,application/x-www-form-urlencoded}'
            from interleave.responses where session = 'buyer-2' and status = 201 and method = 'POST' and path = '/echo'"""
        file = file_of(session(*[{"path": "/echo"} | body for body in bodies]), invariant=invariant)
        self.assert_holds(file, "--preemptions", "0")


class Text(Case):
    @full_tier
    def test_counterexample_shows_each_session(self) -> None:
        text = self.expect(BROKEN, file_of(session(post(*OVERSELL)))).stdout
        for part in ["the rule", "buyer-1", "buyer-2", "POST /statements", "insert into sale values (1)", "201"]:
            self.assertIn(part, text)

    def test_holds_states_its_bound(self) -> None:
        text = self.expect(HOLDS, file_of(session(post(*SAFE_SALE))), "--preemptions", "1").stdout
        self.assertIn("up to 1 preemption", text)
