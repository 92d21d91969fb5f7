//! Checks for G2-item, write skew: two transactions each write a row that the other one read.

use super::dependencies::{Kind, finding, told_cycle};
use super::history::History;
use super::{Check, Finding};

/// The check.
pub const CHECK: Check = Check {
    name: "no-write-skew",
    title: "No write skew (G2-item)",
    breach: "write skew",
    rule: "No cycle of committed transactions in which two of them read a row before another one changed it.",
    judge,
};

fn judge(history: &History) -> Finding {
    let shown = history
        .dependencies
        .cycle_of_two(|edge| edge.kind == Kind::ReadBefore, |edge| edge.kind != Kind::LookedBefore);
    finding(
        history,
        "write skew",
        "two transactions each read a row that another then changed",
        shown.map(told_cycle),
    )
}
