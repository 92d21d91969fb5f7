"""The clients of Kafka, each bug beside its fix."""

import json
import shlex

from consumers import (
    CLIENTS,
    KAFKA,
    WALLET,
    ConsumerCase,
    Shared,
    balance_is,
    credit,
    go_client,
    node_client,
    rule,
    texts,
)
from harness import LONG_SEARCH, Table, python, rows
from live_page import page_for
from stepping import Stepper

COMPRESSIONS = ("gzip", "snappy", "lz4", "zstd")
# A client sends a batch uncompressed if that is shorter.
PADDING = "padding " * 100


class Kafka:
    """Hides the base class from test discovery."""

    class Consumer(Shared.Consumer):
        broker = KAFKA
        compressions: tuple[str, ...] = ("gzip",)

        def overwrites(self, *faults: str, handler: str) -> Table:
            return self.credits(*faults, messages=2, copies=2, HANDLER=handler) | balance_is(10)

        def inbox_on_two_partitions(self, *faults: str, copies: int) -> Table:
            file = self.credits(*faults, messages=2, copies=copies, HANDLER="add once")
            return file | {"topic": [{"name": "credits", "partitions": 2}]}

        def forwarded(self, compression: str = "gzip", **env: str) -> Table:
            file = self.credits(copies=2, FORWARD=compression, **env)
            file["message"][0]["json"]["note"] = PADDING
            sql = f"select count(*) = 1 from interleave.published where body->>'note' = '{PADDING}'"
            return file | rule(f"{sql} and destination = 'credited'")

        def test_lost_update_is_impossible_within_one_partition(self) -> None:
            self.assert_holds(self.credits(messages=2, copies=2, HANDLER="read and write"))

        def test_two_partitions_lose_an_update(self) -> None:
            file = self.credits(messages=2, copies=2, HANDLER="read and write")
            file["message"] = [message | {"partition": index} for index, message in enumerate(file["message"])]
            self.assert_lost_update(file | {"topic": [{"name": "credits", "partitions": 2}]})

        def test_batch_from_two_partitions_holds(self) -> None:
            self.assert_holds(self.inbox_on_two_partitions("crash", copies=1), *LONG_SEARCH)

        def test_stale_overwrite_returns_after_a_rebalance(self) -> None:
            self.assert_found(self.overwrites("expire", handler="overwrite"), 1, "stale-overwrite", "lease-lost")

        def test_version_check_survives_a_rebalance(self) -> None:
            self.assert_holds(self.overwrites("expire", handler="overwrite if newer"))

        def test_compressed_batch_is_read(self) -> None:
            for compression in self.compressions:
                with self.subTest(compression):
                    self.assert_holds(self.forwarded(compression))

        def assert_auto_commit_loses_a_message(self) -> None:
            file = self.credits("crash", ACK="auto", HANDLER="add once")
            for flag in ("--save", "--replay"):
                report = self.assert_broken(file, flag, str(self.folder / "lost.run"))
                self.assertIn("auto-commits offset", texts(report))


class KafkaPython(Kafka.Consumer):
    command = python("python/with_kafka_python.py")

    def test_commit_before_the_work_loses_it(self) -> None:
        self.assert_found(self.credits("crash", ACK="first"), 0, "acknowledged-before-work")

    def test_auto_commit_loses_nothing(self) -> None:
        self.assert_holds(self.credits("crash", ACK="auto", HANDLER="add once"))

    def test_auto_commit_repeats_the_work(self) -> None:
        self.assert_found(self.credits("crash", ACK="auto", HANDLER="read and write", messages=2), 12, "handled-twice")

    def test_pair_on_two_partitions_survives_faults(self) -> None:
        self.assert_holds(self.inbox_on_two_partitions("expire", "crash", copies=2), *LONG_SEARCH)

    def test_messages_with_one_key_share_a_partition(self) -> None:
        file = self.credits(messages=2, copies=2, HANDLER="read and write")
        file["message"] = [message | {"key": "wallet"} for message in file["message"]]
        self.assert_holds(file | {"topic": [{"name": "credits", "partitions": 2}]})

    def test_keys_that_the_file_puts_into_one_partition_stay_there(self) -> None:
        file = self.credits(messages=2, copies=2, HANDLER="read and write")
        file["message"] = [message | {"key": message["name"], "partition": 0} for message in file["message"]]
        self.assert_holds(file | {"topic": [{"name": "credits", "partitions": 2}]})

    def test_message_without_a_consumer_is_named(self) -> None:
        file = self.credits(copies=2)
        file["message"].append({"topic": "refunds", "json": credit(2)})
        self.assert_named(file, "refunds")


