"""A report without a fix shows its evidence, and early messages and unhandled conflicts get their fixes."""

import json

from consumers import AMQP, KAFKA, SQS
from harness import UNDECIDED, Table, python
from proofs import FIXES, QUICK, FixCase
from queues import MARK_SENT, NEXT_EVENT, PUBLISHED_ONCE, relayed
from scripted import (
    ADD,
    COUNTED_ONCE,
    COUNTED_TWICE,
    COUNTER,
    READ,
    WRITE,
    Step,
    Steps,
    attempt,
    branch,
    call,
    need,
    one,
    read_committed,
    request,
    retry,
    say,
    scripted,
    send,
    service,
    transaction,
    two,
)
from shop_bugs import consumer

TABLES = f"""{COUNTER} create table inbox (id int primary key);
create table customer (id int primary key); create table invoice (id int references customer);"""
ADD_CUSTOMER = "insert into customer values (1) on conflict do nothing"
FIND_CUSTOMER = "select id from customer"
DOUBLE = "update counter set n = 2 * n"


def marked(summary: Table) -> str:
    return "\n".join(f"{line['text']} {line['outcome']}" for line in summary["lines"] if line["is_marked"])


class Evidence(FixCase):
    def without_fix(self, file: Table) -> Table:
        summary: Table = self.assert_broken(file | QUICK)["summary"]
        self.assertIsNone(summary["fix"], summary)
        return summary

    def test_order_that_works_is_named_whichever_the_file_lists_first(self) -> None:
        sessions = [one(ADD, name="ann"), one(DOUBLE, name="bob")]
        for listed in (sessions, sessions[::-1]):
            summary = self.without_fix(scripted(*listed))
            self.assertIn("ann's request comes before bob's", summary["cause"])
            self.assertEqual(marked(summary).count("POST"), 2)

    def test_race_is_not_ruled_out_by_some_of_the_orders(self) -> None:
        sessions = [one(f"update counter set n = n * 10 + {digit}", name=f"user{digit}") for digit in (1, 2, 3)]
        for order in (213, 312):
            summary = self.without_fix(scripted(*sessions, invariant=f"select n = {order} from counter"))
            self.assertNotIn("No race is needed", summary["cause"] or "")

    def test_no_race_is_needed_if_each_order_breaks(self) -> None:
        file = scripted(one(ADD, say("added")), one(DOUBLE, name="bob"), invariant="select n = 3 from counter")
        summary = self.without_fix(file)
        self.assertIn("No race is needed", summary["cause"])
        self.assertEqual(summary["notes"], [], "an ordinary line of a log is no evidence")

    def test_swallowed_errors_are_shown_and_masked(self) -> None:
        client = one(say("starting"), ADD, "select ('only-for-this-test ' || n)::int from counter", on_error=200)
        summary = self.without_fix(scripted(client, service=service(API_TOKEN="only-for-this-test")))
        self.assertRegex("\n".join(summary["notes"]), r"22P02: invalid input.*\n.*printed: the request failed")
        self.assertIn("22P02", marked(summary))
        self.assertNotIn("only-for-this-test", str(summary))

    def test_deadlock_is_shown_although_it_was_retried(self) -> None:
        def client(name: str, *keys: int) -> Table:
            locks = [f"select pg_advisory_xact_lock({key})" for key in keys]
            return one(retry(*transaction("select nextval('tries')", *locks, ADD)), name=name)

        keys = {"sql": f"{COUNTER} create sequence tries", "invariant": "select last_value = 2 from tries"}
        summary = self.without_fix(scripted(client("ann", 1, 2), client("bob", 2, 1), **keys))
        self.assertIn("Deadlock", " ".join(summary["notes"]))
        self.assertIn("40P01", marked(summary))

    def test_message_that_reaches_no_queue_comes_back_only_if_mandatory(self) -> None:
        def relay(**env: str) -> Table:
            worker = {"name": "relay", "copies": 2, "command": python("python/without_binding.py"), "env": AMQP | env}
            sql = "create table outbox (id int primary key, state text); insert into outbox values (1, 'new')"
            return scripted(sql=sql, invariant="select state = 'parked' from outbox", worker=[worker])

        summary = self.without_fix(relay())
        self.assertRegex(" ".join(summary["notes"]), "`refunds` reached no queue.*mandatory")
        self.assertRegex(marked(summary), "refunds.*no queue")
        self.assert_holds(relay(MANDATORY="true") | QUICK)


def webhook(*steps: Step, deliveries: int = 1) -> Table:
    message = request(*steps) | {"name": "paid", "deliveries": deliveries}
    return scripted(one(ADD_CUSTOMER), sql=TABLES, invariant=COUNTED_ONCE, message=[message])


def sink(broker: dict[str, str], **env: str) -> Table:
    """The file lists the invoice before its customer, so that the first serial run may be the broken one."""
    sources = ["invoices", "customers"]
    readers = {source: {"QUEUE": source} for source in sources} if broker == SQS else {"sink": {}}
    command = python("python/with_two_sources.py")
    return scripted(
        faults=[],
        sql=TABLES,
        invariant="select count(*) = 1 from invoice",
        worker=[{"name": name, "command": command, "env": broker | own | env} for name, own in readers.items()],
        message=[{"topic" if broker == KAFKA else "queue": source, "json": {"id": 1}} for source in sources],
    )


