"""Runs are sampled where the search cannot schedule a worker. full/test_sampled_libraries.py has real libraries."""

from harness import UNDECIDED, Case, Table, full_tier, python, rows

WORKER = python("python/with_timers.py")


def deposits(**env: str) -> Table:
    return {
        "worker": [
            {
                "command": f"{WORKER} work",
                "copies": 2,
                "env": {"REDIS_URL": "{{redis_url}}", **env},
            }
        ],
        "setup": {
            "command": f"{WORKER} set-up",
            "sql": "create table account as select 0 as balance",
        },
        "invariant": [{"name": "the rule", "sql": "select balance = 30 from account"}],
    }


class Sampling(Case):
    def test_lost_update_is_found_and_explained(self) -> None:
        report = self.assert_broken(deposits())
        self.assertEqual(report["method"], "sampling")
        self.assertIn(rows(report, "account"), ([["10"]], [["20"]]))
        self.assertEqual(report["explanation"]["cause"]["kind"], "lost-update")

    @full_tier
    def test_correct_worker_is_undecided_with_the_reason(self) -> None:
        report = self.report(UNDECIDED, "undecided", deposits(LOCKS="true"))
        self.assertEqual((report["method"], report["counterexample"]), ("sampling", []))
        self.assertGreater(report["runs"], 1)
        self.assertIn("is sent to Redis on a timer", report["doubts"][0]["message"])

    @full_tier
    def test_work_that_never_comes_is_not_broken(self) -> None:
        file = deposits(LOCKS="true")
        file["invariant"][0]["sql"] = "select balance = 60 from account"
        self.assert_undecided(file, "no right run to compare with")
