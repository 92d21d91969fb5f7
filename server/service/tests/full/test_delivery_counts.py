"""Every version of RabbitMQ counts a requeue with `basic.reject`, but only those before 4.3 count `basic.nack`."""

from consumers import AMQP, ConsumerCase
from harness import LONG_SEARCH, Table, python

FLAGS = ("--preemptions", "1", *LONG_SEARCH)


class DeliveryCounts(ConsumerCase):
    command = python("full/brokers/with_quorum_queue.py")
    broker = AMQP

    def failing(self, requeue: str, until: str) -> Table:
        return self.credits("crash", HANDLER="add once", REQUEUE=requeue, UNTIL=until)

    def assert_needs_reject(self, until: str) -> None:
        self.assert_undecided(self.failing("nack", until), r"4\.3.*basic\.reject", flags=FLAGS)
        self.assert_holds(self.failing("reject", until), *FLAGS)

    def test_delivery_limit(self) -> None:
        self.assert_needs_reject("limit")

    def test_count_in_the_header(self) -> None:
        self.assert_needs_reject("header")

    def test_nack_that_relies_on_no_count_holds(self) -> None:
        self.assert_holds(self.failing("nack", "second delivery"), *FLAGS)
