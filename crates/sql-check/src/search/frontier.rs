//! The branches that wait for their turn, and the moves that were already taken from each state.
//!
//! Sleep sets keep one interleaving of each class, but not always the one with the fewest preemptions. An unfinished search
//! could then not say up to how many preemptions it has looked. So a move that only such a sleep set rules out is kept as
//! an *optional* branch. A complete search never runs these; one that cannot finish runs them in their turn.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

/// Required branches that wait for their turn, and also optional ones.
const BRANCHES_MAX: usize = 1_000_000;
/// Moves from known states that are remembered. Others may be repeated.
const VISITED_MAX: usize = 2_000_000;

/// A set of sessions, one bit each.
pub(super) type Sessions = u16;

/// The choices of a run, each with the fingerprint of the state in which it was made.
pub(super) type Path = Vec<(usize, u64)>;

/// The sessions that need not move next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Sleep {
    /// Other branches cover their moves. None if those branches cover everything from here on.
    pub all: Option<Sessions>,
    /// Other branches cover their moves without more preemptions.
    pub within_bound: Sessions,
}

/// A move from a known state. Its sessions are numbered as in the state's key, so that copies of a session are alike.
#[derive(Debug, Clone, Copy)]
pub(super) struct Edge {
    pub state: u128,
    pub session: usize,
    pub sleep: Sleep,
}

/// One step of one session.
#[derive(Debug, Clone, Copy)]
pub(super) struct Move {
    /// As a choice of [`crate::run::Run::step`], so it may also name the victim of a deadlock.
    pub session: usize,
    /// The sleep sets after the step.
    pub sleep: Sleep,
    /// Those of the path up to and including the step.
    pub preemptions: usize,
    pub edge: Option<Edge>,
}

impl Move {
    fn optional(mut self) -> Self {
        self.sleep.all = None;
        self.edge.iter_mut().for_each(|edge| edge.sleep.all = None);
        self
    }
}

/// A point of a run at which it had a choice.
pub(super) struct Fork {
    pub depth: usize,
    pub taken: Move,
    pub others: Vec<Move>,
}

/// What a run adds to the tree.
pub(super) struct Trail {
    pub path: Path,
    pub forks: Vec<Fork>,
}

/// Follow `path` for `depth` steps, then make the move. The root has no move.
#[derive(Clone)]
pub(super) struct Branch {
    pub id: u64,
    pub path: Arc<Path>,
    pub depth: usize,
    pub first: Option<Move>,
    /// Its runs so far that diverged from the path.
    pub replays: u8,
    /// Its runs so far in which a waiter was overtaken.
    pub overtaken: u8,
}

impl Branch {
    /// The branch for one more run.
    pub(super) fn again(&self, was_overtaken: bool) -> Self {
        let (replays, overtaken) = (u8::from(!was_overtaken), u8::from(was_overtaken));
        Self { replays: self.replays + replays, overtaken: self.overtaken + overtaken, ..self.clone() }
    }

    pub(super) fn preemptions(&self) -> usize {
        self.first.map_or(0, |first| first.preemptions)
    }

    fn is_required(&self) -> bool {
        self.first.is_none_or(|first| first.sleep.all.is_some())
    }
}

/// For each state and session: the sleep sets and the preemptions with which that move was taken.
type Taken = HashMap<(u128, usize), Vec<(Sleep, usize)>>;

/// The moves that were taken from known states. It only grows.
#[derive(Default)]
pub(super) struct Visited(Mutex<Taken>);

impl Visited {
    fn taken(&self) -> MutexGuard<'_, Taken> {
        self.0.lock()
    }

    /// What is left to do of a move: all of it, its optional part, or nothing.
    pub(crate) fn remainder(&self, step: Move) -> Option<Move> {
        let taken = self.taken();
        let Some((edge, earlier)) =
            step.edge.and_then(|edge| Some((edge, taken.get(&(edge.state, edge.session))?)))
        else {
            return Some(step);
        };
        let is_covered = edge.sleep.all.is_none_or(|now| {
            earlier.iter().any(|(sleep, _)| sleep.all.is_some_and(|then| then & !now == 0))
        });
        let is_covered_within_bound = earlier.iter().any(|(sleep, preemptions)| {
            sleep.within_bound & !edge.sleep.within_bound == 0 && *preemptions <= step.preemptions
        });
        if is_covered { (!is_covered_within_bound).then(|| step.optional()) } else { Some(step) }
    }

    fn add(&self, step: Move) {
        let mut taken = self.taken();
        if let Some(edge) = step.edge.filter(|_| taken.len() < VISITED_MAX) {
            taken.entry((edge.state, edge.session)).or_default().push((edge.sleep, step.preemptions));
        }
    }
}

/// Branches by their number of preemptions, then oldest first.
type Queue = BTreeMap<(usize, u64), Branch>;

#[derive(Default)]
pub(super) struct Frontier {
    pub visited: Arc<Visited>,
    required: Queue,
    optional: Queue,
    added: u64,
    /// The preemptions of the branch that was handed out and has no result yet.
    running: Option<usize>,
    /// The fewest preemptions of a branch that will never run.
    lost: Option<usize>,
    has_overflowed: bool,
    /// The search cannot finish, so optional branches run too.
    is_bounded: bool,
}

