//! The transactional outbox: an event commits with its order, and a relay publishes each key's rows in order.
//!
//! Different keys go side by side, and a row is marked only once the broker has confirmed it. The relay has a speed
//! limit, so that a backlog drains visibly. Each commit wakes it, or else it polls, and takes one batch each time.

mod batch;

use std::sync::Arc;
use std::time::Duration;

use model::journal::event::{Event, Message};
use model::shop::{Process, Traffic};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};

use self::batch::Batch;
use crate::faults::network::ShopNetwork;
use crate::faults::wiring::Wiring;
use crate::observe::audit::Audit;
use crate::observe::observer::Journal;
use crate::observe::results::Results;
use crate::services::connections::{IDLE_POLL_EVERY, recover};
use crate::state::feed::Feed;
use crate::state::health::Health;
use crate::state::progress::{Progress, TargetedFault};
use crate::state::schema::{LAST_VERSION, order_of};
use crate::state::switches::Switches;
use lab_runner::context::{ActorContext, Halt, event_of};

/// The automatic limit is this many times the event rate. A backlog of 10 s then drains in 5 s.
const SPEED_FACTOR: u64 = 3;
/// The automatic limit is never lower, in events a second.
const SPEED_MIN: u64 = 100;
/// The most rows read and marked at once, unless `relay_batch` is set.
const BATCH_MAX: u64 = 50;
/// The same for a relay that polls, which takes what its speed limit allows between two polls.
const POLLED_BATCH_MAX: u64 = 500;
/// Under a limit, the relay sends this many batches a second, so that the backlog falls smoothly.
const BATCHES_PER_S: u64 = 20;
/// How often the relay looks when no commit wakes it, and how often it tries a broker that is down.
const POLL_EVERY: Duration = Duration::from_millis(250);

/// The relay's limit in events a second; 0 for none.
pub(crate) fn relay_limit(traffic: Traffic, measured_orders_per_s: u64) -> u64 {
    let events_per_s = traffic.orders_per_s.max(measured_orders_per_s) * LAST_VERSION;
    traffic.relay_limit_per_s.unwrap_or((SPEED_FACTOR * events_per_s).max(SPEED_MIN))
}

/// The outbox of one shop, with its relay.
pub(crate) struct Outbox {
    /// Wakes the relay.
    written: Notify,
    audit: Arc<Audit>,
    network: Arc<ShopNetwork>,
    journal: Arc<Journal>,
    switches: Arc<Switches>,
    progress: Arc<Progress>,
    health: Arc<Health>,
    results: Arc<Results>,
    feed: Arc<Feed>,
}

impl Outbox {
    pub(crate) fn new(wiring: &Wiring, audit: Arc<Audit>) -> Self {
        let Wiring { network, journal, switches, progress, health, results, feed, .. } = wiring.clone();
        Self { written: Notify::new(), audit, network, journal, switches, progress, health, results, feed }
    }

    /// Puts an event into the outbox, inside the order's transaction.
    pub(crate) async fn write(
        &self,
        ctx: &mut ActorContext,
        order: u64,
        event: &Message,
    ) -> Result<(), Halt> {
        self.progress.queued(order, event.version, self.feed.now_ms());
        ctx.put_into_outbox(event).await
    }

    pub(crate) fn wake_relay(&self) {
        self.written.notify_one();
    }

    pub(crate) async fn relay(self: Arc<Self>, mut ctx: ActorContext) {
        loop {
            if let Err(halt) = self.relay_batch(&mut ctx).await {
                self.health.note_failed_write(&halt);
                recover(&mut ctx, &halt).await;
            }
        }
    }

