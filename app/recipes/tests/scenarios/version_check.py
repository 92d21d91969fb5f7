"""Tests the recipe for a version check."""

from harness import Call, Mutation, World, check, scenario, without

RECIPE = "version-check"
NEWEST = "the view shows the newest event"
SKIPPED = "a duplicate is skipped"
STATUSES = {1: "pending", 2: "paid", 3: "shipped"}
NO_CHECK = without("the version check", NEWEST, ("order_view.version < excluded.version", "true"))
ACKS_FIRST = Mutation(
    "acknowledging last",
    NEWEST,
    typescript=[("  await ack();\n", ""), ("  const written", "  await ack();\n  const written")],
    python=[("    ack()\n", ""), ("    written = ", "    ack()\n    written = ")],
    java=[("ack.run();", ""), ("int written", "ack.run(); int written")],
    go=[(", ack()", ", nil"), ("written, err :=", "ack(); written, err :=")],
)


def deliver(world: World, version: int, acked: list[int]) -> Call:
    def ack() -> None:
        acked.append(version)

    return world.start("handle", {"orderId": "o1", "status": STATUSES[version], "version": version}, ack)


def view(world: World) -> list:
    return world.sql("select status, version from order_view")


@scenario(RECIPE, NO_CHECK)
def a_late_event_is_skipped_and_acknowledged(world: World) -> None:
    acked = []
    answers = [deliver(world, version, acked).result() for version in (1, 3, 2)]
    check(NEWEST, view(world), [("shipped", 3)])
    check("every event is acknowledged", (acked, answers), ([1, 3, 2], ["applied", "applied", "skipped"]))


@scenario(RECIPE, NO_CHECK)
def an_event_is_compared_with_a_concurrent_write(world: World) -> None:
    deliver(world, 1, []).result()
    # The handler's write is one statement, so the test plays the consumer that has not committed yet.
    with world.conn.transaction():
        world.sql("update order_view set status = 'shipped', version = 3")
        older = deliver(world, 2, [])
        check("the older event waits", older.proceed(), "blocked")
    older.result()
    check(NEWEST, view(world), [("shipped", 3)])


@scenario(RECIPE, without("the strict comparison", SKIPPED, ("version < excluded", "version <= excluded")))
def a_duplicate_after_a_kill_is_skipped(world: World) -> None:
    deliver(world, 2, []).until("ack").kill()
    check(SKIPPED, deliver(world, 2, []).result(), "skipped")
    check(NEWEST, view(world), [("paid", 2)])


@scenario(RECIPE, ACKS_FIRST)
def a_kill_before_the_write_loses_nothing(world: World) -> None:
    acked = []
    deliver(world, 2, acked).until("insert into order_view").kill()
    if not acked:
        deliver(world, 2, acked).result()
    check(NEWEST, view(world), [("paid", 2)])
