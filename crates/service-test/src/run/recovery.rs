//! Classifies an unexpected operation as a poll or as deferred work, so that later runs expect it.
//!
//! A process's timers are invisible until they fire. Recovery ends the run, and may repeat the setup.

use std::time::Duration;

use sql_check::Failure;
use tokio::time::Instant;
use tracing::info;

use super::{Halt, Runner};
use crate::limits::waits;
use crate::report::doubt::Reason;
use crate::transport::Effect;
use crate::transport::brokers::commit_key;
use crate::world::Study;
use crate::world::router::Surprise;

/// How often an operation may arrive unexpectedly before the scheduler stops trying to control it.
const SURPRISES_MAX: u32 = 5;

impl Runner<'_> {
    /// Watches for unknown timers until `settle` after startup or the last new code path, if later.
    pub(crate) async fn await_timers(&mut self, settle: Duration) -> Result<(), Halt> {
        self.await_surprise(self.timing.last_new_path.0.max(self.world.ready_since) + settle).await
    }

    /// Halts if a short timer of an earlier run is still pending. Its work would otherwise be taken for a step
    /// of the next run.
    pub(crate) async fn await_leftover_timers(&mut self) -> Result<(), Halt> {
        self.await_surprise(Instant::now() + waits::TIMER + self.timing.longest_delay()).await
    }

    /// Waits until `deadline` for an operation that no move has caused.
    pub(super) async fn await_surprise(&mut self, deadline: Instant) -> Result<(), Halt> {
        self.world
            .testbed
            .wait_until(deadline - Instant::now(), |testbed| testbed.router().surprise.is_some())
            .await?;
        // On a busy machine, a process whose timer has fired may still be waiting for CPU time.
        self.world.testbed.await_all_idle().await?;
        if std::mem::take(&mut self.world.testbed.background_mut().has_news) {
            return Err(Halt::Learned);
        }
        let surprise =
            self.world.testbed.gate().take_surprise().or_else(|| self.world.testbed.take_outdated_read());
        surprise.map_or(Ok(()), |surprise| Err(Halt::Surprised(surprise)))
    }

    /// Cleans up a halted run and learns from its cause. Returns whether the search must restart.
    pub(crate) async fn recover(&mut self, mut surprise: Option<Surprise>) -> Result<bool, Failure> {
        // Other work after a metrics query shows that it began a job. A further metrics query does not.
        if let Some(surprise) = surprise.as_ref().filter(|surprise| self.metric_in(surprise).is_none()) {
            self.world.testbed.background_mut().metrics.refute_recent(surprise.process);
            let (testbed, process) = (&mut self.world.testbed, surprise.process);
            let is_worker = testbed.cast.is_declared(process)
                || testbed.router().rounds_of_copies(process).next().is_some();
            testbed.fallback.note_surprise(surprise, is_worker);
        }
        let since_new_path = self.timing.last_new_path.0.elapsed();
        let since_last_timer = since_new_path.min(self.timing.rests.since_last());
        let since_ready = self.world.ready_since.elapsed();
        // The longest process uptime is an upper bound on the interval of any timer that has fired.
        let uptimes = self.world.cast.processes().map(|process| self.world.testbed.fleet.uptime(process));
        let age = uptimes.fold(since_ready, Duration::max);
        if let Some(commit) = surprise.as_ref().filter(|surprise| surprise.key == commit_key()) {
            self.world.testbed.brokers.change(|broker| broker.learn_timer(commit.process.get()));
            self.timing.forget();
            surprise = None;
        }
        self.world.abandon_run().await?;
        self.world.testbed.brokers.take_news();
        let Some(surprise) = surprise else {
            self.world.testbed.run_free(self.timing.patience).await?;
            self.world.testbed.background_mut().has_news = false;
            return Ok(true);
        };
        let count = self.timing.surprises.entry(surprise.key).and_modify(|count| *count += 1).or_insert(1);
        let count = *count;
        info!(surprise.text, %surprise.process, count, "an operation came unexpectedly");
        let longest = waits::longest_timer(self.world.file.settle);
        if self.metric_in(&surprise).is_some() {
            // If the query repeats quickly, treat it as a poll rather than as a metric.
            self.world.restore().await?;
            let mut study = Study::new(&mut self.world.testbed, self.world.ready_since);
            if study.watch(Some(surprise.key), self.world.file.settle.unwrap_or(waits::SETTLE)).await? {
                self.world.keep_queued_work().await?;
                self.timing.forget();
            }
            if self.world.testbed.background().is_in_a_round(surprise.key)
                || self.learn_metric(&surprise, age)
            {
                return Ok(true);
            }
        }
        if count == 1 && surprise.owner.is_none() {
            // Drain one-shot timers from earlier runs first. In sequence they would look like a poller.
            self.world.testbed.run_free(since_ready.min(longest)).await?;
            self.world.testbed.quiesce().await?;
            self.world.restore().await?;
            let mut study = Study::new(&mut self.world.testbed, self.world.ready_since);
            let has_new_poll = match study.watch(Some(surprise.key), waits::for_repeat(age, longest)).await {
                Ok(has_new_poll) => has_new_poll,
                Err(failure) => Box::pin(self.world.set_up_after_race(failure)).await.map(|()| true)?,
            };
            if has_new_poll {
                self.world.keep_queued_work().await?;
                self.timing.forget();
                return Ok(true);
            }
        }
        // Deferred work would have arrived soon after the code path that scheduled it first ran.
        let may_be_put_off = since_last_timer < longest || surprise.owner.is_some();
        if count > SURPRISES_MAX || !may_be_put_off {
            self.give_up_on(&surprise);
            return Ok(false);
        }
        if surprise.owner.is_none() {
            let patience = waits::for_missed_timer(self.timing.patience, since_new_path);
            self.timing.wait_for_timers(patience.min(longest));
        }
        self.world.testbed.run_free(self.timing.patience).await?;
        // Repeat the warm-up runs, which may have ended before their deferred work ran.
        self.timing.is_warm &= surprise.owner.is_some();
        self.timing.passing_states = Default::default();
        Ok(true)
    }

    fn give_up_on(&mut self, surprise: &Surprise) {
        self.world.testbed.background_mut().give_up_on(surprise.key);
        // If the user has limited the wait with `settle_ms`, a read from a slower timer is ignored. In a poller's
        // process, it may instead be the first step of giving up.
        let testbed = &self.world.testbed;
        let has_own_poll =
            testbed.background().rounds_of(surprise.process).any(|(id, _)| !testbed.is_of_a_job_library(id));
        if surprise.effect == Effect::Reads && self.world.file.settle.is_some() && !has_own_poll {
            return;
        }
        let reason = Reason::SlowTimer { statement: surprise.text.clone() };
        self.timing.doubts.add(reason.at(self.world.line_of(surprise.process)));
    }
}
