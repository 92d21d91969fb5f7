//! Learns from something that came unexpectedly: it is a poller, or work that a request or a job has put off.

use std::time::Duration;

use script::Failure;
use tokio::time::Instant;
use tracing::info;

use super::record::Record;
use super::{Halt, Runner};
use crate::file::error_at;
use crate::limits::CACHED_MAX;
use crate::step::hash;
use crate::transport::Effect;
use crate::transport::brokers::commit_key;
use crate::world::router::Surprise;

/// How long we watch for an operation to come again: a little longer than it can have been waiting, within these limits.
const WINDOW_MIN: Duration = Duration::from_millis(1_300);
const WINDOW_MAX: Duration = Duration::from_secs(6);
const PATIENCE_MIN: Duration = Duration::from_millis(250);
/// After this many surprises by one operation, it passes unscheduled.
const SURPRISES_MAX: u32 = 5;

impl Runner<'_> {
    /// Waits until every timer has had `horizon` to fire since the processes became ready and since each path was new.
    pub async fn await_timers(&mut self, horizon: Duration) -> Result<(), Halt> {
        self.await_surprise(self.timing.last_new_path.max(self.world.ready_since) + horizon).await
    }

    /// Gives the timers of a run that has just ended, and seems broken, `horizon` to fire. Those of earlier runs prove nothing:
    /// their work may have been taken for that of a later request.
    pub async fn await_timers_of(&mut self, record: &Record, horizon: Duration) -> Result<(), Halt> {
        let key = hash((record.shapes, horizon));
        if !record.is_burst && self.timing.settled.contains(&key) {
            return self.await_timers(horizon).await;
        }
        self.timing.last_broken_run = Instant::now();
        self.await_surprise(Instant::now() + horizon).await?;
        if self.timing.settled.len() < CACHED_MAX {
            self.timing.settled.insert(key);
        }
        Ok(())
    }

    async fn await_surprise(&mut self, deadline: Instant) -> Result<(), Halt> {
        self.world.pump_until(deadline, |world| world.router.surprise.is_some()).await?;
        // On a busy machine, a timer may have fired in a process that has had no core since.
        for process in self.world.cast.processes() {
            self.world.await_idle(process).await?;
        }
        if std::mem::take(&mut self.world.router.background.has_news) {
            return Err(Halt::Learned);
        }
        let surprise = self.world.take_surprise().or_else(|| self.world.take_outdated_read());
        surprise.map_or(Ok(()), |surprise| Err(Halt::Surprised(surprise)))
    }

    /// Ends the run that was halted. Tells whether the moves that runs offer may have changed.
    pub async fn recover(&mut self, mut surprise: Option<Surprise>) -> Result<bool, Failure> {
        let since_new_path = self.timing.last_new_path.elapsed();
        let since_last_timer = since_new_path.min(self.timing.last_broken_run.elapsed());
        let (age, since_ready) = (self.world.age(), self.world.ready_since.elapsed());
        if let Some(commit) = surprise.as_ref().filter(|surprise| surprise.key == commit_key()) {
            self.world.change_broker(|broker| broker.learn_timer(commit.process));
            self.timing.forget();
            surprise = None;
        }
        self.world.abandon_run().await?;
        self.world.take_broker_news();
        let Some(surprise) = surprise else {
            self.world.run_free(self.timing.patience).await?;
            self.world.router.background.has_news = false;
            return Ok(true);
        };
        let count = self.timing.surprises.entry(surprise.key).and_modify(|count| *count += 1).or_insert(1);
        let count = *count;
        info!(surprise.text, surprise.process, count, "an operation came unexpectedly");
        let longest = self.world.file.settle.map_or(WINDOW_MAX, |settle| WINDOW_MAX.max(2 * settle));
        if count == 1 && surprise.owner.is_none() {
            // Each run so far may have set the same timer. Firing one after another, they would look like a poller.
            self.world.run_free(since_ready.min(longest)).await?;
            self.world.quiesce().await?;
            self.world.restore().await?;
            if self.world.study(Some(surprise.key), (age * 5 / 4).clamp(WINDOW_MIN, longest)).await? {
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
            let patience = (3 * self.timing.patience).max(since_new_path * 5 / 4 + PATIENCE_MIN);
            self.timing.wait_for_timers(patience.min(longest));
        }
        self.world.run_free(self.timing.patience).await?;
        // The first runs may have ended before their work had.
        self.timing.is_warm &= surprise.owner.is_some();
        Ok(true)
    }

    fn give_up_on(&mut self, surprise: &Surprise) {
        self.world.router.background.give_up_on(surprise.key);
        // With settle_ms the user has said how long to wait, which excuses a read.
        if surprise.effect == Effect::Reads && self.world.file.settle.is_some() {
            return;
        }
        let cause = format!(
            "`{}` came from a timer that is too slow or too irregular to schedule. Shorten its interval for the test, set \
             settle_ms above it, or switch it off and trigger its work with [[after]]",
            surprise.text
        );
        self.timing.doubts.push(error_at(self.world.line_of(surprise.process), cause));
    }
}
