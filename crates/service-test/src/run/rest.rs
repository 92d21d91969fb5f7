//! Lets all processes run unscheduled after a violation, to see whether background work repairs it.
//!
//! Every violation gets a short wait for timers. If the missing work could just be late, the wait lasts for
//! the whole grace period, without faults or restarts.

use std::collections::{BTreeSet, HashSet};
use std::time::Duration;

use sql_check::Failure;
use tokio::time::Instant;
use typed_index_collections::TiSlice;

use super::ending::invariants;
use super::record::Record;
use super::{Halt, Runner, after};
use crate::limits::CACHED_MAX;
use crate::limits::waits::{self, Moment};
use crate::report::doubt::{Doubt, Reason};
use crate::step::ids::{RoundId, TransactionId};
use crate::step::queues::is_library_table;
use crate::step::rows::RowChange;
use crate::step::{StepBody, TransactionEnd, hash};
use crate::transport::brokers::shape_of;
use crate::world::Testbed;
use crate::world::background::Round;
use crate::world::router::Mode;

/// Remembers which failing runs have already waited for a repair. Only a run with identical steps may skip
/// the wait, because other runs may set different timers.
#[derive(Default)]
pub(crate) struct Rests {
    settled: HashSet<u64>,
    last: Moment,
    /// Hashes of the runs whose violation persisted for the whole grace period.
    outlasted: HashSet<u64>,
    /// The total time spent waiting on violations that background work then repaired, and the latest report.
    late_work: Option<(Duration, Doubt)>,
}

impl Rests {
    /// Forgets which runs have already waited for timers, since a newly discovered timer invalidates that.
    pub(super) fn without_timers(self) -> Self {
        Self { settled: HashSet::new(), last: Moment::default(), ..self }
    }

    pub(crate) fn note_late_work(&mut self, waited: Duration, doubt: Doubt) {
        let earlier = self.late_work.as_ref().map_or(Duration::ZERO, |(time, _)| *time);
        self.late_work = Some((earlier + waited, doubt));
    }

    /// The latest report of a violation that was repaired late, once such waits add up to `limit`.
    pub(crate) fn late_work_beyond(&self, limit: Duration) -> Option<Doubt> {
        self.late_work.as_ref().filter(|(time, _)| *time >= limit).map(|(_, doubt)| doubt.clone())
    }

    /// The time since we last began to wait for background work after a run.
    pub(crate) fn since_last(&self) -> Duration {
        self.last.0.elapsed()
    }
}

impl Runner<'_> {
    /// Lets polls reach the database for `settle` after a run, and halts if an unknown timer fires. Reports
    /// work that the run missed, or a monitoring query that never arrived.
    pub(crate) async fn rest(&mut self, record: &Record, settle: Duration) -> Result<Option<Doubt>, Halt> {
        let key = hash((record.shapes(), settle));
        self.world.testbed.gate().take_unscheduled();
        self.world.testbed.gate().free_polls();
        if !record.is_burst() && self.timing.rests.settled.contains(&key) {
            self.await_timers(settle).await?;
        } else {
            self.timing.rests.last = Moment::default();
            self.await_surprise(Instant::now() + settle).await?;
        }
        let is_repairable = settle > waits::OUTPUT && !record.has_done_too_much();
        let unseen_metric = if is_repairable { self.await_metrics().await? } else { None };
        self.world.testbed.quiesce().await?;
        let passed = self.world.testbed.gate().take_unscheduled();
        let missed =
            passed.iter().find(|(_, step)| is_new_work(&self.world.testbed.background().rounds, step));
        if missed.is_none() && self.timing.rests.settled.len() < CACHED_MAX {
            self.timing.rests.settled.insert(key);
        }
        let missed = missed.map(|(process, step)| {
            Reason::PollFoundMore { poll: step.outline() }.at(self.world.line_of(*process))
        });
        Ok(missed.or(unseen_metric))
    }

    /// Lets the processes run freely for the grace period, to see whether the `broken` invariants recover.
    /// Halts if an unknown timer fires early. Returns a reason why the violation may be a false positive.
    pub(crate) async fn await_late_work(
        &mut self,
        record: &Record,
        broken: &[String],
    ) -> Result<Option<Doubt>, Halt> {
        let key =
            hash((record.moves().iter().map(|choice| choice.offered.shape).collect::<Vec<_>>(), broken));
        if !record.is_burst() && self.timing.rests.outlasted.contains(&key) {
            return Ok(None);
        }
        let (testbed, mut began) = (&mut self.world.testbed, Instant::now());
        self.timing.rests.last = Moment::default();
        testbed.note_written();
        testbed.gate().take_unscheduled();
        if record.has_work_in_sight() || testbed.background().rounds.iter().any(|round| round.is_tick) {
            // Watch for timers before releasing polls, whose jobs would be mistaken for timer work.
            let look = waits::SETTLE.min(testbed.grace.length);
            self.await_surprise(began + look).await?;
            began = Instant::now();
        } else {
            let look = waits::longest_timer(testbed.file.settle).min(testbed.grace.length);
            testbed.gate().free_polls();
            // A consumer that resumes or seeks late needs the rest of the grace period to get its record.
            testbed
                .wait_in_grace(look, |testbed| {
                    testbed.router().surprise.is_some() || testbed.brokers.has_delivery()
                })
                .await?;
            self.await_surprise(Instant::now()).await?;
            if let Some(unseen_metric) = self.await_metrics().await? {
                return Ok(Some(unseen_metric));
            }
        }
        let reason = run_free(&mut self.world.testbed, record, broken, began).await?;
        let doubt = reason.map(|reason| reason.at(self.world.cast.line_of_system()));
        self.world.abandon_run().await?;
        if doubt.is_some() || record.has_work_in_sight() || began.elapsed() > waits::longest_timer(None) {
            // Restart, because unscheduled jobs and timers may have changed the processes' state.
            self.world.prefer_restart();
        }
        match &doubt {
            Some(doubt) => self.timing.rests.note_late_work(began.elapsed(), doubt.clone()),
            None if self.timing.rests.outlasted.len() < CACHED_MAX => {
                self.timing.rests.outlasted.insert(key);
                self.world.testbed.grace.has_outlasted_row |= record.is_serial() && record.has_ignored_row();
            }
            None => {}
        }
        Ok(doubt)
    }
}

