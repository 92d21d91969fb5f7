//! Lets every process run free after a run that seems broken, to see whether anything still repairs it.

use std::time::Duration;

use tokio::time::Instant;

use super::record::Record;
use super::{Halt, Runner};
use crate::limits::CACHED_MAX;
use crate::report::doubt::{Doubt, Reason};
use crate::step::queues::is_library_table;
use crate::step::rows::RowChange;
use crate::step::{StepBody, hash};

impl Runner<'_> {
    /// Call it right after the run has ended. Polls go to the database for `settle`, and a timer halts the search, which
    /// then learns it. Returns a doubt if a poll has found work that the run had missed.
    ///
    /// The timers of other runs prove nothing, since their work may have been taken for that of a later request. So the
    /// wait is saved only if a run with the same steps has had it.
    pub async fn rest(&mut self, record: &Record, settle: Duration) -> Result<Option<Doubt>, Halt> {
        let key = hash((record.shapes, settle));
        self.world.rig.gate().take_unscheduled();
        self.world.rig.gate().free_polls();
        if !record.is_burst && self.timing.settled.contains(&key) {
            self.await_timers(settle).await?;
        } else {
            self.timing.last_broken_run = Instant::now();
            self.await_surprise(Instant::now() + settle).await?;
        }
        self.world.rig.quiesce().await?;
        let passed = self.world.rig.gate().take_unscheduled();
        let missed = passed.iter().find(|(_, step)| self.is_new_work(step));
        if missed.is_none() && self.timing.settled.len() < CACHED_MAX {
            self.timing.settled.insert(key);
        }
        Ok(missed.map(|(process, step)| {
            Reason::PollFoundMore { poll: step.outline() }.at(self.world.line_of(*process))
        }))
    }

    /// Whether a step writes more than its round does when there is no work.
    fn is_new_work(&self, step: &StepBody) -> bool {
        let StepBody::Statement(statement) = step else { return false };
        let rounds = &self.world.rig.background().rounds;
        let is_usual = |change: &RowChange| {
            is_library_table(&change.table)
                || rounds.iter().any(|round| round.idle_writes.contains(&change.table.oid))
        };
        !statement.changes.iter().all(is_usual)
    }
}
