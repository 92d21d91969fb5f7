//! Holds the labels that the playground shares with exercises, incidents and the reports of `interleave test`.

#![expect(missing_docs, reason = "a label says what it is")]

use crate::ui::units::count;

pub(crate) const TITLE: &str = "SQL playground";

pub(crate) const GO_TO_ERROR: &str = "Go to the error";

pub const SEARCHING: &str = "Searching\u{2026}";
pub const BROKEN: &str = "Broken";
pub const HOLDS: &str = "Holds";
pub const UNDECIDED: &str = "Undecided";
pub const NO_RESULT: &str = "No result";

pub const STEPS: &str = "Steps";

pub const CHOOSE: &str = "Choose the next session";
pub const MANUAL_HOLDS: &str = "This interleaving holds";
pub const UNFINISHED: &str = "An unfinished run";
pub const UNDO: &str = "Undo";
pub const RESTART: &str = "Restart";
pub const BACK_TO_RESULT: &str = "Back to the result";

pub const ERRORS: &str = "Errors in all interleavings";
pub const COVERAGE: &str = "What this result covers";

/// The databases, by name and title.
pub(crate) const DATABASES: [(&str, &str); 3] =
    [("sqlite", "SQLite"), ("postgres", "PostgreSQL"), ("mysql", "MySQL")];

/// A database's title.
pub fn database(name: &str) -> &str {
    DATABASES.iter().find(|(known, _)| *known == name).map_or(name, |(_, title)| title)
}

/// A database in a list.
pub(crate) fn database_option(name: &str, is_available: bool) -> String {
    [database(name), if is_available { "" } else { " (not available)" }].concat()
}

/// A number of interleavings.
pub(crate) fn interleavings(runs: u64) -> String {
    count(runs, "interleaving", "interleavings")
}

/// A reason not to trust the runs, with its advice.
pub fn doubt(line: usize, message: &str) -> String {
    format!("Line {line}: {}.", message.trim_end_matches('.'))
}

/// A session's button in manual mode.
pub(crate) fn session_button(name: &str, can_move: bool, is_waiting: bool) -> String {
    match (can_move, is_waiting) {
        (true, _) => format!("Step {name}"),
        (false, true) => format!("{name} is waiting"),
        (false, false) => format!("{name} has ended"),
    }
}
