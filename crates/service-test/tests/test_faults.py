"""Crashes, lost responses, calls to {{outside}} and background work."""

from harness import (
    FAULT_BOUND,
    IN_STOCK,
    OVERSELL,
    SAFE_SALE,
    SELL,
    TAKE,
    Case,
    Table,
    file_of,
    full_tier,
    post,
    rows,
    session,
    steps,
)

OUTSIDE = {"OUTSIDE": "{{outside}}"}
ADD_EVENT = "insert into outbox default values returning id"
PUBLISHED = "select count(*) >= 1 from interleave.calls where path = '/events'"


class Faults(Case):
    def test_crash_between_two_commits_is_broken(self) -> None:
        report = self.assert_broken(file_of(session(post(*SAFE_SALE), copies=1), faults=["crash"]))
        self.assertEqual((len(steps(report, "fault")), len(steps(report, "request"))), (1, 2))
        self.assertIn(["1", "0"], rows(report, "stock"))

    def test_transaction_survives_every_crash(self) -> None:
        buyer = session(post(*SAFE_SALE, isolation="read committed"), copies=1)
        report = self.assert_holds(file_of(buyer, faults=["crash"]))
        self.assertEqual(report["bound"]["faults"], ["crash"])

    @full_tier
    def test_crash_releases_its_locks_for_the_other_session(self) -> None:
        self.assert_holds(
            file_of(session(post(*SAFE_SALE, isolation="read committed")), faults=["crash"]), *FAULT_BOUND
        )

    def test_lost_response_repeats_a_write(self) -> None:
        report = self.assert_broken(file_of(session(post(SELL), copies=1), faults=["lost-response"]))
        self.assertEqual((len(steps(report, "fault")), rows(report, "sale")), (1, [["1"], ["1"]]))

    def test_lost_response_does_not_interrupt_the_handler(self) -> None:
        self.assert_holds(file_of(session(post(*SAFE_SALE), copies=1), faults=["lost-response"]))


class Outside(Case):
    def charges(self, invariant: str, **keys: object) -> Table:
        buyers = session({"method": "POST", "path": "/charge"})
        return file_of(buyers, invariant=invariant, service={"env": OUTSIDE}, **keys)

    def test_calls_are_recorded_and_answered_with_200(self) -> None:
        self.assert_holds(
            self.charges("""
            select array_agg(session order by session) = '{buyer-1,buyer-2}' and count(distinct number) = 2
              and (select bool_and(body = '200 {}') from note)
            from interleave.calls
            where method = 'POST' and path = '/charges' and query = 'currency=eur'
              and headers ->> 'x-sender' = 'shop' and body = '{"amount": 49}'""")
        )

    def test_stub_chooses_status_and_body(self) -> None:
        stubs = [{"path": "/other", "status": 500}, {"path": "/charges", "status": 402, "json": {"error": "declined"}}]
        invariant = """select count(*) = 2 from note where body = '402 {"error":"declined"}'"""
        self.assert_holds(self.charges(invariant, stub=stubs))


class Background(Case):
    def outbox(self, env: dict[str, str], *statements: str, **keys: object) -> Table:
        buyers = session(post(*SAFE_SALE, ADD_EVENT, *statements, isolation="read committed"))
        return file_of(buyers, invariant=PUBLISHED, service={"env": OUTSIDE | env}, **keys)

    @full_tier
    def test_after_runs_when_the_sessions_have_ended(self) -> None:
        file = self.outbox({}, after=[{"method": "POST", "path": "/relay"}])
        file["invariant"].append({"sql": "select bool_and(session = 'after') from interleave.calls"})
        self.assert_holds(file)

    @full_tier
    def test_poller_finishes_before_the_invariants(self) -> None:
        file = self.outbox({"WAKE": "poll"})
        file["invariant"].append({"sql": "select bool_and(session = 'background') from interleave.calls"})
        self.assertRegex(" ".join(self.assert_holds(file)["notes"]), "[Bb]ackground")

    def test_poller_that_loses_events_is_broken(self) -> None:
        file = self.outbox({"WAKE": "poll", "RELAY": "lossy"})
        file["invariant"][0]["sql"] = "select count(*) = (select count(*) from sale) from interleave.calls"
        self.assert_broken(file)

    @full_tier
    def test_poller_does_not_hide_a_race(self) -> None:
        report = self.assert_broken(file_of(session(post(*OVERSELL)), service={"env": OUTSIDE | {"WAKE": "poll"}}))
        polls = {step["session"] for step in report["counterexample"] if "outbox" in step["sql"]}
        self.assertLessEqual(polls, {"background"})

    @full_tier
    def test_listener_is_notified(self) -> None:
        self.assert_holds(self.outbox({"WAKE": "listen"}, "select pg_notify('outbox', '')"))

    def test_race_after_the_response_is_broken(self) -> None:
        self.assert_broken(file_of(session(post(*OVERSELL, path="/later"))))

    def test_work_after_the_response_is_awaited(self) -> None:
        self.assert_holds(file_of(session(post(*SAFE_SALE, path="/later"))))

    @full_tier
    def test_work_250_ms_after_the_response_is_awaited(self) -> None:
        self.assert_holds(file_of(session(post(*SAFE_SALE, path="/later?ms=250"))))

    def together(self, *statements: str) -> Table:
        work = {"together": [IN_STOCK, "select $1::int, count(*) from note"], "statements": statements}
        return file_of(session({"path": "/together", "json": work}))

    def test_race_behind_promise_all_is_broken(self) -> None:
        self.assert_broken(self.together(TAKE, SELL))

    @full_tier
    def test_promise_all_holds_with_a_conditional_update(self) -> None:
        self.assert_holds(self.together(*SAFE_SALE))
