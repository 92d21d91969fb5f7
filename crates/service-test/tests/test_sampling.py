"""Runs are sampled where the search cannot schedule a worker. full/test_sampled_libraries.py has real libraries."""

from harness import UNDECIDED, Case, Table, full_tier, python, rows

WORKER = python("python/with_timers.py")
SCHEMA = """
create table account (balance int not null);
create table deposit (amount int primary key, is_done bool not null default false, leased_until timestamptz);
insert into account values (0);
insert into deposit values (10), (20);
"""
# Without it, a finding waits a minute for a repair.
NO_SLOW_TIMERS = {"settle_ms": 2200}


def deposits(handler: str, balance: int = 30) -> Table:
    env = {"REDIS_URL": "{{redis_url}}", "HANDLER": handler}
    return {
        "worker": [{"command": f"{WORKER} work", "copies": 2, "env": env}],
        "setup": {"command": f"{WORKER} set-up", "sql": SCHEMA},
        "invariant": [
            {"name": "the rule", "sql": f"select balance = {balance} from account"}
        ],
    }


class Sampling(Case):
    def test_lost_update_is_found_and_explained(self) -> None:
        report = self.assert_broken(deposits("races") | NO_SLOW_TIMERS)
        self.assertEqual(report["method"], "sampling")
        self.assertIn(rows(report, "account"), ([["10"]], [["20"]]))
        self.assertEqual(report["explanation"]["cause"]["kind"], "lost-update")

    @full_tier
    def test_correct_worker_is_undecided_with_the_reason(self) -> None:
        report = self.report(UNDECIDED, "undecided", deposits("locks"))
        self.assertEqual((report["method"], report["counterexample"]), ("sampling", []))
        self.assertGreater(report["runs"], 1)
        self.assertIn("is sent to Redis on a timer", report["doubts"][0]["message"])

    @full_tier
    def test_work_that_never_comes_is_not_broken(self) -> None:
        self.assert_undecided(
            deposits("locks", balance=60), "no right run to compare with"
        )

    @full_tier
    def test_rare_repair_is_not_broken(self) -> None:
        self.assert_undecided(deposits("reconciles") | NO_SLOW_TIMERS, "right after a restart")

    @full_tier
    def test_repair_that_first_comes_after_a_minute_is_not_broken(self) -> None:
        self.assert_undecided(deposits("reconciles later"), "wrong at first, and right after")

    @full_tier
    def test_lease_that_a_held_step_outlasts_is_broken_only_with_expire(self) -> None:
        file = deposits("leases", balance=10)
        file["setup"]["sql"] += "delete from deposit where amount = 20"
        self.assert_undecided(file, "a claim in the table deposit ended in real time"
        )
        report = self.assert_broken(file | {"faults": ["expire"]})
        self.assertEqual(report["explanation"]["cause"]["kind"], "lease-lost")
