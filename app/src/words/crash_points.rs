//! Texts for the list of a run's crash points.

/// The heading.
pub const TITLE: &str = "Crash points of this run";
/// The introduction.
pub const ABOUT: &str = "Select a step to repeat the run with a crash before that step.";
/// The heading in a challenge that asks for process pauses.
pub const PAUSE_TITLE: &str = "Pause points of this run";
/// The introduction in such a challenge.
pub const PAUSE_ABOUT: &str =
    "Select a step to repeat the run with one more process pause, before that step.";
