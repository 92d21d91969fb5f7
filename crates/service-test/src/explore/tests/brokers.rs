//! Consumers of the SQS stand-in: races, redeliveries, batches and delays.

use serde_json::json;
use sql_check::Verdict::{Broken, Holds};

use super::Case;
use super::systems::{ADD, COUNTER, CREDITED_ONCE, JOB, add, finish};
use crate::world::driver::scripted::{Process, System};

const QUEUE: &str = "orders";

/// A worker that handles each message and then deletes it.
fn consumer(batch: usize, handle: impl AsyncFn(&Process) + Clone + 'static) -> System {
    System::default().command("worker", async move |process: Process| {
        loop {
            let poll = json!({ "QueueUrl": QUEUE, "MaxNumberOfMessages": batch });
            let response = process.sqs("ReceiveMessage", poll).await;
            for message in response["Messages"].as_array().into_iter().flatten() {
                handle(&process).await;
                let receipt = json!({ "QueueUrl": QUEUE, "ReceiptHandle": message["ReceiptHandle"] });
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
        Case::new(COUNTER, "select n = 2 from counter", system).clients(2).workers(copies)
    };
    counting(2, 1, false).assert(Broken);
    let twice = with_producer(consumer(1, async |process| _ = process.sql(ADD).await), 0);
    let second_job = Case::new(COUNTER, "select n = 1 from counter", twice).clients(2).workers(1);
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
    crediting(false).assert(Holds);
    for fault in ["crash", "expire"] {
        assert_eq!(crediting(false).fault(fault).assert(Broken).attempts, 2);
        crediting(true).fault(fault).assert(Holds);
    }
}

#[test]
fn time_passes_for_a_delayed_message() {
    for seconds in [3, 600] {
        let system = with_producer(consumer(1, async |process| _ = process.sql(ADD).await), seconds);
        Case::new(COUNTER, "select n = 2 from counter", system).clients(2).workers(1).assert(Holds);
    }
}
