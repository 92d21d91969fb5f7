"""Each bug of the dashboard's scenes gets the fix of its scene and a link to it, with and without retries."""

import re
import unittest

import shop_bugs as shop
import test_first_damage
from consumers import AMQP, KAFKA, rule
from harness import LONG_SEARCH, UNDECIDED, Table, session
from proofs import FIXES, QUICK, SCENES, FixCase, advice
from scripted import (
    branch,
    in_mutex,
    need,
    one,
    produce,
    request,
    scripted,
    service,
    spin,
    transaction,
)
from shop_bugs import (
    CHANGE_TOTAL,
    HAS_BOTH_CHANGES,
    IF_NEWER,
    IS_SHIPPED,
    SET_STATE,
    retried,
)

UNSEEN = {
    "hot-key": "It only makes orders wait, and a test measures no latency.",
    "replay": "An operator starts a replay, and no step tells it from a second delivery, which an inbox must drop.",
}
NO_KEY: list[Table] = [{}, {}]
ONE_KEY = [{"key": "order-1"}] * 2
TWO_KEYS = [{"key": "paid", "partition": 0}, {"key": "shipped", "partition": 1}]
MOVED_KEY = [{"key": "order-1", "partition": partition} for partition in (0, 1)]


class Scenes(FixCase):
    def assert_links(self, scene: str, proved: Table, *variants: Table) -> None:
        """The summary `proved` must link to the scene, and each variant must get the same fix."""
        self.assertEqual(proved["scene"], scene)
        name = next(name for name, fix in FIXES.items() if fix.text == advice(proved))
        for variant in variants:
            self.assert_gets(name, variant)

    def test_lost_update(self) -> None:
        ways = [shop.buyers(*steps) for steps in (shop.UNPROTECTED, [shop.OPTIMISTIC], shop.LOCKED)]
        self.assert_links("lost-update", self.assert_fixes("VERSION_OR_LOCK", *map(retried, ways)), ways[0])

    def test_row_lock(self) -> None:
        ways = [shop.buyers(*steps) for steps in (shop.UNLOCKED, shop.LOCKED)]
        self.assert_links("row-lock", self.assert_fixes("LOCK_OR_ONE_UPDATE", *map(retried, ways)), ways[0])

    def test_mutex(self) -> None:
        """No step shows a mutex, so the bug gets the scene's database lock with the link of any missing lock."""
        ways = [shop.buyers(in_mutex(*steps)) for steps in (shop.UNLOCKED, shop.LOCKED)]
        self.assert_links("row-lock", self.assert_fixes("LOCK_OR_ONE_UPDATE", *map(retried, ways)), ways[0])

    def test_fencing(self) -> None:
        ways = [shop.under_lease(*steps) for steps in (shop.UNPROTECTED, shop.FENCED)]
        self.assert_links("fencing", self.assert_fixes("FENCING_TOKEN", *map(retried, ways)), ways[0])

    def test_compensation(self) -> None:
        for by_consumer in (False, True):
            ways = [shop.declined(*steps, by_consumer=by_consumer) for steps in ([shop.CANCEL], shop.COMPENSATE)]
            self.assert_links("compensation", self.assert_fixes("COMPENSATE", *map(retried, ways)), ways[0])

    def test_compensation_that_is_delivered_twice(self) -> None:
        once = transaction(branch(shop.IS_NEW_EVENT, then=[shop.RETURN_UNIT]))
        self.assert_fixes("INBOX", shop.cancellation(shop.RETURN_UNIT), shop.cancellation(*once))

    def test_compensation_is_not_advised_for_another_bug(self) -> None:
        returns_two = shop.declined(*shop.COMPENSATE, shop.RETURN_UNIT)
        never_paid = shop.declined(shop.CANCEL) | rule("select state = 'paid' from orders")
        for file in (returns_two, never_paid):
            self.assertIsNone(self.assert_broken(QUICK | file)["summary"]["fix"])

    def test_counter_entry_in_a_ledger_is_a_compensation(self) -> None:
        steps = ["insert into ledger values ('debit', 10)", "insert into ledger values ('refund', 12)", shop.CANCEL]
        sql = f"{shop.SHOP} create table ledger (kind text, amount int)"
        is_even = "select count(distinct amount) = 1 from ledger"
        file = scripted(one(*shop.RESERVE, *steps, values={"order": 1}), sql=sql, invariant=is_even)
        self.assertIsNone(self.assert_broken(QUICK | file)["summary"]["fix"])

    def test_late_event(self) -> None:
        ways = [shop.by_webhook(IS_SHIPPED, write) for write in (SET_STATE, SET_STATE + IF_NEWER)]
        proved = self.assert_fixes("VERSION_CHECK", *map(retried, ways))
        self.assert_links("late-event", proved, shop.by_queue(IS_SHIPPED, SET_STATE))

    def test_gap(self) -> None:
        ways = [shop.by_webhook(HAS_BOTH_CHANGES, *steps) for steps in ([CHANGE_TOTAL + IF_NEWER], shop.BUFFER)]
        self.assert_links("gap", self.assert_fixes("APPLY_IN_SEQUENCE", *map(retried, ways)), ways[0])

    def test_no_kind_of_change_gets_a_version_check(self) -> None:
        compute = "select %(total)s * %(factor)s + %(amount)s as sum"
        handlers = [
            [CHANGE_TOTAL],
            ["update order_view set total = total * %(factor)s + %(amount)s"],
            transaction(shop.LOCK_VIEW, compute, "update order_view set total = %(sum)s"),
            transaction(shop.LOCK_VIEW, branch(shop.IS_NEWER, then=[CHANGE_TOTAL])),
        ]
        for handler in handlers:
            self.assert_gets("APPLY_IN_SEQUENCE", shop.by_queue(HAS_BOTH_CHANGES, *handler))

    def test_partitioning(self) -> None:
        broken = shop.by_topic(TWO_KEYS, IS_SHIPPED, SET_STATE, copies=2)
        fixed = shop.by_topic(ONE_KEY, IS_SHIPPED, SET_STATE + IF_NEWER, copies=2)
        proved = self.assert_fixes("PARTITION_BY_KEY", retried(broken, "expire"), retried(fixed, "expire"))
        self.assert_links("partitioning", proved, shop.by_topic(NO_KEY, IS_SHIPPED, SET_STATE))

    def test_keys_that_hash_to_one_partition_do_not_hold(self) -> None:
        def file(key: str, partitions: int) -> Table:
            client = session(*(request(produce(key), values=event) for event in shop.EVENTS), copies=1)
            keys: Table = {"service": service(**KAFKA), "worker": [shop.consumer(SET_STATE, broker=KAFKA)]}
            topic = {"name": "events", "partitions": partitions}
            return QUICK | scripted(client, sql=shop.SHOP, invariant=IS_SHIPPED, topic=[topic], faults=[], **keys)

        [doubt] = self.report(UNDECIDED, "undecided", file("%(version)s", 2))["doubts"]
        [advised] = re.findall(r"partitions = (\d+)", doubt["message"])
        self.assert_gets("PARTITION_BY_KEY", file("%(version)s", int(advised)))
        self.assert_holds(file("%(version)s", 1))
        self.assert_holds(file("order-1", 2))

    def test_record_without_a_key_takes_each_partition(self) -> None:
        def file(*keys: str) -> Table:
            events = zip(keys, shop.EVENTS, strict=False)
            client = session(*(request(produce(key), values=one) for key, one in events), copies=1)
            tables: Table = {"service": service(**KAFKA), "worker": [shop.consumer(*handler, broker=KAFKA)]}
            topic = {"name": "events", "partitions": 2}
            return QUICK | scripted(client, sql=shop.SHOP, invariant=IS_SHIPPED, topic=[topic], faults=[], **tables)

        handler = [SET_STATE]
        # These two keys have different partitions, so one of them meets the default of the record without a key.
        for keys in (("order-1", ""), ("", "order-1"), ("", "order-4")):
            self.assertIn("without a key", str(self.assert_broken(file(*keys))))
        handler = [SET_STATE + IF_NEWER]
        self.assert_holds(file("order-1", ""))

    def test_partitioning_of_changes(self) -> None:
        ways = [shop.by_topic(routes, HAS_BOTH_CHANGES, CHANGE_TOTAL + IF_NEWER) for routes in (NO_KEY, ONE_KEY)]
        self.assert_fixes("PARTITION_BY_KEY", *(retried(way, "crash") for way in ways))

    def test_new_partition(self) -> None:
        ways = [shop.by_topic(MOVED_KEY, IS_SHIPPED, write) for write in (SET_STATE, SET_STATE + IF_NEWER)]
        proved = self.assert_fixes("VERSION_ACROSS_PARTITIONS", *(retried(way, "crash") for way in ways))
        self.assert_links("new-partition", proved, ways[0])

    def test_dead_letter(self) -> None:
        for broker, poison in ((AMQP, '{"order": null}'), (KAFKA, "no JSON")):
            broken, fixed = (shop.poisoned(broker, poison, EXITS=True), shop.poisoned(broker, poison, ATTEMPTS=2))
            self.assert_links("dead-letter", self.assert_fixes("DEAD_LETTER", broken, fixed))

    def test_message_that_comes_again_for_ever(self) -> None:
        for broker in (AMQP, KAFKA):
            summary = self.report(UNDECIDED, "undecided", QUICK | shop.poisoned(broker), *LONG_SEARCH)["summary"]
            self.assertEqual(summary["fix"], FIXES["DEAD_LETTER"].text)

    def test_read_your_write(self) -> None:
        plain = need(shop.IN_VIEW, 404)
        from_source = shop.read_back(need("select state from orders where id = 2", 404))
        waiting = shop.read_back(spin(shop.IN_VIEW, 2), need(shop.IN_VIEW, 503))
        proved = self.assert_fixes("READ_THE_SOURCE", *map(retried, [shop.read_back(plain), from_source, waiting]))
        self.assert_links("read-your-write", proved, shop.read_back(plain, by_broker=True))


class Coverage(unittest.TestCase):
    def test_each_scene_has_a_test_or_a_reason(self) -> None:
        tests = dir(Scenes) + dir(test_first_damage.Scenes)
        self.assertEqual({scene for scene in SCENES if f"test_{scene.replace('-', '_')}" not in tests}, set(UNSEEN))
