//! Texts for the view that marks each actor's line in a strategy's source.

/// To those who cannot see it.
pub const TITLE: &str = "The strategy\u{2019}s code";
/// In place of the code.
pub const CHANGED: &str = "The code has changed since this run. Run it again to see who stands where.";

/// Below it.
pub fn about(seq: usize, looks_ahead: bool) -> String {
    if looks_ahead {
        return "\u{201c}Next\u{201d} stands at the line that its actor will take when it is chosen, any other name at the line that it came to last. The marked line has just run.".to_owned();
    }
    format!(
        "After entry {seq}: each name stands at the line that its actor came to last. Who is not named is outside this code."
    )
}

/// How many are not named at a line.
pub fn more(others: usize) -> String {
    format!("+{others}")
}

/// Before a line.
pub fn next(actor: &str) -> String {
    format!("{actor} next")
}

/// Inside a line.
pub fn waits(actor: &str) -> String {
    format!("{actor} waits")
}

/// Before one of the steps of a line, which may have several.
pub fn died(actor: &str) -> String {
    format!("{actor} died here")
}

/// The same.
pub fn stood_still(actor: &str) -> String {
    format!("{actor} stood still here")
}

/// By the engine, or by the lock service.
pub fn refused(actor: &str) -> String {
    format!("{actor} was refused")
}
