//! Checks for G0, dirty write: two transactions overwrite each other and leave a mix of their writes.

use super::dependencies::{EdgeKind, cycle_evidence, finding};
use super::history::History;
use super::{Check, Finding};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-dirty-write",
    title: "No dirty write (G0)",
    breach: "dirty write",
    rule: "No cycle of committed transactions that overwrote each other's writes.",
    judge,
};

fn judge(history: &History) -> Finding {
    let shown = history
        .dependencies
        .cycle(|edge| edge.kind == EdgeKind::Replaced, |edge| edge.kind == EdgeKind::Replaced);
    finding(history, "dirty write", "transactions overwrote each other's writes", shown.map(cycle_evidence))
}
