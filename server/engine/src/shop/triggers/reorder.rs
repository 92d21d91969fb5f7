//! Has the network delay an order's second event until the third has been handled.

use super::Trigger;
use crate::shop::TargetedFault;

pub fn trigger() -> Trigger {
    Trigger::aiming("Reorder: shipped overtakes paid", TargetedFault::Reorder)
}
