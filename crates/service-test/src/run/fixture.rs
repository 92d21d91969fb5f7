//! Test helpers that start a run against scripted, in-memory processes.

use serde_json::json;

use super::{Run, Runner, Variation};
use crate::step::ids::ActorId;
pub(super) use crate::world::driver::scripted::{Process, System};
pub(super) use crate::world::fixture::*;

pub(crate) fn with_run(tables: &str, system: System, test: impl AsyncFnOnce(&mut Run<'_>)) {
    with_world(tables, system, async |world| {
        let mut runner = Runner::new(world);
        test(&mut runner.begin(&Variation::default()).await.unwrap()).await;
    });
}

/// Makes the first move that is offered to each of these actors in turn.
pub(super) async fn play(run: &mut Run<'_>, actors: &[ActorId]) {
    for actor in actors {
        let (choices, _) = run.offer().await.unwrap();
        run.take(choices.into_iter().find(|choice| choice.actor() == *actor).unwrap()).await.unwrap();
    }
}

/// A test system in which each request publishes an SQS message that a worker receives and deletes.
pub(crate) fn message_queue() -> System {
    let system = System::default().route("/", async |process: Process| {
        process.sqs("SendMessage", json!({ "QueueUrl": "jobs", "MessageBody": "paid" })).await;
        202
    });
    system.command("worker", async |process: Process| {
        loop {
            let poll = json!({ "QueueUrl": "jobs", "MaxNumberOfMessages": 10 });
            let response = process.sqs("ReceiveMessage", poll).await;
            for message in response["Messages"].as_array().into_iter().flatten() {
                let receipt = json!({ "QueueUrl": "jobs", "ReceiptHandle": message["ReceiptHandle"] });
                process.sqs("DeleteMessage", receipt).await;
            }
        }
    })
}
