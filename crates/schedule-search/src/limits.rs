//! The bound of a search, and the limits on its retries and memory.

use std::ops::Add;

/// How often a branch is tried if its runs diverge or are disturbed.
pub(crate) const TRIES_MAX: u8 = 4;
/// The same where the database chose among waiters.
pub(crate) const CONTENDED_TRIES_MAX: u8 = 20;
/// How often a branch is repeated to avoid a path that is rarely taken.
pub(crate) const UNUSUAL_RETRIES_MAX: u8 = 3;
/// How often a branch is repeated after a stall. A busy machine may cause one.
pub(crate) const STALL_RETRIES_MAX: u8 = 1;
/// The search stops when it has lost this many branches.
pub(crate) const LOST_MAX: usize = 3;
/// The reads that a cache may add to or save from the replayed part of one run.
pub(crate) const CACHED_READS_MAX: usize = 200;
/// The default of [`Limits::branches`].
const BRANCHES_MAX: usize = 1_000_000;
/// The moves of all runs that are kept, at 8 bytes each.
pub(crate) const KEPT_MOVES_MAX: usize = 30_000_000;
/// The distinct points among them, at some hundred bytes each.
pub(crate) const KEPT_POINTS_MAX: usize = 1_000_000;
/// The pairs of steps that are known to conflict.
pub(crate) const CONFLICTS_MAX: usize = 2_000_000;

/// How far a search goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// The most preemptions in a run without a fault.
    pub preemptions: usize,
    /// Skip runs that are equivalent to another.
    pub reduce: bool,
    /// The most branches that may be pending.
    pub branches: usize,
    pub(crate) has_faults_first: bool,
}

impl Limits {
    /// A bound, with the default limit on branches.
    pub fn new(preemptions: usize, reduce: bool) -> Self {
        Self { preemptions, reduce, branches: BRANCHES_MAX, has_faults_first: false }
    }

    /// Makes the search try each single fault on its first run before any other order.
    #[must_use]
    pub fn with_faults_first(self) -> Self {
        Self { has_faults_first: true, ..self }
    }

    pub(crate) fn allow(&self, cost: Cost) -> bool {
        cost.faults <= 1 && cost.preemptions <= self.preemptions.saturating_sub(cost.faults)
    }
}

/// What a move or a run uses of the bound.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct Cost {
    pub preemptions: usize,
    pub faults: usize,
}

impl Cost {
    pub(crate) const FAULT: Self = Self { preemptions: 0, faults: 1 };

    pub(crate) fn total(self) -> usize {
        self.preemptions + self.faults
    }
}

impl Add for Cost {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self { preemptions: self.preemptions + other.preemptions, faults: self.faults + other.faults }
    }
}
