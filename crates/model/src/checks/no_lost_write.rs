//! Checks for P4, lost update: two transactions read a row, and the second write overwrites the first.

use super::dependencies::{EdgeKind, cycle_evidence, finding};
use super::history::History;
use super::{Check, Finding};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-lost-write",
    title: "No lost update (P4)",
    breach: "lost update",
    rule: "No committed transaction read a row and wrote it after another one had written it in between.",
    judge,
};

fn judge(history: &History) -> Finding {
    let dependencies = &history.dependencies;
    let rows =
        dependencies.cycle(|edge| edge.kind == EdgeKind::ReadBefore, |edge| edge.kind == EdgeKind::Replaced);
    // Both on the same row: else it is read skew.
    let shown = rows.filter(|cycle| cycle.iter().all(|edge| edge.row == cycle[0].row));
    finding(
        history,
        "lost update",
        "a transaction overwrote a change made after its read",
        shown.map(cycle_evidence),
    )
}
