//! Decides how many rows the relay takes at once, and when.
//!
//! Each commit wakes the relay, unless it is set to poll. It also has a speed limit, so that a backlog drains slowly
//! enough to be seen.

use std::sync::Arc;
use std::time::Duration;

use model::shop::Traffic;
use tokio::time::{Instant, sleep, timeout};

use crate::services::connections::IDLE_POLL_EVERY;
use crate::services::protections::outbox::Outbox;
use crate::state::progress::Progress;
use crate::state::schema::LAST_VERSION;
use crate::state::switches::Switches;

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
    if let Some(limit) = traffic.relay_limit_per_s {
        return limit;
    }
    let events_per_s = traffic.orders_per_s.max(measured_orders_per_s) * LAST_VERSION;
    (SPEED_FACTOR * events_per_s).max(SPEED_MIN)
}

/// The pace of one shop's relay.
pub(crate) struct Pace {
    pub outbox: Arc<Outbox>,
    pub switches: Arc<Switches>,
    pub progress: Arc<Progress>,
    pub measured_orders_per_s: Box<dyn Fn() -> u64 + Send + Sync>,
}

impl Pace {
    fn limit(&self, traffic: &Traffic) -> u64 {
        relay_limit(*traffic, (self.measured_orders_per_s)())
    }

    /// The most rows of the next batch.
    pub(super) fn batch_size(&self) -> u64 {
        let traffic = self.switches.traffic();
        if let Some(size) = traffic.relay_batch {
            return size;
        }
        match (self.limit(&traffic), traffic.relay_poll_ms) {
            (0, None) => BATCH_MAX,
            (limit, None) => (limit / BATCHES_PER_S).clamp(1, BATCH_MAX),
            (0, Some(_)) => POLLED_BATCH_MAX,
            (limit, Some(poll_ms)) => (limit * poll_ms).div_ceil(1_000).min(POLLED_BATCH_MAX),
        }
    }

    /// Waits after a publish has failed.
    pub(super) async fn wait_for_broker(&self) {
        sleep(POLL_EVERY).await;
    }

    /// Waits after a batch that had `sent` of at most `size` rows: for the speed limit, and then for the next poll or
    /// the next commit.
    pub(super) async fn wait_for_next_batch(&self, began: Instant, sent: u64, size: u64) {
        let next_batch = |traffic: &Traffic| {
            let limited_us = (sent * 1_000_000).checked_div(self.limit(traffic)).unwrap_or(0);
            let poll_us = traffic.relay_poll_ms.unwrap_or(0) * 1_000;
            began + Duration::from_micros(limited_us.max(poll_us))
        };
        self.switches.sleep_until(next_batch).await;

        let is_drained = sent < size;
        if is_drained && self.switches.traffic().relay_poll_ms.is_none() {
            let wait = if self.progress.is_settled() { IDLE_POLL_EVERY } else { POLL_EVERY };
            let _ = timeout(wait, self.outbox.until_written()).await;
        }
    }
}
