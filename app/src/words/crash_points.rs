//! Texts for the list of a run's crash points.

/// Over them.
pub const TITLE: &str = "What if it had crashed?";
/// What each of them is.
pub const ABOUT: &str = "The same run with a crash before one of its steps. Press a step, and it runs.";
/// Over the same steps where a challenge asks for a standstill.
pub const PAUSE_TITLE: &str = "What if it had stood still?";
/// What each of those is.
pub const PAUSE_ABOUT: &str =
    "The same run with one standstill more, before one of its steps. Press a step, and it runs.";
