//! Texts for the transcript of a run's SQL statements.

/// The accessible name of the view.
pub const TITLE: &str = "SQL by actor";
/// Shown while statements arrive too fast.
pub const TOO_FAST: &str = "The statements appear when the run is paused or finished.";

/// The note below the view.
pub fn about(first: usize, last: usize) -> String {
    format!(
        "The actors\u{2019} SQL in entries {first} to {last}, in order of completion. Three dots replace bookkeeping; select a statement to see all of it."
    )
}
/// The heading of the statements that decided a run.
pub const KEY: &str = "The SQL that mattered";
/// The heading of the latest statements while a run plays.
pub const LATEST: &str = "Latest SQL";

/// The tooltip of both headings.
pub(crate) const WITHOUT_BOOKKEEPING: &str =
    "Without the columns and statements that only the checks use. The SQL view has all of them.";
