"""Messages are duplicated, overlap, come in any order and come again, and their signatures are accepted."""

import base64

from harness import SELL, Case, Table, file_of, full_tier, node, post, rows, steps

NOT_SEEN = "select 1 where not exists (select from inbox)"
MARK_SEEN = "insert into inbox values ('e1') on conflict do nothing returning id"
STRIPE_SECRET = "whsec_only_for_this_test"
STANDARD_SECRET = "whsec_" + base64.b64encode(b"only for this test, 32 bytes long").decode()


def message(sql: str, name: str = "paid", deliveries: int = 2) -> Table:
    """Its handler runs one statement, and answers 201 whatever that changes."""
    return post(f"with changed as ({sql}) select 1", name=name, deliveries=deliveries)


def set_amount(version: int, guard: str = "true") -> Table:
    return message(f"update stock set amount = {version} where id = 1 and {guard}", f"v{version}", deliveries=1)


class Deliveries(Case):
    def test_message_is_delivered_twice_by_default(self) -> None:
        report = self.assert_broken(file_of(message=[post(SELL, name="paid")]))
        self.assertEqual(rows(report, "sale"), [["1"], ["1"]])

    @full_tier
    def test_deliveries_overlap(self) -> None:
        # One delivery after the other sells once.
        check_then_write = message("insert into sale select 1 where not exists (select from sale)")
        self.assert_broken(file_of(message=[check_then_write]))

    @full_tier
    def test_inbox_holds_for_three_deliveries(self) -> None:
        once = post(
            f"with fresh as ({MARK_SEEN}), sold as (insert into sale select 1 from fresh) select 1", deliveries=3
        )
        self.assert_holds(file_of(message=[once]))

    def test_messages_are_reordered(self) -> None:
        file = file_of(message=[set_amount(2), set_amount(3)], invariant="select amount = 3 from stock where id = 1")
        self.assertIn(["1", "2"], rows(self.assert_broken(file), "stock"))

    @full_tier
    def test_version_check_holds(self) -> None:
        messages = [set_amount(2, "amount < 2"), set_amount(3, "amount < 3")]
        self.assert_holds(file_of(message=messages, invariant="select amount = 3 from stock where id = 1"))

    def early_and_late(self, invariant: str) -> Table:
        """The handler of `paid` answers 409 until `created` has been handled."""
        paid = post("select id from inbox", SELL, name="paid", deliveries=1)
        return file_of(message=[paid, post(MARK_SEEN, name="created", deliveries=1)], invariant=invariant)

    @full_tier
    def test_refused_message_comes_again_until_accepted(self) -> None:
        self.assert_holds(self.early_and_late("select count(*) = 1 from sale"))

    @full_tier
    def test_refusal_and_redelivery_are_shown(self) -> None:
        report = self.assert_broken(
            self.early_and_late("select count(*) = 0 from interleave.responses where status = 409")
        )
        answers = [step["sql"] for step in steps(report, "response") if step["session"] == "paid"]
        self.assertIn("409", answers[0])
        self.assertIn("201", answers[-1])

    @full_tier
    def test_message_that_is_never_accepted_does_not_pass(self) -> None:
        file = file_of(message=[post(NOT_SEEN, MARK_SEEN, SELL, "select 1 where false")], invariant="select true")
        self.assert_undecided(file, "409")


class Signatures(Case):
    def signed(
        self, scheme: str, secret: str, expected: str, invariant: str = "select count(*) = 1 from inbox"
    ) -> Table:
        event = {"id": "evt_1", "object": "event", "data": {"note": 'é "quoted"\n'}}
        return file_of(
            message=[{"path": f"/{scheme}", "json": event, "sign": {"scheme": scheme, "secret": secret}}],
            service={"command": node("webhooks"), "env": {"WEBHOOK_SECRET": expected}},
            invariant=invariant,
        )

    def test_stripe_accepts_our_signature(self) -> None:
        self.assert_holds(self.signed("stripe", STRIPE_SECRET, STRIPE_SECRET))

    @full_tier
    def test_standard_webhooks_accepts_our_signature_with_one_id(self) -> None:
        self.assert_holds(self.signed("standard-webhooks", STANDARD_SECRET, STANDARD_SECRET))

    @full_tier
    def test_stripe_refuses_another_secret(self) -> None:
        self.assert_undecided(self.signed("stripe", "another secret", STRIPE_SECRET, "select true"), "401")

    @full_tier
    def test_standard_webhooks_refuses_another_secret(self) -> None:
        self.assert_undecided(
            self.signed("standard-webhooks", "whsec_YW5vdGhlcg==", STANDARD_SECRET, "select true"), "401"
        )
