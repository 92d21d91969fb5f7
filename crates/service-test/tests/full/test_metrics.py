"""A slow timer that only counts rows changes no verdict, and a job that begins with a count is not taken for one."""

from harness import UNDECIDED, Table
from queues import ADD_EVENT, MARK_SENT, NEXT_EVENT, OUTBOX, PUBLISHED_ONCE
from scripted import (
    ADD,
    ScriptedCase,
    Steps,
    branch,
    call,
    every,
    need,
    one,
    scripted,
    service,
    sleep,
    transaction,
    worker,
)

GAUGE = every(7, "select count(*) from outbox where not is_sent")


def relays(job: Steps) -> Table:
    copies = worker(job, copies=2, START=[GAUGE])
    return scripted(sql=OUTBOX + 2 * f"{ADD_EVENT};", invariant=PUBLISHED_ONCE, worker=[copies])


class Metrics(ScriptedCase):
    def test_broken_relay(self) -> None:
        self.assert_broken(relays([need(NEXT_EVENT), sleep(0.7), call(), MARK_SENT]))

    def test_correct_relay(self) -> None:
        job = transaction(need(f"{NEXT_EVENT} for update skip locked"), sleep(0.7), call(), MARK_SENT)
        self.assert_holds(relays(job))

    def test_repair_after_a_count_is_not_missed(self) -> None:
        is_behind = "select where (select count(*) from counter where n = 1) > 0"
        repairs = service(START=[every(7, branch(is_behind, [ADD]))])
        file = scripted(one(sleep(4), ADD), service=repairs)
        self.expect(UNDECIDED, file, "--max-time", "60")
