//! Has the network deliver an order's last event twice.

use super::Trigger;
use crate::shop::TargetedFault;

pub fn trigger() -> Trigger {
    Trigger::aiming("Duplicate: an event is delivered twice", TargetedFault::Duplicate)
}
