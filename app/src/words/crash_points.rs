//! Texts for the list of a run's crash points.

/// The heading.
pub const TITLE: &str = "Crash points of this run";
/// The introduction.
pub const ABOUT: &str = "Select a step to repeat the run with a crash before that step.";
