//! Keeps the released names and types that newer ones have replaced.
//!
//! Each has a hidden re-export at its old path. No other code of ours uses them.

pub mod names;
mod shop;

/// The released name of [`crate::shop`].
pub mod system {
    pub use crate::shop::{
        Limits, ORDERS_IN_FLIGHT_MAX, ORDERS_KEPT, OUTBOX_DEPTH_MAX, PARTITIONS, SYSTEMS_MAX, System,
        SystemError, Systems, UNWATCHED_MAX, Watcher, record_tour,
    };
}
