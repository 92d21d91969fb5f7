"""Bugs that need a certain batch: a consumer acknowledges all of it after its first message, and then crashes."""

from consumers import KAFKA, SQS, WALLET, ConsumerCase, rule, texts
from harness import LONG_SEARCH, Table, python


def is_handled(number: int) -> str:
    return f"exists (select from inbox where id = 'm{number}')"


class BatchCase(ConsumerCase):
    command = python("full/brokers/with_batches.py")

    def hasty(self, messages: int) -> Table:
        return self.credits("crash", messages=messages, ACK="each", HANDLER="add once")

    def assert_batch(self, report: Table, first: int, second: int) -> None:
        self.assertRegex(texts(report), f'receives "credit {first}".*\n(.*\n)?receives "credit {second}"')


class Kafka(BatchCase):
    broker = KAFKA

    def spread(self, file: Table, *partitions: int) -> Table:
        for message, partition in zip(file["message"], partitions, strict=True):
            message["partition"] = partition
        return file | {"topic": [{"name": "credits", "partitions": 2}]}

    def test_either_partition_comes_first_and_the_run_replays(self) -> None:
        saved = str(self.folder / "run.json")
        for handled, lost in ((2, 1), (1, 2)):
            file = self.spread(self.hasty(2), 0, 1) | rule(f"select {is_handled(lost)}")
            for flag in ("--save", "--replay"):
                self.assert_batch(self.assert_broken(file, flag, saved, *LONG_SEARCH), handled, lost)

    def test_later_partition_comes_in_a_batch_before_the_earlier_one(self) -> None:
        """The rule is broken only if credit 3 is the first to be handled, and credit 4 is lost."""
        file = self.spread(self.hasty(4), 0, 0, 1, 1)
        file["setup"]["sql"] = f"{WALLET} alter table inbox add place serial"
        file |= rule(f"select {is_handled(4)} or (select id from inbox order by place limit 1) <> 'm3'")
        self.assert_batch(self.assert_broken(file, *LONG_SEARCH), 3, 4)

    def test_commit_after_the_batch_holds(self) -> None:
        self.assert_holds(self.spread(self.credits("crash", messages=2, HANDLER="add once"), 0, 1), *LONG_SEARCH)


class Sqs(BatchCase):
    broker = SQS

    def test_newest_message_comes_before_the_oldest(self) -> None:
        file = self.hasty(3)
        file["setup"]["sql"] = f"{WALLET} alter table inbox add place serial"
        file |= rule(f"select {is_handled(1)} or (select id from inbox order by place limit 1) <> 'm3'")
        self.assert_batch(self.assert_broken(file, *LONG_SEARCH), 3, 1)

    def test_too_many_batches_are_a_doubt_unless_the_bound_excludes_them(self) -> None:
        file = self.credits(messages=11) | rule("select balance = 11 from wallet")
        for message in file["message"]:
            message["json"]["amount"] = 1
        self.assert_holds(file | {"preemptions": 0})
        self.assert_undecided(file | {"preemptions": 1}, "pairs of messages", flags=LONG_SEARCH)
