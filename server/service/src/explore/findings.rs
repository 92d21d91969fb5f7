//! Confirms a run that breaks the test, and drops from it what the violation does not need.

use std::time::Duration;

use script::{Cause, SERIAL_INVARIANT};
use tokio::time::Instant;

use super::schedule::Schedule;
use super::{Explorer, HORIZON};
use crate::file::error_at;
use crate::judge::Judged;
use crate::report::{EXIT_INVARIANT, STATUS_INVARIANT};
use crate::run::{Halt, Reading};

/// Replays in which a violation must happen again once.
const REPLAYS_MAX: usize = 4;
/// If even the first run is broken, a slow relay is likely. It gets this long to show itself.
const LONG_LINGER: Duration = Duration::from_millis(5_500);
/// The last lines of a process's output may still be on their way.
const OUTPUT_PAUSE: Duration = Duration::from_millis(50);

pub struct Finding {
    pub judged: Judged,
    /// The number of the run that first showed it, and the time.
    pub run: u64,
    pub found: Instant,
    pub cause: Option<Cause>,
    /// Pairs of steps that do not commute, and of statements with the writes that they missed.
    pub conflicts: Vec<(usize, usize)>,
    pub missed: Vec<(usize, usize)>,
}

impl Finding {
    pub fn new(judged: Judged, run: u64) -> Self {
        Self { judged, run, found: Instant::now(), cause: None, conflicts: Vec::new(), missed: Vec::new() }
    }
}

/// Whether nothing that comes later can repair it.
fn is_final(name: &str) -> bool {
    [STATUS_INVARIANT, EXIT_INVARIANT].contains(&name)
}

impl Explorer<'_> {
    /// The invariants that a run breaks, and that no serial order is known to break.
    pub(super) fn newly_broken(&self, judged: &Judged) -> Vec<String> {
        let known = self
            .attempt
            .serial_finding
            .as_ref()
            .map(|finding| finding.judged.ending.broken())
            .unwrap_or_default();
        judged.ending.broken().into_iter().filter(|name| !known.contains(name)).collect()
    }

    /// Whether a race could break something that the finding in a serial order does not.
    pub(super) fn may_find_more(&self) -> bool {
        let Some(finding) = &self.attempt.serial_finding else { return true };
        let (broken, invariants) = (finding.judged.ending.broken(), &self.runner.world.file.invariants);
        let mut names = invariants
            .iter()
            .map(|invariant| invariant.name.as_str())
            .chain(invariants.is_empty().then_some(SERIAL_INVARIANT));
        finding.judged.record.abort.is_none() && names.any(|name| !broken.iter().any(|known| known == name))
    }

    /// Takes in a run of the search.
    pub(super) async fn consider(&mut self, judged: Judged) -> Result<(), Halt> {
        judged.record.doubts.iter().for_each(|doubt| self.doubt(doubt.clone()));
        let broken = self.newly_broken(&judged);
        if broken.is_empty() {
            return Ok(());
        } else if let Some(doubt) =
            judged.record.unfinished_work.clone().filter(|_| !broken.iter().any(|name| is_final(name)))
        {
            self.doubt(doubt);
            self.attempt.unconfirmed.get_or_insert(Finding::new(judged, self.runs));
            return Ok(());
        }
        self.await_repairs(&judged, &broken).await?;
        // Only new consumers of Kafka get offsets from 0. What the setup's requests left in memory would not survive that.
        let world = &mut *self.runner.world;
        world.needs_restart |= world.has_kafka() && world.file.setup.requests.is_empty();
        let schedule = Schedule::of(&judged.record);
        for _ in 0..REPLAYS_MAX {
            let again = self.play(&schedule, Reading::Tables).await?;
            again.record.doubts.iter().for_each(|doubt| self.doubt(doubt.clone()));
            if again.breaks_any(&broken) {
                self.keep(again);
                return Ok(());
            }
        }
        let advice = match judged.ending.serial {
            Some(_) => "Random values may make the rows differ; write an [[invariant]]",
            None => "Look for random values and timers",
        };
        let cause = format!("a run broke {:?}, but its replays did not. {advice}", broken.join("; "));
        self.doubt(error_at(self.runner.world.line_of(0), cause));
        self.attempt.unconfirmed.get_or_insert(Finding::new(judged, self.runs));
        Ok(())
    }

    /// Gives a timer or a poller that would repair the rows the time to show itself.
    pub(super) async fn await_repairs(&mut self, judged: &Judged, broken: &[String]) -> Result<(), Halt> {
        let world = &self.runner.world;
        let is_always_broken = self.baseline.as_ref().is_some_and(|baseline| baseline.is_broken());
        let horizon = match world.file.settle {
            _ if broken.iter().all(|name| is_final(name)) => OUTPUT_PAUSE,
            Some(settle) => settle,
            None if is_always_broken && world.router.background.rounds.is_empty() => LONG_LINGER,
            None => HORIZON,
        };
        self.runner.await_timers_of(&judged.record, horizon).await
    }

    fn keep(&mut self, judged: Judged) {
        let is_serial = judged.record.is_serial();
        let finding = Finding::new(judged, self.runs);
        if is_serial && self.attempt.serial_finding.is_none() {
            self.attempt.serial_finding = Some(finding);
        } else {
            self.attempt.finding = Some(finding);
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
