//! Decides when a shop sends its next sample.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::{Instant, sleep_until, timeout_at};

use crate::state::feed::Feed;
use crate::state::tempo::Tempo;

/// The time between two samples right after a trigger or a switch, so that its effect shows at once.
const EAGER_SAMPLE_EVERY: Duration = Duration::from_millis(50);
/// For how long samples are that frequent, in milliseconds.
const EAGER_MS: u64 = 500;

pub(super) struct SampleTimer {
    feed: Arc<Feed>,
    tempo: Arc<Tempo>,
    eager_until_ms: AtomicU64,
}

impl SampleTimer {
    pub(super) fn new(feed: Arc<Feed>, tempo: Arc<Tempo>) -> Self {
        Self { feed, tempo, eager_until_ms: AtomicU64::new(0) }
    }

    /// Has the next samples sent sooner, because a user waits for the effect of a change.
    pub(super) fn hurry(&self) {
        self.tempo.hurry();
        self.eager_until_ms.store(self.feed.now_ms() + EAGER_MS, Ordering::Relaxed);
        self.feed.wake();
    }

    /// Waits until the next sample is due. Waking the feed shortens the wait, but never below the eager one.
    pub(super) async fn until_due(&self, last_sample: Instant) {
        sleep_until(last_sample + EAGER_SAMPLE_EVERY).await;
        if self.feed.now_ms() >= self.eager_until_ms.load(Ordering::Relaxed) {
            let due = last_sample + self.tempo.sample_every();
            let _ = timeout_at(due, self.feed.changed.notified()).await;
        }
    }
}
