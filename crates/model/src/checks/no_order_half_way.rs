//! Checks that each order ends either complete or fully undone.

use super::checkouts::{Checkout, finding};
use super::history::History;
use super::{Check, Finding};
use crate::spec::names::CONFIRMED;

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-order-half-way",
    title: "No incomplete order",
    breach: "incomplete order",
    rule: "At the end, an order is confirmed with its reservation, payment and parcel, or has none of the three, or is marked for manual repair.",
    judge,
};

fn judge(history: &History) -> Finding {
    finding(history, "each order complete or fully undone", breaks)
}

/// Whether an order's steps fit neither a completed order nor a fully undone one.
pub(crate) fn breaks(order: &Checkout<'_>) -> bool {
    let done = [order.is_kept, order.is_paid, order.is_sent];
    match order.status {
        CONFIRMED => done.contains(&false),
        // Cancelled, or unfinished.
        _ => done.contains(&true),
    }
}
