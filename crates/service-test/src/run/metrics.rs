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
use crate::world::Rig;
use crate::world::metrics::Metric;
use crate::world::router::Surprise;

impl Runner<'_> {
    /// Classifies an unexpected read as a periodic monitoring query, such as a queue depth gauge, and returns
    /// whether it qualified. `age` is an upper bound on its interval.
    pub(super) fn learn_metric(&mut self, surprise: &Surprise, age: Duration) -> bool {
        let Some(probe @ Probe::Sql(read)) = self.metric_in(surprise) else { return false };
        let (rig, text) = (&mut self.world.rig, surprise.text.clone());
        info!(text, ?age, "metric learned");
        let tables = rig.analysis.tables_read(read.database, &read.source);
        let metric = Metric::new(text, surprise.process, probe.clone(), tables, age);
        rig.background_mut().metrics.learn(surprise.key, metric);
        self.timing.forget();
        true
    }

    /// The unexpected read, if it belongs to no actor and may only feed a metric.
    pub(super) fn metric_in<'s>(&self, surprise: &'s Surprise) -> Option<&'s Probe> {
        let may_be_one = self.world.rig.background().metrics.may_be_one(surprise.key);
        surprise.metric.as_ref().filter(|_| may_be_one && surprise.owner.is_none())
    }

    /// Waits to see whether suspected metrics queries recur on a timer, and halts the search if one does.
    /// Such a query would otherwise be mistaken for a job's step and make replays diverge.
    pub(crate) async fn await_suspected_metrics(&mut self) -> Result<(), Halt> {
        let (keys, longest) = self.world.rig.background_mut().metrics.take_suspects();
        if keys.is_empty() {
            return Ok(());
        }
        self.world.reset().await?;
        let is_ignored = |rig: &Rig| keys.iter().any(|key| rig.background().lets_pass(*key));
        self.await_slow_timer(longest, is_ignored).await?;
        if is_ignored(&self.world.rig) {
            self.timing.forget();
            return Err(Halt::Learned);
        }
        self.await_surprise(Instant::now()).await
    }

    /// Runs the service's known monitoring queries, and hashes their results. `None` if there are none.
    pub(crate) async fn read_metrics(&mut self) -> Result<Option<u64>, Failure> {
        let (rig, mut results) = (&mut self.world.rig, None);
        let known = rig.background().metrics.known();
        for (process, probe) in known.map(|metric| (metric.process, metric.probe.clone())).collect::<Vec<_>>()
        {
            let trial = rig.database.try_out(process, &[], &[probe]).await?;
            results = Some(hash((results, trial.rows)));
        }
        Ok(results)
    }

    /// Waits for each monitoring query to see the run's final rows, and halts if that triggers work, since a
    /// job may start with a count. Reports a query that never arrives.
    pub(crate) async fn await_metrics(&mut self) -> Result<Option<Doubt>, Halt> {
        let since = Instant::now();
        let is_missing = |rig: &Rig, metric: &Metric| {
            rig.may_have_written(metric.tables.as_ref()) && !metric.has_come_since(since)
        };
        self.world.rig.note_written();
        let rig = &self.world.rig;
        let intervals = rig.background().metrics.known().filter(|metric| is_missing(rig, metric));
        let Some(longest) = intervals.map(|metric| metric.interval).max() else { return Ok(None) };
        let have_come = |rig: &Rig| !rig.background().metrics.known().any(|metric| is_missing(rig, metric));
        self.await_slow_timer(waits::for_metric(longest), have_come).await?;
        self.await_surprise(Instant::now() + waits::JUST_MISSED).await?;
        let rig = &self.world.rig;
        let missing = rig.background().metrics.known().find(|metric| is_missing(rig, metric));
        Ok(missing.map(|metric| {
            Reason::SlowTimer { statement: metric.text.clone() }.at(rig.cast.line_of(metric.process))
        }))
    }

    /// Waits up to `limit` for `is_met` or an unexpected operation, without counting as a stalled search.
    async fn await_slow_timer(
        &mut self,
        limit: Duration,
        is_met: impl Fn(&Rig) -> bool,
    ) -> Result<(), Failure> {
        let (rig, deadline) = (&mut self.world.rig, Instant::now() + limit);
        let has_ended = |rig: &Rig| is_met(rig) || rig.router().surprise.is_some();
        while Instant::now() < deadline && !rig.wait_until(TIMER, has_ended).await? {
            rig.fallback.note_progress();
            // Answer parked polls, which may occupy the connection that the timer needs.
            for process in rig.cast.processes() {
                rig.gate().dismiss_polls(process);
            }
        }
        Ok(())
    }
}
