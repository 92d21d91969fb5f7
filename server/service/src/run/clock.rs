//! The one logical time of a run. No I/O.
//!
//! Only a move advances the clock, and rows, keys and messages then get older together; with a faster real clock, replays
//! would diverge. When nothing else can move, time goes to the next deadline, as far as the horizon.

use std::time::Duration;

use crate::file::Parts;
use crate::limits::waits::Moment;
use crate::step::ActorId;

/// After this many deadlines in one run, each step of time is at least [`GROWTH`] times the last. So a job that
/// reschedules itself for ever reaches the horizon.
pub const EXACT_PASSAGES: usize = 6;
const GROWTH: u32 = 4;
/// Time goes this much beyond a deadline, so that equal delays end together whichever was set first.
const SLACK: Duration = Duration::from_secs(2);

/// A job that is delayed by no more than this is due at once, since ordinary lag can exceed such a delay.
pub const SHORT_DELAY: Duration = Duration::from_secs(5);
/// Short delays that one run ends early. Others end by the clock, so a job that reschedules itself reaches the horizon.
const SHORT_DELAYS_MAX: usize = 4;

/// How far time may go in each run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Horizon {
    pub limit: Duration,
    /// The invariants are also read before time passes this, since the work of a deadline there could hide a violation.
    pub checkpoint: Option<Duration>,
    /// Time passes on trial for a poll that leaves it to its process to compare times.
    pub has_guesses: bool,
}

impl Horizon {
    pub fn of(file: &Parts) -> Self {
        Self { limit: file.horizon(), checkpoint: None, has_guesses: true }
    }
}

/// Something that happens once enough time has passed.
#[derive(Debug, Clone)]
pub struct Deadline {
    /// The time from the present.
    pub after: Duration,
    /// The actor that can move at the deadline.
    pub actor: ActorId,
    pub kind: DeadlineKind,
    /// The waiting work, as a report names it.
    pub subject: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeadlineKind {
    /// A client tries again after the lease that it left behind.
    Retry,
    /// A lease that a fault left behind ends.
    Lease,
    /// A broker's message expires or arrives.
    Message,
    /// A poll finds a job that was delayed by up to two minutes.
    ShortDelay,
    /// A poll finds work for another reason, which may be a deadline of the business.
    Poll,
    /// A poll returns rows with times, which its process may be waiting for.
    Guess,
}

/// A deadline that a run has passed.
#[derive(Debug, Clone)]
pub struct Passage {
    pub deadline: Deadline,
    /// The time of the deadline since the run began.
    pub due: Duration,
    /// The step in which time passed.
    pub step: usize,
}

/// Work that was still waiting for time when a run ended.
#[derive(Debug, Clone)]
pub struct Postponed {
    pub subject: String,
    pub line: usize,
    /// Hashes of the causes of the waiting work, such as the statement that wrote each of its rows.
    pub origins: Vec<u64>,
}

#[derive(Default)]
pub struct Clock {
    horizon: Horizon,
    began: Moment,
    now: Duration,
    last_step: Duration,
    /// A request or a job has ended since short delays were last looked for.
    has_ended_work: bool,
    short_delays: usize,
}

impl Clock {
    pub fn new(horizon: Horizon) -> Self {
        Self { horizon, ..Self::default() }
    }

    pub fn allows_guesses(&self) -> bool {
        self.horizon.has_guesses
    }

    pub fn advance(&mut self, by: Duration) {
        self.now += by;
        self.last_step = by;
    }

    pub fn now(&self) -> Duration {
        self.now
    }

    /// The rows have also aged by the real time of the run, which a busy machine makes longer.
    fn age_of_run(&self) -> Duration {
        self.now + self.began.0.elapsed()
    }

    pub fn remaining(&self) -> Duration {
        self.horizon.limit.saturating_sub(self.age_of_run())
    }

    /// The step that reaches a deadline within the horizon, if `passages` have been made.
    pub fn step_to(&self, after: Duration, passages: usize) -> Duration {
        let least = if passages < EXACT_PASSAGES { Duration::ZERO } else { GROWTH * self.last_step };
        let step = (after + SLACK + self.began.0.elapsed()).max(least).min(self.remaining()).max(after);
        Duration::from_secs(step.as_secs_f64().ceil() as u64)
    }

    /// The horizon's checkpoint, if a step of this length would pass it.
    pub fn checkpoint_within(&self, by: Duration) -> Option<Duration> {
        self.horizon.checkpoint.filter(|checkpoint| (self.now..self.age_of_run() + by).contains(checkpoint))
    }

    pub fn note_end_of_work(&mut self) {
        self.has_ended_work = true;
    }

    /// Tells, once after each request or job, that a short delay should be looked for.
    pub fn may_end_short_delay(&mut self) -> bool {
        std::mem::take(&mut self.has_ended_work) && self.short_delays < SHORT_DELAYS_MAX
    }

    pub fn note_short_delay(&mut self) {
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