impl Frontier {
    pub(super) fn root(&mut self) -> Branch {
        self.running = Some(0);
        Branch { id: 0, path: Arc::default(), depth: 0, first: None, replays: 0, overtaken: 0 }
    }

    pub(super) fn pending(&self) -> u64 {
        self.required.len() as u64
    }

    pub(super) fn overflow(&self) -> Option<String> {
        self.has_overflowed.then(|| format!("more than the limit of {BRANCHES_MAX} branches were pending"))
    }

    /// Takes in the result of `branch`, up to the point at which the run joined an earlier one. A lost branch has none.
    pub(super) fn extend(&mut self, branch: &Branch, trail: Option<Trail>) {
        self.running = None;
        let Some(Trail { path, forks }) = trail else { return };
        branch.first.into_iter().for_each(|first| self.visited.add(first));
        let (path, mut is_required) = (Arc::new(path), branch.is_required());
        for Fork { depth, taken, others } in forks {
            let remainder = |visited: &Visited, step: Move| {
                visited.remainder(if is_required { step } else { step.optional() })
            };
            for other in others {
                if let Some(first) = remainder(&self.visited, other) {
                    self.add(Branch {
                        id: 0,
                        path: Arc::clone(&path),
                        depth,
                        first: Some(first),
                        replays: 0,
                        overtaken: 0,
                    });
                }
            }
            let Some(taken) = remainder(&self.visited, taken) else { return };
            self.visited.add(taken);
            is_required = taken.sleep.all.is_some();
        }
    }

    pub(super) fn has_lost(&self) -> bool {
        self.lost.is_some()
    }

    /// Notes that a part of this branch may never run.
    pub(super) fn abandon(&mut self, branch: &Branch) {
        self.lost = self.lost.into_iter().chain([branch.preemptions()]).min();
    }

    fn add(&mut self, branch: Branch) {
        self.added += 1;
        let queue = if branch.is_required() { &mut self.required } else { &mut self.optional };
        queue.insert((branch.preemptions(), self.added), Branch { id: self.added, ..branch });
        if queue.len() > BRANCHES_MAX
            && let Some((_, dropped)) = queue.pop_last()
        {
            self.has_overflowed |= dropped.is_required();
            self.abandon(&dropped);
        }
    }

    /// The next branch to run; none if the search is complete. One beyond `bound` comes only after all within it.
    pub(super) fn next(&mut self, runs: u64, max_runs: u64, bound: Option<usize>) -> Option<Branch> {
        // Where states are known, many pending branches turn out to be visited.
        let is_certain = runs * 2 >= max_runs || self.visited.taken().is_empty();
        self.is_bounded |= is_certain && self.pending() > max_runs.saturating_sub(runs);
        loop {
            let first_required = *self.required.first_key_value()?.0;
            self.is_bounded |= bound.is_some_and(|bound| first_required.0 > bound);
            let is_optional = self.is_bounded
                && self.optional.first_key_value().is_some_and(|(first, _)| *first < first_required);
            let (place, branch) =
                if is_optional { &mut self.optional } else { &mut self.required }.pop_first()?;
            let Some(first) = branch.first.and_then(|first| self.visited.remainder(first)) else { continue };
            let branch = Branch { first: Some(first), ..branch };
            if is_optional || branch.is_required() {
                self.running = Some(branch.preemptions());
                return Some(branch);
            }
            // With a new id, since a run that was made ahead for it followed other sleep sets.
            self.added += 1;
            self.optional.insert(place, Branch { id: self.added, ..branch });
        }
    }

    /// Those of the next `count` branches that would run as they are, in no certain order.
    pub(crate) fn upcoming(&self, count: usize) -> Vec<Branch> {
        let mut branches: Vec<_> = self.required.iter().take(count).collect();
        branches.extend(self.optional.iter().take(if self.is_bounded { count } else { 0 }));
        branches.sort_by_key(|(place, _)| **place);
        let is_unchanged = |branch: &&Branch| {
            let remainder = branch.first.and_then(|first| self.visited.remainder(first));
            remainder.is_some_and(|first| first.sleep.all.is_some() == branch.is_required())
        };
        branches.into_iter().take(count).map(|(_, branch)| branch).filter(is_unchanged).cloned().collect()
    }

    /// The fewest preemptions of an interleaving that is not covered; none if the search is complete.
    pub(crate) fn fewest_open(&self) -> Option<usize> {
        let is_open =
            |branch: &&Branch| branch.first.and_then(|first| self.visited.remainder(first)).is_some();
        if self.running.or(self.lost).is_none() && !self.required.values().any(|branch| is_open(&branch)) {
            return None;
        }
        let firsts = [&self.required, &self.optional]
            .map(|queue| queue.values().find(is_open).map(Branch::preemptions));
        firsts.into_iter().chain([self.running, self.lost]).flatten().min()
    }
}
