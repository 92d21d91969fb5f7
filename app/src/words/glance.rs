//! Texts for the table of isolation levels and anomalies.

/// The heading.
pub const TITLE: &str = "Isolation levels and anomalies";
/// The introduction.
pub const ABOUT: &str = "Each cell is a run on the real database; select one to play it. The cell names \
    the strongest action that the database took in that run. Where a snapshot is enough to protect the reader, \
    the writers may still be blocked or aborted.";
/// The table's caption.
pub const CAPTION: &str = "What each level does about each anomaly";
/// The prefix of the title of an invariant that forbids an anomaly.
pub const NO: &str = "No ";
/// The heading of the first column.
pub const ANOMALY: &str = "Anomaly";
