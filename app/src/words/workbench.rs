//! Texts for a lab's workbench.

/// Where the address names a lab that is not here.
pub const NO_LAB: &str = "There is no such lab here.";
/// Where the address names a run that is not here.
pub const RUN_GONE: &str =
    "The run that this link names is not on this server. Run makes a new one with these settings.";
/// To several strategies on the same bad luck.
pub const SIDE_BY_SIDE: &str = "Strategies side by side";
/// The form.
pub const FORM: &str = "What to run";
/// On a phone: opens the fields.
pub const SETTINGS: &str = "Settings";
/// The button.
pub const RUN: &str = "Run";
/// Ends the run.
pub const STOP: &str = "Stop";
/// To the run's page.
pub const OWN_PAGE: &str = "This run's own page";

/// The button that runs what the story would try next.
pub fn next(title: &str) -> String {
    format!("Next: {title}")
}

/// Before the list of other strategies.
pub const SAME_MOVES: &str = "Same moves, other strategy";
/// Plays the same moves under the strategy that is chosen.
pub const PLAY_IT: &str = "Play it";
