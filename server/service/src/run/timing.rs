//! Remembers from run to run when the processes send what, so that only the first visit to a state must wait. No I/O.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use super::leases::PassingStates;
use super::outages::KnownOutages;
use super::rest::Rests;
use super::retries::KnownLoops;
use crate::limits::CACHED_MAX;
use crate::limits::waits::Moment;
use crate::report::doubt::Doubts;

/// The sequel of an actor's state, after everything that is held there.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Continuation {
    Nothing,
    /// The request goes on only after a worker has moved.
    AwaitsWorker,
    /// Another operation, after this long.
    More(Duration),
}

#[derive(Default)]
pub struct Timing {
    continuations: HashMap<u64, Continuation>,
    /// By state: how often a request was waiting for what we took for a poll; none if it once was not.
    dismissals: HashMap<u64, Option<u32>>,
    /// Hashes of the kinds of step that requests and jobs have ended with.
    paths: HashSet<u64>,
    /// When `paths` last grew. A timer that the new path set has been running since then.
    pub(super) last_new_path: Moment,
    pub rests: Rests,
    /// How long to wait for a timer at the end of a new path. It grows when one was missed.
    pub patience: Duration,
    pub(super) longest_silence: Duration,
    /// The longest from releasing a request until it had both its response and further work. No timer was longer.
    pub(super) longest_follow_up: Duration,
    /// The longest that a consumer took from getting a message to its first step.
    pub(super) longest_reaction: Duration,
    /// The first runs are over, in which a request may be slow and may do anything.
    pub is_warm: bool,
    /// The last run has taken a timer's commit for a step, so what it has taught must be forgotten.
    pub(super) is_outdated: bool,
    /// The shapes of the operations in jobs, by which a worker's catching up is recognised.
    pub(super) job_shapes: HashSet<u64>,
    pub(super) loops: KnownLoops,
    pub outages: KnownOutages,
    /// How long new work waits after a fault, so that a circuit breaker can close.
    pub pause_after_fault: Duration,
    /// By key: how often an operation has come unexpectedly.
    pub(super) surprises: HashMap<u64, u32>,
    pub passing_states: PassingStates,
    /// By table: whether the server lets its rows get older.
    pub(super) accepts_aging: HashMap<u32, bool>,
    /// The most calls in a run without a fault.
    pub(super) usual_calls: usize,
    /// The doubts about timers and loops that could not be waited for.
    pub doubts: Doubts,
}

impl Timing {
    pub(super) fn continuation(&self, state: u64) -> Option<Continuation> {
        self.continuations.get(&state).copied()
    }

    pub(super) fn note(&mut self, state: u64, continuation: Continuation) {
        if self.continuations.len() < CACHED_MAX || self.continuations.contains_key(&state) {
            let known = self.continuations.entry(state).or_insert(continuation);
            *known = continuation.max(*known);
        }
    }

    /// Notes whether a request went on as soon as a poll from its turn was answered. Returns how often it has, or 0 if it
    /// has ever gone on by itself.
    pub(super) fn note_dismissal(&mut self, state: u64, was_answered: bool) -> u32 {
        if self.dismissals.len() >= CACHED_MAX {
            self.dismissals.clear();
        }
        let times = self.dismissals.entry(state).or_insert(Some(0));
        *times = times.filter(|_| was_answered).map(|times| times + 1);
        times.unwrap_or(0)
    }

    /// The longest that work was put off after the end of a path.
    pub(super) fn longest_delay(&self) -> Duration {
        let delay = |path: &u64| match self.continuation(*path) {
            Some(Continuation::More(delay)) => 2 * delay,
            _ => Duration::ZERO,
        };
        self.paths.iter().map(delay).fold(self.longest_follow_up, Duration::max)
    }

    /// Whether a request has gone on after its response.
    pub fn has_seen_late_work(&self) -> bool {
        !self.longest_follow_up.is_zero()
    }

    pub fn has_been_surprised(&self) -> bool {
        !self.surprises.is_empty()
    }

    /// Tells whether a path is new.
    pub(super) fn note_path(&mut self, path: u64) -> bool {
        let is_new = self.paths.len() < CACHED_MAX && self.paths.insert(path);
        if is_new {
            self.last_new_path = Moment::default();
        }
        is_new
    }

    /// Makes the next runs look again wherever nothing more seemed to come, and wait this long at the end of each path.
    pub fn wait_for_timers(&mut self, patience: Duration) {
        self.patience = self.patience.max(patience);
        self.continuations.retain(|_, continuation| *continuation != Continuation::Nothing);
        self.paths.clear();
    }

    /// Forgets what may have been learned from statements that were a poller's.
    pub fn forget(&mut self) {
        let Self { surprises, doubts, outages, pause_after_fault, rests, .. } = std::mem::take(self);
        *self = Self {
            surprises,
            doubts,
            outages,
            pause_after_fault,
            rests: rests.without_timers(),
            ..Self::default()
        };
    }
}
