//! The grace period: how long late work may take before it counts as lost. The test's time limit excludes it.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use sql_check::Failure;
use tokio::time::Instant;

use super::Testbed;
use crate::limits::waits;

pub(crate) struct Grace {
    pub length: Duration,
    /// The total time spent waiting for late work, which does not count against the test's time limit.
    pub spent: Rc<Cell<Duration>>,
    /// Whether a full grace period once passed without a worker finishing a row. Random sampling then
    /// does not wait again for other stuck rows.
    pub has_outlasted_row: bool,
}

impl Grace {
    pub(crate) fn new(length: Duration) -> Self {
        Self { length, spent: Rc::default(), has_outlasted_row: false }
    }
}

impl Testbed {
    /// Waits like [`Self::wait_until`], but without triggering the timeout that falls back to sampling.
    pub(crate) async fn wait_patiently(
        &mut self,
        limit: Duration,
        is_met: impl Fn(&Self) -> bool,
    ) -> Result<bool, Failure> {
        let deadline = Instant::now() + limit;
        while Instant::now() < deadline && !is_met(self) {
            self.fallback.note_progress();
            self.wait_until(waits::GRACE_LOOK.min(deadline - Instant::now()), &is_met).await?;
        }
        Ok(is_met(self))
    }

    /// Waits like [`Self::wait_patiently`], and excludes the wait from the test's time limit.
    pub(crate) async fn wait_in_grace(
        &mut self,
        limit: Duration,
        is_met: impl Fn(&Self) -> bool,
    ) -> Result<bool, Failure> {
        let (began, spent) = (Instant::now(), self.grace.spent.get());
        self.grace.spent.set(spent + limit);
        let result = self.wait_patiently(limit, is_met).await;
        self.grace.spent.set(spent + began.elapsed());
        result
    }

    /// Excludes `time` from the test's time limit, and restarts the timeout that falls back to sampling.
    pub(crate) fn exempt_from_time_limits(&mut self, time: Duration) {
        self.grace.spent.set(self.grace.spent.get() + time);
        self.fallback.note_progress();
    }

    /// Delivers the next broker message or Redis job to each idle consumer, bypassing the scheduler.
    pub(crate) fn feed_consumers(&mut self) -> Result<(), Failure> {
        for process in self.cast.processes().filter(|process| self.brokers.debt(*process).is_none()) {
            self.brokers.change(|broker| {
                broker.end_job(process.get());
                let next = broker.deliveries(process.get()).into_iter().find(|next| next.step.is_delivery());
                broker.deliver(next.as_slice());
            });
        }
        self.offer_pops()
    }
}