/// Forwards all operations until the `broken` invariants hold or the grace period ends. Returns a reason why
/// the violation may be a false positive, if any.
async fn run_free(
    testbed: &mut Testbed,
    record: &Record,
    broken: &[String],
    began: Instant,
) -> Result<Option<Reason>, Failure> {
    testbed.gate().set_mode(Mode::Free);
    testbed.gate().free_polls();
    let mut work = LateWork::default();
    loop {
        let left = testbed.grace.length.saturating_sub(began.elapsed());
        testbed.wait_in_grace(left.min(waits::GRACE_LOOK), |_| false).await?;
        if left.is_zero() {
            // On a busy machine, a process may be in the middle of its repair.
            testbed.await_all_idle().await?
        } else {
            testbed.feed_consumers()?
        }
        let passed = testbed.gate().take_unscheduled();
        for (_, step) in passed.iter() {
            work.add(testbed, step);
        }
        if !passed.is_empty() || left.is_zero() {
            let (results, _) = invariants(testbed, record).await?;
            if broken.iter().all(|name| results.iter().any(|now| now.name == *name && now.holds())) {
                return Ok(Some(Reason::RepairedLate { after: began.elapsed() }));
            }
        }
        if let Some((process, status)) = testbed.fleet.first_exit() {
            return Ok(Some(Reason::ExitAtRest {
                exit: format!("{} ended ({status})", testbed.cast.title(process)),
            }));
        } else if left.is_zero() {
            return match work.first {
                Some(step) => Ok(Some(Reason::StillAtWork { step })),
                None => after::repeat(testbed, record, broken).await,
            };
        }
    }
}

/// Tracks effects during the grace period, which may be repairs that the invariants cannot observe.
#[derive(Default)]
struct LateWork {
    /// A summary of the first background write or broker operation that may have fixed the violation in a way
    /// that the invariants cannot see.
    first: Option<String>,
    /// The transaction id and summary of the latest uncommitted write.
    open: Option<(TransactionId, String)>,
}

impl LateWork {
    fn add(&mut self, testbed: &Testbed, step: &StepBody) {
        let rounds = &testbed.background().rounds;
        let done = match step {
            StepBody::Statement(statement) => {
                let tables: BTreeSet<_> = statement.changes.iter().map(|change| change.table.oid).collect();
                let can_judge = !testbed.file.invariants.is_empty() && testbed.file.after.is_empty();
                if is_new_work(rounds, step) && (!can_judge || testbed.may_have_written(Some(&tables))) {
                    self.open = Some((statement.transaction, step.outline()));
                }
                let is_commit = statement.end == Some(TransactionEnd::Committed);
                self.open
                    .take_if(|(open, _)| is_commit && *open == statement.transaction)
                    .map(|(_, write)| write)
            }
            StepBody::Broker(publish) if rounds.iter().any(|round| round.shape == shape_of(publish)) => None,
            // Invariants see calls directly, and Redis writes matter only to `[[after]]` requests.
            StepBody::Call(_) => None,
            StepBody::Command(_) if testbed.file.after.is_empty() => None,
            _ => Some(step.outline()),
        };
        self.first = self.first.take().or(done);
    }
}

/// Whether a step writes to an application table that idle polling does not write to.
fn is_new_work(rounds: &TiSlice<RoundId, Round>, step: &StepBody) -> bool {
    let StepBody::Statement(statement) = step else { return false };
    let is_usual = |change: &RowChange| {
        is_library_table(&change.table)
            || rounds.iter().any(|round| round.idle_writes.contains(&change.table.oid))
    };
    !statement.changes.iter().all(is_usual)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::fixture::*;
    use crate::run::{Reading, Variation};

    #[test]
    fn only_the_first_run_with_the_same_steps_waits() {
        with_world(WITH_WORKER, job_queue(0), async |world| {
            let (mut runner, settle) = (Runner::new(world), Duration::from_secs(3));
            for waits in [true, false] {
                let run = runner.begin(&Variation::default()).await.unwrap();
                let record = run.finish(Reading::Invariants).await.unwrap();
                let began = Instant::now();
                assert_eq!(runner.rest(&record, settle).await.unwrap(), None);
                assert_eq!(began.elapsed() >= settle, waits);
            }
        });
    }
}
