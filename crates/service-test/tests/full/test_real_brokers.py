"""The stand-ins do what RabbitMQ and Apache Kafka do, and docs/learn/simulated.md is right about both."""

import contextlib
import itertools
import time
import unittest
import uuid

import confluent_kafka
from kafka import (
    KafkaAdminClient,
    KafkaConsumer,
    KafkaProducer,
    OffsetAndMetadata,
    TopicPartition,
)
from kafka.errors import CommitFailedError, NoError, OutOfOrderSequenceNumberError
from kafka.protocol.producer import InitProducerIdRequest, ProduceRequest
from kafka.record.default_records import DefaultRecordBatchBuilder
from python.walker import open_channel
from real_brokers import distinct_walks, soon, throwaway
from walks import SCENARIOS, WalkCase

# For each broker.
WALKS_MIN = 200
WALKS_PER_SCENARIO_MAX = 40
# Long enough for the broker to react to the last ack.
HANDLER_SECONDS = 0.5
# The orders that differ between RabbitMQ's major versions.
QUORUM_REQUEUE = {3: "1 2 3 4 5 1r", 4: "1 1r 2 3 4 5"}
CLASSIC_TAKEOVER = {3: "1r 2r 3 4 5", 4: "3 4 1r 2r 5"}


class StandIns(WalkCase):
    def compare(self, broker: str) -> None:
        with throwaway(broker) as address:
            by_scenario = [
                list(itertools.islice(distinct_walks(broker, address, scenario), WALKS_PER_SCENARIO_MAX))
                for scenario in SCENARIOS[broker]
            ]
        walks = list(itertools.chain(*by_scenario))
        self.assertGreaterEqual(len(walks), WALKS_MIN)
        self.assertEqual({walk.verdict for walk in walks}, {"holds", "broken"})
        for of_scenario in by_scenario:
            self.assert_same_on_stand_in(broker, of_scenario)
        print(f"{broker}: {len(walks)} walks were compared")

    def test_rabbitmq_has_the_same_traces(self) -> None:
        self.compare("rabbitmq")

    def test_kafka_has_the_same_traces(self) -> None:
        self.compare("kafka")


class RabbitMq(unittest.TestCase):
    """One test, since the broker starts slowly."""

    def test_redeliveries_come_in_the_documented_order(self) -> None:
        self.address = self.enterContext(throwaway("rabbitmq"))
        self.assertEqual(self.order_after_requeue(prefetch=1), "1 1r 2 3 4 5")
        self.assertEqual(self.order_after_requeue(prefetch=3), "1 2 3 1r 4 5")
        self.assertEqual(self.order_after_requeue(prefetch=5), "1 2 3 4 5 1r")
        self.assertEqual(self.order_after_takeover("quorum"), "3 4 1r 2r 5")
        version = self.major_version()
        self.assertEqual(self.order_after_requeue(prefetch=1, kind="quorum"), QUORUM_REQUEUE[version])
        self.assertEqual(self.order_after_takeover("classic"), CLASSIC_TAKEOVER[version])

    def major_version(self) -> int:
        with open_channel(self.address).connection as connection:
            return int(connection._impl.server_properties["version"].split(".")[0])

    def five_messages(self, arguments: dict[str, object]) -> str:
        queue = uuid.uuid4().hex
        channel = open_channel(self.address)
        channel.confirm_delivery()
        channel.queue_declare(queue, durable=True, arguments=arguments)
        for number in range(1, 6):
            channel.basic_publish("", queue, str(number))
        channel.connection.close()
        return queue

    def order_after_requeue(self, prefetch: int, kind: str = "classic") -> str:
        queue = self.five_messages({"x-queue-type": kind})
        channel = open_channel(self.address)
        channel.basic_qos(prefetch_count=prefetch)
        order = []
        for method, _, body in itertools.islice(channel.consume(queue, inactivity_timeout=30), 6):
            order.append(body.decode() + "r" * method.redelivered)
            if order == ["1"]:
                channel.basic_nack(method.delivery_tag)
            else:
                channel.basic_ack(method.delivery_tag)
            time.sleep(HANDLER_SECONDS)
        channel.connection.close()
        return " ".join(order)

    def order_after_takeover(self, kind: str) -> str:
        queue = self.five_messages({"x-queue-type": kind, "x-single-active-consumer": True})
        first, second = open_channel(self.address), open_channel(self.address)
        held, order = [], []

        def handle(channel: object, method: object, _: object, body: bytes) -> None:
            order.append(body.decode() + "r" * method.redelivered)
            channel.basic_ack(method.delivery_tag)

        first.basic_qos(prefetch_count=2)
        first.basic_consume(queue, lambda *delivery: held.append(delivery))
        second.basic_qos(prefetch_count=2)
        second.basic_consume(queue, handle)
        soon(lambda: first.connection.process_data_events(0) or len(held) == 2, "the active consumer had two")
        first.connection.close()
        time.sleep(HANDLER_SECONDS)
        soon(lambda: second.connection.process_data_events(0) or len(order) == 5, "the next consumer had all")
        second.connection.close()
        return " ".join(order)