class Librdkafka(Kafka.Consumer):
    command = python("full/brokers/with_librdkafka.py")
    compressions = COMPRESSIONS

    def test_commit_before_the_work_loses_it(self) -> None:
        self.assert_found(self.credits("crash", ACK="first"), 0, "acknowledged-before-work")

    def test_auto_commit_loses_a_message(self) -> None:
        self.assert_auto_commit_loses_a_message()

    def test_choices_with_an_auto_commit_before_a_crash_can_be_played(self) -> None:
        file = self.credits("crash", ACK="auto", HANDLER="add once")
        choices = self.assert_broken(file)["choices"]
        with page_for(self, file) as page:
            page.await_search()
            self.assertEqual(Stepper(page).play(choices).verdict, "broken")

    def test_auto_commit_of_stored_offsets_holds(self) -> None:
        self.assert_holds(self.credits("crash", ACK="store", HANDLER="add once"))

    def test_idempotent_producer_holds(self) -> None:
        self.assert_holds(self.forwarded(PRODUCER="idempotent"))

    def test_transactions_are_undecided(self) -> None:
        self.assert_undecided(self.forwarded(PRODUCER="transactional"), "(?i)transaction")

    def test_any_plain_login_is_right_and_scram_is_named(self) -> None:
        settings = {
            "security.protocol": "sasl_plaintext",
            "sasl.mechanism": "PLAIN",
            "sasl.username": "billing",
            "sasl.password": "dummy",
        }
        self.assert_holds(self.credits(copies=2, SETTINGS=json.dumps(settings)))
        settings["sasl.mechanism"] = "SCRAM-SHA-256"
        self.assert_named(self.credits(copies=2, SETTINGS=json.dumps(settings)), "SASL")

    def test_tls_is_named(self) -> None:
        self.assert_named(self.credits(copies=2, SETTINGS=json.dumps({"security.protocol": "ssl"})), "TLS")


class Groups(ConsumerCase):
    command = python("full/brokers/with_rebalances.py")
    broker = KAFKA

    def two_topics(self, assignor: str) -> Table:
        file = self.credits(messages=2, copies=2, KEEPS="nothing", HANDLER="read and write", ASSIGNOR=assignor)
        topics = ("credits", "refunds")
        for message, topic in zip(file["message"], topics, strict=True):
            message |= {"topic": topic, "partition": 0}
        return file | {"topic": [{"name": topic, "partitions": 3} for topic in topics]}

    def test_range_keeps_two_topics_together(self) -> None:
        self.assert_holds(self.two_topics("range"))

    def test_round_robin_separates_two_topics(self) -> None:
        self.assert_lost_update(self.two_topics("roundrobin"))

    def test_state_that_is_loaded_at_each_assignment_holds(self) -> None:
        file = self.credits("crash", messages=2, copies=2, KEEPS="balance", ASSIGNOR="cooperative-sticky")
        self.assert_holds(file, "--preemptions", "1")

    def test_state_that_is_loaded_once_is_stale_after_a_takeover(self) -> None:
        self.assert_broken(self.credits("crash", messages=2, copies=2, KEEPS="balance", LOADS="once"))

    def test_only_the_owner_takes_a_fencing_token(self) -> None:
        sql = f"{WALLET} create table owner (epoch int); insert into owner values (0)"
        self.assert_holds(self.credits(messages=2, copies=2, KEEPS="epoch") | {"setup": {"sql": sql}})

    def test_asking_for_a_topic_does_not_create_it(self) -> None:
        self.assert_lost_update(self.credits(messages=2, copies=2, KEEPS="topic", HANDLER="read and write"))


