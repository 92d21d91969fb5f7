//! Checks for G1c, circular information flow: two transactions each read the other's write.

use super::dependencies::{EdgeKind, cycle_evidence, finding};
use super::history::History;
use super::{Check, Finding};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-circular-flow",
    title: "No circular information flow (G1c)",
    breach: "circular flow",
    rule: "No cycle of committed transactions that read or overwrote each other's writes.",
    judge,
};

fn judge(history: &History) -> Finding {
    let shown = history.dependencies.cycle(|edge| edge.kind == EdgeKind::Read, |edge| !edge.kind.is_anti());
    finding(
        history,
        "circular information flow",
        "transactions each depend on the other's write",
        shown.map(cycle_evidence),
    )
}
