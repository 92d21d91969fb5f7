//! Decides when a search that cannot schedule a worker is given up for sampling.
//!
//! The search is judged by its *idle time*, in which every process sleeps. A busy machine or a slow start adds little to
//! that, so neither ends a search. The fallback only watches: it changes nothing in the system under test.

use std::time::Duration;

use script::Failure;
use tokio::time::Instant;
use tracing::info;

use super::router::{Router, Surprise};
use super::{Phase, Rig};
use crate::analysis::access::words;
use crate::file::cast::Cast;
use crate::limits::waits::{self, Moment, sampling};
use crate::report::doubt::{Doubt, Reason};

/// Time in which a process is awake counts this many times less. A process may never sleep, so that time must count.
const AWAKE_DIVISOR: u32 = 5;
/// The search waits for about this many settle times to learn a timer.
const SETTLES: u32 = 3;

/// Measures idle time by looking at the processes now and then.
#[derive(Default)]
pub struct IdleClock {
    now: Duration,
    looked: Moment,
}

impl IdleClock {
    pub fn now(&self) -> Duration {
        self.now
    }

    /// Tells whether the clock has moved.
    pub fn advance(&mut self, rig: &mut Rig) -> bool {
        // A longer gap was spent on work of our own.
        let elapsed = self.looked.0.elapsed().min(2 * sampling::LOOK);
        let is_stopped = |process| rig.router.phase(process) == Phase::Stopped;
        if !is_stopped(rig.cast.setup_process()) {
            // A build or a migration may take minutes, and has a time limit of its own.
            self.looked = Moment::default();
            return false;
        } else if elapsed < sampling::LOOK {
            return false;
        }
        let mut running = rig.cast.processes().filter(|process| !is_stopped(*process));
        let is_asleep = running.all(|process| rig.fleet.activity(process).is_none_or(|seen| seen.is_asleep));
        self.now += if is_asleep { elapsed } else { elapsed / AWAKE_DIVISOR };
        self.looked = Moment::default();
        true
    }
}

/// How long the search may go without completing a run.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum Patience {
    #[default]
    Unlimited,
    /// Sampling is still to come.
    Short,
    /// Sampling has found nothing, and the test ends at this time.
    Until(Instant),
}

#[derive(Default)]
pub struct Fallback {
    patience: Patience,
    was_cut_short: bool,
    error: Option<Failure>,
    /// An operation has come that no request or job was expected to send.
    has_met_timer: bool,
    /// A worker has taken jobs without end. Even where sampling is impossible, one sample can show the row that it is stuck on.
    pub has_endless_jobs: bool,
    /// Present while the idle processes are studied.
    study_began: Option<Instant>,
    /// The idle time since the search last completed a run.
    clock: IdleClock,
    /// The first sign of trouble in that time: the process, and its unexpected statement if there was one.
    trouble: Option<(usize, Option<String>)>,
}

fn not_scheduled(cast: &Cast, process: usize, statement: Option<String>) -> Doubt {
    Reason::NotScheduled { process: cast.title(process), statement }.at(cast.line_of(process))
}

impl Fallback {
    pub fn new(patience: Patience) -> Self {
        Self { patience, ..Self::default() }
    }

    pub fn stop_watching(&mut self) {
        self.patience = Patience::Unlimited;
    }

    /// Whether the search was ended although it might have come to a verdict.
    pub fn was_cut_short(&self) -> bool {
        self.was_cut_short
    }

    /// The error with which the test would have ended without sampling.
    pub fn take_error(&mut self) -> Option<Failure> {
        self.error.take()
    }

    /// Says that a run has come to its end. After a sign of trouble, that is no progress until one is judged.
    pub fn note_run(&mut self) {
        if self.trouble.is_none() {
            self.note_progress();
        }
    }

    /// Says that the search has judged a run.
    pub fn note_progress(&mut self) {
        self.clock = IdleClock::default();
        self.trouble = None;
    }

    pub(super) fn note_study(&mut self, began: Option<Instant>) {
        self.study_began = began;
    }

    /// A second timer in a process that has background work may be the first of many.
    pub fn note_surprise(&mut self, surprise: &Surprise, is_worker: bool) {
        self.has_met_timer |= surprise.owner.is_none();
        if surprise.owner.is_none() && is_worker {
            self.trouble.get_or_insert((surprise.process, Some(surprise.text.trim().to_owned())));
        }
    }

    /// Takes in that a worker, which has been connected for this long, has not sent the poll that it had sent before.
    pub(super) fn note_wait_for_poll(&mut self, router: &Router, process: usize, waited: Duration) {
        let interval = router.rounds_of_copies(process).map(|(_, round)| round.interval).max();
        if interval.is_some_and(|interval| waited > waits::for_next_round(interval) + sampling::LATE_POLL) {
            self.trouble.get_or_insert((process, None));
        }
    }

    /// Whether the search has had its time. With `settle_ms` the user has said that the timers are slow.
    fn is_out_of_patience(&self, settle: Option<Duration>) -> bool {
        let idle = self.clock.now().saturating_sub(SETTLES * settle.unwrap_or_default());
        match self.patience {
            Patience::Until(end) if idle > sampling::ATTEMPT && Instant::now() > end => true,
            Patience::Short if self.trouble.is_some() => idle > sampling::ATTEMPT,
            _ => idle > sampling::LONG_ATTEMPT,
        }
    }
}

impl Rig {
    /// Sampling needs background work and an invariant. It delivers no messages of a broker, and cannot tell which
    /// session has made a call.
    pub fn can_be_sampled(&self) -> bool {
        let asks_for_caller = |sql: &str| {
            ["calls", "session"].iter().all(|name| words(sql).any(|word| word.eq_ignore_ascii_case(name)))
        };
        self.has_timers()
            && !self.file.invariants.is_empty()
            && self.file.messages.is_empty()
            && !self.cast.processes().any(|process| self.brokers.consumes(process))
            && !self.file.invariants.iter().any(|invariant| asks_for_caller(&invariant.sql.text))
    }

    fn has_timers(&self) -> bool {
        self.fallback.has_met_timer
            || !self.file.workers.is_empty()
            || !self.router.background.rounds.is_empty()
    }

    /// Turns an error that only the scheduler has with a process into a reason to sample.
    pub fn cannot_schedule(&mut self, process: usize, error: Failure) -> Failure {
        if self.fallback.patience == Patience::Unlimited
            || !self.can_be_sampled() && !self.fallback.has_endless_jobs
        {
            return error;
        }
        self.fallback.error = Some(error);
        self.give_up(not_scheduled(&self.cast, process, None))
    }

    /// Fails if the search must be given up. Tells whether that may happen later.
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
        // The libraries that we know have slow polls, and are worth the wait.
        if self.fallback.study_began.is_some_and(|began| began.elapsed() > sampling::STUDY)
            && !self.has_job_library()
        {
            self.fallback.trouble.get_or_insert((last_process, None));
        }
        // After a timer in Redis, the search has no verdict.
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
        fallback.trouble = Some((0, None));
        fallback.note_run();
        assert!(fallback.is_out_of_patience(None));
        assert!(!fallback.is_out_of_patience(Some(sampling::ATTEMPT)));
        fallback.note_progress();
        assert!(!fallback.is_out_of_patience(None));
    }
}
