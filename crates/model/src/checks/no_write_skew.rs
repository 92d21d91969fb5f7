//! Checks for G2-item, write skew: two transactions each write a row that the other one read.

use super::dependencies::{EdgeKind, cycle_evidence, finding};
use super::history::History;
use super::{Check, Finding};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-write-skew",
    title: "No write skew (G2-item)",
    breach: "write skew",
    rule: "No cycle of committed transactions in which two of them read a row before another one changed it.",
    judge,
};

fn judge(history: &History) -> Finding {
    let shown = history
        .dependencies
        .cycle_of_two(|edge| edge.kind == EdgeKind::ReadBefore, |edge| edge.kind != EdgeKind::LookedBefore);
    finding(
        history,
        "write skew",
        "two transactions each read a row that another then changed",
        shown.map(cycle_evidence),
    )
}
