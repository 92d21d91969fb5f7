//! Checks for G1b, intermediate read: a transaction reads a value that was not its writer's final one.

use super::dependencies::finding;
use super::history::History;
use super::{Check, Finding};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-intermediate-read",
    title: "No intermediate read (G1b)",
    breach: "intermediate read",
    rule: "No committed transaction read a value that its writer later replaced.",
    judge,
};

fn judge(history: &History) -> Finding {
    let shown = history.dependencies.intermediate_read();
    finding(history, "intermediate read", "a transaction read a value that its writer later replaced", shown)
}
