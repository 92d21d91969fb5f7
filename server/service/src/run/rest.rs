//! Lets every process run free after a run that seems broken, to see whether anything still repairs it.

use std::collections::HashSet;
use std::time::Duration;

use tokio::time::Instant;

use super::record::Record;
use super::{Halt, Runner};
use crate::limits::CACHED_MAX;
use crate::limits::waits::{self, Moment};
use crate::report::doubt::{Doubt, Reason};
use crate::step::queues::is_library_table;
use crate::step::rows::RowChange;
use crate::step::{StepBody, hash};
use crate::world::background::Round;

/// The broken runs that have had their rest. The timers of other runs prove nothing, since their work may have been taken
/// for that of a later request. So the wait is saved only after a run with the same steps.
#[derive(Default)]
pub struct Rests {
    settled: HashSet<u64>,
    last: Moment,
}

impl Rests {
    /// The time since a broken run with new steps last ended.
    pub fn since_last(&self) -> Duration {
        self.last.0.elapsed()
    }
}

impl Runner<'_> {
    /// Lets polls go to the database for `settle`, right after a run. A timer halts the search, which then learns it.
    /// Returns a doubt if a poll has found work that the run had missed.
    pub async fn rest(&mut self, record: &Record, settle: Duration) -> Result<Option<Doubt>, Halt> {
        let key = hash((record.shapes(), settle));
        self.world.rig.gate().take_unscheduled();
        self.world.rig.gate().free_polls();
        if !record.is_burst() && self.timing.rests.settled.contains(&key) {
            self.await_timers(settle).await?;
        } else {
            self.timing.rests.last = Moment::default();
            self.await_surprise(Instant::now() + settle).await?;
        }
        let is_repairable = settle > waits::OUTPUT && !record.has_done_too_much();
        let unseen_metric = if is_repairable { self.await_metrics().await? } else { None };
        self.world.rig.quiesce().await?;
        let passed = self.world.rig.gate().take_unscheduled();
        let missed = passed.iter().find(|(_, step)| is_new_work(&self.world.rig.background().rounds, step));
        if missed.is_none() && self.timing.rests.settled.len() < CACHED_MAX {
            self.timing.rests.settled.insert(key);
        }
        let missed = missed.map(|(process, step)| {
            Reason::PollFoundMore { poll: step.outline() }.at(self.world.line_of(*process))
        });
        Ok(missed.or(unseen_metric))
    }
}

/// Whether a step writes more than its round does when there is no work.
fn is_new_work(rounds: &[Round], step: &StepBody) -> bool {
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
