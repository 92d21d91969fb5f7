"""Tests the recipe for an outbox and its relay."""

import json
import random

from harness import (
    SERIALIZABLE,
    Call,
    Mutation,
    World,
    check,
    scenario,
    without,
    without_transaction,
)
from languages import GO, JAVA, PYTHON
from operations import run_operations

RECIPE = "outbox"
PUBLISHED = "the broker has the events of all committed changes, and no others"
IN_ORDER = "the events of an order arrive in order"
NO_WAIT = "a relay does not wait for another"
SAME_ID = "an event keeps its ID when it is sent again"
BOUNDED = "the work for a batch is bounded"
TRACED = "an event has the headers of its request"
SENT_ONCE = "without a fault, an event is sent once"
LIMIT = "a batch keeps to its limit"
ADD_EVENTS = "insert into outbox (key, payload) select n, jsonb_build_object('orderId', n::text, 'status', 'placed')"
DELETE_BATCH = "delete from outbox where id = any(array(select id from batch))"
HEADERS = {"traceparent": "00-5b8aa5a2d2c872e8321cf37308d69df2-051581bf3cb55c13-01"}
IDLE_POLLS = 20
BURST = 10_000


class Broker:
    """Keeps what relays publish."""

    def __init__(self, world: World) -> None:
        self.world, self.is_down = world, False
        self.ids: list[str] = []
        self.events: list[str] = []
        self.headers: list[dict] = []

    def publish(self, event_id: str, key: str, payload: dict | str, headers: dict | str) -> None:
        if self.is_down:
            raise TimeoutError
        # Java and Go pass the JSON on as text.
        payload = json.loads(payload) if isinstance(payload, str) else payload
        check("the key is the order", key, payload["orderId"])
        self.headers.append(json.loads(headers) if isinstance(headers, str) else headers)
        self.ids.append(event_id)
        self.events.append(f"{key} {payload['status']}")

    def relay(self, batch_size: int = 10) -> Call:
        return self.world.start("relay", batch_size, self.publish)

    def drain(self) -> list[str]:
        for _ in range(10):
            if self.relay().result() == 0:
                return self.events
        raise RuntimeError("the outbox does not drain")


@scenario(RECIPE, without_transaction(PUBLISHED))
def a_kill_between_the_order_and_its_event_loses_nothing(world: World) -> None:
    world.start("place_order", "o1", HEADERS).until("insert into outbox").kill()
    world.run("place_order", "o1", HEADERS)
    check(PUBLISHED, Broker(world).drain(), ["o1 placed"])


IGNORES_ROW_COUNT = Mutation(
    "the row count",
    PUBLISHED,
    typescript=[(".rowCount === 1", "")],
    python=[(".rowcount == 1", "")],
    java=[(" == 1", " >= 0")],
    go=[("RowsAffected() == 0", "RowsAffected() < 0")],
)
NO_HEADERS = without("the headers", TRACED, ("returning event_id, key, payload, ", "returning event_id, key, payload, '{}'::jsonb as "))


@scenario(RECIPE, IGNORES_ROW_COUNT, NO_HEADERS)
def duplicate_requests_add_one_event(world: World) -> None:
    for request in ("place_order", "cancel_order"):
        first, duplicate = world.start(request, "o1", HEADERS).until("commit"), world.start(request, "o1", HEADERS)
        check("the duplicate waits", duplicate.proceed(), "blocked")
        first.result()
        duplicate.result()
    broker = Broker(world)
    check(PUBLISHED, broker.drain(), ["o1 placed", "o1 cancelled"])
    check(TRACED, broker.headers, [HEADERS, HEADERS])


ANY_EVENT = without("the oldest event of each key", IN_ORDER, ("group by key", "group by id"))

# The relay remembers the highest ID that it has sent, in a sequence, and asks only for higher ones.
CURSOR = without(
    "selecting all unsent rows",
    PUBLISHED,
    ("where id = any(", "where id > (select last_value from last_sent) and id = any("),
    ("returning event_id, key, payload", "returning event_id, key || left(setval('last_sent', outbox.id)::text, 0) as key, payload"),
)