class SilentListeners(ConsumerCase):
    command = python("full/brokers/with_silent_listener.py")
    broker = KAFKA

    def changing_key(self, assignor: str) -> Table:
        """The keys differ only if a consumer has a partition of its own when it takes the other over."""
        file = self.credits("crash", messages=2, copies=2, LISTENER="counts", HANDLER="add once", ASSIGNOR=assignor)
        return file | {"topic": [{"name": "credits", "partitions": 2}]}

    def test_key_that_a_takeover_changes_is_broken_and_replays(self) -> None:
        file, saved = self.changing_key("range"), str(self.folder / "run.json")
        self.assertIn("is assigned", texts(self.assert_broken(file, "--preemptions", "1", "--save", saved)))
        self.assertIn("is assigned", texts(self.assert_broken(file, "--replay", saved)))

    def test_key_that_a_cooperative_takeover_changes_is_broken(self) -> None:
        self.assert_broken(self.changing_key("cooperative-sticky"), "--preemptions", "1")

    def test_fencing_token_in_memory_holds(self) -> None:
        file = self.credits("expire", messages=2, copies=2, LISTENER="fences") | balance_is(10)
        sql = f"{WALLET} alter table wallet add token text not null default ''"
        self.assert_holds(file | {"setup": {"sql": sql}}, "--preemptions", "1")

    def test_seek_to_the_beginning_repairs_an_early_commit(self) -> None:
        self.assert_holds(self.credits("crash", LISTENER="rewinds", ACK="first", HANDLER="add once"))

    def test_listener_without_an_effect_costs_no_restarts(self) -> None:
        for assignor in ("range", "cooperative-sticky"):
            with self.subTest(assignor):
                file = self.credits("expire", copies=2, LISTENER="logs", HANDLER="add once", ASSIGNOR=assignor)
                self.assertNotIn("rebalance", " ".join(self.assert_holds(file)["notes"]))


class Returns(ConsumerCase):
    command = python("full/brokers/with_cache.py")
    broker = KAFKA

    def caching(self, **env: str) -> Table:
        """A cache is stale only if each consumer has applied a credit before the first one gets the third."""
        return self.credits("expire", messages=3, copies=2, **env) | {"preemptions": 0}

    def test_cache_is_stale_when_the_partition_comes_back(self) -> None:
        file, saved = self.caching(), str(self.folder / "run.json")
        for flag in ("--save", "--replay"):
            report = self.assert_broken(file, flag, saved, *LONG_SEARCH)
            self.assertRegex(texts(report), "(?s)takes back.*rejoins its group.*gives up credits/0.*credit 3")
            self.assertEqual(rows(report, "wallet"), [["1", "101"]])

    def test_consumer_that_commits_on_a_timer_comes_back_too(self) -> None:
        self.assertIn("rejoins its group", texts(self.assert_broken(self.caching(ACK="auto"), *LONG_SEARCH)))

    def test_cache_that_a_rebalance_clears_holds(self) -> None:
        self.assert_holds(self.caching(LISTENER="clears"), *LONG_SEARCH)

    def test_cache_that_a_cooperative_rebalance_loads_holds(self) -> None:
        file = self.caching(LISTENER="loads", ASSIGNOR="cooperative-sticky")
        file["message"] = [message | {"partition": 0} for message in file["message"]]
        self.assert_holds(file | {"topic": [{"name": "credits", "partitions": 2}]}, *LONG_SEARCH)

    def test_sticky_assignor_leaves_a_single_partition_with_the_peer(self) -> None:
        self.assert_holds(self.caching(ASSIGNOR="cooperative-sticky"), *LONG_SEARCH)


class Aiokafka(Kafka.Consumer):
    command = python("full/brokers/with_aiokafka.py")

    def test_auto_commit_loses_a_message(self) -> None:
        self.assert_auto_commit_loses_a_message()


class Kafkajs(Kafka.Consumer):
    command = node_client("kafkajs")

    def test_publish_before_the_commit_is_broken(self) -> None:
        self.assert_found(self.payment(node_client("kafkajs", "service"), "/early"), 0, "queued-before-commit")

    def test_publish_after_the_commit_holds(self) -> None:
        self.assert_holds(self.payment(node_client("kafkajs", "service"), "/late"))

    def test_idempotent_producer_holds(self) -> None:
        self.assert_holds(self.forwarded(PRODUCER="idempotent"))

    def test_transactions_are_undecided(self) -> None:
        self.assert_undecided(self.forwarded(PRODUCER="transactional"), "(?i)transaction")


class Sarama(Kafka.Consumer):
    command = go_client("sarama")
    compressions = COMPRESSIONS


class SpringKafka(Kafka.Consumer):
    # The options shorten its start, and keep the native libraries that it unpacks in the test's folder.
    command = shlex.join(
        [
            *("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Djava.io.tmpdir=."),
            *("-cp", f"{CLIENTS}/dist/spring/classes:{CLIENTS}/dist/spring/dependency/*", "billing.Billing"),
        ]
    )
    compressions = COMPRESSIONS
    start_seconds = 120
