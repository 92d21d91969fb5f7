//! Texts for the table of isolation levels and anomalies.

/// Over it.
pub const TITLE: &str = "At a glance: every level, every anomaly";
/// What a cell is.
pub const ABOUT: &str = "Each cell is a run on the real engine: press one to play it on the stage. It says the strongest thing that the engine did in that run. Where a snapshot alone would protect the reader, it may be the writers who wait or are refused.";
/// The table.
pub const CAPTION: &str = "What each level does about each anomaly";
/// How the title of an invariant begins that forbids an anomaly.
pub const NO: &str = "No ";
/// The first column.
pub const ANOMALY: &str = "Anomaly";
