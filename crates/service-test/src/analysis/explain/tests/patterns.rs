//! Reordering, ignored row counts, changing keys and lost publishes are named, and their near misses are not.

use fake_brokers::BrokerStep;
use sql_check::CauseKind;

use super::*;
use crate::analysis::explain::Marks;
use crate::analysis::explain::{has_overlap, summarize};

const WORKERS: [ActorKind; 2] = [ActorKind::Worker; 2];
const CRASH: Fault = Fault::Crash { was_answered: false };

fn anomaly(run: &Run) -> Option<String> {
    let cause = run.causes().into_iter().next()?.cause;
    summarize(&run.evidence(), Some(&cause), &|_| {}).anomaly
}

/// Builds the publish and the delivery of message `number`. Only a simulated broker can construct such steps.
fn broker_steps(number: usize, body: &str) -> [BrokerStep; 2] {
    let mut broker = fake_brokers::Broker::default();
    let id = broker.connect(fake_brokers::Protocol::Sqs, 0, ([127, 0, 0, 1], 1).into());
    for operation in ["ReceiveMessage", "SendMessage"] {
        let json = serde_json::json!({ "QueueUrl": "events", "MessageBody": body }).to_string();
        let head = format!(
            "POST / HTTP/1.1\r\nx-amz-target: AmazonSQS.{operation}\r\ncontent-length: {}",
            json.len()
        );
        broker.receive(id, format!("{head}\r\n\r\n{json}").as_bytes());
    }
    let publish = broker.held(id).expect("the send is held");
    broker.apply(id);
    [publish, broker.deliveries(0).remove(0).step].map(|mut step| {
        step.messages = vec![number];
        step
    })
}

impl Run {
    fn publish(&mut self, actor: ActorId, body: &str) -> StepId {
        let [publish, _] = broker_steps(self.steps.len() + 100, body);
        self.push(actor, publish.into())
    }

    fn receive(&mut self, actor: ActorId, number: usize) -> StepId {
        let [_, delivery] = broker_steps(number, "{}");
        self.attempts[actor] += 1;
        self.push(actor, delivery.into())
    }

    fn charge(&mut self, actor: ActorId, body: &str, key: &str) -> StepId {
        let call = Http { body: body.into(), idempotency_key: Some(key.into()), ..http("/charges") };
        self.push(actor, StepBody::Call(call))
    }

    fn write_no_row(&mut self, actor: ActorId, sql: &str) -> StepId {
        self.read(actor, sql, "", &[]);
        self.commit(actor) - 1
    }
}

