//! Holds how far the tour is, and the settings to put back when it ends.

use leptos::prelude::*;
use model::shop::{Protections, Traffic};

use super::ReadOnly;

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
    current: StoredValue<Option<Tour>>,
    pub is_running: ReadOnly<bool>,
    /// The number of the tour's scenes that have been played to their end.
    pub played: ReadOnly<usize>,
}

impl TourProgress {
    pub fn current(self) -> Option<Tour> {
        self.current.get_value()
    }

    pub(super) fn begin(self, tour: Tour) {
        self.current.set_value(Some(tour));
        self.played.set(0);
        self.is_running.set(true);
    }

    /// Notes whether the next stop cuts the broker, which the tour's end must then restore.
    pub fn begin_stop(self, cuts_broker: bool) {
        if let Some(tour) = self.current.write_value().as_mut() {
            tour.has_cut_broker = cuts_broker;
        }
    }

    pub fn finish_scene(self) {
        self.played.update(|scenes| *scenes += 1);
    }

    /// Returns the tour that was running, if any.
    pub(super) fn end(self) -> Option<Tour> {
        let tour = self.current.try_update_value(Option::take).flatten()?;
        self.is_running.change(false);
        Some(tour)
    }

    /// Removes the banner that follows a whole tour.
    pub fn dismiss_ending(self) {
        self.played.set(0);
    }
}
