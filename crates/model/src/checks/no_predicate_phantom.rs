//! Checks for PMP, predicate-many-preceders: a repeated query sees rows that were committed in between.

use super::dependencies::{EdgeKind, cycle_evidence, finding};
use super::history::History;
use super::{Check, Finding};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-predicate-phantom",
    title: "No phantom read (PMP)",
    breach: "phantom read",
    rule: "No cycle of committed transactions in which one query by predicate missed a later change, and all other edges are reads or overwrites.",
    judge,
};

fn judge(history: &History) -> Finding {
    let shown =
        history.dependencies.cycle(|edge| edge.kind == EdgeKind::LookedBefore, |edge| !edge.kind.is_anti());
    finding(
        history,
        "phantom read",
        "a transaction's queries saw another one's changes only in part",
        shown.map(cycle_evidence),
    )
}
