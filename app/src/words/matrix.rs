//! Texts for the matrix of crash points and designs.

use super::units::count;

/// Over it.
pub const TITLE: &str = "Every crash point, every design";
/// What a cell is.
pub const ABOUT: &str = "Anybody can die before any step and start again from what is stored. This runs the form under the design of each column, once for each step, for real, with a crash there in place of whatever else the form lets strike at a step, and judges each run from its journal. The small words name what fails there: the send, its acknowledgement, the delivery, or the consumer's acknowledgement. Press a cell to watch its run.";
/// The button.
pub const TRY: &str = "Try every crash point";

/// While the crash points of a design are tried.
pub fn trying(design: &str) -> String {
    format!("Crashing at every point of: {design}")
}

/// The engines, the settings of the form that were not as usual, and the seed.
pub fn tried_with(settings: &[String]) -> String {
    format!(
        "Tried with {}. What a setting breaks without any crash stands in these cells, too.",
        settings.join(", ")
    )
}

/// The table.
pub const CAPTION: &str = "What came of a crash before each step, in each design";
/// The first column.
pub const BEFORE: &str = "Crash before";
/// In the cell of a design that does not take this step.
pub const NO_STEP: &str = "no such step";
/// In the cell of a crash that did no harm.
pub const FINE: &str = "fine";
/// In the cell of a run in which every invariant holds because an order is left to somebody.
pub const NEEDS_A_PERSON: &str = "needs a person";
/// In the cell of a crash of which the journal does not say enough.
pub const UNDECIDED: &str = "undecided";

/// What a crash can do to a design, each with the number of points at which it does.
pub fn came_of(design: &str, harm: &[(String, usize)], all: usize) -> String {
    let points = count(all as u64, "point", "points");
    if harm.is_empty() {
        return format!("{design}: fine at all of {points}");
    }
    let each = harm.iter().map(|(word, times)| format!("{times} \u{d7} {word}"));
    format!("{design}, {points}: {}", each.collect::<Vec<_>>().join("; "))
}
