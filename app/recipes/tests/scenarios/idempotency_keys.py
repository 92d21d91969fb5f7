"""Tests the recipe for idempotency keys."""

import json

from harness import (
    KEEPS_CONNECTION,
    SERIALIZABLE,
    Call,
    Mutation,
    World,
    check,
    scenario,
    without,
    without_transaction,
)
from languages import GO, JAVA

RECIPE = "idempotency-keys"
ONE_CHARGE = "the card is charged once"
ONE_PAYMENT = "one payment is recorded"
IN_PROGRESS = "a request in progress answers 409"
OTHER_REQUEST = "another request with the same key answers 422"
REPLAY = "a retry gets the first response"
PAID = {"status": 201, "chargeId": "charge-1"}
# The provider declines this amount.
DECLINED = 13
PROVIDER_KEEPS_HOURS = 24


class Shop:
    """The handler with a payment provider that charges once for each key, until it forgets the key."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.charges: dict[str, str | None] = {}
        self.calls = 0
        self.loses_response = False
        self.hours_passed = 0

    def charge(self, key: str, amount: int) -> str | None:
        self.calls += 1
        if self.hours_passed >= PROVIDER_KEEPS_HOURS:
            key += " after it was forgotten"
        self.charges.setdefault(key, None if amount == DECLINED else f"charge-{len(self.charges) + 1}")
        if self.loses_response:
            raise TimeoutError
        return self.charges[key]

    def pay(self, amount: int = 50, customer: str = "c1") -> Call:
        return self.world.start("pay", customer, "key-1", amount, self.charge)

    def hold_claim(self) -> None:
        """Keeps the claim valid, however slow the machine is."""
        self.world.sql("update idempotency_keys set locked_until = locked_until + interval '30 minutes'")

    def let_time_pass(self, hours: int = 1) -> None:
        self.hours_passed += hours
        self.world.sql(f"""update idempotency_keys set locked_until = locked_until - interval '{hours} hours',
                                                       created_at = created_at - interval '{hours} hours'""")

    def check_paid_once(self) -> None:
        check(ONE_CHARGE, list(self.charges.values()), ["charge-1"])
        check(ONE_PAYMENT, self.world.sql("select amount, charge_id from payments"), [(50, "charge-1")])


NO_FINGERPRINT = Mutation(
    "the fingerprint",
    OTHER_REQUEST,
    typescript=[(", amount]", "]")],
    python=[(", amount]", "]")],
    java=[('payments", amount', 'payments"')],
    go=[(", amount}", "}")],
)
NEW_PROVIDER_KEY = without(
    "the stored provider key", ONE_CHARGE, ("returning provider_key", "returning gen_random_uuid() as provider_key")
)


@scenario(RECIPE, without("the claim", IN_PROGRESS, ("held.locked_until <= now()", "true")))
def a_concurrent_duplicate_gets_409(world: World) -> None:
    shop = Shop(world)
    first = shop.pay().until("charge")
    shop.hold_claim()
    check(IN_PROGRESS, shop.pay().result(), {"status": 409})
    check(REPLAY, (first.result(), shop.pay().result()), (PAID, PAID))
    shop.check_paid_once()


@scenario(RECIPE, without("the stored response", "a retry does not reach the provider", ("held.response is null", "true")))
def a_later_duplicate_gets_the_stored_response(world: World) -> None:
    shop = Shop(world)
    for _ in range(2):
        check(REPLAY, shop.pay().result(), PAID)
        check(REPLAY, shop.pay(DECLINED, customer="c2").result(), {"status": 402})
        shop.let_time_pass()
    check("a retry does not reach the provider", shop.calls, 2)
    check(ONE_PAYMENT, world.sql("select customer from payments"), [("c1",)])


@scenario(
    RECIPE,
    NO_FINGERPRINT,
    without("the fingerprint in the takeover", ONE_CHARGE, ("held.fingerprint = excluded.fingerprint", "true")),
)
def a_key_cannot_be_used_for_another_request(world: World) -> None:
    shop = Shop(world)
    first = shop.pay().until("charge")
    shop.let_time_pass()
    check(OTHER_REQUEST, shop.pay(99).result(), {"status": 422})
    check(ONE_CHARGE, shop.charges, {})
    check(REPLAY, first.result(), PAID)
    check(OTHER_REQUEST, shop.pay(99).result(), {"status": 422})
    shop.check_paid_once()


@scenario(
    RECIPE,
    NEW_PROVIDER_KEY,
    without("the expiry", ONE_PAYMENT, ("now() + interval '30 seconds'", "'infinity'")),
    without_transaction(ONE_PAYMENT),
)
def a_retry_recovers_from_a_kill_after_the_charge(world: World) -> None:
    shop = Shop(world)
    shop.pay().until("insert into payments").kill()
    shop.let_time_pass()
    response = shop.pay().result()
    shop.check_paid_once()
    check(REPLAY, response, PAID)


@scenario(RECIPE, NEW_PROVIDER_KEY)
def a_timeout_is_not_stored_as_a_result(world: World) -> None:
    shop = Shop(world)
    shop.loses_response = True
    check("a timeout is raised", "raised" in shop.pay().ending(), True)
    shop.loses_response = False
    shop.let_time_pass()
    response = shop.pay().result()
    shop.check_paid_once()
    check(REPLAY, response, PAID)


@scenario(
    RECIPE,
    without("the age limit", ONE_CHARGE, ("held.created_at > now() - interval '23 hours'", "true")),
    without("counting from the first attempt", ONE_CHARGE, ("held.created_at >", "held.locked_until >")),
)
def a_key_that_the_provider_may_have_forgotten_is_left_to_a_person(world: World) -> None:
    shop = Shop(world)
    shop.loses_response = True
    shop.pay().ending()
    shop.let_time_pass(22)
    shop.pay().ending()
    check("a retry within the limit reaches the provider", shop.calls, 2)
    shop.loses_response = False
    shop.let_time_pass(2)
    response = shop.pay().result()
    check(ONE_CHARGE, list(shop.charges.values()), ["charge-1"])
    check(IN_PROGRESS, response, {"status": 409})
    # A person finds the charge in the provider's records.
    world.sql("update idempotency_keys set response = %s", json.dumps(PAID))
    check(REPLAY, shop.pay().result(), PAID)


@scenario(RECIPE, without("the check for a response", ONE_PAYMENT, (" and response is null", "")))
def a_slow_attempt_and_its_successor_record_one_payment(world: World) -> None:
    shop = Shop(world)
    slow = shop.pay().until("begin")
    shop.let_time_pass()
    successor = shop.pay().until("commit")
    check("the slow attempt waits", slow.proceed(), "blocked")
    check(REPLAY, (successor.result(), slow.result()), (PAID, PAID))
    shop.check_paid_once()


@scenario(RECIPE, Mutation("its own context", ONE_PAYMENT, go=[("context.WithoutCancel(ctx)", "ctx")]), languages=(GO,))
def a_charge_is_recorded_although_the_client_hangs_up(world: World) -> None:
    shop = Shop(world)
    shop.pay().until("charge").step(hangs_up=True).ending()
    shop.check_paid_once()
    check(REPLAY, shop.pay().result(), PAID)


@scenario(RECIPE, KEEPS_CONNECTION, languages=(JAVA,))
def a_slow_provider_leaves_the_pool_to_other_requests(world: World) -> None:
    call = Shop(world).pay().until("charge")
    call.check_holds_no_connection()
    check(REPLAY, call.result(), PAID)


@scenario(
    RECIPE,
    without("the record's own level", ONE_PAYMENT, ("level read committed", "level serializable")),
    level=SERIALIZABLE,
    is_slow=True,
)
def unrelated_payments_do_not_abort_each_other(world: World) -> None:
    shop = Shop(world)
    calls = [shop.pay(customer=customer).until("charge") for customer in ("c1", "c2")]
    shop.hold_claim()
    # The planner scans a table that it knows to be small, so each transaction reads the other's row.
    world.sql("analyze idempotency_keys")
    for call in [call.until("commit") for call in calls]:
        call.result()
    check(ONE_PAYMENT, world.sql("select customer from payments order by customer"), [("c1",), ("c2",)])
