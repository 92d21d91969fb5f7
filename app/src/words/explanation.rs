//! Texts for the panel that holds the explanation of a run.

/// Shown until the run has ended.
pub const EMPTY: &str = "When the run ends, this explains why it passed or failed, and what to try next.";
/// Shown while the explanation loads.
pub const COMES: &str = "Loading the explanation.";
/// Replaces a first sentence that would describe a fault that did not occur.
pub const UNTESTED: &str = "Nothing broke, but this run tested little.";
/// The heading of the causes.
pub const HAPPENED: &str = "What happened";
/// The heading of the suggestions.
pub const TRY_NEXT: &str = "Try next";

/// Follows the first sentence if operations ran out of attempts.
pub fn given_up(times: u64) -> String {
    format!("But {} out of attempts.", super::units::count(times, "operation ran", "operations ran"))
}

/// Follows the first sentence if an invariant with a known counterexample held; `more` counts further ones.
pub fn all_the_same(title: &str, more: usize) -> String {
    let more = if more == 0 { String::new() } else { format!(" and {more} more") };
    format!(" This strategy can still break \u{201c}{title}\u{201d}{more}.")
}

/// Precedes an invariant that held, below one that broke.
pub const NOT_BROKEN: &str = "Not broken here: ";

/// Introduces a caveat in the line above the diagram.
pub fn but(caveat: &str) -> String {
    format!("Caveat: {caveat}")
}
