//! Tests publishes that fail although the broker stores them, as after a freeze.

use futures::FutureExt;
use tokio::sync::{Semaphore, mpsc};

use super::*;
use crate::state::schema::event;
use lab_runner::backends::broker::standing::MemoryTopic;

/// Stores every message, and confirms none.
struct Unconfirming {
    topic: MemoryTopic,
    /// Gets a permit with each ack.
    consumed: Semaphore,
}

type Done<'a> = BoxFuture<'a, Result<(), BackendError>>;

impl Topic for Unconfirming {
    fn version(&self) -> String {
        self.topic.version()
    }

    fn append<'a>(
        &'a self,
        message: &'a Message,
        partition: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, BackendError>> {
        Box::pin(async move {
            self.topic.append(message, partition).await?;
            Err(BackendError::Lost("timed out".into()))
        })
    }

    fn set_consumers(&self, consumers: u64) {
        self.topic.set_consumers(consumers);
    }

    fn is_ready(&self, consumer: u64) -> bool {
        self.topic.is_ready(consumer)
    }

    fn take(&self, consumer: u64) -> Option<Delivery> {
        self.topic.take(consumer)
    }

    fn ack(&self, place: MessagePosition) -> Done<'_> {
        self.consumed.add_permits(1);
        self.topic.ack(place)
    }

    fn nack(&self, place: MessagePosition, delay: Duration) -> Done<'_> {
        self.topic.nack(place, delay)
    }

    fn abandon(&self, place: MessagePosition) {
        self.topic.abandon(place);
    }

    fn share(&self, is_shared: bool) -> Done<'_> {
        self.topic.share(is_shared)
    }

    fn lag(&self) -> BoxFuture<'_, Result<Vec<u64>, BackendError>> {
        self.topic.lag()
    }

    fn wait_until_consumed(&self) -> Done<'_> {
        Box::pin(async move {
            self.consumed.acquire().await.map(drop).map_err(|error| BackendError::Lost(error.to_string()))
        })
    }

    fn tear_down(&self) -> Done<'_> {
        self.topic.tear_down()
    }
}

#[tokio::test]
async fn an_unconfirmed_event_is_neither_lost_nor_slow() {
    let arrivals = Arc::new(Notify::new());
    let progress = Arc::<Progress>::default();
    let topic =
        Arc::new(Unconfirming { topic: MemoryTopic::new(1, arrivals.clone()), consumed: Semaphore::new(0) });
    let (entries, _journal) = mpsc::channel(1);
    let switches = Arc::new(Switches::new(model::shop::Protections::ON, Traffic::DEFAULT));
    let network = Arc::new(ShopNetwork::new(
        topic,
        arrivals,
        progress.clone(),
        switches,
        Recorder::open_ended(entries),
    ));
    let mut resolving = pin!(network.clone().resolve_doubts());
    let id = progress.begin(None);
    progress.end_placing(id, true);
    assert!(network.append(&event(id, 1, "placed"), 0).await.is_err());
    progress.finish(id);
    assert!((&mut resolving).now_or_never().is_none());
    assert_eq!(progress.settling(false, 1), [], "the audit must not judge the order yet");

    let delivery = network.next(0).await.expect("the stored event");
    assert_eq!(delivery.seq, UNKNOWN_SEQ, "the context must not wait for the entry of its publish");
    network.ack(&[delivery]).await.expect("an ack");
    assert!(resolving.now_or_never().is_none());
    assert_eq!(progress.settling(false, 1)[0].1.reached, [true, false, false]);
}
