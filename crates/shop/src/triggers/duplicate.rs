//! Has the network deliver an order's last event twice.

use super::Strike;
use crate::state::progress::TargetedFault;

pub(super) fn strike() -> Strike {
    Strike::aiming("Duplicate: an event is delivered twice", TargetedFault::Duplicate)
}
