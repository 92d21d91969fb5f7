//! Queues the branches that are needed, repeats those whose runs went wrong, and knows why the search ended.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use crate::conflicts::Conflicts;
use crate::limits::{
    CONFLICTS_MAX, CONTENDED_TRIES_MAX, LOST_MAX, Limits, STALL_RETRIES_MAX, TRIES_MAX, UNUSUAL_RETRIES_MAX,
};
use crate::offer::Name;
use crate::plan::Plan;
use crate::point::Key;
use crate::reduction::{Priority, Walk};
use crate::sleep::SleepSet;
use crate::tree::{Fork, Tree};

/// After something was learned, all runs are walked again once their number has grown by one part in this many.
const REVIEW_GROWTH: usize = 4;

/// How a run went.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// It came to its end.
    Completed {
        /// The moves whose order can matter, as pairs of indexes into the moves that were taken.
        conflicts: Vec<(usize, usize)>,
        /// The database chose among waiters. A divergence gets more tries, and its path is searched too.
        was_contended: bool,
        /// The database chose a rare way, which later runs could hardly follow. The branch is tried again.
        was_unusual: bool,
    },
    /// Something came late, so the offers were incomplete.
    Disturbed,
    /// It did not end, for this cause.
    Stalled(String),
}

/// Why a search ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum End {
    /// Every run within the bound was made, or is equivalent to one that was.
    Exhausted,
    /// The caller reported a finding.
    Found,
    /// Some run within the bound was not made.
    Stopped(Reason),
}

/// Why some run was not made.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reason {
    /// The caller's limit on runs was reached.
    Runs,
    /// The caller's limit on time was reached.
    Time,
    /// The user stopped the search.
    Cancelled,
    /// There were too many branches, moves or conflicts to keep.
    Branches,
    /// The runs of a branch stalled, for this cause.
    Stalled(String),
    /// The runs of a branch left their path at this move.
    Diverged(Name),
    /// The runs of a branch were disturbed each time.
    Disturbed,
    /// A branch is pending, or its plan was never recorded.
    Unfinished,
    /// An outcome named a move that its run did not take.
    InvalidConflict,
}

#[derive(Debug, Default)]
struct Branch {
    /// None for the first run.
    fork: Option<Fork>,
    priority: Priority,
    failures: u8,
    stalls: u8,
    unusual_runs: u8,
    was_contended: bool,
}

/// A search over the runs within a bound.
#[derive(Debug)]
pub struct Search {
    limits: Limits,
    tree: Tree,
    conflicts: Arc<Conflicts>,
    /// By priority and ticket.
    queue: BTreeMap<(Priority, u64), Branch>,
    /// The branches whose plans are with the caller, by ticket.
    running: BTreeMap<u64, Branch>,
    tickets: u64,
    /// The forks that are queued, running, made or lost.
    seen: HashSet<Fork>,
    /// The size of `conflicts` and the number of runs when all runs were last walked.
    reviewed_conflicts: usize,
    reviewed_runs: usize,
    /// The reads that some replay had more or less than its prefix.
    tolerated: BTreeMap<Key, Name>,
    /// The cost of each branch that was given up, and why.
    lost: Vec<(usize, Reason)>,
    stopped: Option<Reason>,
    has_finding: bool,
}

impl Search {
    /// A search whose first run is pending.
    pub fn new(limits: Limits) -> Self {
        let mut search = Self {
            limits,
            tree: Tree::default(),
            conflicts: Arc::default(),
            queue: BTreeMap::new(),
            running: BTreeMap::new(),
            tickets: 0,
            seen: HashSet::new(),
            reviewed_conflicts: 0,
            reviewed_runs: 0,
            tolerated: BTreeMap::new(),
            lost: Vec::new(),
            stopped: None,
            has_finding: false,
        };
        search.enqueue(Branch::default());
        search
    }

    /// The plan of the cheapest pending branch. None if there is none, or after [`Self::stop`] or [`Self::found`].
    pub fn next_run(&mut self) -> Option<Plan> {
        if self.has_finding || self.stopped.is_some() || self.lost.len() >= LOST_MAX {
            return None;
        }
        let ((_, ticket), branch) = self.queue.pop_first()?;
        let prefix = branch.fork.map(|fork| self.tree.prefix(fork)).unwrap_or_default();
        let sleep = branch.fork.and_then(|fork| self.enter(fork)).unwrap_or_default();
        self.running.insert(ticket, branch);
        Some(Plan::branch(ticket, prefix, sleep, self.conflicts.clone()))
    }

    /// Takes back a plan of [`Self::next_run`] after its run. Serial plans and replays are ignored.
    pub fn record(&mut self, mut plan: Plan, outcome: Outcome) {
        let Some(mut branch) = plan.ticket.and_then(|ticket| self.running.remove(&ticket)) else { return };
        let cost = branch.priority.cost;
        match outcome {
            Outcome::Completed { conflicts, .. }
                if conflicts.iter().any(|(first, second)| *first.max(second) >= plan.points.len()) =>
            {
                self.lost.push((cost, Reason::InvalidConflict));
            }
            Outcome::Completed { conflicts, was_contended, was_unusual } => {
                plan.release_conflicts();
                Arc::make_mut(&mut self.conflicts).learn(&plan.points, &conflicts);
                branch.was_contended |= was_contended;
                self.complete(branch, plan, was_contended, was_unusual);
            }
            Outcome::Disturbed => self.retry(branch, Reason::Disturbed),
            Outcome::Stalled(_) if branch.stalls < STALL_RETRIES_MAX => {
                branch.stalls += 1;
                self.enqueue(branch);
            }
            Outcome::Stalled(cause) => self.lost.push((cost, Reason::Stalled(cause))),
        }
        self.review(cost);
        if self.tree.is_full() || self.conflicts.size() > CONFLICTS_MAX {
            self.stop(Reason::Branches);
        }
    }

