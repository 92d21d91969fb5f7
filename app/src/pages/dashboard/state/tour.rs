//! Holds how far the tour is, and the settings to put back when it ends.

use lab::shop::{Protections, Traffic};
use leptos::prelude::*;

/// A tour in progress.
#[derive(Debug, Clone, Copy)]
pub struct Tour {
    /// The number that distinguishes this tour from a later one.
    pub number: u64,
    /// The switches before the tour.
    pub protections: Protections,
    /// The traffic before the tour.
    pub traffic: Traffic,
    /// The last trigger before the tour.
    pub last_action: u64,
    pub has_cut_broker: bool,
}

/// The state of the page's tour. Copies share it.
#[derive(Clone, Copy, Default)]
pub struct TourProgress {
    pub current: StoredValue<Option<Tour>>,
    pub is_running: RwSignal<bool>,
    /// The number of the tour's scenes that have been played to their end.
    pub played: RwSignal<usize>,
}

/// The rate that the user has set; `None` for automatic traffic.
pub fn chosen_rate(traffic: Traffic) -> Option<u64> {
    (!traffic.automatic).then_some(traffic.orders_per_s)
}
