"""Caches, transactions, lists and channels of Redis, each bug beside its fix."""

from harness import SCHEMA, Case, Table, session
from test_redis import ENV, PROGRAM, call, with_redis

MAILED_ONCE = "select count(*) = 1 from interleave.calls"


def last_answer_is(body: str) -> str:
    return f"select body = '{body}' from interleave.responses where session = 'after'"


class Keys(Case):
    def cache(self, how: str) -> Table:
        reader = session(call("/amount", how=how), name="reader", copies=1)
        writer = session(call("/restock", how=how), name="writer", copies=1)
        return with_redis(reader, writer, invariant=last_answer_is("5"), after=[call("/amount")])

    def test_cache_that_is_filled_after_its_invalidation_is_broken(self) -> None:
        self.assertEqual(self.assert_broken(self.cache("delete"))["summary"]["anomaly"], "stale cache")

    def test_cache_that_expires_during_the_wait_is_only_late(self) -> None:
        def never_invalidated(seconds: int) -> Table:
            fill = call("/commands", commands=[["SET", "amount", 1, "EX", seconds]])
            after = call("/commands", commands=[["EXISTS", "amount"]])
            return with_redis(session(fill, copies=1), invariant=last_answer_is("0"), after=[after], settle_ms=4000)

        self.assert_undecided(never_invalidated(3), "was sent a second time")
        self.assertEqual(self.assert_broken(never_invalidated(4))["waited_ms"], 4000)

    def test_cache_that_is_written_through_holds(self) -> None:
        self.assert_holds(self.cache("write through"))

    def test_key_may_expire_between_two_reads(self) -> None:
        def reads(*commands: list[str]) -> Table:
            rule = "select bool_and(body = '\"5\"') from interleave.responses where session = 'reader'"
            reader = session(call("/commands", commands=[["INCR", "reads"], *commands]), name="reader", copies=1)
            other = session(call("/commands", commands=[["INCR", "reads"]]), name="other", copies=1)
            fill = call("/commands", commands=[["SET", "amount", 5, "EX", 60]])
            file = with_redis(reader, other, invariant=rule, faults=["expire"])
            return file | {"setup": {"sql": SCHEMA, "request": [fill]}}

        self.assert_broken(reads(["EXISTS", "amount"], ["GET", "amount"]))
        self.assert_holds(reads(["GET", "amount"]))

    def test_time_in_a_score_is_a_lease(self) -> None:
        take = """
            local now = tonumber(redis.call('time')[1])
            redis.call('zremrangebyscore', KEYS[1], '-inf', now - 30)
            if redis.call('zadd', KEYS[1], 'nx', now, 'slot') == 1 then redis.call('incr', KEYS[2]) end"""
        takers = session(call("/commands", commands=[["EVAL", take, 2, "slots", "holders"], ["GET", "holders"]]))
        rule = "select bool_and(body = '\"1\"') from interleave.responses"
        self.assert_broken(with_redis(takers, invariant=rule, faults=["expire"]))

    def counter(self, how: str) -> Table:
        file = with_redis(session(call("/count", how=how)), invariant=last_answer_is('"12"'), resp="2")
        after = call("/commands", commands=[["GET", "count"]])
        return file | {"setup": {"sql": SCHEMA, "command": f"{PROGRAM} seed"}, "after": [after]}

    def test_transaction_that_watches_another_key_is_broken(self) -> None:
        self.assert_broken(self.counter("careless"))

    def test_watched_key_of_the_setup_is_restored_and_holds(self) -> None:
        self.assert_holds(self.counter("watch"))

    def test_time_to_live_stands_still(self) -> None:
        script = ["EVAL", "return redis.call('ttl', KEYS[1])", 1, "long"]
        commands = [["SET", "long", 1, "EX", 60], ["SET", "short", 1, "PX", 50], ["GET", "long"], ["EXISTS", "short"]]
        requests = [call("/commands", commands=each, pause=0.03) for each in (commands, [script])]
        rule = "select array_agg(body::text order by body::text) = '{1,1,60}' from interleave.responses"
        other = session(call("/commands", commands=[["INCR", "other"]]), name="other", copies=1)
        self.assert_holds(with_redis(session(*requests, copies=1), other, invariant=rule))

    def test_time_to_live_is_true_in_a_transaction_a_script_and_after_a_rename(self) -> None:
        longer = ["EVAL", "return redis.call('expire', KEYS[1], 90, 'GT')", 1, "a"]
        keys = [["SET", "a", 1, "EX", 60], ["SET", "b", 1, "EX", 30]]
        other = session(call("/commands", commands=[["INCR", "other"]]), name="other", copies=1)
        for commands, reply in [
            ([["MULTI"], ["TTL", "a"], ["EXEC"]], "[60]"),
            ([longer, ["TTL", "a"]], "90"),
            ([["RENAME", "a", "b"], ["TTL", "b"]], "60"),
        ]:
            with self.subTest(reply):
                rule = f"select body = '{reply}' from interleave.responses where session = 'reader'"
                reader = session(call("/commands", commands=keys + commands), name="reader", copies=1)
                self.assert_holds(with_redis(reader, other, invariant=rule))

    def test_changed_keys_without_an_invariant_are_undecided(self) -> None:
        self.assert_undecided(with_redis(session(call("/count")), invariant=None), "count, are not compared")

    def test_commands_that_cannot_be_scheduled_are_named(self) -> None:
        commands = [["SPOP", "set"], ["CONFIG", "SET", "dir", str(self.folder)], ["NO.SUCH"]]
        file = with_redis(session(call("/commands", commands=commands)))
        self.assert_undecided(file, "`SPOP`", "`CONFIG SET` was refused", r"`NO\.SUCH`")

    def test_missing_server_is_named(self) -> None:
        self.env["PATH"] = str(self.folder)
        self.assert_refused(with_redis(session(call("/count"))), "redis-server or valkey-server")


class Queues(Case):
    def queue(self, how: str, worker: str, copies: int = 1, **keys: object) -> Table:
        mailer = {"name": "mailer", "command": f"{PROGRAM} {worker}", "env": ENV, "copies": copies}
        buyer = session(call("/enqueue", how=how), copies=1)
        return with_redis(buyer, invariant=MAILED_ONCE, resp="3", worker=[mailer], **keys)

    def test_job_that_is_pushed_before_the_commit_is_broken(self) -> None:
        self.assert_broken(self.queue("early", "pop"))

    def test_job_that_is_pushed_after_the_commit_holds(self) -> None:
        self.assert_holds(self.queue("late", "pop", copies=2))

    def test_popped_job_is_lost_in_a_crash(self) -> None:
        file = self.queue("late", "pop", faults=["crash"])
        file["setup"] = {"sql": SCHEMA, "request": file.pop("session")[0]["request"]}
        self.assert_broken(file)

    def test_message_that_is_published_before_the_commit_is_broken(self) -> None:
        self.assert_broken(self.queue("publish early", "subscribe"))

    def test_message_that_is_published_after_the_commit_holds(self) -> None:
        self.assert_holds(self.queue("publish", "subscribe", copies=1))

    def test_poll_on_a_timer_is_undecided(self) -> None:
        self.assert_undecided(self.queue("late", "poll"), "`RPOP` is sent to Redis on a timer")