@scenario(RECIPE, CURSOR)
def an_event_that_commits_late_is_published(world: World) -> None:
    world.sql("create sequence last_sent minvalue 0")
    broker = Broker(world)
    late = world.start("place_order", "o1", HEADERS).until("commit")
    world.run("place_order", "o2", HEADERS)
    check("an uncommitted event is not published", broker.drain(), ["o2 placed"])
    late.result()
    check(PUBLISHED, broker.drain(), ["o2 placed", "o1 placed"])


@scenario(
    RECIPE,
    ANY_EVENT,
    without("skipping locked rows", NO_WAIT, ("for update skip locked", "for update")),
)
def competing_relays_keep_the_order_of_each_key(world: World) -> None:
    for request, order in (("place_order", "o1"), ("cancel_order", "o1"), ("place_order", "o2")):
        world.run(request, order, HEADERS)
    broker = Broker(world)
    slow = broker.relay(1).until("publish")
    check(NO_WAIT, broker.relay().proceed(), "ended")
    slow.result()
    check(IN_ORDER, [event for event in broker.drain() if event.startswith("o1")], ["o1 placed", "o1 cancelled"])
    check(PUBLISHED, broker.events, ["o2 placed", "o1 placed", "o1 cancelled"])


@scenario(
    RECIPE,
    without("the relay's own level", SENT_ONCE, ("level read committed", "level serializable")),
    level=SERIALIZABLE,
    is_slow=True,
)
def competing_relays_do_not_abort_each_other(world: World) -> None:
    world.sql(f"{ADD_EVENTS} from generate_series(1, 2) n")
    broker = Broker(world)
    for relay in [broker.relay(1).until("commit") for _ in range(2)]:
        relay.result()
    check(SENT_ONCE, broker.drain(), ["1 placed", "2 placed"])


@scenario(RECIPE, ANY_EVENT)
def random_interleavings_keep_the_order_of_each_key(world: World) -> None:
    """Three relays, some of whose publishes fail, and a service that keeps writing, one step at a time."""
    broker, draws, orders = Broker(world), random.Random(1), [f"o{number}" for number in range(12)]
    requests = [(request, order) for order in orders for request in ("place_order", "cancel_order")]
    relays = [broker.relay(size).until("begin") for size in (1, 2, 3)]
    while requests:
        if draws.random() < 0.2:
            world.run(*requests.pop(0), HEADERS)
        index = draws.randrange(len(relays))
        broker.is_down = draws.random() < 0.2
        check(NO_WAIT, relays[index].step().message is None, False)
        if "step" not in relays[index].message:
            relays[index] = broker.relay(index + 1).until("begin")
    broker.is_down = False
    for relay in relays:
        relay.ending()
    events = broker.drain()
    for order in orders:
        statuses = [event.split()[1] for event in events if event.split()[0] == order]
        check(IN_ORDER, statuses, sorted(statuses, reverse=True))
        check(PUBLISHED, set(statuses), {"placed", "cancelled"})


def rows_read(world: World) -> int:
    """The rows of the outbox that all sessions have read; a session reports them when it ends."""
    for call in world.calls:
        call.disconnect_sessions(terminate=False)
    return world.value("select seq_tup_read + idx_tup_fetch from pg_stat_user_tables where relid = 'outbox'::regclass")


@scenario(RECIPE, without("the inner limit", BOUNDED, (" limit 2000)", ")")))
def a_batch_does_not_read_the_whole_backlog(world: World) -> None:
    world.sql("""insert into outbox (key, payload)
                 select 'o1', '{"orderId": "o1", "status": "placed"}' from generate_series(1, 10000)""")
    check(LIMIT, Broker(world).relay().result(), 1)
    check(BOUNDED, rows_read(world) < 5_000, True)


@scenario(
    RECIPE,
    without_transaction(PUBLISHED),
    without("the stored event ID", SAME_ID, ("returning event_id,", "returning gen_random_uuid() as event_id,")),
)
def the_batch_of_a_killed_relay_is_sent_again(world: World) -> None:
    world.run("place_order", "o1", HEADERS)
    world.run("place_order", "o2", HEADERS)
    broker = Broker(world)
    broker.relay().until("publish").step().kill()
    check(PUBLISHED, set(broker.drain()), {"o1 placed", "o2 placed"})
    check(SAME_ID, (len(broker.ids), len(set(broker.ids))), (3, 2))


