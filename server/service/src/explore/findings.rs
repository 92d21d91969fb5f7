//! Confirms a run that breaks the test, and drops from it what the violation does not need.

use std::time::Duration;

use script::{Cause, SERIAL_INVARIANT};
use tokio::time::Instant;

use super::Explorer;
use super::schedule::Schedule;
use super::shown::secrets_of;
use crate::analysis::explain::summarize;
use crate::file::FaultKind;
use crate::judge::Judged;
use crate::judge::verdict::{Ending, Violation};
use crate::limits::waits;
use crate::report::doubt::{Doubt, Reason};
use crate::report::{EXIT_INVARIANT, STATUS_INVARIANT, STUCK_INVARIANT};
use crate::run::record::Record;
use crate::run::{Halt, Reading};

/// Replays in which a violation must happen again once.
const REPLAYS_MAX: usize = 4;

pub struct Finding {
    pub judged: Judged,
    pub violation: Violation,
    /// The number of the run that first showed it, and the time.
    pub run: u64,
    pub found: Instant,
    pub cause: Option<Cause>,
    /// Pairs of steps that do not commute, and of statements with the writes that they missed.
    pub conflicts: Vec<(usize, usize)>,
    pub missed: Vec<(usize, usize)>,
}

impl Finding {
    pub fn new(judged: Judged, violation: Violation, run: u64) -> Self {
        Self {
            judged,
            violation,
            run,
            found: Instant::now(),
            cause: None,
            conflicts: Vec::new(),
            missed: Vec::new(),
        }
    }
}

/// Whether nothing that comes later can repair it.
fn is_final(name: &str) -> bool {
    [STATUS_INVARIANT, EXIT_INVARIANT, STUCK_INVARIANT].contains(&name)
}

