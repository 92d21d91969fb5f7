"""Workers, leases and pollers are scheduled like requests. full/test_queues.py has more."""

from harness import full_tier
from queues import (
    FINISH,
    FINISH_ONCE,
    LEASE,
    MARKS_FIRST,
    PUBLISHED_ONCE,
    PUBLISHES_FIRST,
    TAKES_NO_LOCK,
    followed_by_cursor,
    queued,
    relayed,
)
from scripted import ScriptedCase, die, need, say, worker


class Relays(ScriptedCase):
    def test_relay_that_marks_before_it_publishes_loses_an_event_in_a_crash(self) -> None:
        self.assert_cause("acknowledged-before-work", relayed(MARKS_FIRST, faults=["crash"]))

    @full_tier
    def test_relay_that_publishes_before_it_marks_survives_every_crash(self) -> None:
        self.assert_holds(relayed(PUBLISHES_FIRST, faults=["crash"], preemptions=1))

    @full_tier
    def test_two_relays_without_a_lock_publish_twice(self) -> None:
        report = self.assert_cause("handled-twice", relayed(TAKES_NO_LOCK, PUBLISHED_ONCE, copies=2))
        self.assertLessEqual({"relay-1", "relay-2"}, {step["session"] for step in report["counterexample"]})

    @full_tier
    def test_cursor_skips_a_late_commit(self) -> None:
        self.assert_cause("cursor-skipped", followed_by_cursor())


class Leases(ScriptedCase):
    def test_job_is_done_twice_if_its_lease_expires(self) -> None:
        self.assert_cause("lease-lost", queued(worker([LEASE, *FINISH], copies=2), faults=["expire"]))

    @full_tier
    def test_job_that_checks_its_state_survives_an_expiry(self) -> None:
        report = self.assert_holds(queued(worker([LEASE, *FINISH_ONCE], copies=2), faults=["expire"]))
        self.assertEqual(report["bound"]["faults"], ["expire"])


class BadWorkers(ScriptedCase):
    def test_worker_that_exits_is_named_with_its_output(self) -> None:
        exits = worker([LEASE], START=[say("no licence"), die(7)])
        self.assert_refused(queued(exits), "relay", "exit status: 7", "no licence", at="steps_worker.py")

    @full_tier
    def test_worker_that_never_gets_work_is_undecided(self) -> None:
        picky = worker([need("select id from job where state = 'urgent'")], copies=2, START=[say("urgent jobs only")])
        self.assert_undecided(queued(picky, invariant="select true"), "relay.* never got work", "urgent jobs only")