@scenario(RECIPE, without_transaction(PUBLISHED))
def an_outage_of_the_broker_or_the_database_loses_nothing(world: World) -> None:
    world.run("place_order", "o1", HEADERS)
    broker = Broker(world)
    broker.is_down = True
    check("the failure is raised", "raised" in broker.relay().ending(), True)
    check(PUBLISHED, world.value("select count(*) from outbox"), 1)
    disconnected = broker.relay().until("publish")
    disconnected.disconnect_sessions()
    check("the failure is raised", "raised" in disconnected.ending(), True)
    broker.is_down = False
    check(PUBLISHED, broker.drain(), ["o1 placed"])


COPY_BATCH = "insert into outbox_archive select -id, event_id, key, payload, headers, created_at from outbox join batch using (id)"
RELAY_ARCHIVES = without(
    "keeping the archive out of the relay", SENT_ONCE, (DELETE_BATCH, f", archived as ({COPY_BATCH}) {DELETE_BATCH}")
)


@scenario(RECIPE, RELAY_ARCHIVES)
def an_archive_that_fails_repeats_no_event(world: World) -> None:
    run_operations(world, RECIPE)
    world.run("place_order", "o1", HEADERS)
    check("an event is archived whole", world.sql("table outbox_archive"), world.sql("table outbox"))
    # From here on, a copy of an event of o1 fails at the commit, which in a relay comes after the publish.
    world.sql("alter table outbox_archive add unique (key) deferrable initially deferred")
    check("the failure is raised", "raised" in world.start("cancel_order", "o1", HEADERS).ending(), True)
    broker = Broker(world)
    for _ in range(3):
        broker.relay().ending()
    check(SENT_ONCE, broker.events, ["o1 placed"])
    check(PUBLISHED, world.value("select status from orders"), "placed")
    check("the archive keeps a sent event", world.sql("select event_id::text from outbox_archive"), [(broker.ids[0],)])


SUBQUERY = without(
    "the materialized CTE",
    LIMIT,
    ("with batch as materialized (", "delete from outbox where id in ("),
    (DELETE_BATCH, ""),
)


@scenario(RECIPE, SUBQUERY)
def a_batch_keeps_to_its_limit_when_the_statistics_are_stale(world: World) -> None:
    # The planner expects one row, as it does after a quiet period, and runs a subquery again for each row that it finds.
    world.sql("alter table outbox set (autovacuum_enabled = false)")
    world.sql(f"{ADD_EVENTS} from generate_series(1, 1) n; analyze outbox")
    world.sql(f"{ADD_EVENTS} from generate_series(2, 12) n")
    check(LIMIT, Broker(world).relay(4).result(), 4)


@scenario(
    RECIPE,
    without("the planner's setting", BOUNDED, ("enable_seqscan = off", "enable_seqscan = on")),
    # pg prepares no statement that has no name.
    languages=(PYTHON, JAVA, GO),
    is_slow=True,
)
def a_burst_after_an_idle_time_is_not_read_whole(world: World) -> None:
    check_burst(world, "vacuum analyze outbox")


JOINS = without(
    "deleting by an array of IDs", BOUNDED, (DELETE_BATCH, "delete from outbox using batch where outbox.id = batch.id")
)


@scenario(RECIPE, JOINS, is_slow=True)
def a_burst_into_empty_pages_is_not_read_whole(world: World) -> None:
    # Vacuum keeps the empty pages if it cannot lock the table. The planner then expects no rows in new pages either.
    check_burst(world, "vacuum (analyze, truncate false) outbox")


def check_burst(world: World, vacuum: str) -> None:
    """The relay polls a vacuumed, empty outbox until its statement is prepared, and then meets a backlog."""
    world.sql("alter table outbox set (autovacuum_enabled = false)")
    world.sql(f"{ADD_EVENTS} from generate_series(1, 100) n; delete from outbox")
    world.sql(vacuum)
    relay = world.start("relay", 10, Broker(world).publish, times=IDLE_POLLS + 1)
    for _ in range(IDLE_POLLS):
        relay.until("commit").step()
    world.sql(f"{ADD_EVENTS} from generate_series(1, {BURST}) n")
    check(LIMIT, relay.result(), 10)
    check(BOUNDED, rows_read(world) < BURST, True)
