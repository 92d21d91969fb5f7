"""Tests the recipe for a saga."""

from harness import KEEPS_CONNECTION, Call, Mutation, World, check, scenario, without
from languages import JAVA

RECIPE = "saga"
EFFECTS = "each step takes effect once, and a failed order is undone"
FORWARD = "the state never goes back"
RESUMED = "a stalled saga is found"
SHIPPED = ["reserve", "charge", "ship"]
NEW_KEY = Mutation(
    "a stable key",
    EFFECTS,
    typescript=[("':' + saga.state", "':' + crypto.randomUUID()")],
    python=[('":" + state', '":" + __import__("uuid").uuid4().hex')],
    java=[('":" + state', '":" + java.util.UUID.randomUUID()')],
    go=[('":" + state', '":" + rand.Text()'), ('"context"', '"context"; "crypto/rand"')],
)
NO_REFUND = Mutation(
    "the refund",
    EFFECTS,
    typescript=[("refused: 'refund'", "refused: 'release'")],
    python=[('"refused": "refund"', '"refused": "release"')],
    java=[('"completed", "refund"', '"completed", "release"')],
    go=[('refused: "refund"', 'refused: "release"')],
)


class Services:
    """Act once for each key, and repeat their first answer."""

    def __init__(self, world: World, refused: tuple[str, ...] = ()) -> None:
        self.world, self.refused = world, refused
        self.answers: dict[str, bool] = {}
        self.effects: list[str] = []
        self.calls = 0
        self.times_out = ""

    def call(self, step: str, _order: str, key: str) -> bool:
        self.calls += 1
        if key not in self.answers:
            self.answers[key] = step not in self.refused
            self.effects += [step] if self.answers[key] else []
        if step == self.times_out:
            raise TimeoutError
        return self.answers[key]

    def start(self, order: str = "o1") -> Call:
        return self.world.start("run", order, self.call)

    def resume_stalled(self, hours_later: int = 1) -> list:
        self.world.sql(f"update sagas set updated_at = updated_at - interval '{hours_later} hours'")
        return [self.start(order).result() for order in self.world.run("stalled")]


def after_the_charge(call: Call) -> Call:
    """Stops when the second service has acted, before its answer is stored."""
    return call.until("call").step().until("call").step()


@scenario(RECIPE, NO_REFUND)
def a_refusal_is_compensated_in_reverse_order(world: World) -> None:
    cases = [
        ((), "completed", SHIPPED),
        (("reserve",), "cancelled", []),
        (("charge",), "cancelled", ["reserve", "release"]),
        (("ship",), "cancelled", ["reserve", "charge", "refund", "release"]),
        (("ship", "refund"), "needs-attention", ["reserve", "charge"]),
        (("charge", "release"), "needs-attention", ["reserve"]),
    ]
    for number, (refused, ending, effects) in enumerate(cases):
        services = Services(world, refused)
        check(EFFECTS, (services.start(f"o{number}").result(), services.effects), (ending, effects))
    check("a saga that has ended is left alone", Services(world).resume_stalled(), [])


@scenario(RECIPE, NEW_KEY, without("the state check", FORWARD, ("and state = ", "and '' <> ")))
def two_coordinators_take_each_step_once(world: World) -> None:
    services = Services(world)
    slow = after_the_charge(services.start())
    check(FORWARD, services.start().result(), "completed")
    slow.step()
    check(FORWARD, world.value("select state from sagas"), "completed")
    check(EFFECTS, (slow.result(), services.effects), ("completed", SHIPPED))


@scenario(RECIPE, without("joining the saga", FORWARD, ("on conflict do nothing", "on conflict (order_id) do update set state = 'reserve'")))
def a_duplicate_request_calls_no_service(world: World) -> None:
    services = Services(world)
    endings = services.start().result(), services.start().result()
    check(FORWARD, (endings, services.calls), (("completed", "completed"), 3))


@scenario(RECIPE, NEW_KEY, without("the search for stalled sagas", RESUMED, ("updated_at < now()", "false and updated_at < now()")))
def a_saga_is_resumed_after_a_kill(world: World) -> None:
    services = Services(world)
    after_the_charge(services.start()).kill()
    check(RESUMED, services.resume_stalled(), ["completed"])
    check(EFFECTS, services.effects, SHIPPED)


@scenario(
    RECIPE,
    without("the age limit", EFFECTS, ("interval '23 hours'", "interval '100 years'")),
    without("the exception for ended sagas", FORWARD, ("when state not in ('completed', 'cancelled')", "when true")),
)
def a_step_whose_key_may_be_forgotten_is_left_to_a_person(world: World) -> None:
    services = Services(world)
    after_the_charge(services.start()).kill()
    services.answers.clear()
    endings = services.resume_stalled(hours_later=24)
    check(EFFECTS, (endings, services.effects), (["needs-attention"], ["reserve", "charge"]))
    check("the step in doubt stays stored", world.value("select state from sagas"), "charge")
    # A person finds the charge in the service's records.
    world.sql("update sagas set state = 'ship', updated_at = now()")
    check(EFFECTS, (services.resume_stalled(hours_later=22), services.effects), (["completed"], SHIPPED))
    check("a saga that has ended is left alone", services.resume_stalled(hours_later=24), [])
    check(FORWARD, services.start().result(), "completed")


TIMEOUT_AS_REFUSAL = Mutation(
    "retrying a timeout",
    EFFECTS,
    typescript=[("orderId, key);", "orderId, key).catch(() => false);")],
    python=[
        ("is_done = call", "try: is_done = call"),
        ("order_id, key)", "order_id, key)\n        except RuntimeError: is_done = False"),
    ],
    java=[
        ("boolean isDone =", "boolean isDone; try { isDone ="),
        ("orderId, key);", "orderId, key); } catch (IOException error) { isDone = false; }"),
    ],
    go=[("isDone, err :=", "isDone, _ :=")],
)


@scenario(RECIPE, TIMEOUT_AS_REFUSAL)
def a_timeout_is_retried_and_not_compensated(world: World) -> None:
    services = Services(world)
    services.times_out = "charge"
    services.start().ending()
    services.times_out = ""
    services.resume_stalled()
    check(EFFECTS, (world.value("select state from sagas"), services.effects), ("completed", SHIPPED))


@scenario(RECIPE, KEEPS_CONNECTION, languages=(JAVA,))
def a_slow_service_leaves_the_pool_to_other_requests(world: World) -> None:
    call = Services(world).start().until("call")
    call.check_holds_no_connection()
    check(EFFECTS, call.result(), "completed")


@scenario(RECIPE, without("the state check", FORWARD, ("and state = ", "and '' <> ")), is_slow=True)
def a_step_is_compared_with_a_concurrent_write(world: World) -> None:
    services = Services(world)
    slow = after_the_charge(services.start())
    # The handler's write is one statement, so the test plays the coordinator that has not committed yet.
    with world.conn.transaction():
        world.sql("update sagas set state = 'completed'")
        check("the slow coordinator waits", slow.proceed(), "blocked")
    check(FORWARD, (slow.result(), services.calls), ("completed", 2))