impl Explorer<'_> {
    /// The invariants that a run breaks, and that no serial order is known to break.
    pub(super) fn newly_broken(&self, judged: &Judged) -> Vec<String> {
        let serial = self.attempt.serial_finding.as_ref();
        let known = serial.map(|finding| finding.judged.ending.broken()).unwrap_or_default();
        judged.ending.broken().into_iter().filter(|name| !known.contains(name)).collect()
    }

    /// Whether a race could break something that the finding in a serial order does not.
    pub(super) fn may_find_more(&self) -> bool {
        let Some(finding) = &self.attempt.serial_finding else { return true };
        let (broken, invariants) = (finding.judged.ending.broken(), &self.runner.world.file.invariants);
        let declared = invariants.iter().map(|invariant| invariant.name.as_str());
        let mut names = declared.chain(invariants.is_empty().then_some(SERIAL_INVARIANT));
        finding.judged.record.abort.is_none() && names.any(|name| !broken.iter().any(|known| known == name))
    }

    /// Takes in a run of the search.
    pub(super) async fn consider(&mut self, judged: Judged) -> Result<(), Halt> {
        self.attempt.doubts.extend(judged.record.doubts.to_vec());
        let broken = self.newly_broken(&judged);
        if broken.is_empty() {
            return Ok(());
        }
        let mut seen = self.violation_of(&judged.record, &broken);
        if self.attempt.unconfirmed.is_none() || seen.doubts().next().is_none() {
            seen.excuses.extend(self.check_aged_values(&judged.record, &broken).await?);
        }
        // Another replay may do without a reply of ours.
        if seen.doubts().any(|doubt| doubt.reason != Reason::MadeUpReply) {
            self.keep(Finding::new(judged, seen, self.runs));
            return Ok(());
        }
        self.announce(&judged, &broken);
        // Only new processes get offsets from 0 and the first ids, and a service that only some orders call may remember
        // earlier runs, as a circuit breaker remembers outages. What the setup's requests left in memory would not
        // survive a restart.
        let world = &mut *self.runner.world;
        let may_remember = world.file.services.len() > 1 || world.file.faults.contains(&FaultKind::Outage);
        if world.rig.brokers.has_kafka() || world.has_id_blocks() || may_remember {
            world.prefer_restart();
        }
        let (schedule, mut excused) = (Schedule::of(&judged.record), None);
        for _ in 0..REPLAYS_MAX {
            self.warm_up().await?;
            let (record, _) = schedule.play_with_rebalances(&mut self.runner, Reading::Tables).await?;
            let violation = self.bring_to_rest(&record, &broken).await?;
            let again = self.judge(record).await?;
            self.attempt.doubts.extend(again.record.doubts.to_vec());
            if again.breaks_any(&broken) && violation.is_proven() {
                self.keep(Finding::new(again, violation, self.runs));
                return Ok(());
            } else if again.breaks_any(&broken) {
                excused = Some(Finding::new(again, violation, self.runs));
            } else {
                // A rebalance listener may have prevented it.
                self.activate_listeners(judged.record.silent_takeovers.keys().copied())?;
            }
        }
        if excused.is_none() {
            let reason =
                Reason::NotReproduced { invariants: broken, has_invariants: judged.ending.serial.is_none() };
            self.doubt(reason);
        }
        self.keep(excused.unwrap_or_else(|| Finding::new(judged, seen, self.runs)));
        Ok(())
    }

    /// Tells the user what a run has broken, since the wait for a repair takes longer than finding it did.
    pub(super) fn announce(&mut self, judged: &Judged, broken: &[String]) {
        if self.desk.is_some() || self.announced.replace(broken.to_vec()).as_deref() == Some(broken) {
            return;
        }
        let sampled = self.sampled.as_ref().and_then(|sampled| sampled.serial.as_ref());
        let serial = sampled.or(self.baseline.as_ref().map(|baseline| &baseline.record));
        let mut secrets = secrets_of(&judged.record);
        secrets.learn(serial.map_or(&[], |serial| &serial.steps));
        let headline = summarize(&judged.evidence(serial), None, &|text| secrets.mask(text)).headline;
        self.notify(&format!("Unconfirmed: {headline}. The test now checks that this repeats and lasts."));
    }

    /// What is known of a run that has only just broken these invariants.
    pub(super) fn violation_of(&self, record: &Record, broken: &[String]) -> Violation {
        let ending = if broken.iter().any(|name| is_final(name)) { Ending::Final } else { Ending::InMotion };
        Violation { is_repeatable: false, ending, excuses: self.excuses(record) }
    }

    /// Lets the processes run free after a run that has just ended, and that repeats a violation of these invariants.
    pub(super) async fn bring_to_rest(
        &mut self,
        record: &Record,
        broken: &[String],
    ) -> Result<Violation, Halt> {
        let missed_work = self.runner.rest(record, self.settle_time(record, broken)).await?;
        self.runner.world.rig.fleet.check_connections()?;
        Ok(self.rested_violation(record, broken, missed_work))
    }

    /// The same for a run that has had its rest, with the result of that.
    pub(super) fn rested_violation(
        &self,
        record: &Record,
        broken: &[String],
        missed_work: Option<Doubt>,
    ) -> Violation {
        let mut violation = Violation { is_repeatable: true, ..self.violation_of(record, broken) };
        violation.excuses.extend(missed_work);
        if violation.ending == Ending::InMotion {
            violation.ending = Ending::AtRest;
        }
        violation
    }

    fn settle_time(&self, record: &Record, broken: &[String]) -> Duration {
        let world = &self.runner.world;
        let is_always_broken = self.baseline.as_ref().is_some_and(|baseline| baseline.is_broken());
        match world.file.settle {
            _ if broken.iter().all(|name| is_final(name)) => waits::OUTPUT,
            Some(settle) => settle,
            None if record.has_outage() && !record.has_done_too_much => waits::SETTLE_AFTER_OUTAGE,
            None if world.rig.background().metrics.has_suspects() && !record.has_done_too_much => {
                waits::SETTLE_AFTER_STRAY_COUNT
            }
            None if is_always_broken && world.rig.background().rounds.is_empty() => {
                waits::SETTLE_IF_ALWAYS_BROKEN
            }
            None => waits::SETTLE,
        }
    }

    /// The report shows a finding that is not proven only if there is no other.
    pub(super) fn keep(&mut self, finding: Finding) {
        let attempt = &mut self.attempt;
        if !finding.violation.is_proven() {
            attempt.doubts.extend(finding.violation.doubts().cloned());
            attempt.unconfirmed.get_or_insert(finding);
        } else if finding.judged.record.is_serial()
            && attempt.serial_finding.is_none()
            && attempt.replayed.is_none()
        {
            attempt.serial_finding = Some(finding);
        } else {
            attempt.finding = Some(finding);
        }
    }

    pub(super) async fn play(&mut self, schedule: &Schedule, reading: Reading) -> Result<Judged, Halt> {
        self.warm_up().await?;
        let (record, _) = schedule.play(&mut self.runner, reading).await?;
        self.judge(record).await
    }

    /// Drops the fault and the sessions without which the same is still broken. None if it needs them all.
    pub(super) async fn shrink(
        &mut self,
        mut schedule: Schedule,
        found: Needs,
        broken: &[String],
    ) -> Result<Option<Judged>, Halt> {
        let (file, reading) = (self.runner.world.file.clone(), self.reading());
        let mut is_smaller = false;
        if let Some(faultless) = found.without_faults
            && self.play(&faultless, reading).await?.breaks_any(broken)
        {
            schedule = faultless;
            is_smaller = true;
        }
        let mut left = file.sessions.len();
        for session in (0..file.sessions.len()).rev() {
            let program = file.program(session);
            let is_duplicate = program.is_message
                && session > 0
                && file.sessions[session - 1].program == file.sessions[session].program;
            if left <= found.sessions_min || found.is_serial && !is_duplicate {
                continue;
            }
            let smaller = schedule.clone().without_session(session, program.requests.len());
            if !self.play(&smaller, reading).await?.breaks_any(broken) {
                continue;
            }
            // An invariant may count the sessions, and then fails without one whatever the order.
            let control = Schedule { variation: smaller.variation.clone(), entries: Vec::new() };
            if found.is_serial || !self.play(&control, reading).await?.breaks_any(broken) {
                schedule = smaller;
                left -= 1;
                is_smaller = true;
            }
        }
        if !is_smaller {
            return Ok(None);
        }
        Ok(Some(self.play(&schedule, Reading::Tables).await?).filter(|judged| judged.breaks_any(broken)))
    }
}

/// What a finding is known to need before it is shrunk.
pub struct Needs {
    without_faults: Option<Schedule>,
    is_serial: bool,
    sessions_min: usize,
}

impl Needs {
    pub fn of(judged: &Judged, sessions: usize) -> Self {
        let record = &judged.record;
        let is_race_of_sessions = !record.has_fault
            && record.is_concurrent
            && record.steps.iter().all(|step| step.actor < sessions);
        Self {
            without_faults: record.has_fault.then(|| Schedule::without_faults(record)),
            is_serial: record.is_serial(),
            sessions_min: if is_race_of_sessions { 2 } else { 1 },
        }
    }
}
