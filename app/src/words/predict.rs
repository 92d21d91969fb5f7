//! Texts for the reader's prediction of a run and its result.

/// The question.
pub const QUESTION: &str = "What will happen?";
/// The question while a finished run is on the screen.
pub const NEXT_QUESTION: &str = "What will happen in the next run?";
/// The accessible name of the buttons.
pub const BUTTONS: &str = "Predict the result before you run.";
/// The prediction that every invariant holds.
pub const HOLDS: &str = "It holds";
/// The prediction that an invariant breaks.
pub const BREAKS: &str = "It breaks";
/// No prediction.
pub const UNKNOWN: &str = "Don't know";

/// The result if an invariant broke; follows a colon.
pub fn it_broke(found: &str) -> String {
    format!("it broke: {found}.")
}

/// The result if every invariant held; follows a colon.
pub const IT_HELD: &str = "every invariant held in this run.";
/// Follows that result if the strategy has a counterexample.
pub const KNOWN_TO_BREAK: &str =
    " Do not rely on it: this strategy is known to break, and the explanation says when.";
/// The result if the checks are undecided; follows a colon.
pub const CANNOT_DECIDE: &str = "the journal is not enough to decide.";

/// The feedback without a prediction.
pub fn did_not_know(happened: &str) -> String {
    format!("Result: {happened}")
}

/// The feedback on a correct prediction.
pub fn was_right(happened: &str) -> String {
    format!("You were right: {happened}")
}

/// The feedback on a prediction that cannot be checked.
pub fn undecided(happened: &str) -> String {
    format!("Undecided: {happened}")
}

/// The feedback on a wrong prediction that it holds.
pub fn said_holds(happened: &str) -> String {
    format!("You said that it holds, but {happened}")
}

/// The feedback on a wrong prediction that it breaks.
pub fn said_breaks(happened: &str) -> String {
    format!("You said that it breaks, but {happened}")
}

/// The entry that decides the result.
pub fn settles(seq: u64, sentence: &str) -> String {
    format!("Entry {seq} decides it: {sentence}")
}
