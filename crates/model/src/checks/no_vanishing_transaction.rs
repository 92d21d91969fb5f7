//! Checks for OTV, observed transaction vanishes: a reader sees one write of a transaction, then misses another.

use super::dependencies::finding;
use super::history::History;
use super::{Check, Finding};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-vanishing-transaction",
    title: "No transaction vanishes (OTV)",
    breach: "vanished transaction",
    rule: "After seeing one write of a transaction, a reader never misses another write of it.",
    judge,
};

fn judge(history: &History) -> Finding {
    let shown = history.dependencies.vanished();
    finding(
        history,
        "vanishing transaction",
        "a reader saw one write of a transaction and then missed another",
        shown,
    )
}
