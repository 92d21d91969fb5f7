//! Decides how often a shop samples and audits: at once for a press, and in batches for background traffic.

use std::sync::Arc;
use std::time::{Duration, Instant};

use model::shop::Traffic;
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::state::switches::Switches;

/// The time between two samples.
const SAMPLE_EVERY: Duration = Duration::from_millis(200);
/// The time between two samples while the traffic is throttled. With few orders, samples are most of a shop's cost.
const THROTTLED_SAMPLE_EVERY: Duration = Duration::from_secs(1);
/// After a request that changes the shop, its caller is taken to wait this long for the effect.
const AWAITED_FOR: Duration = Duration::from_secs(5);

/// The tempo of one shop.
pub(crate) struct Tempo {
    switches: Arc<Switches>,
    hurried_until: Mutex<Instant>,
    sampled: Notify,
}

impl Tempo {
    pub(crate) fn new(switches: Arc<Switches>) -> Self {
        Self { switches, hurried_until: Mutex::new(Instant::now()), sampled: Notify::new() }
    }

    /// Notes a trigger, a switch or a caller's order.
    pub(crate) fn hurry(&self) {
        *self.hurried_until.lock() = Instant::now() + AWAITED_FOR;
    }

    /// Whether the shop only has light background traffic, for which no caller waits.
    pub(crate) fn is_relaxed(&self) -> bool {
        let is_light = (1..=Traffic::DEFAULT.orders_per_s).contains(&self.switches.traffic().orders_per_s);
        is_light && Instant::now() >= *self.hurried_until.lock()
    }

    pub(crate) fn sample_every(&self) -> Duration {
        if self.is_relaxed() && self.switches.throttle().is_some() {
            THROTTLED_SAMPLE_EVERY
        } else {
            SAMPLE_EVERY
        }
    }

    pub(crate) fn note_sample(&self) {
        self.sampled.notify_waiters();
    }

    pub(crate) async fn until_next_sample(&self) {
        self.sampled.notified().await;
    }
}
