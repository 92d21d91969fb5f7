//! Learns from an unexpected operation, which is a poll or work that a request or a job has put off.
//!
//! `/proc` shows no timers, so they are known only once they fire. Recovery ends the run, and may repeat the setup.

use std::time::Duration;

use script::Failure;
use tokio::time::Instant;
use tracing::info;

use super::{Halt, Runner};
use crate::limits::waits;
use crate::report::doubt::Reason;
use crate::transport::Effect;
use crate::transport::brokers::commit_key;
use crate::world::Study;
use crate::world::router::Surprise;

/// After this many surprises by one operation, it passes unscheduled.
const SURPRISES_MAX: u32 = 5;

impl Runner<'_> {
    /// Waits until every timer has had `settle` to fire since the processes became ready and since each path was new.
    pub async fn await_timers(&mut self, settle: Duration) -> Result<(), Halt> {
        self.await_surprise(self.timing.last_new_path.0.max(self.world.ready_since) + settle).await
    }

    pub(super) async fn await_surprise(&mut self, deadline: Instant) -> Result<(), Halt> {
        self.world.rig.wait_until(deadline - Instant::now(), |rig| rig.router().surprise.is_some()).await?;
        // On a busy machine, a timer may have fired in a process that has had no core since.
        self.world.rig.await_all_idle().await?;
        if std::mem::take(&mut self.world.rig.background_mut().has_news) {
            return Err(Halt::Learned);
        }
        let surprise = self.world.rig.gate().take_surprise().or_else(|| self.world.rig.take_outdated_read());
        surprise.map_or(Ok(()), |surprise| Err(Halt::Surprised(surprise)))
    }

    /// Ends the run that was halted. Tells whether the moves that runs offer may have changed.
    pub async fn recover(&mut self, mut surprise: Option<Surprise>) -> Result<bool, Failure> {
        // One timer may send several metrics.
        if let Some(surprise) = surprise.as_ref().filter(|surprise| self.metric_in(surprise).is_none()) {
            self.world.rig.background_mut().metrics.refute_recent(surprise.process);
            let (rig, process) = (&mut self.world.rig, surprise.process);
            let is_worker =
                rig.cast.is_declared(process) || rig.router().rounds_of_copies(process).next().is_some();
            rig.fallback.note_surprise(surprise, is_worker);
        }
        let since_new_path = self.timing.last_new_path.0.elapsed();
        let since_last_timer = since_new_path.min(self.timing.rests.since_last());
        let since_ready = self.world.ready_since.elapsed();
        // No timer of a process can have been running for longer.
        let uptimes = self.world.cast.processes().map(|process| self.world.rig.fleet.uptime(process));
        let age = uptimes.fold(since_ready, Duration::max);
        if let Some(commit) = surprise.as_ref().filter(|surprise| surprise.key == commit_key()) {
            self.world.rig.brokers.change(|broker| broker.learn_timer(commit.process));
            self.timing.forget();
            surprise = None;
        }
        self.world.abandon_run().await?;
        self.world.rig.brokers.take_news();
        let Some(surprise) = surprise else {
            self.world.rig.run_free(self.timing.patience).await?;
            self.world.rig.background_mut().has_news = false;
            return Ok(true);
        };
        let count = self.timing.surprises.entry(surprise.key).and_modify(|count| *count += 1).or_insert(1);
        let count = *count;
        info!(surprise.text, surprise.process, count, "an operation came unexpectedly");
        let longest = waits::longest_timer(self.world.file.settle);
        if self.metric_in(&surprise).is_some() {
            // A fast timer is learned as a poll.
            self.world.restore().await?;
            let mut study = Study::new(&mut self.world.rig, self.world.ready_since);
            if study.watch(Some(surprise.key), self.world.file.settle.unwrap_or(waits::SETTLE)).await? {
                self.world.keep_queued_work().await?;
                self.timing.forget();
            }
            if self.world.rig.background().is_in_a_round(surprise.key) || self.learn_metric(&surprise, age) {
                return Ok(true);
            }
        }
        if count == 1 && surprise.owner.is_none() {
            // Each run so far may have set the same timer. Firing one after another, they would look like a poller.
            self.world.rig.run_free(since_ready.min(longest)).await?;
            self.world.rig.quiesce().await?;
            self.world.restore().await?;
            let mut study = Study::new(&mut self.world.rig, self.world.ready_since);
            if study.watch(Some(surprise.key), waits::for_repeat(age, longest)).await? {
                self.world.keep_queued_work().await?;
                self.timing.forget();
                return Ok(true);
            }
        }
        // A timer that a path had set would have fired sooner after that path was first taken.
        let may_be_put_off = since_last_timer < longest || surprise.owner.is_some();
        if count > SURPRISES_MAX || !may_be_put_off {
            self.give_up_on(&surprise);
            return Ok(false);
        }
        if surprise.owner.is_none() {
            let patience = waits::for_missed_timer(self.timing.patience, since_new_path);
            self.timing.wait_for_timers(patience.min(longest));
        }
        self.world.rig.run_free(self.timing.patience).await?;
        // The first runs may have ended before their work had.
        self.timing.is_warm &= surprise.owner.is_some();
        self.timing.passing_states = Default::default();
        Ok(true)
    }

    fn give_up_on(&mut self, surprise: &Surprise) {
        self.world.rig.background_mut().give_up_on(surprise.key);
        // With settle_ms the user has said how long to wait, which excuses a read.
        if surprise.effect == Effect::Reads && self.world.file.settle.is_some() {
            return;
        }
        let reason = Reason::SlowTimer { statement: surprise.text.clone() };
        self.timing.doubts.add(reason.at(self.world.line_of(surprise.process)));
    }
}
