//! Decides when to abandon the systematic search for random sampling, if a worker cannot be scheduled.
//!
//! The time limits count *idle time*, during which every process sleeps, so that a busy machine or a slow
//! start does not end a search. This module only observes the system under test.

use std::time::Duration;

use sql_check::Failure;
use tokio::time::Instant;
use tracing::info;

use super::router::{Router, Surprise};
use super::{Phase, Testbed};
use crate::file::cast::Cast;
use crate::limits::waits::{self, Moment, sampling};
use crate::report::doubt::{Doubt, Reason};
use crate::step::ids::ProcessId;
use crate::step::queues::is_of_sampled_library;
use crate::step::tokens::words;

/// While a process is busy, the idle timeout runs this many times slower, so that it still expires.
const AWAKE_DIVISOR: u32 = 5;
/// The search's idle timeout is extended by this many times `settle_ms`, to allow for slow timers.
const SETTLES: u32 = 3;

/// Measures how long all processes have been asleep, by sampling their activity.
#[derive(Default)]
pub(crate) struct IdleClock {
    now: Duration,
    looked: Moment,
}

impl IdleClock {
    pub(crate) fn now(&self) -> Duration {
        self.now
    }

    /// Samples the processes and adds the elapsed idle time. Returns false if no sample was due.
    pub(crate) fn advance(&mut self, testbed: &mut Testbed) -> bool {
        // Cap the interval: a longer gap between samples was spent on our own work.
        let elapsed = self.looked.0.elapsed().min(2 * sampling::LOOK);
        let is_stopped = |process| testbed.router.phase(process) == Phase::Stopped;
        if !is_stopped(testbed.cast.setup_process()) {
            // Do not count the setup command: a build may take minutes, and has its own time limit.
            self.looked = Moment::default();
            return false;
        } else if elapsed < sampling::LOOK {
            return false;
        }
        let mut running = testbed.cast.processes().filter(|process| !is_stopped(*process));
        let is_asleep =
            running.all(|process| testbed.fleet.activity(process).is_none_or(|seen| seen.is_asleep));
        self.now += if is_asleep { elapsed } else { elapsed / AWAKE_DIVISOR };
        self.looked = Moment::default();
        true
    }
}

/// How long the search may go without completing a run.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Patience {
    #[default]
    Unlimited,
    /// Switch to random sampling soon after a worker turns out to be unschedulable.
    Short,
    /// Sampling was already tried: use the long idle timeout until this deadline, and the short one after it.
    Until(Instant),
}

#[derive(Default)]
pub(crate) struct Fallback {
    patience: Patience,
    was_cut_short: bool,
    error: Option<Failure>,
    /// Whether an operation arrived outside any request or job, which suggests a timer.
    has_met_timer: bool,
    /// Whether a worker never runs out of jobs, as when it retries the same row forever.
    pub has_endless_jobs: bool,
    /// Whether the next unexpected operation is no sign of an unschedulable worker.
    allows_surprise: bool,
    /// When the current observation of the idle processes began. `None` if none is in progress.
    study_began: Option<Instant>,
    /// How long the processes have been idle since the search last made progress.
    clock: IdleClock,
    /// The first unschedulable process since the search last made progress, and the statement at fault.
    trouble: Option<(ProcessId, Option<String>)>,
}

fn not_scheduled(cast: &Cast, process: ProcessId, statement: Option<String>) -> Doubt {
    Reason::NotScheduled { process: cast.title(process), statement }.at(cast.line_of(process))
}

impl Fallback {
    pub(crate) fn new(patience: Patience) -> Self {
        Self { patience, ..Self::default() }
    }

    pub(crate) fn stop_watching(&mut self) {
        self.patience = Patience::Unlimited;
    }

    /// Whether the systematic search was abandoned on a timeout, so that more time might give a verdict.
    pub(crate) fn was_cut_short(&self) -> bool {
        self.was_cut_short
    }

    /// Takes the scheduling error that was suppressed in order to fall back to random sampling.
    pub(crate) fn take_error(&mut self) -> Option<Failure> {
        self.error.take()
    }

    /// Restarts the search's idle timeout after a run, unless a process has been found unschedulable.
    pub(crate) fn note_run(&mut self) {
        if self.trouble.is_none() {
            self.note_progress();
        }
    }

    /// Records that the search has made progress, which restarts the timeout for falling back to sampling.
    pub(crate) fn note_progress(&mut self) {
        self.clock = IdleClock::default();
        self.trouble = None;
    }

    pub(super) fn note_study(&mut self, began: Option<Instant>) {
        self.study_began = began;
    }

    /// Records an operation sent outside any request or job. A worker that sends one may be unschedulable.
    pub(crate) fn note_surprise(&mut self, surprise: &Surprise, is_worker: bool) {
        self.has_met_timer |= surprise.owner.is_none();
        let is_allowed = std::mem::take(&mut self.allows_surprise);
        if surprise.owner.is_none() && is_worker && !is_allowed {
            self.trouble.get_or_insert((surprise.process, Some(surprise.text.trim().to_owned())));
        }
    }

    /// Leaves time to study the next unexpected operation, because a complete search has gone before it.
    pub(crate) fn allow_one_surprise(&mut self) {
        self.allows_surprise = true;
    }

