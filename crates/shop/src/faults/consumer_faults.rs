//! Strikes the consumers at their points: holds one at a breakpoint, stalls it, or crashes it before its ack.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use lab_runner::backends::broker::Broker;
use lab_runner::context::{ActorContext, Delivery};
use model::journal::event::Event;
use model::shop::{NoticeKind, Process};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use crate::faults::breakpoints::{Breakpoints, Point};
use crate::faults::network::ShopNetwork;
use crate::faults::wiring::Wiring;
use crate::observe::results::Results;
use crate::services::connections::recover;
use crate::services::points::{ConsumerPoints, Fate};
use crate::state::feed::Feed;
use crate::state::health::Health;
use crate::state::progress::{Progress, TargetedFault};
use crate::state::schema::{LAST_VERSION, order_of_event};
use crate::state::shared::Shared;
use crate::state::switches::Switches;

/// How long a slow consumer stalls.
const STALL: Duration = Duration::from_secs(2);
/// A consumer that stalls for a rebalance goes on after this, even if no other has handled its event.
const TAKEOVER_WAIT_MAX: Duration = Duration::from_mins(1);
const TAKEOVER_LOOK_EVERY: Duration = Duration::from_millis(50);

/// What happens to one shop's consumers.
pub(crate) struct ConsumerFaults {
    /// The consumers that have lost their partitions in a rebalance. Each rejoins when it is done with its delivery.
    ousted: Mutex<BTreeSet<u64>>,
    network: Arc<ShopNetwork>,
    breakpoints: Arc<Breakpoints>,
    results: Arc<Results>,
    switches: Arc<Switches>,
    progress: Arc<Progress>,
    health: Arc<Health>,
    feed: Arc<Feed>,
}

impl ConsumerFaults {
    pub(crate) fn new(wiring: &Wiring) -> Self {
        let Wiring { shared, network, breakpoints, results, .. } = wiring.clone();
        let Shared { switches, progress, health, feed, .. } = shared;
        Self { ousted: Mutex::default(), network, breakpoints, results, switches, progress, health, feed }
    }

    /// Stalls a consumer for long enough that the others can overtake it.
    async fn slow_down(&self, ctx: &mut ActorContext, consumer: u64, order: u64) {
        let text =
            format!("Consumer {} stalls for {} s with order {order} in hand.", consumer + 1, STALL.as_secs());
        self.health.stall(consumer, "slow-consumer", text, ctx.pause(STALL)).await;
    }

    /// Stalls a consumer until the broker has given its event to another one. It then goes on as if the event were
    /// still its own.
    async fn oust(&self, ctx: &mut ActorContext, consumer: u64, delivery: &Delivery) {
        let order = order_of_event(&delivery.message);
        self.ousted.lock().insert(consumer);
        self.network.topic.stall(consumer, delivery);
        let text =
            format!("Consumer {} stalls with order {order} in hand, and is about to lose it.", consumer + 1);
        self.health.stall(consumer, "rebalance", text, ctx.pause_until(self.until_taken_over(order))).await;
    }

    /// Returns when another consumer has handled an order's last event or has given up on it, or when none can do so.
    async fn until_taken_over(&self, order: u64) {
        let deadline = Instant::now() + TAKEOVER_WAIT_MAX;
        while Instant::now() < deadline && self.switches.traffic().consumers > 1 {
            if self.progress.handled(order) >= LAST_VERSION {
                return;
            }
            // In an outage of the carrier, the other consumer makes a dead letter of the event. The stalled one then
            // waits for the carrier, because it no longer has the right to reject the event.
            if self.progress.is_parked(order) && !self.health.is_carrier_down() {
                return;
            }
            sleep(TAKEOVER_LOOK_EVERY).await;
        }
    }

    /// Crashes a consumer, and returns when it has restarted. The broker then delivers its event again.
    async fn crash(&self, ctx: &mut ActorContext, consumer: u64, delivery: &Delivery) {
        if let Err(halt) = ctx.crash_before("ack").await {
            recover(ctx, &halt).await;
        }
        self.network.lose(delivery);
        let order = order_of_event(&delivery.message);
        let text = format!("Consumer {} crashed after shipping order {order}, before its ack.", consumer + 1);
        self.health.restart(Process::Consumer, text).await;
        let _ = ctx.record(Event::Restarted).await;
    }
}

#[async_trait]
impl ConsumerPoints for ConsumerFaults {
    async fn before_handling(&self, ctx: &mut ActorContext, consumer: u64, delivery: &Delivery) {
        let order = order_of_event(&delivery.message);
        let version = delivery.message.version;
        self.breakpoints.pass(order, Point::BeforeHandling(version)).await;
        if version == LAST_VERSION - 1 && self.progress.take_fault(order, TargetedFault::Stall) {
            self.slow_down(ctx, consumer, order).await;
        }
        if version == LAST_VERSION && self.progress.take_fault(order, TargetedFault::Rebalance) {
            self.oust(ctx, consumer, delivery).await;
        }
    }

    fn on_refused_shipment(&self, order: u64) {
        self.results.add_to_carrier_outage(order);
    }

    async fn before_ack(&self, ctx: &mut ActorContext, consumer: u64, delivery: &Delivery) -> Fate {
        let order = order_of_event(&delivery.message);
        if delivery.message.version == LAST_VERSION
            && self.progress.take_fault(order, TargetedFault::CrashConsumer)
        {
            self.crash(ctx, consumer, delivery).await;
            return Fate::Interrupted;
        }
        if self.network.repeat(delivery).await { Fate::Interrupted } else { Fate::GoesOn }
    }

    fn on_refused_ack(&self, sentence: &str) {
        self.feed.notice(NoticeKind::Fault, "ack-refused", sentence.to_owned());
    }

    async fn after_delivery(&self, consumer: u64, delivery: &Delivery) {
        let was_ousted = self.ousted.lock().remove(&consumer);
        if was_ousted {
            self.network.topic.rejoin(consumer);
        }
        let event = &delivery.message;
        self.breakpoints.pass(order_of_event(event), Point::AfterAck(event.version)).await;
    }

    fn after_flush(&self, order: u64) {
        self.results.read_again(order);
    }
}
