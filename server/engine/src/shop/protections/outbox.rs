//! The transactional outbox: an event commits with its order, and a relay publishes the rows in order.
//!
//! The relay has a speed limit, so that a backlog drains visibly.

use std::sync::Arc;
use std::time::Duration;

use lab::event::{Event, Message};
use lab::shop::{Process, Traffic};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::bench::{Bench, Halt, Sent, event_of};
use crate::shop::schema::{LAST_VERSION, order_of};
use crate::shop::workers::recover;
use crate::shop::{Audit, Feed, Health, Progress, Results, Switches, TargetedFault, Wiring};

/// The automatic limit is this many times the event rate. A backlog of 10 s then drains in 5 s.
const SPEED_FACTOR: u64 = 3;
/// The automatic limit is never lower, in events a second.
const SPEED_MIN: u64 = 100;
/// The most rows read and marked at once.
const BATCH_MAX: u64 = 50;
/// Under a limit, the relay sends this many batches a second, so that the backlog falls smoothly.
const BATCHES_PER_S: u64 = 20;
/// How often the relay looks when no commit wakes it, and how often it tries a broker that is down.
const POLL_EVERY: Duration = Duration::from_millis(250);

/// The relay's limit in events a second; 0 for none.
pub fn relay_limit(traffic: Traffic, measured_orders_per_s: u64) -> u64 {
    let events_per_s = traffic.orders_per_s.max(measured_orders_per_s) * LAST_VERSION;
    traffic.relay_limit_per_s.unwrap_or((SPEED_FACTOR * events_per_s).max(SPEED_MIN))
}

/// The outbox of one shop, with its relay.
pub struct Outbox {
    /// Wakes the relay.
    written: Notify,
    audit: Arc<Audit>,
    switches: Arc<Switches>,
    progress: Arc<Progress>,
    health: Arc<Health>,
    results: Arc<Results>,
    feed: Arc<Feed>,
}

impl Outbox {
    pub fn new(wiring: &Wiring, audit: Arc<Audit>) -> Self {
        let Wiring { switches, progress, health, results, feed, .. } = wiring.clone();
        Self { written: Notify::new(), audit, switches, progress, health, results, feed }
    }

    /// Puts an event into the outbox, inside the order's transaction.
    pub async fn write(&self, bench: &mut Bench, order: u64, event: &Message) -> Result<(), Halt> {
        self.progress.queued(order, event.version, self.feed.now_ms());
        bench.put_into_outbox(event).await
    }

    pub fn wake_relay(&self) {
        self.written.notify_one();
    }

    pub async fn relay(self: Arc<Self>, mut bench: Bench) {
        loop {
            if let Err(halt) = self.relay_batch(&mut bench).await {
                recover(&mut bench, &halt).await;
            }
        }
    }

    async fn relay_batch(&self, bench: &mut Bench) -> Result<(), Halt> {
        let (limit, began) =
            (relay_limit(self.switches.traffic(), self.audit.findings().orders_per_s), Instant::now());
        let size = if limit == 0 { BATCH_MAX } else { (limit / BATCHES_PER_S).clamp(1, BATCH_MAX) };
        let rows = bench.unsent(size).await?;
        if rows.is_empty() {
            let _ = timeout(POLL_EVERY, self.written.notified()).await;
            return Ok(());
        }
        for (index, event) in rows.iter().map(event_of).enumerate() {
            if bench.send(&event).await? != Sent::Taken {
                bench.mark_together().await?;
                sleep(POLL_EVERY).await;
                return Ok(());
            }
            let order = order_of(&event.key).unwrap_or(0);
            if event.version == LAST_VERSION && self.progress.take_fault(order, TargetedFault::CrashRelay) {
                // The events before it in the batch are unmarked too, and will be published again.
                let unmarked = rows[..index].iter().filter_map(|row| order_of(&event_of(row).key));
                self.results.add_beside(order, unmarked);
                bench.crash_before("mark").await?;
                let text =
                    format!("The relay crashed after publishing order {order}, before marking it as sent.");
                self.health.restart(Process::Relay, text).await;
                return bench.record(Event::Restarted).await;
            }
            bench.mark_sent_or_later(&event).await?;
        }
        bench.mark_together().await?;
        if let Some(lasts_us) = (rows.len() as u64 * 1_000_000).checked_div(limit) {
            sleep_until(began + Duration::from_micros(lasts_us)).await;
        }
        Ok(())
    }
}