    /// Flags a worker as unschedulable if its first poll is overdue. `waited` is the time since it connected.
    pub(super) fn note_wait_for_poll(&mut self, router: &Router, process: ProcessId, waited: Duration) {
        let interval = router.rounds_of_copies(process).map(|(_, round)| round.interval).max();
        if interval.is_some_and(|interval| waited > waits::for_next_round(interval) + sampling::LATE_POLL) {
            self.trouble.get_or_insert((process, None));
        }
    }

    /// Whether the search has been idle for too long. `settle` extends the limit for slow timers.
    fn is_out_of_patience(&self, settle: Option<Duration>) -> bool {
        let idle = self.clock.now().saturating_sub(SETTLES * settle.unwrap_or_default());
        match self.patience {
            Patience::Until(end) if idle > sampling::ATTEMPT && Instant::now() > end => true,
            Patience::Short if self.trouble.is_some() => idle > sampling::ATTEMPT,
            _ => idle > sampling::LONG_ATTEMPT,
        }
    }
}

impl Testbed {
    /// Whether random sampling can test this system. Sampling needs background work and an invariant, and can
    /// neither deliver broker messages nor attribute a call to a session.
    pub(crate) fn can_be_sampled(&self) -> bool {
        let asks_for_caller = |sql: &str| {
            ["calls", "session"].iter().all(|name| words(sql).any(|word| word.eq_ignore_ascii_case(name)))
        };
        self.has_timers()
            && !self.file.invariants.is_empty()
            && self.file.messages.is_empty()
            && !self.cast.processes().any(|process| self.brokers.consumes(process))
            && !self.file.invariants.iter().any(|invariant| asks_for_caller(&invariant.sql.text))
    }

    /// Whether a timer has fired unexpectedly, or the system may use a job library, which has timers of its own.
    pub(crate) fn may_have_unscheduled_timers(&self) -> bool {
        self.fallback.has_met_timer
            || self.has_job_library()
            || self.database.tables().all().iter().any(|table| is_of_sampled_library(table))
            || self.fleet.redis().is_some()
    }

    /// Whether the search has nearly used up its time without a completed run.
    pub(crate) fn is_about_to_give_up(&self) -> bool {
        let limit = sampling::LONG_ATTEMPT + SETTLES * self.file.settle.unwrap_or_default();
        self.can_be_sampled() && self.fallback.clock.now() > limit.mul_f64(0.8)
    }

    fn has_timers(&self) -> bool {
        self.fallback.has_met_timer
            || !self.file.workers.is_empty()
            || !self.router.background.rounds.is_empty()
    }

    /// Handles a process that cannot be scheduled: falls back to sampling if possible, or returns `error`.
    pub(crate) fn cannot_schedule(&mut self, process: ProcessId, error: Failure) -> Failure {
        if self.fallback.patience == Patience::Unlimited || !self.can_be_sampled() {
            return error;
        }
        self.fallback.error = Some(error);
        self.give_up(not_scheduled(&self.cast, process, None))
    }

    /// Fails if the search has stalled and should yield to sampling. Returns whether to keep checking.
    pub(super) fn check_patience(&mut self) -> Result<bool, Failure> {
        if self.fallback.patience == Patience::Unlimited || !self.has_timers() {
            return Ok(false);
        }
        let mut clock = std::mem::take(&mut self.fallback.clock);
        let has_advanced = clock.advance(self);
        self.fallback.clock = clock;
        if !has_advanced {
            return Ok(true);
        }
        let last_process = self.cast.setup_process() - 1;
        // Known job queue libraries poll slowly, so a long observation is no sign of trouble with them.
        if self.fallback.study_began.is_some_and(|began| began.elapsed() > sampling::STUDY)
            && !self.has_job_library()
        {
            self.fallback.trouble.get_or_insert((last_process, None));
        }
        // The search can reach no verdict once a process sends Redis commands on a timer.
        let hopeless = self.fleet.redis().and_then(|server| self.router.background.timer_in(server));
        let is_over = hopeless.is_some() || self.fallback.is_out_of_patience(self.file.settle);
        if !is_over || !self.can_be_sampled() {
            return Ok(true);
        }
        self.fallback.was_cut_short = hopeless.is_none();
        self.fallback.stop_watching();
        let doubt = match (hopeless, self.fallback.trouble.clone()) {
            (Some((process, reason)), _) => reason.at(self.cast.line_of(process)),
            (None, Some((process, statement))) => not_scheduled(&self.cast, process, statement),
            (None, None) => Reason::SearchTooSlow.at(self.cast.line_of(last_process)),
        };
        info!(idle = ?self.fallback.clock.now(), ?doubt, "the search is given up");
        Err(self.give_up(doubt))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trouble_shortens_the_patience_until_a_run_is_judged() {
        let mut fallback = Fallback::new(Patience::Short);
        fallback.clock.now = sampling::ATTEMPT + sampling::LOOK;
        assert!(!fallback.is_out_of_patience(None));
        fallback.trouble = Some((ProcessId::FIRST, None));
        fallback.note_run();
        assert!(fallback.is_out_of_patience(None));
        assert!(!fallback.is_out_of_patience(Some(sampling::ATTEMPT)));
        fallback.note_progress();
        assert!(!fallback.is_out_of_patience(None));
    }
}
