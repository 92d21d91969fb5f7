//! Derives plans for sampled runs from the first run: which step to delay, or which fault to inject.

use std::collections::BTreeSet;

use super::trail::Counts;
use crate::file::FaultKind;
use crate::step::ids::{ActorId, Ids};

/// The maximum number of sampled runs planned per test.
const PLANS_MAX: usize = 24;
/// How many writes before and after one that invariants can see are also tried as places to inject a delay.
const NEIGHBOURS: usize = 2;

/// Identifies a step by its operation hash and the number of earlier occurrences to skip.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Point {
    pub shape: u64,
    pub skipped: usize,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Plan {
    /// One copy of each worker, and one request or job at a time.
    Serial,
    /// Delays the step until another connection has made a conflicting step.
    Hold(Point),
    /// Delays the commit of the step's transaction.
    HoldCommit(Point),
    /// The process is killed once the step has taken effect.
    Crash(Point),
    /// The process pauses before the step, and its leases end.
    Expire(Point),
    LoseCall(Point),
    LoseResponse(ActorId),
}

/// A write or a call that took effect in the first run.
#[derive(Debug, Clone, Copy)]
pub(super) struct Seen {
    pub shape: u64,
    /// The step is a call, or changed what an invariant reads.
    pub is_effect: bool,
    pub is_call: bool,
    /// Whether the process read the table before writing it, which suggests a read-modify-write.
    pub follows_read: bool,
    /// Whether this is an outgoing call, or its transaction's first write to a table that invariants read.
    pub is_first: bool,
    pub is_of_request: bool,
}

impl Plan {
    /// Whether the plan provokes a race, for which all worker instances start together. In fault plans, the
    /// others start after the fault, since most libraries recover abandoned jobs at startup.
    pub(crate) fn is_race(self) -> bool {
        matches!(self, Self::Hold(_) | Self::HoldCommit(_))
    }
}

/// Lists the delays and faults to try, one per run, with the likeliest to violate an invariant first.
pub(crate) fn plans(
    seen: &[Seen],
    counts: &Counts,
    faults: &[FaultKind],
    sessions: Ids<ActorId>,
) -> Vec<Plan> {
    let first = |seen: &Seen| Point { shape: seen.shape, skipped: 0 };
    let effects = || seen.iter().filter(|seen| seen.is_effect);
    let mut by_risk: Vec<_> = effects().collect();
    by_risk.sort_by_key(|seen| !seen.follows_read);
    let with = |fault: FaultKind, plans: Vec<Plan>| if faults.contains(&fault) { plans } else { Vec::new() };
    let commits: Vec<_> = effects().filter(|seen| seen.is_first).map(first).collect();
    let calls = effects().filter(|seen| seen.is_call).map(first);
    let mut kinds = vec![
        with(FaultKind::Crash, commits.iter().copied().map(Plan::Crash).collect()),
        with(FaultKind::Expire, commits.iter().copied().map(Plan::Expire).collect()),
        with(FaultKind::LostCall, calls.map(Plan::LoseCall).collect()),
    ];
    // Try races first only if some write or call repeats, since a single one is unlikely to conflict.
    let has_rivals = counts.values().any(|count| *count > 1);
    let place = if has_rivals { 0 } else { kinds.len() };
    kinds.insert(place, by_risk.into_iter().map(first).map(Plan::Hold).collect());
    let mut plans = round_robin(kinds);

    let is_near = |index: &usize| {
        seen[index.saturating_sub(NEIGHBOURS)..].iter().take(2 * NEIGHBOURS + 1).any(|seen| seen.is_effect)
    };
    let near: BTreeSet<_> = (0..seen.len()).filter(is_near).collect();
    let others = seen.iter().enumerate().filter(|(index, seen)| !seen.is_effect && near.contains(index));
    let last =
        |point: &Point| Point { skipped: counts.get(&point.shape).map_or(0, |count| count - 1), ..*point };
    let of_requests = seen.iter().filter(|seen| seen.is_of_request).map(first);
    let frequent = commits.iter().map(last).filter(|point| point.skipped > 1);
    plans.extend(round_robin(vec![
        others.map(|(_, seen)| Plan::Hold(first(seen))).collect(),
        with(FaultKind::Crash, of_requests.chain(commits.iter().map(last)).map(Plan::Crash).collect()),
        with(FaultKind::LostResponse, sessions.map(Plan::LoseResponse).collect()),
        effects().filter(|seen| seen.is_first && !seen.is_call).map(first).map(Plan::HoldCommit).collect(),
        frequent.map(|point| Plan::Hold(Point { skipped: 1, ..point })).collect(),
    ]));
    let mut plans = without_repeats(plans);
    plans.truncate(PLANS_MAX);
    plans
}

fn without_repeats(plans: Vec<Plan>) -> Vec<Plan> {
    let mut distinct = Vec::new();
    for plan in plans {
        if !distinct.contains(&plan) {
            distinct.push(plan);
        }
    }
    distinct
}

fn round_robin(kinds: Vec<Vec<Plan>>) -> Vec<Plan> {
    let ranked = kinds.into_iter().flat_map(|kind| without_repeats(kind).into_iter().enumerate());
    let mut ranked: Vec<_> = ranked.collect();
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, plan)| plan).collect()
}
