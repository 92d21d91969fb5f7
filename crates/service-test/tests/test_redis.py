"""Locks in Redis, each bug beside its fix."""

from harness import (
    FAULT_BOUND,
    SOLD_ONCE,
    Case,
    Table,
    file_of,
    full_tier,
    python,
    session,
    steps,
)

PROGRAM = python("python/with_redis.py")
ENV = {"REDIS_URL": "{{redis_url}}", "OUTSIDE": "{{outside}}"}


def call(path: str, **options: object) -> Table:
    return {"method": "POST", "path": path, "json": options}


def with_redis(*sessions: Table, invariant: str | None = SOLD_ONCE, resp: str = "3", **keys: object) -> Table:
    return file_of(*sessions, invariant=invariant, service={"command": PROGRAM, "env": ENV | {"RESP": resp}}, **keys)


class Locks(Case):
    def sale(self, how: str, copies: int = 2, milliseconds: int = 30_000, tries: int = 1, **keys: object) -> Table:
        buyers = session(call("/sell", how=how, milliseconds=milliseconds, tries=tries), copies=copies)
        return with_redis(buyers, invariant=SOLD_ONCE, resp="3", **keys)

    @full_tier
    def test_lock_that_looks_before_it_sets_is_broken(self) -> None:
        report = self.assert_broken(self.sale("look first"))
        looks = [step["rows"] for step in steps(report, "statement") if step["sql"] == "EXISTS lock"]
        self.assertEqual(looks, [[["0"]], [["0"]]])

    @full_tier
    def test_lock_with_retries_holds(self) -> None:
        self.assert_holds(self.sale("atomic", tries=8))

    def test_lock_that_expires_is_broken(self) -> None:
        report = self.assert_broken(self.sale("atomic", faults=["expire"]))
        self.assertEqual(report["summary"]["anomaly"], "lease lost")

    @full_tier
    def test_guarded_write_survives_an_expired_lock(self) -> None:
        self.assert_holds(self.sale("guarded", faults=["expire"]), *FAULT_BOUND)

    @full_tier
    def test_retry_waits_until_the_lock_of_a_crash_has_expired(self) -> None:
        self.assert_holds(self.sale("atomic", copies=1, faults=["crash"]))

    @full_tier
    def test_loop_waits_until_the_lock_of_a_crash_has_expired(self) -> None:
        self.assert_holds(self.sale("atomic", copies=1, tries=10**9, faults=["crash"]))

    @full_tier
    def test_lock_without_a_time_to_live_is_broken_by_a_crash(self) -> None:
        self.assert_broken(with_redis(session(call("/sell"), copies=1), faults=["crash"]))
