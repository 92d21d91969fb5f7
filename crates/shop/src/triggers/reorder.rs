//! Has the network delay an order's second event until the third has been handled.

use super::Strike;
use crate::state::progress::TargetedFault;

pub(super) fn strike() -> Strike {
    Strike::aiming("Reorder: shipped overtakes paid", TargetedFault::Reorder)
}
