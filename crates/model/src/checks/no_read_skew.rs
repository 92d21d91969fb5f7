//! Checks for G-single, read skew: a transaction reads one row before and one after another's commit.

use super::dependencies::{cycle_evidence, finding};
use super::history::History;
use super::{Check, Finding};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-read-skew",
    title: "No read skew (G-single)",
    breach: "read skew",
    rule: "No cycle of committed transactions with exactly one stale read. This includes a lost update.",
    judge,
};

fn judge(history: &History) -> Finding {
    let shown = history.dependencies.cycle(|edge| edge.kind.is_anti(), |edge| !edge.kind.is_anti());
    finding(
        history,
        "read skew",
        "a transaction used data from both before and after another one",
        shown.map(cycle_evidence),
    )
}
