//! Plays what needs a shop to itself: scenes, comparisons and incidents.

pub(crate) mod comparison;
pub(crate) mod incidents;
pub(crate) mod recording;
pub(crate) mod scenes;
