//! Bounds a poller that does the same job again and again until another actor changes its row. No I/O.
//!
//! A sweeper that rolls back and a scheduler that queues a waiting job on each tick are such pollers. A job
//! counts as *endless* only after a run has reached the limit on jobs with it, so a poller that gives up
//! sooner is not bounded. After a few endless jobs the poll is *postponed*: it is a move only when no other
//! is left. A poller that never ends therefore still reaches the limit.
//!
//! The bound makes the verdict undecided if the job reads a count of its tries, or if its many repeats have
//! broken an invariant.

use std::collections::{BTreeMap, BTreeSet};

use super::job::Job;
use super::{RunState, counters};
use crate::limits::JOBS_MAX;
use crate::report::doubt::{Doubts, Reason};
use crate::step::hash;
use crate::step::ids::{ActorId, RoundId};
use crate::world::background::Round;

/// How many endless jobs a poll may start until another actor changes something. Two show a duplicate.
const IN_A_ROW_MAX: u32 = 2;
/// How many endless jobs a poll may start however often others act, since they may only be reacting to it.
const TOTAL_MAX: u32 = 6;

/// The endless jobs that earlier runs have shown.
#[derive(Default)]
pub(crate) struct EndlessJobs {
    /// Hashes of the jobs' code paths.
    paths: BTreeSet<u64>,
    /// The code paths whose worker was left to run alone, to see whether it gives up.
    probed: BTreeSet<u64>,
    /// The title of the process that sends each of their polls, by the poll's shape.
    workers: BTreeMap<u64, String>,
    /// The signs that the bound hides a violation.
    pub doubts: Doubts,
}

impl EndlessJobs {
    pub(crate) fn come_from(&self, round: &Round) -> bool {
        self.workers.contains_key(&round.shape)
    }

    /// States the bound for a verdict of `holds`, if a poller was bounded.
    pub(crate) fn caveat(&self) -> Option<String> {
        let names: BTreeSet<_> = self.workers.values().map(String::as_str).collect();
        (!names.is_empty()).then(|| {
            format!(
                "A job of {} came again until a run reached the limit of {JOBS_MAX} jobs. While others could move, \
                 later runs allowed that job at most {IN_A_ROW_MAX} times in a row, and {TOTAL_MAX} times in all.",
                names.into_iter().collect::<Vec<_>>().join(" and ")
            )
        })
    }
}

/// What one poll has started in this run. Copies of a worker share it.
#[derive(Default)]
struct History {
    /// The hash of the poll's result in its latest job.
    last_answer: Option<u64>,
    /// How many jobs have left the poll's work as it was, by the hash of their code path.
    repeats: BTreeMap<u64, u32>,
    /// The endless jobs since another actor last changed something.
    in_a_row: u32,
    /// The endless jobs since the poll last led to another kind of job.
    total: u32,
}

#[derive(Default)]
pub(super) struct RepeatedJobs {
    polls: BTreeMap<RoundId, History>,
    /// A worker that has just repeated a job beyond the bound, which no run has probed yet.
    pub suspect: Option<ActorId>,
    /// Whether this run has shown an endless job, and goes on only to see what its repeats lead to.
    has_learned: bool,
}

impl RepeatedJobs {
    /// Whether a worker that has had `jobs` may start no more. The endless jobs of a poll count across its copies.
    pub(crate) fn is_used_up(&self, jobs: u32, round: Option<RoundId>) -> bool {
        let (earlier, left) = if self.has_learned { (JOBS_MAX, 2 * TOTAL_MAX) } else { (0, JOBS_MAX) };
        jobs >= earlier + left
            || round.and_then(|round| self.polls.get(&round)).is_some_and(|poll| poll.total >= left)
    }

    /// Counts a job that the poll `round` started, and that has ended with an effect.
    pub(crate) fn note_job(&mut self, state: &mut RunState, actor: ActorId, round: RoundId, job: &Job) {
        let (path, history) = (hash(&state.lane(actor).path), self.polls.entry(round).or_default());
        let has_same_answer = history.last_answer.replace(job.cause()) == Some(job.cause());
        if has_same_answer || !job.has_commit() {
            let repeats = history.repeats.entry(path).or_default();
            *repeats += 1;
            if *repeats > TOTAL_MAX && state.timing.endless_jobs.probed.insert(path) {
                self.suspect = Some(actor);
            }
        }
        if state.timing.endless_jobs.paths.contains(&path) {
            history.in_a_row += 1;
            history.total += 1;
        } else {
            history.total = 0;
            self.note_change();
        }
    }

    /// Lets the polls try again, because their jobs may now take another course.
    pub(crate) fn note_change(&mut self) {
        for history in self.polls.values_mut() {
            history.in_a_row = 0;
        }
    }

    pub(crate) fn is_postponed(&self, round: RoundId) -> bool {
        self.polls
            .get(&round)
            .is_some_and(|history| history.in_a_row >= IN_A_ROW_MAX || history.total >= TOTAL_MAX)
    }

    /// If the run has reached the limit on jobs, records the repeated ones as endless. Returns whether one is new.
    pub(crate) fn learn(&mut self, state: &mut RunState) -> bool {
        let Some(worker) = state.testbed.cast.workers().find(|worker| state.lane(*worker).jobs >= JOBS_MAX)
        else {
            return false;
        };
        let mut is_new = false;
        for (id, history) in &self.polls {
            let round = &state.testbed.background().rounds[*id];
            let Some(process) = round.senders.keys().next() else { continue };
            for (path, _) in history.repeats.iter().filter(|(_, repeats)| **repeats > TOTAL_MAX) {
                is_new |= state.timing.endless_jobs.paths.insert(*path);
                state.timing.endless_jobs.workers.insert(round.shape, state.testbed.cast.title(*process));
            }
        }
        if is_new && let Some(count) = counters::find(state, worker) {
            let reason =
                Reason::TriesCounted { worker: state.testbed.cast.title(state.process_of(worker)), count };
            let doubt = reason.at(state.line_of(worker));
            state.timing.endless_jobs.doubts.add(doubt);
        }
        self.has_learned |= is_new;
        is_new
    }
}
