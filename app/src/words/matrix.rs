//! Texts for the matrix of crash points and designs.

use super::units::count;

/// The heading.
pub const TITLE: &str = "Crash points";
/// The introduction.
pub const ABOUT: &str = "Each dot is a real run with a crash at that place, instead of your injected faults. The \
    process restarts from stored state. Press a dot to watch its run.";
/// Starts the runs.
pub const TRY: &str = "Try every crash point";

/// The status while a design is tested.
pub fn trying(design: &str) -> String {
    format!("Testing every crash point of: {design}")
}

/// The engines, the non-default settings and the seed of the runs.
pub fn tried_with(settings: &[String]) -> String {
    format!(
        "Tested with {}. The dots also show failures that these settings cause without a crash.",
        settings.join(", ")
    )
}

/// The table's caption.
pub const CAPTION: &str = "The result of a crash before each step, for each design";
/// The heading of the first column.
pub const BEFORE: &str = "Crash before";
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

/// A dot's tooltip: its step, the step's usual name as a point of failure, and the findings of its run.
pub(crate) fn crash_before(at: &str, point: Option<&str>, found: &[&str]) -> String {
    let point = point.map(|name| format!(" ({name})")).unwrap_or_default();
    format!("{BEFORE} {at}{point}\n{}", found.join("; ")).trim_end().to_owned()
}

/// The label of a step's chip. Most steps are named by a regular verb.
pub(crate) fn step(name: &str) -> String {
    let label = match name {
        "acquire" => "asks for lease",
        "answer" => "gets answer",
        "apply" => "applies",
        "claim" => "polls",
        "conclude" => "ends order",
        "fence" => "sets token",
        "fetch" => "fetches",
        "key" => "saves key",
        "look" => "looks up",
        "mark" => "marks sent",
        "memorise" => "caches ID",
        "notify" => "notifies",
        "order" => "saves order",
        "outbox" => "saves event",
        "pay" => "charges",
        "publish" => "publishes",
        "recall" => "checks cache",
        "remember" => "saves ID",
        "retry" => "retries",
        "rollback" => "rolls back",
        "slot" => "creates slot",
        "version" => "checks version",
        verb => return format!("{verb}s"),
    };
    label.to_owned()
}
