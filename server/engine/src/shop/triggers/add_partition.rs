//! Adds a partition while an order's "paid" waits in the old one. The key moves, so "shipped" overtakes it.

use std::sync::Arc;
use std::time::Duration;

use lab::shop::{Action, PARTITIONS_MAX, StepKind, TraceStep};
use tokio::time::{Instant, sleep};

use super::{Strike, Trigger, check_settings};
use crate::shop::breakpoints::Point;
use crate::shop::marks::Mark;
use crate::shop::network::partition_of;
use crate::shop::orders::Request;
use crate::shop::schema::{LAST_VERSION, order_name};
use crate::shop::state::Shop;
use crate::shop::{PARTITIONS, SystemError};

/// How long the trigger waits for an event to be published, or to be handled.
const EVENT_WAIT_MAX: Duration = Duration::from_secs(30);
const EVENT_LOOK_EVERY: Duration = Duration::from_millis(10);
const PAID: u8 = 2;

pub struct AddPartition;

impl Trigger for AddPartition {
    fn announcement(&self) -> String {
        "Partition added: keys move".into()
    }

    fn check(&self, shop: &Shop) -> Result<(), SystemError> {
        let topic = &shop.network.topic;
        if !topic.abilities().adds_partitions {
            return Err(SystemError::NotNow(format!(
                "{} cannot add a partition; choose another engine.broker.",
                topic.version()
            )));
        }
        if topic.partitions() >= PARTITIONS_MAX {
            return Err(SystemError::NotNow(format!(
                "The topic has {PARTITIONS_MAX} partitions, the most that it may; reset the shop first."
            )));
        }
        shop.health.check_links()
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(async move {
            let _alone = shop.turns.rebalance.lock().await;
            check_settings(shop, &Action::AddPartition {})?;
            self.check(shop)?;
            // Before a consumer is held back, because Kafka's rebalance needs them all.
            let added = shop.network.topic.add_partition().await;
            let partitions = added.map_err(|error| SystemError::Unavailable(error.into_sentence()))?;
            let moved = move_key(shop, number, partitions).await;
            // The publishers use the new partition even if the order has failed.
            shop.network.set_partitions(partitions);
            moved
        })
    }
}

/// Places an order whose key moves to the last of `partitions`, and tells the publishers of that one between two events.
async fn move_key(shop: &Arc<Shop>, number: u64, partitions: u64) -> Result<(), SystemError> {
    let (request, to) = (shop.own_request().await?, partitions - 1);
    let old_partition = |id| partition_of(&order_name(id), partitions - 1);
    let changes_consumer = |id| {
        partition_of(&order_name(id), partitions) == to && old_partition(id) % PARTITIONS != to % PARTITIONS
    };
    let id = shop.progress.begin_where(None, changes_consumer);
    let old_consumer = shop.breakpoints.set(id, Point::AfterAck(1));
    let shipping = shop.breakpoints.set(id, Point::BeforeVersion(LAST_VERSION));
    shop.order(&Request { id: Some(id), action: Some(number), ..request }).await?;
    until(shop, || old_consumer.is_reached() && is_paid_published(shop, id)).await?;
    shop.network.set_partitions(partitions);
    Mark::KeyMoved { from: old_partition(id), to }.record(shop, id).await;
    drop(shipping);
    until(shop, || shop.progress.handled(id) == LAST_VERSION).await
}

/// Whether the broker has "paid", and the order's trace shows it.
fn is_paid_published(shop: &Shop, order: u64) -> bool {
    let is_publish = |step: &TraceStep| step.kind == StepKind::Published && step.version == Some(PAID);
    shop.progress.has_reached(order, PAID.into())
        && shop.current_tracer().trace(order).is_none_or(|trace| trace.steps.iter().any(is_publish))
}

/// Waits for a fact, and gives up in an outage.
async fn until(shop: &Shop, holds: impl Fn() -> bool) -> Result<(), SystemError> {
    let began = Instant::now();
    while !holds() {
        if shop.health.check_links().is_err() || began.elapsed() > EVENT_WAIT_MAX {
            return Err(SystemError::Unavailable(
                "The partition was added, but an outage or a backlog held up the order's events.".into(),
            ));
        }
        sleep(EVENT_LOOK_EVERY).await;
    }
    Ok(())
}
