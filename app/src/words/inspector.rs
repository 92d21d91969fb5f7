//! Texts for the entry inspector.

/// The heading.
pub const TITLE: &str = "Inspector";
/// Shown while nothing is selected.
pub const EMPTY: &str = "Select a mark in the diagram or an entry in the list to see its details and SQL.";
/// Precedes the selected entry's number.
pub const ENTRY: &str = "Entry ";
/// Precedes the number in a link to an entry.
pub const LINK: &str = "entry ";
/// Precedes the entry's causes.
pub const FOLLOWS: &str = "Caused by ";
/// Precedes the write that the entry overwrote, and the write that overwrote the entry.
pub const REPLACED: [&str; 2] = ["Overwrote ", "Overwritten by "];
/// Precedes the entry's effects.
pub const LED_TO: &str = "Led to ";
/// Selects the actor's previous entry.
pub fn earlier_by(actor: &str) -> String {
    format!("Previous by {actor}")
}
/// Selects the actor's next entry.
pub fn later_by(actor: &str) -> String {
    format!("Next by {actor}")
}

/// Opens the values that depend on the machine and on timing.
pub const RAW: &str = "Values that vary between runs";
/// Shown for a step without SQL.
pub const NO_SQL: &str = "No SQL ran in this step.";

/// The note for a blocked statement, with the entry of its result if there is one.
pub fn unanswered(answer: Option<u64>) -> String {
    let when = answer.map(|seq| format!("; its result is entry {seq}")).unwrap_or_default();
    format!("The statement was sent and is blocked{when}.")
}

/// Precedes a statement's parameters.
pub const VALUES: &str = "Values ";

/// The label of the actor.
pub const ACTOR: &str = "Actor";
/// The label of the step.
pub const STEP: &str = "Step";
/// The label of the operation.
pub const OPERATION: &str = "Operation";
/// The label of the attempt.
pub const ATTEMPT: &str = "Attempt";
/// The label of the start time.
pub const BEGAN_AT: &str = "Started at";
/// The label of the end time.
pub const ENDED_AT: &str = "Ended at (run time)";
/// The label of the wall-clock time.
pub const REAL_TIME: &str = "Wall-clock time";