#[test]
fn same_publishes_in_the_other_order_are_a_reordering() {
    let event = |id: u32, second: u32| format!(r#"{{"id": {id}, "at": "2030-01-01T10:00:0{second}"}}"#);
    for (first_id, expected) in [(2, Some("reordering")), (3, None)] {
        let mut run = Run::new(&WORKERS, "");
        run.publish(ANN, &event(1, 0));
        run.publish(ANN, &event(2, 1));
        run.end_serial_run();
        run.publish(BOB, &event(first_id, 2));
        run.publish(ANN, &event(1, 3));
        assert_eq!(anomaly(&run).as_deref(), expected);
    }
}

#[test]
fn message_that_finds_no_row_came_before_an_older_one() {
    let orders = table("orders", &["id", "status"]);
    let (create, pay) = ("insert into orders values (1, 'new')", "update orders set status = 'paid'");
    let mut run = Run::new(&WORKERS, "`status` is new, expected paid");
    run.receive(ANN, 1);
    run.save(ANN, create, change(&orders, "", "1 new"));
    run.receive(ANN, 2);
    run.save(ANN, pay, change(&orders, "1 new", "1 paid"));
    run.end_serial_run();
    run.receive(ANN, 2);
    let update = run.write_no_row(ANN, pay);
    run.receive(ANN, 1);
    run.save(ANN, create, change(&orders, "", "1 new"));
    assert_eq!(anomaly(&run).as_deref(), Some("reordering"));
    assert!(run.causes()[0].cause.marked().contains(&update));
}

#[test]
fn work_after_a_refused_claim_has_ignored_the_row_count() {
    let (job, customer) = (table("job", &["id", "status"]), table("customer", &["id", "plan"]));
    let claim = ("update job set status = 'taken' where status = 'new'", change(&job, "1 new", "1 taken"));
    let upsert = ("insert into customer values (1, 2) on conflict do nothing", change(&customer, "", "1 2"));
    for ((sql, change), expected) in [(claim, "ignored row count"), (upsert, "handled twice")] {
        let mut run = Run::new(&WORKERS, "`(select count(*) from interleave.calls)` is 2, expected 1");
        run.save(ANN, sql, change.clone());
        run.call(ANN, "/mail");
        run.end_serial_run();
        run.save(ANN, sql, change);
        run.call(ANN, "/mail");
        run.fault(ANN, CRASH);
        run.write_no_row(BOB, sql);
        run.call(BOB, "/mail");
        assert_eq!(anomaly(&run).as_deref(), Some(expected));
    }
}

#[test]
fn refused_update_is_dropped_unless_its_request_fails() {
    let wallet = table("wallet", &["id", "balance", "version"]);
    let update = "update wallet set balance = $1, version = version + 1 where version = $2";
    for (status, expected) in [(200, Some("ignored row count")), (409, None)] {
        let mut run = Run::of_clients("`balance` is 2, expected 3");
        let read = run.read(BOB, "select * from wallet", "id balance version", &["1 0 0"]);
        let write = run.save(ANN, update, change(&wallet, "1 0 0", "1 2 1"));
        run.write_no_row(BOB, update);
        run.respond(BOB, status);
        run.missed = vec![MissedWrite { read, write }];
        run.differences = vec![difference(&wallet, &["1 0 0"], &["1 2 1"])];
        run.serial_differences = vec![difference(&wallet, &["1 0 0"], &["1 3 2"])];
        assert_eq!(anomaly(&run).as_deref(), expected);
    }
}

#[test]
fn repeated_call_has_a_changing_key_only_if_nothing_else_differs() {
    for (body, key, is_named) in [("1", "b", true), ("1", "a", false), ("2", "b", false)] {
        let mut run = Run::new(&WORKERS, "`count(distinct headers->>'idempotency-key')` is 2, expected 1");
        run.charge(ANN, "1", "a");
        run.end_serial_run();
        run.charge(ANN, "1", "a");
        run.fault(ANN, CRASH);
        run.charge(BOB, body, key);
        assert_eq!(anomaly(&run).as_deref() == Some("changing idempotency key"), is_named);
    }
}

#[test]
fn lost_publish_was_not_flushed_if_the_serial_run_has_it_before_the_mark() {
    let outbox = table("outbox", &["id", "status"]);
    let mark = |run: &mut Run| {
        run.save(ANN, "update outbox set status = 'sent'", change(&outbox, "1 new", "1 sent"))
    };
    for (comes_first, expected) in
        [(true, "publish not flushed"), (false, "marked as done before the publish")]
    {
        let mut run = Run::new(&WORKERS, "");
        comes_first.then(|| run.publish(ANN, "1"));
        mark(&mut run);
        (!comes_first).then(|| run.publish(ANN, "1"));
        run.end_serial_run();
        mark(&mut run);
        run.fault(ANN, CRASH);
        assert_eq!(anomaly(&run).as_deref(), Some(expected));
    }
}

#[test]
fn checks_after_the_writes_are_a_write_skew_too() {
    let account = table("account", &["id", "balance"]);
    let mut run = Run::of_clients("`sum(balance)` is -60, expected >= 0");
    let steps = [(ANN, "1 50", "1 -30"), (BOB, "2 50", "2 -30")].map(|(actor, old, new)| {
        let write = run.write(actor, "update account set balance = balance - 80", change(&account, old, new));
        (run.read(actor, "select sum(balance) from account", "sum", &["20"]), write)
    });
    run.commit(BOB);
    run.commit(ANN);
    run.missed = missed([(steps[ANN.get()].0, steps[BOB.get()].1), (steps[BOB.get()].0, steps[ANN.get()].1)]);
    assert_eq!(run.causes()[0].cause.kind, Some(CauseKind::WriteSkew));
}

#[test]
fn cursor_on_a_time_skips_a_row_unless_a_later_poll_returns_it() {
    let poll = "select * from event where created_at > $1 order by created_at";
    for is_returned in [false, true] {
        let mut run = Run::new(&[ActorKind::Client, ActorKind::Worker], "");
        let event = change(&table("event", &["name", "created_at"]), "", "7 10:01");
        let write = run.write(ANN, "insert into event default values", event);
        let read = run.read(BOB, poll, "name created_at", &["8 10:02"]);
        run.commit(ANN);
        is_returned.then(|| run.read(BOB, poll, "name created_at", &["7 10:01"]));
        run.missed = vec![MissedWrite { read, write }];
        assert_eq!(anomaly(&run).as_deref(), (!is_returned).then_some("cursor skipped a late commit"));
    }
}

#[test]
fn read_before_the_wrong_write_is_shown_without_a_cause() {
    let stock = table("stock", &["id", "allocated"]);
    let mut run = Run::of_clients("`allocated` is 1, expected 2");
    let read = run.read(ANN, "select allocated from stock", "allocated", &["0"]);
    for _ in 0..30 {
        run.read(ANN, "select id from product", "id", &["1"]);
    }
    run.save(ANN, "update stock set allocated = 1", change(&stock, "1 0", "1 1"));
    assert!(summarize(&run.evidence(), None, &|_| {}).lines.iter().any(|line| line.step == Some(read.get())));
}

#[test]
fn jobs_overlap_if_their_steps_alternate_or_their_messages_came_together() {
    let mut run = Run::new(&WORKERS, "");
    run.receive(ANN, 1);
    run.receive(BOB, 2);
    assert!(!has_overlap(&run.steps));
    run.call(ANN, "/mail");
    assert!(has_overlap(&run.steps));

    let mut run = Run::new(&WORKERS, "");
    run.receive(ANN, 1);
    run.attempts[ANN] -= 1;
    run.receive(ANN, 2);
    assert!(has_overlap(&run.steps));
}
