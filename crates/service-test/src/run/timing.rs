//! Caches the processes' timing across runs, so that only the first visit to a state must wait. No I/O.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use super::delays::Delays;
use super::idle_polls::IdleBound;
use super::known_tries::KnownTries;
use super::leases::PassingStates;
use super::outages::KnownOutages;
use super::pauses::KnownPauses;
use super::repeated_jobs::EndlessJobs;
use super::rest::Rests;
use super::retries::KnownLoops;
use crate::limits::CACHED_MAX;
use crate::limits::waits::Moment;
use crate::report::doubt::Doubts;

/// The next action of an actor when earlier runs reached the same point, which tells us how long to wait for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Continuation {
    Nothing,
    /// The request goes on only after a worker has moved.
    AwaitsWorker,
    /// Another operation arrives after this delay.
    More(Duration),
}

#[derive(Default)]
pub(crate) struct Timing {
    continuations: HashMap<u64, Continuation>,
    /// For each point in a request, how often it resumed right after the proxy faked an empty poll reply.
    /// `None` if it ever resumed without one, which shows that the poll is not the request's own query.
    dismissals: HashMap<u64, Option<u32>>,
    /// Hashes of the code paths that requests and jobs have completed.
    paths: HashSet<u64>,
    /// When a new code path last completed, and so may have set an unknown timer.
    pub(super) last_new_path: Moment,
    pub rests: Rests,
    /// How long to wait for timers after a new code path. Increased whenever a timer is missed.
    pub patience: Duration,
    pub(super) longest_silence: Duration,
    /// The longest observed time from resuming a request to the work that follows its response.
    pub(super) longest_follow_up: Duration,
    /// The longest that a consumer took from getting a message to its first step.
    pub(super) longest_reaction: Duration,
    /// Whether the warm-up runs are over, during which requests may be unusually slow.
    pub is_warm: bool,
    /// Whether the learned timing must be discarded, because an auto-commit was mistaken for a step.
    pub(super) is_outdated: bool,
    /// Hashes of the operations seen in jobs, used to recognize catch-up work at worker startup.
    pub(super) job_shapes: HashSet<u64>,
    pub(super) loops: KnownLoops,
    pub endless_jobs: EndlessJobs,
    pub tries: KnownTries,
    pub idle_bound: Option<IdleBound>,
    pub(super) pauses: KnownPauses,
    pub delays: Delays,
    pub outages: KnownOutages,
    /// How long new work waits after a fault, so that a circuit breaker can close.
    pub pause_after_fault: Duration,
    /// How often each operation, by hash, has arrived unexpectedly.
    pub(super) surprises: HashMap<u64, u32>,
    pub passing_states: PassingStates,
    /// Whether each table, by OID, accepts updates that backdate its rows.
    pub(super) accepts_aging: HashMap<u32, bool>,
    /// The highest number of calls and publishes in any fault-free run.
    pub(super) usual_calls: usize,
    /// The reasons for an inconclusive verdict that outlast a run, such as a timer too slow to wait for.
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

    /// Records whether a request resumed right after a faked reply to a presumed poll. Returns how often that
    /// has happened in this state, or 0 if the request ever resumed without one.
    pub(super) fn note_dismissal(&mut self, state: u64, was_answered: bool) -> u32 {
        if self.dismissals.len() >= CACHED_MAX {
            self.dismissals.clear();
        }
        let times = self.dismissals.entry(state).or_insert(Some(0));
        *times = times.filter(|_| was_answered).map(|times| times + 1);
        times.unwrap_or(0)
    }

    /// How long to wait for deferred work after a request or job, based on the delays seen so far.
    pub(super) fn longest_delay(&self) -> Duration {
        let delay = |path: &u64| match self.continuation(*path) {
            Some(Continuation::More(delay)) => 2 * delay,
            _ => Duration::ZERO,
        };
        self.paths.iter().map(delay).fold(self.longest_follow_up, Duration::max)
    }

    /// Whether any request handler has continued working after sending its response.
    pub(crate) fn has_seen_late_work(&self) -> bool {
        !self.longest_follow_up.is_zero()
    }

    pub(crate) fn has_been_surprised(&self) -> bool {
        !self.surprises.is_empty()
    }

    /// Records a completed code path, and returns whether it is new.
    pub(super) fn note_path(&mut self, path: u64) -> bool {
        let is_new = self.paths.len() < CACHED_MAX && self.paths.insert(path);
        if is_new {
            self.last_new_path = Moment::default();
        }
        is_new
    }

    /// Makes later runs wait at least `patience` for deferred work, the next time each code path completes.
    pub(crate) fn wait_for_timers(&mut self, patience: Duration) {
        self.patience = self.patience.max(patience);
        self.continuations.retain(|_, continuation| *continuation != Continuation::Nothing);
        self.paths.clear();
    }

    /// Discards the learned timing, which may have attributed a poller's statements to other actors.
    pub(crate) fn forget(&mut self) {
        let Self { delays, surprises, doubts, outages, pause_after_fault, rests, .. } = std::mem::take(self);
        *self = Self {
            delays,
            surprises,
            doubts,
            outages,
            pause_after_fault,
            rests: rests.without_timers(),
            ..Self::default()
        };
    }
}
