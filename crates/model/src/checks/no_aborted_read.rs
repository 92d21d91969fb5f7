//! Checks for G1a, aborted read: a transaction commits after reading a value that was rolled back.

use super::dependencies::finding;
use super::history::History;
use super::{Check, Finding};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-aborted-read",
    title: "No aborted read (G1a)",
    breach: "aborted read",
    rule: "No committed transaction read a value that was rolled back.",
    judge,
};

fn judge(history: &History) -> Finding {
    let shown = history.dependencies.aborted_read();
    finding(history, "aborted read", "a transaction read a value that was rolled back", shown)
}
