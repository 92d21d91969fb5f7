"""The clients of SQS, each bug beside its fix."""

from consumers import SQS, Shared, balance_is, credit, node_client, rule
from harness import Table, python


class Sqs:
    """Hides the base class from test discovery."""

    class Consumer(Shared.Consumer):
        broker = SQS

        def fifo(self, *groups: str, handler: str) -> Table:
            file = self.credits(messages=2, copies=2, HANDLER=handler, QUEUE="credits.fifo")
            for message, group in zip(file["message"], groups, strict=True):
                message |= {"queue": "credits.fifo", "key": group}
            return file

        def test_standard_queue_reorders(self) -> None:
            self.assert_found(self.credits(messages=2, HANDLER="overwrite") | balance_is(10), 1, "stale-overwrite")

        def test_version_check_survives_reordering(self) -> None:
            self.assert_holds(self.credits(messages=2, copies=2, HANDLER="overwrite if newer") | balance_is(10))

        def test_fifo_queue_keeps_the_order_of_a_group(self) -> None:
            self.assert_holds(self.fifo("wallet", "wallet", handler="overwrite") | balance_is(10))

        def test_two_groups_lose_an_update(self) -> None:
            self.assert_lost_update(self.fifo("card", "transfer", handler="read and write"))

        def test_batch_is_handled_twice_after_a_crash(self) -> None:
            self.assert_found(self.credits("crash", BATCH="yes"), 2, "handled-twice")

        def test_batch_calls_hold_with_an_inbox(self) -> None:
            file = self.credits("expire", copies=2, BATCH="yes", HANDLER="add once")
            self.assert_holds(file | {"assume": ["no-failed-entries"]})


class Boto3(Sqs.Consumer):
    command = python("python/with_boto3.py")

    def test_delete_before_the_work_loses_it(self) -> None:
        self.assert_found(self.credits("crash", ACK="first"), 0, "acknowledged-before-work")

    def test_failed_entries_of_a_batch_are_a_doubt(self) -> None:
        self.assert_undecided(self.credits("crash", BATCH="yes", HANDLER="add once"), "no-failed-entries")

    def test_each_entry_of_a_batch_is_published(self) -> None:
        published = rule("select count(*) = 2 from interleave.published where destination = 'credited'")
        self.assert_holds(self.credits(copies=2, BATCH="yes") | published)

    def test_process_gets_no_credentials_of_the_user(self) -> None:
        secret = "only-the-user-has-this"
        names = ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_PROFILE")
        files = ("AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE", "AWS_WEB_IDENTITY_TOKEN_FILE")
        self.env |= dict.fromkeys(names, secret) | dict.fromkeys(files, str(self.folder / secret))
        file = self.credits(copies=2)
        file["worker"][0]["command"] = f"env | grep ^AWS_ >>seen; exec {self.command}"
        self.assert_holds(file)
        seen = (self.folder / "seen").read_text()
        self.assertNotIn(secret, seen)
        for line in ("AWS_EC2_METADATA_DISABLED=true", "AWS_ACCESS_KEY_ID=", "AWS_SHARED_CREDENTIALS_FILE="):
            self.assertIn(line, seen)

    def test_message_without_a_consumer_is_named(self) -> None:
        file = self.credits(copies=2)
        file["message"].append({"queue": "refunds", "json": credit(2)})
        self.assert_named(file, "refunds")

    def test_unknown_operation_is_named(self) -> None:
        self.assert_named(self.credits(copies=2, REDRIVE="yes"), "StartMessageMoveTask")

    def test_tls_is_named(self) -> None:
        self.assert_named(self.credits(copies=2, SCHEME="https"), "TLS")


class SqsConsumer(Sqs.Consumer):
    command = node_client("sqs-consumer")

    def test_send_before_the_commit_is_broken(self) -> None:
        self.assert_found(self.payment(node_client("sqs-consumer", "service"), "/early"), 0, "queued-before-commit")

    def test_send_after_the_commit_holds(self) -> None:
        self.assert_holds(self.payment(node_client("sqs-consumer", "service"), "/late"))
