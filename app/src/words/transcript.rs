//! Texts for the transcript of a run's SQL statements.

/// To those who cannot see it.
pub const TITLE: &str = "Who sent which SQL";
/// Below it, while they come too fast.
pub const TOO_FAST: &str = "The statements stand here when the run is paused or over.";

/// Below it.
pub fn about(first: usize, last: usize) -> String {
    format!(
        "The actors\u{2019} SQL in entries {first} to {last}, in the order of their answers. Three dots stand for the lab\u{2019}s bookkeeping: press a statement to read all of it."
    )
}
