//! Looks for a poison row that blocks a worker's queue, if the search has seen symptoms of one.
//!
//! To the search, such a worker seems either idle or endlessly busy. Only a real-time run can tell.

use sql_check::Failure;

use super::findings::Finding;
use super::sampling::failure_of;
use super::{Attempt, Explorer};
use crate::analysis::explain::causes;
use crate::judge::Judged;
use crate::judge::verdict::{Ending, Violation};
use crate::report::doubt::{Doubt, Reason};
use crate::run::Halt;
use crate::run::record::Record;
use crate::run::sampling::{Suspect, examine_suspects};

impl Explorer<'_> {
    /// Whether a worker may be stuck on a row, in a search that has found no race.
    pub(super) fn suspects_blocked_queue(&self, doubts: &[Doubt]) -> bool {
        let is_sign = |doubt: &Doubt| matches!(doubt.reason, Reason::JobAlwaysFails { .. });
        let serial = self.attempt.findings.serial();
        let has_signs = self.evaluator.runner.world.testbed.fallback.has_endless_jobs
            || self.attempt.has_ignored_row
            || serial.is_some_and(|finding| finding.judged.record.has_ignored_row())
            || doubts.iter().any(is_sign);
        has_signs
            && !self.attempt.has_late_work()
            && !self.attempt.findings.has_main()
            && self.options.may_sample
    }

    /// Runs once in real time and returns whether a stuck row was found. If not, keeps the search results.
    pub(super) async fn look_for_blocked_queue(&mut self) -> Result<bool, Failure> {
        self.notify("A worker may be stuck on a row, so it now runs free for a while.");
        let world = &mut *self.evaluator.runner.world;
        let (doubts, background) = (world.doubts.clone(), std::mem::take(world.testbed.background_mut()));
        let timing = std::mem::take(&mut self.evaluator.runner.timing);
        let (runs, cause) = (self.budget.runs(), world.testbed.restarts.cause().map(str::to_owned));
        match self.first_sample().await {
            Ok(first) if first.record.blocker().is_some() => {
                self.keep_blocked_queue(first.record).await.map_err(failure_of)?;
                return Ok(true);
            }
            Ok(first) if self.keep_late_row(&first.record) => return Ok(true),
            Ok(_) | Err(Halt::Failed(Failure::Script(_))) => {}
            Err(halt) => return Err(failure_of(halt)),
        }
        let world = &mut *self.evaluator.runner.world;
        *world.testbed.background_mut() = background;
        world.testbed.restarts.set_cause(cause);
        world.doubts = doubts;
        self.evaluator.runner.timing = timing;
        self.budget.recount(runs, self.budget.bursts());
        Ok(false)
    }

    /// Tests whether the rows that a worker keeps refetching block its queue, and records the result.
    pub(super) async fn examine_suspects(
        &mut self,
        record: Record,
        suspects: &[Suspect],
    ) -> Result<Record, Failure> {
        let ending =
            sql_check::Ending { invariants: record.invariants().to_vec(), tables: Vec::new(), serial: None };
        let (testbed, mut unshown) = (&mut self.evaluator.runner.world.testbed, None);
        let judged = Judged { record, ending, cells: Vec::new(), meetings: Vec::new() };
        let place = if judged.record.breaks_an_invariant() {
            self.announcer.announce(&judged, None, Some(testbed.grace.length));
            &mut self.attempt.findings.pending
        } else {
            &mut unshown
        };
        let finding = place.insert(Finding::new(judged, Violation::default(), self.budget.runs()));
        let result = examine_suspects(testbed, &mut finding.judged.record, suspects).await;
        let record = place.take().map(|finding| finding.judged.record).unwrap_or_default();
        result.map(|()| record)
    }

    /// Returns whether a stuck worker eventually moved on. If so, ends the test as undecided for that reason.
    pub(super) fn keep_late_row(&mut self, record: &Record) -> bool {
        let Some(doubt) = record.excuses().iter().find(|doubt| doubt.reason.is_late_work()) else {
            return false;
        };
        self.replace_attempt(Attempt { is_over: true, ..Attempt::default() });
        self.attempt.doubts.add(doubt.clone());
        true
    }

    /// Stores a sampled run with a confirmed queue-blocking row as the test's finding.
    pub(super) async fn keep_blocked_queue(&mut self, mut record: Record) -> Result<(), Halt> {
        self.replace_attempt(Attempt { is_over: true, ..Attempt::default() });
        self.evaluator.forget_baseline();
        self.sampled.get_or_insert_default();
        // A sampled run has no schedule that could be saved for replay.
        record.note_unscheduled();
        let waited = Some(self.evaluator.world().testbed.grace.length);
        let violation =
            Violation { is_repeatable: true, waited, ending: Ending::AtRest, ..Violation::default() };
        let mut finding = Finding::new(self.evaluator.judge(record).await?, violation, self.budget.runs());
        finding.cause = causes(&finding.evidence(None)).into_iter().next().map(|found| found.cause);
        self.attempt.keep(finding);
        Ok(())
    }
}
