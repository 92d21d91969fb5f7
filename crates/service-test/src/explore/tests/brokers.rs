//! Consumers of the SQS stand-in: races, redeliveries, batches and delays.

use serde_json::{Value as Json, json};
use sql_check::Verdict::{Broken, Holds};

use super::Case;
use super::systems::{ADD, COUNTER, CREDITED_ONCE, JOB, add, finish};
use crate::world::driver::scripted::{Process, System};

const QUEUE: &str = "orders";
const NO_FAULTS: &str = "faults = []";

/// A worker that handles each message and then deletes it.
fn consumer(batch: usize, handle: impl AsyncFn(&Process) + Clone + 'static) -> System {
    consumer_of(QUEUE, batch, async move |process, _| handle(process).await)
}

fn consumer_of(
    queue: &'static str,
    batch: usize,
    handle: impl AsyncFn(&Process, &Json) + Clone + 'static,
) -> System {
    System::default().command("worker", async move |process: Process| {
        loop {
            let poll = json!({ "QueueUrl": queue, "MaxNumberOfMessages": batch });
            let response = process.sqs("ReceiveMessage", poll).await;
            for message in response["Messages"].as_array().into_iter().flatten() {
                handle(&process, message).await;
                let receipt = json!({ "QueueUrl": queue, "ReceiptHandle": message["ReceiptHandle"] });
                process.sqs("DeleteMessage", receipt).await;
            }
        }
    })
}

/// Adds a route that publishes one message.
fn with_producer(system: System, delay_seconds: u64) -> System {
    system.route("/", async move |process: Process| {
        let message = json!({ "QueueUrl": QUEUE, "MessageBody": "paid", "DelaySeconds": delay_seconds });
        process.sqs("SendMessage", message).await;
        202
    })
}

#[test]
fn copies_of_a_consumer_race_and_a_single_one_does_not() {
    let counting = |copies, batch, is_fixed| {
        let system = with_producer(consumer(batch, async move |process| add(process, is_fixed).await), 0);
        Case::new(COUNTER, "select n = 2 from counter", system).key(NO_FAULTS).clients(2).workers(copies)
    };
    counting(2, 1, false).assert(Broken);
    let twice = with_producer(consumer(1, async |process| _ = process.sql(ADD).await), 0);
    let second_job =
        Case::new(COUNTER, "select n = 1 from counter", twice).key(NO_FAULTS).clients(2).workers(1);
    assert_eq!(second_job.assert(Broken).attempts, 1);
    counting(2, 1, true).assert(Holds);
    let (singly, in_batches) = (counting(1, 1, false).assert(Holds), counting(1, 10, false).assert(Holds));
    assert!(in_batches.runs > singly.runs);
}

#[test]
fn a_message_comes_again_after_a_crash_or_its_visibility_timeout() {
    let crediting = |is_fixed| {
        let system = with_producer(consumer(1, async move |process| finish(process, is_fixed).await), 0);
        Case::new(JOB, CREDITED_ONCE, system).clients(1).workers(2)
    };
    crediting(false).key(NO_FAULTS).assert(Holds);
    for fault in ["crash", "expire"] {
        assert_eq!(crediting(false).fault(fault).assert(Broken).attempts, 2);
        crediting(true).fault(fault).assert(Holds);
    }
}

#[test]
fn time_passes_for_a_delayed_message() {
    for seconds in [3, 600] {
        let system = with_producer(consumer(1, async |process| _ = process.sql(ADD).await), seconds);
        let counting = Case::new(COUNTER, "select n = 2 from counter", system).key(NO_FAULTS);
        counting.clients(2).workers(1).assert(Holds);
    }
}

#[test]
fn a_consumer_crashes_unless_the_file_names_its_faults() {
    let crediting = |is_fixed| {
        let system = with_producer(consumer(1, async move |process| finish(process, is_fixed).await), 0);
        Case::new(JOB, CREDITED_ONCE, system).clients(1).workers(2)
    };
    let broken = crediting(false).assert(Broken);
    assert_eq!(broken.attempts, 2);
    assert!(broken.notes.contains("add faults = []"), "{}", broken.notes);
    crediting(true).assert(Holds);
    crediting(false).fault("lost-call").assert(Holds);
}

#[test]
fn a_system_that_only_publishes_gets_no_fault() {
    let system = System::default().route("/", async |process: Process| {
        process.sql(ADD).await;
        process.sqs("SendMessage", json!({ "QueueUrl": QUEUE, "MessageBody": "paid" })).await;
        202
    });
    Case::new(COUNTER, "select n = 2 from counter", system).clients(2).assert(Holds);
}

/// One `[[message]]` with these further `keys`. Its consumer skips it if the digits of its `id_field` are known.
fn credit_once_by(id_field: &'static str, queue: &'static str, keys: &str) -> Case {
    let system = consumer_of(queue, 1, async move |process, message| {
        let digits = message[id_field].as_str().unwrap().rsplit('-').next().unwrap();
        let id: u64 = digits.parse().unwrap();
        process.sql(&format!("update job set owner = {id}, credits = credits + 1 where owner <> {id}")).await;
    });
    let mut case = Case::new(JOB, CREDITED_ONCE, system).workers(2);
    case.tables +=
        &format!("env = {{ SQS = '{{{{sqs_url}}}}' }}\n[[message]]\nqueue = '{queue}'\nbody = '7'\n{keys}");
    case
}

#[test]
fn the_sender_of_a_message_may_crash_and_publish_it_again() {
    let broken = credit_once_by("MessageId", QUEUE, "").fault("crash").assert(Broken);
    let crash = "payer-1: crash: the sender of \"message1\" restarts, and publishes it again";
    assert_eq!(broken.counterexample[0], crash);
    assert!(broken.notes.contains("add deliveries = 1"), "{}", broken.notes);
    credit_once_by("Body", QUEUE, "").fault("crash").assert(Holds);
}

#[test]
fn no_copy_comes_without_a_crash_or_after_a_promise_or_in_a_fifo_queue() {
    credit_once_by("MessageId", QUEUE, "").fault("expire").assert(Holds);
    credit_once_by("MessageId", QUEUE, "deliveries = 1").fault("crash").assert(Holds);
    credit_once_by("MessageId", "orders.fifo", "key = 'a'").fault("crash").assert(Holds);
}