class Kafka(unittest.TestCase):
    """One test, since the broker starts slowly."""

    def test_documented_rules_hold(self) -> None:
        self.address = self.enterContext(throwaway("kafka"))
        self.admin = self.enterContext(KafkaAdminClient(bootstrap_servers=self.address))
        for check in (name for name in dir(self) if name.startswith("check_")):
            self.topic = uuid.uuid4().hex
            self.admin.create_topics({self.topic: {"num_partitions": 1}}, wait_for_metadata=True)
            self.partition = TopicPartition(self.topic, 0)
            with self.subTest(check):
                getattr(self, check)()

    def send(self, request: object) -> object:
        manager = self.admin._manager

        async def exchange() -> object:
            return await manager.send(request)

        return manager.run(exchange)

    def new_producer(self) -> int:
        request = InitProducerIdRequest(
            transactional_id=None, transaction_timeout_ms=0, producer_id=-1, producer_epoch=-1
        )
        soon(lambda: not self.send(request).error_code, "the broker had producer ids")
        return self.send(request).producer_id

    def produce(self, producer: int, sequence: int) -> tuple[int, int]:
        """Returns the error code and the offset."""
        batch = DefaultRecordBatchBuilder(2, 0, False, producer, 0, sequence, 1024)
        batch.append(0, None, None, b"event", [])
        topic = ProduceRequest.TopicProduceData
        data = topic(
            name=self.topic, partition_data=[topic.PartitionProduceData(index=0, records=bytes(batch.build()))]
        )
        request = ProduceRequest(transactional_id=None, acks=-1, timeout_ms=30_000, topic_data=[data], max_version=9)
        answer = self.send(request).responses[0].partition_responses[0]
        return answer.error_code, answer.base_offset

    def fill(self, count: int) -> None:
        with KafkaProducer(bootstrap_servers=self.address) as producer:
            for _ in range(count):
                producer.send(self.topic, b"event").get()

    def consumer(self, **settings: object) -> KafkaConsumer:
        defaults = {"enable_auto_commit": False, "max_poll_records": 1, "consumer_timeout_ms": 30_000}
        return KafkaConsumer(
            self.topic,
            bootstrap_servers=self.address,
            group_id=self.topic,
            auto_offset_reset="earliest",
            **defaults | settings,
        )

    def committed(self) -> int | None:
        found = self.admin.list_group_offsets({self.topic: None})[self.topic].get(self.partition)
        return found.offset if found else None

    def check_only_the_next_sequence_number_is_stored(self) -> None:
        producer = self.new_producer()
        self.assertEqual(self.produce(producer, 0), (NoError.errno, 0))
        self.assertEqual(self.produce(producer, 2)[0], OutOfOrderSequenceNumberError.errno)
        self.assertEqual(self.produce(producer, 1), (NoError.errno, 1))
        self.assertEqual(self.produce(producer, 1), (NoError.errno, 1))

    def check_restarted_producer_is_stored_again(self) -> None:
        self.assertEqual([self.produce(self.new_producer(), 0)[1] for _ in range(2)], [0, 1])

    def check_first_sequence_number_may_be_any(self) -> None:
        producer = self.new_producer()
        self.assertEqual(self.produce(producer, 1), (NoError.errno, 0))
        self.assertEqual(self.produce(producer, 0)[0], OutOfOrderSequenceNumberError.errno)

    def check_commit_covers_each_earlier_offset(self) -> None:
        self.fill(4)
        with self.consumer() as consumer:
            self.assertEqual([next(consumer).offset for _ in range(3)], [0, 1, 2])
            consumer.commit({self.partition: OffsetAndMetadata(3, "", -1)})
        with self.consumer() as consumer:
            self.assertEqual(next(consumer).offset, 3)

    def check_consumer_reads_on_without_a_commit_and_can_seek_back(self) -> None:
        self.fill(3)
        with self.consumer() as consumer:
            self.assertEqual([next(consumer).offset for _ in range(2)], [0, 1])
            consumer.seek(self.partition, 1)
            self.assertEqual(next(consumer).offset, 1)
        with self.consumer() as consumer:
            self.assertEqual(next(consumer).offset, 0)

    def check_heartbeats_do_not_extend_the_poll_interval(self) -> None:
        self.fill(1)
        with self.consumer(max_poll_interval_ms=3000, session_timeout_ms=3000, heartbeat_interval_ms=100) as slow:
            next(slow)
            with self.consumer() as other:
                self.assertEqual(next(other).offset, 0)
                self.assertRaises(CommitFailedError, slow.commit, {self.partition: OffsetAndMetadata(1, "", -1)})

    def check_librdkafka_auto_commits_while_its_handler_runs(self) -> None:
        self.fill(1)
        settings = {"group.id": self.topic, "auto.offset.reset": "earliest", "auto.commit.interval.ms": 100}
        with contextlib.closing(confluent_kafka.Consumer({"bootstrap.servers": self.address} | settings)) as consumer:
            consumer.subscribe([self.topic])
            self.assertEqual(consumer.poll(30).offset(), 0)
            soon(lambda: self.committed() == 1, "the offset was committed")

    def check_kafka_python_auto_commits_only_in_a_poll(self) -> None:
        self.fill(1)
        with self.consumer(enable_auto_commit=True, auto_commit_interval_ms=100) as consumer:
            next(consumer)
            time.sleep(1)
            self.assertIn(self.committed(), [None, 0])
            soon(lambda: consumer.poll(100) or self.committed() == 1, "the offset was committed")
