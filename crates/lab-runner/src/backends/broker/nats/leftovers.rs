//! Deletes the streams of killed processes, and never those of a process that may be alive.
//!
//! Each process subscribes to `interleave.alive.<id>` and writes its id into the description of its streams. When a
//! request to that subject has no responders, the process is gone. That only holds if the subscription works, so a
//! process first tests its own. If the test fails, it leaves its id out of its streams and deletes no others.

use std::collections::BTreeSet;
use std::time::Duration;

use async_nats::{Client, RequestErrorKind, Subscriber};
use futures::StreamExt;
use futures::future::join_all;
use uuid::Uuid;

use super::permissions::Denials;
use super::{ANSWER_MAX, Nats};
use crate::backends::store::BackendError;

/// How long to wait for "no responders". A live process does not reply, and silence counts as alive.
const ALIVE_MAX: Duration = Duration::from_millis(100);
/// The pause before a process that seems dead is asked again: long enough for it to reconnect.
const ASK_AGAIN: Duration = Duration::from_secs(1);

fn alive_subject(maker: &str) -> String {
    format!("interleave.alive.{maker}")
}

/// Subscribes to this process's liveness subject. `None` if a test message does not arrive there.
pub(super) async fn announce(client: &Client, maker: &str, denials: &Denials) -> Option<Subscriber> {
    let subject = alive_subject(maker);
    let mut subscriber = client.subscribe(subject.clone()).await.ok()?;
    client.publish(subject.clone(), Vec::new().into()).await.ok()?;
    let works = tokio::select! {
        message = subscriber.next() => message.is_some(),
        () = denials.wait_for(&subject) => false,
        () = tokio::time::sleep(ANSWER_MAX) => false,
    };
    works.then_some(subscriber)
}

impl Nats {
    pub(super) async fn remove_leftovers(&self) -> Result<(), BackendError> {
        let streams = self.streams().await?;
        if self.liveness.is_none() {
            tracing::warn!(
                "The NATS user may not publish and subscribe to interleave.alive.*, so streams of killed runs are not deleted."
            );
            return Ok(());
        }
        // A description without a process id was written by someone else, and no process would answer for it.
        let makers = streams.iter().map(|(_, maker)| maker.as_str()).filter(|id| Uuid::try_parse(id).is_ok());
        let suspects = self.without_responders(makers.collect()).await;
        if suspects.is_empty() {
            return Ok(());
        }
        tokio::time::sleep(ASK_AGAIN).await;
        let dead = self.without_responders(suspects).await;
        for (name, _) in streams.iter().filter(|(_, maker)| dead.contains(maker.as_str())) {
            self.remove(name).await?;
        }
        Ok(())
    }

    async fn without_responders<'a>(&self, makers: BTreeSet<&'a str>) -> BTreeSet<&'a str> {
        let client = self.client();
        let mut requests = Vec::new();
        for maker in &makers {
            let request = client.request(alive_subject(maker), Vec::new().into());
            requests.push(tokio::time::timeout(ALIVE_MAX, request));
        }
        let answers = join_all(requests).await;
        let mut absent = BTreeSet::new();
        for (maker, answer) in makers.into_iter().zip(answers) {
            if matches!(answer, Ok(Err(error)) if error.kind() == RequestErrorKind::NoResponders) {
                absent.insert(maker);
            }
        }
        absent
    }
}
