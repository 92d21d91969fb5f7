//! Holds how far the tour is, and the settings to put back when it ends.
//!
//! The tour reaches the stage as a user does, by pressing triggers and moving switches.

use leptos::prelude::*;
use model::shop::scenes::TOUR;
use model::shop::{Protections, Traffic};

use super::ReadOnly;

/// A tour in progress.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Tour {
    /// The number that distinguishes this tour from a later one.
    pub number: u64,
    /// The switches before the tour.
    pub protections: Protections,
    /// The traffic before the tour.
    pub traffic: Traffic,
    /// The last trigger before the tour.
    pub last_action: u64,
    /// Whether the current stop cuts the broker. If the tour ends now, it must restore the broker.
    pub has_cut_broker: bool,
    /// The number of the tour's scenes that have been played to their end.
    pub scenes_played: usize,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "a page has only one, and a box would make it not `Copy`")]
enum TourState {
    #[default]
    Off,
    Running(Tour),
    /// The tour has played all its scenes, and a banner says what to try next.
    Completed,
}

#[derive(Debug, Clone, Copy)]
#[expect(clippy::large_enum_variant, reason = "an input is never stored")]
enum TourInput {
    Begin(Tour),
    BeginStop { cuts_broker: bool },
    FinishScene,
    End,
    DismissBanner,
}

impl TourState {
    fn next(self, input: TourInput) -> Self {
        match (self, input) {
            (_, TourInput::Begin(tour)) => Self::Running(tour),
            (Self::Running(tour), TourInput::BeginStop { cuts_broker }) => {
                Self::Running(Tour { has_cut_broker: cuts_broker, ..tour })
            }
            (Self::Running(tour), TourInput::FinishScene) => {
                Self::Running(Tour { scenes_played: tour.scenes_played + 1, ..tour })
            }
            (Self::Running(tour), TourInput::End) if tour.scenes_played == TOUR.len() => Self::Completed,
            (Self::Running(_), TourInput::End) | (Self::Completed, TourInput::DismissBanner) => Self::Off,
            _ => self,
        }
    }
}

/// The state of the page's tour. Copies share it.
#[derive(Clone, Copy, Default)]
pub struct TourProgress(ReadOnly<TourState>);

impl TourProgress {
    /// The tour that is running, if there is one (tracked).
    pub fn current(self) -> Option<Tour> {
        match self.0.get() {
            TourState::Running(tour) => Some(tour),
            TourState::Off | TourState::Completed => None,
        }
    }

    /// Whether a tour is running (tracked).
    pub fn is_running(self) -> bool {
        self.current().is_some()
    }

    /// Whether the banner that follows a whole tour is due (tracked).
    pub fn is_completed(self) -> bool {
        self.0.get() == TourState::Completed
    }

    pub(super) fn begin(self, tour: Tour) {
        self.send(TourInput::Begin(tour));
    }

    /// Notes whether the next stop cuts the broker, which the tour's end must then restore.
    pub fn begin_stop(self, cuts_broker: bool) {
        self.send(TourInput::BeginStop { cuts_broker });
    }

    pub fn finish_scene(self) {
        self.send(TourInput::FinishScene);
    }

    /// Returns the tour that was running, if any.
    pub(super) fn end(self) -> Option<Tour> {
        let tour = untrack(|| self.current());
        self.send(TourInput::End);
        tour
    }

    /// Removes the banner that follows a whole tour.
    pub fn dismiss_ending(self) {
        self.send(TourInput::DismissBanner);
    }

    fn send(self, input: TourInput) {
        self.0.change(self.0.get_untracked().next(input));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NEW_TOUR: Tour = Tour {
        number: 1,
        protections: Protections::ON,
        traffic: Traffic::DEFAULT,
        last_action: 0,
        has_cut_broker: false,
        scenes_played: 0,
    };

    fn after_scenes(scenes: usize) -> TourState {
        let mut state = TourState::Off.next(TourInput::Begin(NEW_TOUR));
        for _ in 0..scenes {
            state = state.next(TourInput::FinishScene);
        }
        state
    }

    #[test]
    fn a_tour_that_ends_early_leaves_no_banner() {
        assert_eq!(after_scenes(1), TourState::Running(Tour { scenes_played: 1, ..NEW_TOUR }));
        assert_eq!(after_scenes(1).next(TourInput::End), TourState::Off);
    }

    #[test]
    fn the_banner_of_a_whole_tour_stays_until_it_is_dismissed() {
        let completed = after_scenes(TOUR.len()).next(TourInput::End);
        assert_eq!(completed, TourState::Completed);
        // Every click on the page sends `End`.
        assert_eq!(completed.next(TourInput::End), TourState::Completed);
        assert_eq!(completed.next(TourInput::DismissBanner), TourState::Off);
    }

    #[test]
    fn only_the_current_stop_decides_whether_the_broker_is_cut() {
        let cut = after_scenes(0).next(TourInput::BeginStop { cuts_broker: true });
        assert_eq!(cut, TourState::Running(Tour { has_cut_broker: true, ..NEW_TOUR }));
        assert_eq!(cut.next(TourInput::BeginStop { cuts_broker: false }), TourState::Running(NEW_TOUR));
    }
}
