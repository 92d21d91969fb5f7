"""One bug for each broker, and walks that were recorded on the real ones. The full tier has the other clients."""

from consumers import AMQP, KAFKA, SQS, ConsumerCase, balance_is, texts
from harness import full_tier, python, rows
from walks import WalkCase, recorded


class Amqp(ConsumerCase):
    command = python("python/with_pika.py")
    broker = AMQP

    def test_crash_before_the_ack_repeats_the_work(self) -> None:
        report = self.assert_found(self.credits("crash"), 2, "handled-twice")
        self.assertIn('receives "credit 1" again from credits', texts(report))


class Kafka(ConsumerCase):
    command = python("python/with_kafka_python.py")
    broker = KAFKA

    def test_stale_overwrite_returns_after_a_rebalance(self) -> None:
        file = self.credits("expire", messages=2, copies=2, HANDLER="overwrite") | balance_is(10)
        self.assert_found(file, 1, "stale-overwrite", "lease-lost")

    @full_tier
    def test_keys_that_hash_to_one_partition_are_tried_apart(self) -> None:
        file = self.credits(messages=2, HANDLER="overwrite") | balance_is(10)
        file["topic"] = [{"name": "credits", "partitions": 2}]
        for message, key in zip(file["message"], ("1", "4"), strict=True):
            message["key"] = key
        saved = str(self.folder / "run.json")
        for flag in ("--save", "--replay"):
            report = self.assert_broken(file, flag, saved)
            self.assertEqual(rows(report, "wallet"), [["1", "1"]])
        self.assertIn("add partition = 0 to each [[message]]", " ".join(report["notes"]))


class Sqs(ConsumerCase):
    command = python("python/with_boto3.py")
    broker = SQS

    def test_standard_queue_reorders(self) -> None:
        self.assert_found(self.credits(messages=2, HANDLER="overwrite") | balance_is(10), 1, "stale-overwrite")


class Recorded(WalkCase):
    def test_stand_in_has_the_traces_of_rabbitmq(self) -> None:
        self.assert_same_on_stand_in("rabbitmq", recorded("rabbitmq"))

    def test_stand_in_has_the_traces_of_kafka(self) -> None:
        self.assert_same_on_stand_in("kafka", recorded("kafka"))
