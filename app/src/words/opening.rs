//! Holds the texts of the scene with which each lesson opens.

pub const SCENE: &str = "The lesson's scene";
pub const SWITCH: &str = "Setting";
pub const IN_DASHBOARD: &str = "Open in the dashboard";
pub const IN_LAB: &str = "Open in the lab";
pub const RECORDED_SHOP: &str =
    "Recorded from real transactions on SQLite and the embedded broker. Faults and servers are simulated.";
pub const RECORDED_RUN: &str = "Recorded from real transactions on SQLite.";
pub const RECORDING: &str = "Recording the scene\u{2026}";
pub const NOT_RECORDED: &str = "The scene could not be recorded.";
pub const TRY_AGAIN: &str = "Try again";
pub const PLAYING: &str = "The run plays, step by step.";

/// The sentence above a timeline that has not been played.
pub fn unplayed(button: &str) -> String {
    format!("Press \u{201c}{button}\u{201d}.")
}
