"""Bugs that a status, a generated value or a fault could hide. full/test_disguises.py has more."""

from harness import BROKEN, full_tier, steps
from scripted import (
    ADD,
    COUNTER,
    ScriptedCase,
    branch,
    call,
    need,
    one,
    scripted,
    transaction,
    two,
)


class Statuses(ScriptedCase):
    def test_unique_violation_that_is_answered_with_400_is_broken(self) -> None:
        set_tag = branch("select 1 from tag", otherwise=["insert into tag values ('stage')"])
        file = scripted(two(set_tag, on_error=400), sql="create table tag (key text primary key)", invariant=None)
        self.assertIn(
            "400", " ".join(step["sql"] for step in steps(self.assert_broken(file, invariant=None), "response"))
        )

    @full_tier
    def test_race_is_broken_although_every_answer_is_401(self) -> None:
        guess = two(need("select 1 from counter where n = 0", status=401), ADD, answer=401)
        self.assert_broken(scripted(guess, invariant="select n = 1 from counter"))

    @full_tier
    def test_retry_that_gets_500_for_ever_is_broken(self) -> None:
        payer = one(*transaction("insert into inbox values ('k')", ADD))
        sql = f"{COUNTER} create table inbox (key text primary key)"
        self.assert_broken(scripted(payer, sql=sql, invariant=None, faults=["lost-response"]), invariant=None)


@full_tier
class GeneratedValues(ScriptedCase):
    def test_lost_item_beside_a_time_is_broken(self) -> None:
        item = "jsonb_build_object('sku', 'sku-{{client_id}}', 'at', %(now_ms)s::bigint)"
        add_item = transaction("select items::text from cart", f"update cart set items = %(items)s::jsonb || {item}")
        sql = "create table cart (id int primary key, items jsonb); insert into cart values (1, '[]')"
        self.expect(BROKEN, scripted(two(*add_item), sql=sql, invariant=None))


class LostCalls(ScriptedCase):
    ONE_KEY = "select count(distinct headers ->> 'idempotency-key') = 1 from interleave.calls"

    def test_retry_with_a_new_key_charges_twice(self) -> None:
        report = self.assert_broken(scripted(one(ADD, call(tries=3)), invariant=self.ONE_KEY, faults=["lost-call"]))
        self.assertEqual(len(steps(report, "fault")), 1)

    @full_tier
    def test_retry_with_the_same_key_holds(self) -> None:
        self.assert_holds(scripted(one(ADD, call(tries=3, key="cart-7")), invariant=self.ONE_KEY, faults=["lost-call"]))
