//! Finds the cause of a finding, and confirms it by a run in which that one thing is different.

use script::Cause;

use super::Explorer;
use super::conflicts::missed_writes;
use super::findings::{Finding, Needs};
use super::schedule::Schedule;
use crate::analysis::explain::{CauseTest, Evidence, causes};
use crate::judge::Judged;
use crate::judge::baseline::Baseline;
use crate::run::Halt;
use crate::run::record::Record;
use crate::step::rows::TableDifference;
use crate::world::World;

fn differences(record: &Record) -> &[TableDifference] {
    record.ended.as_ref().map_or(&[], |ended| &ended.differences)
}

impl Finding {
    /// `serial` is a serial run without faults.
    pub fn evidence<'a>(&'a self, serial: Option<&'a Record>) -> Evidence<'a> {
        Evidence { conflicts: &self.conflicts, missed: &self.missed, ..self.judged.evidence(serial) }
    }
}

impl Judged {
    /// The evidence before the run's conflicts are known.
    pub(super) fn evidence<'a>(&'a self, serial: Option<&'a Record>) -> Evidence<'a> {
        let record = &self.record;
        // It tells nothing about a run with fewer sessions.
        let serial = serial.filter(|serial| serial.variation.skipped == record.variation.skipped);
        Evidence {
            actors: &record.actors,
            steps: &record.steps,
            serial_steps: serial.map_or(&[], |serial| &serial.steps),
            ending: &self.ending,
            values: &record.values,
            differences: differences(record),
            serial_differences: serial.filter(|serial| !serial.breaks_an_invariant()).map(differences),
            cells: &self.cells,
            conflicts: &[],
            missed: &[],
            blocker: record.blocker.as_ref(),
        }
    }
}

impl Explorer<'_> {
    /// The finding that the report shows.
    pub(super) fn shown_finding(&mut self) -> Option<&mut Finding> {
        self.attempt.finding.as_mut().or(self.attempt.serial_finding.as_mut())
    }

    pub(super) async fn explain_finding(&mut self) -> Result<(), Halt> {
        let (sessions, is_replay) = (self.runner.world.cast.sessions, self.attempt.replayed.is_some());
        let Some(finding) = self.attempt.finding.as_ref().or(self.attempt.serial_finding.as_ref()) else {
            return Ok(());
        };
        if finding.judged.record.is_burst {
            return Ok(());
        }
        let broken = if self.attempt.finding.is_some() {
            self.newly_broken(&finding.judged)
        } else {
            finding.judged.ending.broken()
        };
        let (schedule, needs) = (Schedule::of(&finding.judged.record), Needs::of(&finding.judged, sessions));
        if !is_replay
            && let Some(smaller) = self.shrink(schedule, needs, &broken).await?
            && let Some(finding) = self.shown_finding()
        {
            finding.judged = smaller;
        }
        let Some(finding) = self.attempt.finding.as_mut().or(self.attempt.serial_finding.as_mut()) else {
            return Ok(());
        };
        let candidates = candidates(self.runner.world, self.baseline.as_ref(), finding);
        let cause = self.establish(candidates, &broken).await?;
        if let Some(finding) = self.shown_finding() {
            finding.cause = cause;
        }
        Ok(())
    }

    /// The first cause without which a run breaks none of these invariants.
    pub(super) async fn establish(
        &mut self,
        candidates: Vec<Candidate>,
        broken: &[String],
    ) -> Result<Option<Cause>, Halt> {
        for Candidate { cause, control } in candidates {
            let Some(schedule) = control else { return Ok(Some(cause)) };
            let judged = self.play(&schedule, self.reading()).await?;
            if judged.record.abort.is_none() && !judged.breaks_any(broken) {
                return Ok(Some(cause));
            }
        }
        Ok(None)
    }
}

/// A possible cause.
pub(super) struct Candidate {
    cause: Cause,
    /// The same run without it; none if it needs no test.
    control: Option<Schedule>,
}

/// Also notes the finding's conflicts, which its summary needs.
pub(super) fn candidates(
    world: &mut World,
    baseline: Option<&Baseline>,
    finding: &mut Finding,
) -> Vec<Candidate> {
    finding.conflicts = world.rig.analysis.conflicts(&finding.judged.record.steps);
    finding.missed = missed_writes(world, &finding.judged.record, &finding.conflicts);
    let record = &finding.judged.record;
    let control_of = |test: CauseTest| match test {
        CauseTest::Delay { step, until } => {
            Some(Schedule::of(record).with_delay(record.move_of_step[step], record.move_of_step[until]))
        }
        CauseTest::WithoutFault => Some(Schedule::without_faults(record)),
        CauseTest::None => None,
    };
    let found = causes(&finding.evidence(baseline.map(|baseline| &baseline.record)));
    found.into_iter().map(|found| Candidate { cause: found.cause, control: control_of(found.test) }).collect()
}
