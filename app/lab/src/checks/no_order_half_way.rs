//! Checks that each order ends either complete or fully undone.

use super::checkouts::{Checkout, finding};
use super::history::History;
use super::{Check, Finding};
use crate::spec::names::CONFIRMED;

/// The check.
pub const CHECK: Check = Check {
    name: "no-order-half-way",
    title: "No order half way",
    breach: "half way",
    rule: "When everybody is done, an order is confirmed with goods, payment and parcel, or none of the three stands; or it is on record that it needs a person.",
    judge,
};

fn judge(history: &History) -> Finding {
    finding(history, "each order whole, or nothing left of it", breaks)
}

/// What was done fits neither an order that was delivered nor one that came to nothing.
pub(crate) fn breaks(order: &Checkout<'_>) -> bool {
    let done = [order.is_kept, order.is_paid, order.is_sent];
    match order.status {
        CONFIRMED => done.contains(&false),
        // Cancelled, or nobody ever said.
        _ => done.contains(&true),
    }
}