    async fn relay_batch(&self, ctx: &mut ActorContext) -> Result<(), Halt> {
        let (size, began) = (self.batch_size(), Instant::now());
        if self.switches.traffic().relay_poll_ms.is_some() || !self.progress.is_settled() {
            self.journal.count(|counters| counters.relay_queries += 1);
        }
        let events: Vec<Message> = ctx.unsent(size).await?.iter().map(event_of).collect();
        let confirmed = self.publish(ctx, &events).await?;
        let struck = confirmed.iter().find(|event| self.takes_crash(event));
        if let Some(struck) = struck {
            return self.crash(ctx, struck, &confirmed).await;
        }
        for event in &confirmed {
            ctx.mark_sent_or_later(event).await?;
        }
        ctx.mark_together().await?;
        if confirmed.len() < events.len() {
            sleep(POLL_EVERY).await;
            return Ok(());
        }
        self.rest(began, events.len() as u64, size).await;
        Ok(())
    }

    fn limit(&self, traffic: &Traffic) -> u64 {
        relay_limit(*traffic, self.audit.findings().orders_per_s)
    }

    /// The most rows of the next batch.
    fn batch_size(&self) -> u64 {
        let traffic = self.switches.traffic();
        traffic.relay_batch.unwrap_or_else(|| match (self.limit(&traffic), traffic.relay_poll_ms) {
            (0, None) => BATCH_MAX,
            (limit, None) => (limit / BATCHES_PER_S).clamp(1, BATCH_MAX),
            (0, Some(_)) => POLLED_BATCH_MAX,
            (limit, Some(poll_ms)) => (limit * poll_ms).div_ceil(1_000).min(POLLED_BATCH_MAX),
        })
    }

    /// Waits after a batch: for the speed limit, and then for the next poll or the next commit.
    async fn rest(&self, began: Instant, sent: u64, size: u64) {
        let next_batch = |traffic: &Traffic| {
            let paced_us = (sent * 1_000_000).checked_div(self.limit(traffic)).unwrap_or(0);
            began + Duration::from_micros(paced_us.max(traffic.relay_poll_ms.unwrap_or(0) * 1_000))
        };
        self.switches.sleep_until(next_batch).await;
        if sent < size && self.switches.traffic().relay_poll_ms.is_none() {
            let wait = if self.progress.is_settled() { IDLE_POLL_EVERY } else { POLL_EVERY };
            let _ = timeout(wait, self.written.notified()).await;
        }
    }

    /// Publishes a batch, and returns the events that the broker has confirmed.
    async fn publish<'a>(
        &self,
        ctx: &mut ActorContext,
        events: &'a [Message],
    ) -> Result<Vec<&'a Message>, Halt> {
        // One event is enough to try a broker that is down.
        let tried = if self.network.is_down() { events.len().min(1) } else { events.len() };
        let (mut batch, mut all_confirmed) = (Batch::new(&events[..tried]), Vec::new());
        while let Some(wave) = batch.next_wave() {
            let confirmed = ctx.publish_together(&wave).await?;
            batch.stop_failed_keys(&wave, &confirmed);
            all_confirmed.extend(confirmed);
        }
        Ok(all_confirmed)
    }

    /// Whether a trigger has aimed a crash at this event. Only the first call says so.
    fn takes_crash(&self, event: &Message) -> bool {
        let take = |order| self.progress.take_fault(order, TargetedFault::CrashRelay);
        event.version == LAST_VERSION && order_of(&event.key).is_some_and(take)
    }

    /// Crashes the relay before it marks a batch. All its events will be published again.
    async fn crash(
        &self,
        ctx: &mut ActorContext,
        struck: &Message,
        unmarked: &[&Message],
    ) -> Result<(), Halt> {
        let order = order_of(&struck.key).unwrap_or(0);
        self.results.add_beside(order, unmarked.iter().filter_map(|event| order_of(&event.key)));
        ctx.work_on(struck.id.clone());
        ctx.crash_before("mark").await?;
        let text = format!("The relay crashed after publishing order {order}, before marking it as sent.");
        self.health.restart(Process::Relay, text).await;
        ctx.record(Event::Restarted).await
    }
}
