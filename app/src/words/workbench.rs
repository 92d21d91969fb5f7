//! Texts for a lab's workbench.

/// The error for an unknown lab.
pub const NO_LAB: &str = "There is no such lab here.";
/// The error for an unknown run.
pub const RUN_GONE: &str =
    "The run in this link is not on this server. Press Run to start a new one with these settings.";
/// The link to the comparison.
pub const SIDE_BY_SIDE: &str = "Compare strategies";
/// The accessible name of the form.
pub const FORM: &str = "What to run";
/// Opens the collapsed form.
pub const SETTINGS: &str = "Settings";
/// Starts a run.
pub const RUN: &str = "Run";
/// Stops the run.
pub const STOP: &str = "Stop";
/// The link to the run's page.
pub const OWN_PAGE: &str = "Share or export this run";

/// Follows the button that starts the classic failure.
pub(crate) const BREAK_ABOUT: &str = "Watch this lab's failure, then replay it with the fix.";
/// The link to the symptom that led to this run.
pub(crate) const TO_SYMPTOM: &str = "Back to the symptom";

/// The label of the list of other strategies.
pub const SAME_MOVES: &str = "Same interleaving, another strategy";
/// Replays the interleaving with the chosen strategy.
pub const PLAY_IT: &str = "Replay";
/// Precedes the suggested run after a violation.
pub const APPLY_FIX: &str = "Apply the fix: ";
/// Precedes the suggested run otherwise.
pub const NEXT: &str = "Next: ";
/// Stands above a run's result once the form has other settings.
pub const EARLIER_RUN: &str = "This is the result of the earlier settings. Press Run to try the new ones.";
/// The accessible name of the tabs.
pub const SECTIONS: &str = "Details";
/// The tab of the explanation.
pub const EXPLANATION: &str = "Explanation";
/// The tab of the verdict.
pub const CHECKS: &str = "Checks";
/// The tab of the entries.
pub const STEPS: &str = "Steps";
/// The tab of the tables' contents.
pub const TABLES: &str = "Tables";
/// The tab of the crash points.
pub const CRASH_POINTS: &str = "Crash points";
/// The tab of all interleavings.
pub const INTERLEAVINGS: &str = "All interleavings";
