//! Checks for G2, anti-dependency cycle: write skew between predicate reads and inserted rows.

use super::dependencies::{cycle_evidence, finding};
use super::history::History;
use super::{Check, Finding};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-anti-dependency-cycle",
    title: "No anti-dependency cycle (G2)",
    breach: "dependency cycle",
    rule: "No cycle of committed transactions in which one read data before another changed it.",
    judge,
};

fn judge(history: &History) -> Finding {
    let shown = history.dependencies.cycle(|edge| edge.kind.is_anti(), |_| true);
    finding(
        history,
        "cycle of reads and writes",
        "the transactions fit no serial order",
        shown.map(cycle_evidence),
    )
}
