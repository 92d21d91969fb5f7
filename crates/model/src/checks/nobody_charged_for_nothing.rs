//! Checks that every customer who paid gets a parcel.

use super::checkouts::{Checkout, finding};
use super::history::History;
use super::{Check, Finding};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "nobody-charged-for-nothing",
    title: "No charge without shipment",
    breach: "paid, not shipped",
    rule: "At the end, every payment has a shipped parcel, unless the order is marked for manual repair.",
    judge,
};

fn judge(history: &History) -> Finding {
    finding(history, "a parcel for each payment", breaks)
}

pub(crate) fn breaks(order: &Checkout<'_>) -> bool {
    order.is_paid && !order.is_sent
}