    /// How many branches are queued. Some of them may turn out not to be needed.
    pub fn pending(&self) -> usize {
        self.queue.len()
    }

    /// Ends the search with a finding.
    pub fn found(&mut self) {
        self.has_finding = true;
    }

    /// Ends the search early. The first reason is kept.
    pub fn stop(&mut self, reason: Reason) {
        self.stopped.get_or_insert(reason);
    }

    /// How the search ends, if no more runs are made.
    pub fn end(&self) -> End {
        if self.has_finding {
            return End::Found;
        }
        let lost = self.lost.first().map(|(_, reason)| reason.clone());
        let diverged = self.wrongly_tolerated().map(Reason::Diverged);
        let is_unfinished = !self.queue.is_empty() || !self.running.is_empty();
        let reason =
            self.stopped.clone().or(lost).or(diverged).or(is_unfinished.then_some(Reason::Unfinished));
        reason.map_or(End::Exhausted, End::Stopped)
    }

    /// The highest cost whose runs are all made. None if even a run of cost 0 is missing.
    pub fn covered(&self) -> Option<usize> {
        if self.wrongly_tolerated().is_some() {
            return None;
        }
        let open = self.queue.values().chain(self.running.values()).map(|branch| branch.priority.cost);
        match open.chain(self.lost.iter().map(|(cost, _)| *cost)).min() {
            Some(cheapest) => cheapest.checked_sub(1),
            None => Some(self.limits.preemptions.max(self.conflicts.has_faults().into())),
        }
    }

    /// A read that a replay took for harmless, and that has since shown a conflict.
    fn wrongly_tolerated(&self) -> Option<Name> {
        self.tolerated.iter().find(|(key, _)| self.conflicts.has_any(**key)).map(|(_, name)| *name)
    }

    fn complete(&mut self, mut branch: Branch, mut plan: Plan, was_contended: bool, was_unusual: bool) {
        let harmful = plan.tolerated.iter().find(|read| self.conflicts.has_any(read.key));
        if let Some(name) = plan.unfollowed().or(harmful.map(|read| read.name)) {
            if was_contended
                && !was_unusual
                && let Some(run) = self.tree.adopt(plan.points, plan.prefix_length)
            {
                self.enqueue_branches_of(run);
            }
            self.retry(branch, Reason::Diverged(name));
        } else if was_unusual && branch.unusual_runs < UNUSUAL_RETRIES_MAX {
            branch.unusual_runs += 1;
            self.enqueue(branch);
        } else {
            self.tolerated.extend(plan.tolerated.iter().map(|read| (read.key, read.name)));
            let run = self.tree.add(branch.fork, plan.points.split_off(plan.prefix_length), was_contended);
            self.enqueue_branches_of(run);
        }
    }

    fn retry(&mut self, mut branch: Branch, reason: Reason) {
        branch.failures += 1;
        let follows_contention = branch.fork.is_some_and(|fork| self.tree.runs[fork.run].was_contended);
        let tries = if branch.was_contended || follows_contention { CONTENDED_TRIES_MAX } else { TRIES_MAX };
        if branch.failures < tries {
            self.enqueue(branch);
        } else {
            self.lost.push((branch.priority.cost, reason));
        }
    }

    fn enqueue(&mut self, branch: Branch) {
        self.tickets += 1;
        self.queue.insert((branch.priority, self.tickets), branch);
    }

    fn enqueue_branches_of(&mut self, run: usize) {
        for (fork, priority) in Walk::new(&self.tree, &self.conflicts, self.limits, run).branches() {
            if self.seen.insert(fork) {
                self.enqueue(Branch { fork: Some(fork), priority, ..Branch::default() });
            }
        }
        if self.queue.len() > self.limits.branches {
            self.stop(Reason::Branches);
        }
    }

    fn enter(&self, fork: Fork) -> Option<SleepSet> {
        Walk::new(&self.tree, &self.conflicts, self.limits, fork.run).enter(fork)
    }

    /// Releases the branches that new conflicts have made necessary, at the latest when those of `cost` are used up.
    fn review(&mut self, cost: usize) {
        self.drop_needless();
        let runs = self.tree.runs.len();
        let is_cost_done = self.queue.values().next().is_none_or(|next| next.priority.cost > cost);
        let has_grown = (runs - self.reviewed_runs) * REVIEW_GROWTH >= runs;
        if self.limits.reduce
            && self.conflicts.size() > self.reviewed_conflicts
            && (is_cost_done || has_grown)
        {
            self.reviewed_conflicts = self.conflicts.size();
            self.reviewed_runs = runs;
            for run in 0..runs {
                if self.queue.len() <= self.limits.branches {
                    self.enqueue_branches_of(run);
                }
            }
        }
    }

    /// A branch may have become needless since it was queued, because a sibling's run has shown that sibling's block.
    fn drop_needless(&mut self) {
        while let Some(fork) = self.queue.values().next().and_then(|branch| branch.fork)
            && self.enter(fork).is_none()
        {
            self.queue.pop_first();
            self.seen.remove(&fork);
        }
    }
}