class EarlyMessages(FixCase):
    def test_webhook(self) -> None:
        is_new = need("insert into inbox values (1) on conflict do nothing returning id", 200)
        broken = webhook(is_new, need(FIND_CUSTOMER, 200), ADD, deliveries=2)
        fixed = webhook(*transaction(is_new, need(FIND_CUSTOMER, 503), ADD), deliveries=2)
        lock = "select pg_advisory_xact_lock(1)"
        stored = webhook(*transaction(lock, is_new, branch(FIND_CUSTOMER, then=[ADD])), deliveries=2)
        stored["session"] = [one(*transaction(lock, ADD_CUSTOMER, branch("select from inbox", then=[ADD])))]
        summary = self.assert_fixes("REFUSE_EARLY", broken, fixed | {"allow_status": [503]}, stored)
        self.assertRegex(marked(summary), r"(?s)0 rows.*200.*insert into customer")

    def test_webhook_that_does_more_without_the_row_is_not_early(self) -> None:
        file = webhook(ADD, branch(FIND_CUSTOMER, otherwise=[DOUBLE]))
        summary = self.assert_broken(file | QUICK)["summary"]
        self.assertIsNone(summary["fix"])
        self.assertIn("order of arrival", summary["cause"])

    def test_rabbitmq(self) -> None:
        self.assert_fixes("RETRY_EARLY", sink(AMQP), sink(AMQP, RETRIES="true"))

    def test_quorum_queue_drops_a_message_unless_its_limit_is_lifted(self) -> None:
        def quorum(arguments: Table, **env: str) -> Table:
            return sink(AMQP, ARGUMENTS=json.dumps({"x-queue-type": "quorum"} | arguments), **env)

        self.assert_broken(QUICK | quorum({}, RETRIES="true"))
        self.assert_fixes("RETRY_EARLY", quorum({}), quorum({"x-delivery-limit": -1}, RETRIES="true"))

    def test_kafka(self) -> None:
        self.assert_fixes("RETRY_EARLY", sink(KAFKA), sink(KAFKA, RETRIES="true"))

    def test_sqs(self) -> None:
        """The awaited message has another consumer, so only the user knows that the tries have no limit."""
        endless: Table = {"assume": ["no-timeouts"]}
        self.assert_undecided(QUICK | sink(SQS, RETRIES="true"), "no-timeouts")
        self.assert_fixes("RETRY_EARLY", sink(SQS) | endless, sink(SQS, RETRIES="true") | endless)


class OneQueue(FixCase):
    """Two requests publish a customer and its invoice to one queue, in either order."""

    ADD_INVOICE = "insert into invoice select id from customer returning id"

    def sink(self, on_invoice: Steps, on_customer: Steps, copies: int = 1, first: str = "customer") -> Table:
        handler = branch("select where %(kind)s = 'invoice'", then=on_invoice, otherwise=on_customer)
        kinds = sorted(["customer", "invoice"], key=lambda kind: kind != first)
        clients = [one(send("events"), name=kind, values={"kind": kind}) for kind in kinds]
        keys: Table = {"service": service(**AMQP), "worker": [consumer(handler, copies=copies)], "preemptions": 1}
        return scripted(*clients, sql=TABLES, invariant="select count(*) = 1 from invoice", faults=[], **keys)

    def test_early_message_is_stored(self) -> None:
        lock = "select pg_advisory_xact_lock(1)"
        store = read_committed(lock, branch(self.ADD_INVOICE, otherwise=["insert into inbox values (1)"]))
        apply = read_committed(lock, ADD_CUSTOMER, branch("delete from inbox returning id", then=[self.ADD_INVOICE]))
        broken = self.sink([self.ADD_INVOICE], [ADD_CUSTOMER])
        self.assert_fixes("STORE_EARLY", broken, self.sink(store, apply), self.sink(store, apply, copies=2))
        self.assert_gets("STORE_EARLY", self.sink([self.ADD_INVOICE], [ADD_CUSTOMER], first="invoice"))

    def test_requeue_blocks_the_awaited_message(self) -> None:
        for first, fix in (("customer", FIXES["STORE_EARLY"].text), ("invoice", None)):
            file = QUICK | self.sink([need(self.ADD_INVOICE)], [ADD_CUSTOMER], first=first)
            summary = self.report(UNDECIDED, "undecided", file)["summary"]
            self.assertIn("again and again", summary["headline"])
            self.assertRegex(marked(summary), r"(?s)0 rows.*requeues")
            self.assertEqual(str(summary["lines"]).count("requeues"), 1)
            self.assertEqual(summary["fix"], fix)


class Conflicts(FixCase):
    def test_shared_lock_and_nowait(self) -> None:
        shared, impatient, plain = (
            scripted(two(*transaction(f"{READ} for {lock}", WRITE))) for lock in ("share", "update nowait", "update")
        )
        self.assert_fixes("PLAIN_FOR_UPDATE", shared, plain)
        self.assertIn("55P03", marked(self.assert_gets("PLAIN_FOR_UPDATE", impatient)))

    def test_lock_of_earlier_work_is_not_blamed(self) -> None:
        upkeep = transaction("select pg_advisory_xact_lock(1)", "delete from inbox")
        self.assert_gets("VERSION_OR_LOCK", scripted(two(*upkeep, READ, WRITE), sql=TABLES))

    def test_relays_that_share_a_lock(self) -> None:
        locks = ("share", "update skip locked")
        jobs = [transaction(need(f"{NEXT_EVENT} for {lock}"), call(), MARK_SENT) for lock in locks]
        self.assert_fixes("CLAIM_ROWS", *(relayed(job, PUBLISHED_ONCE, copies=2) for job in jobs))

    def test_version_conflict_that_fails_its_request(self) -> None:
        steps = [READ, need(f"{WRITE} and n = %(n)s returning id", 500)]
        ways = [scripted(two(*way), invariant=COUNTED_TWICE) for way in (steps, [attempt(9, *steps)])]
        self.assertRegex(marked(self.assert_fixes("RESTART_ON_CONFLICT", *ways)), r"(?s)0 rows.*500")
