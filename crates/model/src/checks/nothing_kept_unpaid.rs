//! Checks that goods which stay reserved or are shipped were paid for.

use super::checkouts::{Checkout, finding};
use super::history::History;
use super::{Check, Finding};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "nothing-kept-unpaid",
    title: "No unpaid goods",
    breach: "unpaid goods",
    rule: "At the end, all reserved or shipped goods are paid for, unless the order is marked for manual repair.",
    judge,
};

fn judge(history: &History) -> Finding {
    finding(history, "no goods reserved or shipped without payment", breaks)
}

pub(crate) fn breaks(order: &Checkout<'_>) -> bool {
    (order.is_kept || order.is_sent) && !order.is_paid
}
