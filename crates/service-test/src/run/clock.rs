//! The simulated clock of a run. No I/O.
//!
//! Only moves advance the clock, and rows, keys and messages then age together; a sped-up real clock would
//! make replays diverge. When no actor can move, time jumps to the next deadline, up to the horizon.

use std::time::Duration;

use crate::file::Parts;
use crate::limits::waits::Moment;
use crate::step::ids::{ActorId, LineNumber, StepId};

/// The number of time jumps per run that go just to their deadline. Later jumps grow by a factor of
/// [`GROWTH`], so that a job that keeps rescheduling itself reaches the simulated time limit.
pub(crate) const EXACT_PASSAGES: usize = 6;
const GROWTH: u32 = 4;
/// How far a time jump overshoots its deadline, so that equal delays set moments apart end together.
const SLACK: Duration = Duration::from_secs(2);

/// Jobs delayed by at most this long are treated as due at once, since ordinary lag can exceed it.
pub(crate) const SHORT_DELAY: Duration = Duration::from_secs(5);
/// The maximum number of short job delays skipped per run, so that self-rescheduling jobs terminate.
const SHORT_DELAYS_MAX: usize = 4;

/// The limits on simulated time in each run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Horizon {
    pub limit: Duration,
    /// A simulated time at which invariants are also checked, because later work could hide a violation.
    pub checkpoint: Option<Duration>,
    /// Whether to advance time speculatively for workers that compare timestamps in application code.
    pub has_guesses: bool,
}

impl Horizon {
    pub(crate) fn of(file: &Parts) -> Self {
        Self { limit: file.horizon(), checkpoint: None, has_guesses: true }
    }
}

/// A future event that only needs simulated time to pass, such as a lease expiry or a delayed job.
#[derive(Debug, Clone)]
pub(crate) struct Deadline {
    /// The time remaining until the deadline.
    pub after: Duration,
    /// The client or worker that has something to do once the deadline is reached.
    pub actor: ActorId,
    pub kind: DeadlineKind,
    /// A description of the waiting work, for reports.
    pub subject: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DeadlineKind {
    /// A client retries once the lease left by its failed attempt has expired.
    Retry,
    /// A lease abandoned because of a fault expires.
    Lease,
    /// A broker's message expires or arrives.
    Message,
    /// A poll finds a job that was delayed by up to two minutes.
    ShortDelay,
    /// A poll finds work that is due after a longer time, such as an order whose payment period has ended.
    Poll,
    /// A guessed deadline, for a worker that may compare timestamps in application code.
    Guess,
}

/// A recorded jump of simulated time to a deadline.
#[derive(Debug, Clone)]
pub(crate) struct Passage {
    pub deadline: Deadline,
    /// When the deadline fell due, measured from the start of the run.
    pub due: Duration,
    /// The step that records the jump.
    pub step: StepId,
}

/// Delayed work that was not yet due when the run reached its simulated time limit.
#[derive(Debug, Clone)]
pub(crate) struct Postponed {
    pub subject: String,
    pub line: LineNumber,
    /// Hashes of the causes of the waiting work, such as the statement that wrote each of its rows.
    pub origins: Vec<u64>,
}

#[derive(Default)]
pub(crate) struct Clock {
    horizon: Horizon,
    began: Moment,
    now: Duration,
    last_step: Duration,
    /// Whether a request or job has finished since the last check for briefly delayed jobs.
    has_ended_work: bool,
    short_delays: usize,
}

impl Clock {
    pub(crate) fn new(horizon: Horizon) -> Self {
        Self { horizon, ..Self::default() }
    }

    pub(crate) fn allows_guesses(&self) -> bool {
        self.horizon.has_guesses
    }

    pub(crate) fn advance(&mut self, by: Duration) {
        self.now += by;
        self.last_step = by;
    }

    pub(crate) fn now(&self) -> Duration {
        self.now
    }

    /// Simulated time plus elapsed wall-clock time, since stored timestamps age by both.
    fn age_of_run(&self) -> Duration {
        self.now + self.began.0.elapsed()
    }

    pub(crate) fn remaining(&self) -> Duration {
        self.horizon.limit.saturating_sub(self.age_of_run())
    }

    /// How far to advance the clock for a deadline that is `after` away, given `passages` earlier jumps.
    pub(crate) fn step_to(&self, after: Duration, passages: usize) -> Duration {
        let least = if passages < EXACT_PASSAGES { Duration::ZERO } else { GROWTH * self.last_step };
        let step = (after + SLACK + self.began.0.elapsed()).max(least).min(self.remaining()).max(after);
        Duration::from_secs(step.as_secs_f64().ceil() as u64)
    }

    /// Returns the time of the extra invariant check, if advancing the clock by `by` would cross it.
    pub(crate) fn checkpoint_within(&self, by: Duration) -> Option<Duration> {
        self.horizon.checkpoint.filter(|checkpoint| (self.now..self.age_of_run() + by).contains(checkpoint))
    }

    pub(crate) fn note_end_of_work(&mut self) {
        self.has_ended_work = true;
    }

    /// Whether to check for briefly delayed jobs now. True at most once per finished request or job.
    pub(crate) fn may_end_short_delay(&mut self) -> bool {
        std::mem::take(&mut self.has_ended_work) && self.short_delays < SHORT_DELAYS_MAX
    }

    pub(crate) fn note_short_delay(&mut self) {
        self.short_delays += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::world::fixture::in_virtual_time;

    const MINUTE: Duration = Duration::from_secs(60);

    fn clock() -> Clock {
        Clock::new(Horizon { limit: 60 * MINUTE, checkpoint: Some(10 * MINUTE), has_guesses: false })
    }

    #[test]
    fn steps_grow_after_many_deadlines_and_end_at_the_horizon() {
        in_virtual_time(async {
            let mut clock = clock();
            clock.advance(MINUTE);
            assert_eq!(clock.step_to(MINUTE, 1), MINUTE + SLACK);
            assert_eq!(clock.step_to(MINUTE, EXACT_PASSAGES), GROWTH * MINUTE);
            clock.advance(50 * MINUTE);
            assert_eq!(clock.step_to(MINUTE, EXACT_PASSAGES), 9 * MINUTE);
        });
    }

    #[test]
    fn the_checkpoint_is_passed_once() {
        let mut clock = clock();
        assert_eq!(clock.checkpoint_within(MINUTE), None);
        assert_eq!(clock.checkpoint_within(11 * MINUTE), Some(10 * MINUTE));
        clock.advance(11 * MINUTE);
        assert_eq!(clock.checkpoint_within(11 * MINUTE), None);
    }
}
