//! Adds a partition while an order's "paid" waits in the old one. The key moves, so "shipped" overtakes it.

use std::sync::Arc;
use std::time::Duration;

use model::shop::{PARTITIONS_MAX, StepKind, TraceStep};
use tokio::time::{Instant, sleep};

use super::press::Press;
use super::{Strike, Turn};
use crate::faults::breakpoints::{Breakpoints, Point};
use crate::faults::network::{ShopNetwork, partition_of};
use crate::faults::wiring::Wiring;
use crate::observe::observer::Observer;
use crate::state::error::ShopError;
use crate::state::health::Health;
use crate::state::journal::Journal;
use crate::state::marks::Mark;
use crate::state::progress::Progress;
use crate::state::schema::{LAST_VERSION, order_name};
use crate::state::shared::Shared;
use crate::traffic::storefront::PlannedOrder;

/// How long the trigger waits for an event to be published, or to be handled.
const EVENT_WAIT_MAX: Duration = Duration::from_secs(30);
const EVENT_LOOK_EVERY: Duration = Duration::from_millis(10);
/// A trace shows a key's hash as its partition among this many.
const HASH_SCALE: u64 = 100;
/// The version of the event "paid".
const PAID: u8 = 2;

pub(super) fn strike(turn: Turn, key_move: KeyMove) -> Result<Strike, ShopError> {
    key_move.check()?;
    Ok(Strike::new("Partition added: keys move", |press| async move {
        let _alone = turn.lock().await;
        press.check_settings()?;
        key_move.check()?;
        // The partition is added before a consumer is held back, because Kafka's rebalance needs all consumers.
        let added = key_move.network.topic.add_partition().await;
        let partitions = added.map_err(|error| ShopError::Unavailable(error.into_sentence()))?;
        let moved = key_move.run(&press, partitions).await;
        // The publishers use the new partition even if the order has failed.
        key_move.network.set_partitions(partitions);
        moved
    }))
}

/// Moves an order's key to a new partition.
pub(super) struct KeyMove {
    network: Arc<ShopNetwork>,
    health: Arc<Health>,
    progress: Arc<Progress>,
    breakpoints: Arc<Breakpoints>,
    journal: Arc<Journal>,
    observer: Arc<Observer>,
}

impl KeyMove {
    pub(super) fn new(wiring: &Wiring) -> Self {
        let Wiring { shared, network, breakpoints, observer, .. } = wiring.clone();
        let Shared { health, progress, journal, .. } = shared;
        Self { network, health, progress, breakpoints, journal, observer }
    }

    fn check(&self) -> Result<(), ShopError> {
        let topic = &self.network.topic;
        if !topic.abilities().adds_partitions {
            return Err(ShopError::NotNow(format!(
                "{} cannot add a partition; choose another engine.broker.",
                topic.version()
            )));
        }
        if topic.partitions() >= PARTITIONS_MAX {
            return Err(ShopError::NotNow(format!(
                "The topic has {PARTITIONS_MAX} partitions, the most that it may; reset the shop first."
            )));
        }
        self.health.check_links()
    }

    /// Places an order whose key moves to the new partition, which is the last of `partitions`. The publishers learn of
    /// that partition between "paid" and "shipped".
    async fn run(&self, press: &Press, partitions: u64) -> Result<(), ShopError> {
        let request = press.request(None).await?;
        let to = partitions - 1;
        let old_partition = |id| partition_of(&order_name(id), partitions - 1);
        // The partitions go to the consumers in turn, so two neighbours never have the same one.
        let changes_consumer =
            |id| partition_of(&order_name(id), partitions) == to && old_partition(id) + 1 == to;
        let id = self.progress.begin_where(None, changes_consumer);

        // The old consumer stops after "placed", so "paid" waits in the old partition.
        let old_consumer = self.breakpoints.set(id, Point::AfterAck(1));
        let shipping = self.breakpoints.set(id, Point::BeforeVersion(LAST_VERSION));
        press.storefront.order(&PlannedOrder { id: Some(id), ..request }).await?;
        self.until(|| old_consumer.is_reached() && self.is_paid_published(id)).await?;

        self.network.set_partitions(partitions);
        let hash = partition_of(&order_name(id), HASH_SCALE);
        self.journal.mark(id, Mark::KeyMoved { from: old_partition(id), to, hash }).await;
        drop(shipping);
        self.until(|| self.progress.handled(id) == LAST_VERSION).await
    }

    /// Whether the broker has "paid", and the order's trace shows it.
    fn is_paid_published(&self, order: u64) -> bool {
        let is_publish = |step: &TraceStep| step.kind == StepKind::Published && step.version == Some(PAID);
        self.progress.has_reached(order, PAID.into())
            && self.observer.tracer().trace(order).is_none_or(|trace| trace.steps.iter().any(is_publish))
    }

    /// Waits for a fact, and gives up in an outage.
    async fn until(&self, holds: impl Fn() -> bool) -> Result<(), ShopError> {
        let began = Instant::now();
        while !holds() {
            if self.health.check_links().is_err() || began.elapsed() > EVENT_WAIT_MAX {
                return Err(ShopError::Unavailable(
                    "The partition was added, but an outage or a backlog held up the order's events.".into(),
                ));
            }
            sleep(EVENT_LOOK_EVERY).await;
        }
        Ok(())
    }
}
