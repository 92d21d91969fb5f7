//! Shrinks a counterexample, and confirms its cause with control runs that change one thing.

use typed_index_collections::TiVec;

use super::arrivals::try_other_orders;
use super::evaluator::RunEvaluator;
use super::findings::Finding;
use super::moved_faults::play_with_fault_after;
use super::schedule::Schedule;
use crate::analysis::explain::{CauseTest, causes, early_message, repeats_the_same};
use crate::file::FaultKind;
use crate::run::{Halt, Reading};
use crate::step::StepBody;
use crate::step::ids::{ActorId, StepId};

/// Shrinks and explains one finding. Updates it in place, so that an interruption loses no results.
pub(super) struct CauseSearch<'f> {
    finding: &'f mut Finding,
    broken: Vec<String>,
}

impl<'f> CauseSearch<'f> {
    pub(super) fn new(finding: &'f mut Finding, broken: Vec<String>) -> Self {
        Self { finding, broken }
    }

    /// Removes the fault and any sessions that are not needed to reproduce the violation.
    pub(crate) async fn shrink(&mut self, evaluator: &mut RunEvaluator<'_>) -> Result<(), Halt> {
        let (file, record) = (evaluator.world().file.clone(), &self.finding.judged.record);
        let (mut schedule, mut is_smaller) = (Schedule::of(record), false);
        let faultless = Schedule::without_faults(record);
        if record.has_fault() && self.still_breaks(evaluator, &faultless).await? {
            schedule = faultless;
            is_smaller = true;
        }
        let is_race_of_sessions = !record.has_fault()
            && record.is_concurrent()
            && record.steps().iter().all(|step| evaluator.world().cast.is_session(step.actor));
        let sessions_min = if is_race_of_sessions { 2 } else { 1 };
        let mut left = file.sessions.len();
        for session in file.sessions.keys().rev() {
            let program = file.program(session);
            let is_duplicate = program.is_message
                && session > ActorId::FIRST
                && file.sessions[session - 1].program == file.sessions[session].program;
            if left <= sessions_min || record.is_serial() && !is_duplicate {
                continue;
            }
            let smaller = schedule.clone().without_session(session, program.requests.len());
            if !self.still_breaks(evaluator, &smaller).await? {
                continue;
            }
            // Run a serial control: an invariant that counts sessions fails in any order without one.
            let control = Schedule { variation: smaller.variation.clone(), entries: TiVec::new() };
            if record.is_serial() || !self.still_breaks(evaluator, &control).await? {
                schedule = smaller;
                left -= 1;
                is_smaller = true;
            }
        }
        if is_smaller {
            let judged = evaluator.play_and_read(&schedule, Reading::Tables).await?;
            if judged.breaks_any(&self.broken) {
                self.finding.judged = judged;
            }
        }
        Ok(())
    }

    async fn still_breaks(
        &self,
        evaluator: &mut RunEvaluator<'_>,
        schedule: &Schedule,
    ) -> Result<bool, Halt> {
        Ok(evaluator.play(schedule).await?.breaks_any(&self.broken))
    }

    /// Tests each possible cause of the violation with modified reruns, and stores the first confirmed.
    /// If a run without a race has none, looks for an order of arrival that passes.
    pub(crate) async fn establish(self, evaluator: &mut RunEvaluator<'_>) -> Result<(), Halt> {
        self.finding.find_conflicts(evaluator.runner.world);
        let record = &self.finding.judged.record;
        let is_shrunk = !record.variation().skipped.is_empty();
        if record.has_fault() && (is_shrunk || evaluator.runner.timing.has_seen_late_work()) {
            let serial = Schedule { variation: record.variation().clone(), entries: TiVec::new() };
            let serial = evaluator.play_and_read(&serial, Reading::Changes).await?.record;
            self.finding.own_serial = (!serial.is_aborted()).then(|| Box::new(serial));
        }
        let struck = record
            .steps()
            .iter()
            .find(|step| matches!(&step.body, StepBody::Fault(fault) if fault.is_injected()));
        let usual_steps = self.finding.evidence(evaluator.serial_run()).serial_steps;
        if struck.is_some_and(|struck| usual_steps.iter().all(|step| step.line != struck.line)) {
            // The usual order gives the struck worker no job, so it cannot show what the fault prevented.
            let mut faultless = Schedule::of(record);
            faultless.entries.truncate(record.moves().iter().take_while(|choice| !choice.is_fault()).count());
            let serial = evaluator.play_and_read(&faultless, Reading::Changes).await?.record;
            if serial.is_serial() && !serial.is_aborted() {
                self.finding.own_serial = Some(Box::new(serial));
            }
        }
        let candidates = causes(&self.finding.evidence(evaluator.serial_run()));
        for candidate in candidates {
            if self.passes(evaluator, candidate.test).await? {
                self.finding.cause = Some(candidate.cause);
                return Ok(());
            }
        }
        let evidence = self.finding.evidence(evaluator.serial_run());
        if evidence.is_serial && evidence.serial_differences.is_none() {
            self.finding.other_orders = try_other_orders(evaluator, &self.finding.judged.record).await?;
            self.finding.cause = early_message(&self.finding.evidence(None));
        }
        Ok(())
    }

    /// Tests a suspected cause by rerunning with one change, such as no fault. True if all end as predicted.
    async fn passes(&self, evaluator: &mut RunEvaluator<'_>, test: CauseTest) -> Result<bool, Halt> {
        let record = &self.finding.judged.record;
        let delayed = |step: StepId, until: StepId| {
            Schedule::of(record).with_delay(record.move_of_step()[step], record.move_of_step()[until])
        };
        let file = &evaluator.world().file;
        // Avoid crashes that the test file does not list if they could erase an in-memory login.
        let may_crash = file.setup.requests.is_empty() || file.faults.contains(&FaultKind::Crash);
        let predictions = match test {
            CauseTest::Delay { step, until } => vec![(delayed(step, until), true)],
            CauseTest::Reorder { step, until, older, newer_end } => {
                vec![(delayed(older, newer_end), false), (delayed(step, until), true)]
            }
            CauseTest::CrashInstead { ends_well } if may_crash => {
                vec![
                    (Schedule::without_faults(record), true),
                    (Schedule::with_crash_as_fault(record), ends_well),
                ]
            }
            CauseTest::WithoutFault | CauseTest::CrashInstead { .. } => {
                vec![(Schedule::without_faults(record), true)]
            }
            CauseTest::CrashBefore { step } => {
                let (position, actor) = (record.move_of_step()[step], record.steps()[step].actor);
                let earlier = Schedule::of(record).ending_in_fault(position, actor, FaultKind::Crash);
                vec![(Schedule::without_faults(record), true), (earlier, true)]
            }
            CauseTest::FaultAfter { step, must_repeat, checks_all } => {
                let faultless = evaluator.play(&Schedule::without_faults(record)).await?;
                let Some(control) = play_with_fault_after(evaluator, &faultless, step).await? else {
                    return Ok(false);
                };
                let evidence = self.finding.evidence(evaluator.serial_run());
                return Ok([&faultless, &control]
                    .iter()
                    .all(|run| !run.record.is_aborted() && !run.breaks_any(&self.broken))
                    && (!checks_all || control.ending.broken() == faultless.ending.broken())
                    && (!must_repeat || repeats_the_same(&evidence, control.record.steps())));
            }
            CauseTest::None => Vec::new(),
        };
        for (control, ends_well) in predictions {
            let judged = evaluator.play(&control).await?;
            if judged.record.is_aborted() || judged.breaks_any(&self.broken) == ends_well {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
