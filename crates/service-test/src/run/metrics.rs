//! Recognizes periodic metrics queries, and verifies before a verdict that they trigger no work.
//!
//! These checks happen between runs. The classification rules are in `world::metrics`.

use std::time::Duration;

use sql_check::Failure;
use tokio::time::Instant;
use tracing::info;

use super::{Halt, Runner};
use crate::limits::waits::{self, TIMER};
use crate::report::doubt::{Doubt, Reason};
use crate::step::hash;
use crate::transport::Probe;
use crate::world::Testbed;
use crate::world::metrics::Metric;
use crate::world::router::Surprise;

impl Runner<'_> {
    /// Classifies an unexpected read as a periodic monitoring query, such as a queue depth gauge, and returns
    /// whether it qualified. `age` is an upper bound on its interval.
    pub(super) fn learn_metric(&mut self, surprise: &Surprise, age: Duration) -> bool {
        let Some(probe @ Probe::Sql(read)) = self.metric_in(surprise) else { return false };
        let (testbed, text) = (&mut self.world.testbed, surprise.text.clone());
        info!(text, ?age, "metric learned");
        let tables = testbed.analysis.tables_read(read.database, &read.source);
        let metric = Metric::new(text, surprise.process, probe.clone(), tables, age);
        testbed.background_mut().metrics.learn(surprise.key, metric);
        self.timing.forget();
        true
    }

    /// The unexpected read, if it belongs to no actor and may only feed a metric.
    pub(super) fn metric_in<'s>(&self, surprise: &'s Surprise) -> Option<&'s Probe> {
        let may_be_one = self.world.testbed.background().metrics.may_be_one(surprise.key);
        surprise.metric.as_ref().filter(|_| may_be_one && surprise.owner.is_none())
    }

    /// Waits to see whether suspected metrics queries recur on a timer, and halts the search if one does.
    /// Such a query would otherwise be mistaken for a job's step and make replays diverge.
    pub(crate) async fn await_suspected_metrics(&mut self) -> Result<(), Halt> {
        let (keys, longest) = self.world.testbed.background_mut().metrics.take_suspects();
        if keys.is_empty() {
            return Ok(());
        }
        self.world.reset().await?;
        let is_ignored = |testbed: &Testbed| keys.iter().any(|key| testbed.background().lets_pass(*key));
        self.await_slow_timer(longest, is_ignored).await?;
        if is_ignored(&self.world.testbed) {
            self.timing.forget();
            return Err(Halt::Learned);
        }
        self.await_surprise(Instant::now()).await
    }

    /// Runs the service's known monitoring queries, and hashes their results. `None` if there are none.
    pub(crate) async fn read_metrics(&mut self) -> Result<Option<u64>, Failure> {
        let (testbed, mut results) = (&mut self.world.testbed, None);
        let known = testbed.background().metrics.known();
        for (process, probe) in known.map(|metric| (metric.process, metric.probe.clone())).collect::<Vec<_>>()
        {
            let trial = testbed.database.try_out(process, &[], &[probe]).await?;
            results = Some(hash((results, trial.rows)));
        }
        Ok(results)
    }

    /// Waits for each monitoring query to see the run's final rows, and halts if that triggers work, since a
    /// job may start with a count. Reports a query that never arrives.
    pub(crate) async fn await_metrics(&mut self) -> Result<Option<Doubt>, Halt> {
        let since = Instant::now();
        let is_missing = |testbed: &Testbed, metric: &Metric| {
            testbed.may_have_written(metric.tables.as_ref()) && !metric.has_come_since(since)
        };
        self.world.testbed.note_written();
        let testbed = &self.world.testbed;
        let intervals = testbed.background().metrics.known().filter(|metric| is_missing(testbed, metric));
        let Some(longest) = intervals.map(|metric| metric.interval).max() else { return Ok(None) };
        let have_come = |testbed: &Testbed| {
            !testbed.background().metrics.known().any(|metric| is_missing(testbed, metric))
        };
        self.await_slow_timer(waits::for_metric(longest), have_come).await?;
        self.await_surprise(Instant::now() + waits::JUST_MISSED).await?;
        let testbed = &self.world.testbed;
        let missing = testbed.background().metrics.known().find(|metric| is_missing(testbed, metric));
        Ok(missing.map(|metric| {
            Reason::SlowTimer { statement: metric.text.clone() }.at(testbed.cast.line_of(metric.process))
        }))
    }

    /// Waits up to `limit` for `is_met` or an unexpected operation, without counting as a stalled search.
    async fn await_slow_timer(
        &mut self,
        limit: Duration,
        is_met: impl Fn(&Testbed) -> bool,
    ) -> Result<(), Failure> {
        let (testbed, deadline) = (&mut self.world.testbed, Instant::now() + limit);
        let has_ended = |testbed: &Testbed| is_met(testbed) || testbed.router().surprise.is_some();
        while Instant::now() < deadline && !testbed.wait_until(TIMER, has_ended).await? {
            testbed.fallback.note_progress();
            // Answer parked polls, which may occupy the connection that the timer needs.
            for process in testbed.cast.processes() {
                testbed.gate().dismiss_polls(process);
            }
        }
        Ok(())
    }
}
