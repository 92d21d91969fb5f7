//! Texts for the view that marks each actor's line in a strategy's source.

/// The accessible name of the view.
pub const TITLE: &str = "The strategy\u{2019}s code";
/// Shown instead of the code.
pub const CHANGED: &str = "The code has changed since this run. Run it again to see each actor's line.";

/// The note below the code.
pub fn about(seq: usize, looks_ahead: bool) -> String {
    if looks_ahead {
        return "\u{201c}Next\u{201d} marks the line that an actor runs when you choose it. Other names mark the last line reached. The highlighted line has just run.".to_owned();
    }
    format!(
        "After entry {seq}: each name marks the last line that the actor reached. Other actors are outside this code."
    )
}

/// The number of further actors at a line.
pub fn more(others: usize) -> String {
    format!("+{others}")
}

/// Marks the line that an actor runs next.
pub fn next(actor: &str) -> String {
    format!("{actor} next")
}

/// Marks the line in which an actor is blocked.
pub fn waits(actor: &str) -> String {
    format!("{actor} waits")
}

/// Marks the line at which an actor crashed.
pub fn died(actor: &str) -> String {
    format!("{actor} crashed here")
}

/// Marks the line at which an actor was paused.
pub fn paused(actor: &str) -> String {
    format!("{actor} was paused here")
}

/// Marks the line that the database or the lock service refused.
pub fn refused(actor: &str) -> String {
    format!("{actor} was refused")
}
