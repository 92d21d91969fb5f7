//! Texts for the matrix of crash points and designs.

use super::units::count;

/// The heading.
pub const TITLE: &str = "Crash points";
/// The introduction.
pub const ABOUT: &str = "A process can crash before any step and restart from stored state. This runs the \
    current settings once for each step and each design, with a crash at that step instead of your injected \
    faults. Select a cell to watch its run.";
/// Starts the runs.
pub const TRY: &str = "Try every crash point";

/// The status while a design is tested.
pub fn trying(design: &str) -> String {
    format!("Testing every crash point of: {design}")
}

/// The engines, the non-default settings and the seed of the runs.
pub fn tried_with(settings: &[String]) -> String {
    format!(
        "Tested with {}. The cells also show failures that these settings cause without a crash.",
        settings.join(", ")
    )
}

/// The table's caption.
pub const CAPTION: &str = "The result of a crash before each step, for each design";
/// The heading of the first column.
pub const BEFORE: &str = "Crash before";
/// Shown for a design that does not have this step.
pub const NO_STEP: &str = "no such step";
/// Shown for a run in which every invariant holds.
pub const FINE: &str = "holds";
/// Shown if every invariant holds only because an order is left for manual repair.
pub const NEEDS_A_PERSON: &str = "needs manual repair";
/// Shown if the journal is not enough to decide.
pub const UNDECIDED: &str = "undecided";

/// A design's failures, each with the number of crash points that cause it.
pub fn came_of(design: &str, harm: &[(String, usize)], all: usize) -> String {
    let points = count(all as u64, "point", "points");
    if harm.is_empty() {
        return format!("{design}: holds at all {points}");
    }
    let each = harm.iter().map(|(word, times)| format!("{times} \u{d7} {word}"));
    format!("{design}, {points}: {}", each.collect::<Vec<_>>().join("; "))
}
