//! Holds the texts of the SQL playground.

use super::units::count;

/// Declares texts whose names say where they stand.
macro_rules! texts {
    ($($name:ident = $text:literal;)+) => { $(#[doc = $text] pub const $name: &str = $text;)+ };
}

texts! {
    TITLE = "SQL playground";
    INTRODUCTION = "Paste your transactions. Interleave tries their interleavings on a real database and shows one that breaks an invariant.";
    NO_SCRIPT = "The playground needs JavaScript. Without it, run `interleave check FILE.sql`.";
    DAMAGED_LINK = "The script in this link is damaged; the link may have been cut off. This is the first example instead.";

    EXAMPLES = "Examples";
    EXAMPLE = "Example";
    OWN_SCRIPT = "Your own script";
    OWN_SCRIPT_HINT = "Choose an example to see a well-known race, a fix that still breaks, and a fix that holds.";

    SCRIPT = "Script";
    DATABASE = "Database";
    FIND = "Find a race";
    CANCEL = "Cancel";
    CANCELLING = "Cancelling\u{2026}";
    MANUAL = "Step manually";
    COMPARE = "Compare databases";
    COPY_LINK = "Copy link";
    LINK_COPIED = "Link copied. It contains the script, and opening it runs nothing.";
    LINK_IN_ADDRESS = "Copy the link from the address bar. It contains the script, and opening it runs nothing.";
    EDITOR_HINT = "Ctrl+Enter finds a race.";
    GO_TO_ERROR = "Go to the error";
    FORMAT = "Script format";

    RESULT = "Result";
    NOTHING_YET = "Press Find a race to search the interleavings, or Step manually to choose the order yourself.";
    SEARCHING = "Searching\u{2026}";
    STALE = "The script or the database has changed since this result.";
    BROKEN = "Race found";
    HOLDS = "Holds";
    HOLDS_WITH_ERROR = "Holds, but a session can fail";
    UNDECIDED = "Undecided";
    SCRIPT_ERROR = "Error in the script";
    NO_RESULT = "No result";
    NOT_AVAILABLE = "Not available";
    SERIAL_BROKEN = "No serial order of the committed transactions gives these final rows.";
    ERROR_BROKEN = "A session ends with an error that it does not have when the sessions run one after another.";
    BY_DATABASE = "Result by database";

    COUNTEREXAMPLE = "Shortest counterexample found";
    ERROR_EXAMPLE = "An interleaving with this error";
    CAUSE = "cause";
    COMMITTED = "committed";
    VIEW = "View";
    STEPS = "Steps";
    STEP = "Step";
    FIRST = "First";
    PREVIOUS = "Previous";
    NEXT = "Next";
    LAST = "Last";
    TAKE_OVER = "Step manually from here";
    IMPLICIT = "implicit";
    NULL = "NULL";

    CHOOSE = "Choose the next session";
    MANUAL_BROKEN = "This interleaving breaks";
    MANUAL_HOLDS = "This interleaving holds";
    MANUAL_HOLDS_NOTE = "Another order may still break. Find a race searches the others.";
    MANUAL_UNDECIDED_NOTE = "Not all serial orders could be compared.";
    MANUAL_START = "Each press runs one statement of that session.";
    UNDO = "Undo";
    RESTART = "Restart";
    BACK_TO_RESULT = "Back to the result";

    INVARIANTS = "Invariants";
    FINAL_ROWS = "Final rows";
    SERIAL_ROWS = "Rows after a serial order";
    ERRORS = "Errors in all interleavings";
    COVERAGE = "What this result covers";
}

/// Offers to add sections to pasted SQL.
pub(crate) const PLAIN: &str = "This SQL has no sections. A script needs a setup and at least one session.";
/// The button that adds them.
pub(crate) const WRAP: &str = "Add sections";
/// The lines that start the added sections.
pub(crate) const SETUP_MARKER: &str = "-- @setup";
pub(crate) const SESSION_MARKER: &str = "-- @session client x2";
/// The comments that stand in an added section without SQL.
pub(crate) const SETUP_HINT: &str = "-- Create your tables and their first rows here.";
pub(crate) const SESSION_HINT: &str =
    "-- Write the statements of one request here. Two clients run them at once.";

/// The two views of an interleaving.
pub const VIEWS: [&str; 2] = ["Lanes", "Transcript"];

/// The databases, by name and title.
pub const DATABASES: [(&str, &str); 3] =
    [("sqlite", "SQLite"), ("postgres", "PostgreSQL"), ("mysql", "MySQL")];

/// The parts of a script, and what each means.
pub const FORMAT_PARTS: [(&str, &str); 9] = [
    ("-- @database postgres", "sqlite (the default), postgres or mysql. The selector overrides it."),
    ("-- @setup", "The tables and rows before every interleaving. A pasted schema works."),
    (
        "-- @session NAME x2 retry 3",
        "One connection, or copies of it. Retries follow a deadlock or a serialization failure.",
    ),
    (
        "-- @invariant NAME",
        "A query that must return true at the end. Without one, the final rows must match a serial order.",
    ),
    ("select \u{2026} \\gset", "Stores the row's columns as variables."),
    (":name", "A variable. :client_id and :ROW_COUNT are built in."),
    (
        "\\if \u{2026} \\else \u{2026} \\endif",
        "Branches on variables. \\if :ERROR catches the error of the line before.",
    ),
    ("\\retry", "Rolls back and starts the session again."),
    (
        "setup { \u{2026} }",
        "A spec of PostgreSQL's isolationtester also works. Its permutations are ignored.",
    ),
];

/// A database's title.
pub fn database(name: &str) -> &str {
    DATABASES.iter().find(|(known, _)| *known == name).map_or(name, |(_, title)| title)
}

/// A database in a list.
pub fn database_option(name: &str, is_available: bool) -> String {
    [database(name), if is_available { "" } else { " (not available)" }].concat()
}

/// What an example shows of its problem.
pub fn role(role: &str) -> &'static str {
    match role {
        "bug" => "The bug",
        "wrong-fix" => "A fix that still breaks",
        _ => "A fix that holds",
    }
}

/// When the address names an unknown example.
pub fn no_such_example(name: &str) -> String {
    let name: String = name.chars().take(60).collect();
    format!("There is no example \u{201c}{name}\u{201d}. This is the first example instead.")
}

/// When the gallery cannot be fetched.
pub fn no_examples(why: &str) -> String {
    format!("The examples could not be loaded. {why}")
}

/// A number of interleavings.
pub fn interleavings(runs: u64) -> String {
    count(runs, "interleaving", "interleavings")
}

/// How far a search is.
pub fn progress(name: &str, runs: u64, pending: u64) -> String {
    match runs {
        0 => format!("Starting on {}\u{2026}", database(name)),
        _ => format!("{}: {} ran, at least {pending} to go", database(name), interleavings(runs)),
    }
}

/// The invariants that do not hold.
pub fn violated(names: &[String]) -> String {
    let names: Vec<String> = names.iter().map(|name| format!("\u{201c}{name}\u{201d}")).collect();
    format!("Violated: {}.", names.join(", "))
}

/// How often a search met a violation.
pub fn broken(broken_runs: u64, runs: u64, server: &str) -> String {
    format!("{broken_runs} of the {} that ran on {server} broke.", interleavings(runs))
}

/// A complete search without a violation.
pub fn holds(runs: u64, server: &str) -> String {
    format!("No violation in {} on {server}. The search is complete.", interleavings(runs))
}

/// An incomplete search without a violation.
pub fn undecided(runs: u64, server: &str, reason: &str) -> String {
    format!(
        "No violation in {} on {server}. The result is incomplete, because {reason}.",
        interleavings(runs)
    )
}

/// A search without a violation whose runs cannot be trusted.
pub fn in_doubt(runs: u64, server: &str) -> String {
    format!(
        "No violation in {} on {server}, but that does not prove that the script holds.",
        interleavings(runs)
    )
}

/// A reason not to trust the runs, with its advice.
pub fn doubt(line: usize, message: &str) -> String {
    format!("Line {line}: {}.", message.trim_end_matches('.'))
}

/// An uncaught error that only concurrency causes.
pub fn can_fail(headline: &str) -> String {
    format!("Session {}.", headline.trim_end_matches('.'))
}

/// The number of a step, or the numbers of a statement and its commit.
pub fn step_numbers(first: usize, last: usize) -> String {
    if first == last { first.to_string() } else { format!("{first}\u{2013}{last}") }
}

/// The columns that the comparison with serial orders ignores.
pub fn ignored(columns: &[String]) -> String {
    format!("Left out, because sequences, clocks or random values fill them: {}.", columns.join(", "))
}

/// The position in a counterexample.
pub fn position(step: usize, steps: usize) -> String {
    format!("Step {step} of {steps}")
}

/// The latest step, for screen readers and manual mode.
pub fn step_summary(number: usize, session: &str, sql: &str, outcome: &str) -> String {
    let sql: String = sql.chars().take(200).collect();
    let arrow = if outcome.is_empty() { "" } else { " \u{2192} " };
    format!("Step {number}, {session}: {sql}{arrow}{outcome}")
}

/// A statement that is blocked.
pub fn waits(blockers: &[String]) -> String {
    if blockers.is_empty() {
        "waits for a lock".to_owned()
    } else {
        format!("waits for {}", blockers.join(", "))
    }
}

/// A blocked statement that has finished.
pub fn resumes(number: usize) -> String {
    format!("step {number} resumes")
}

/// A later attempt of a session.
pub fn attempt(attempt: u32) -> String {
    format!("attempt {attempt}")
}

/// A database's error.
pub fn error(code: &str, message: &str) -> String {
    format!("ERROR {code}: {message}")
}

/// A number of rows.
pub fn rows(rows: u64) -> String {
    count(rows, "row", "rows")
}

/// Below a table that is cut off.
pub fn more_rows(shown: usize) -> String {
    format!("Only the first {shown} rows are shown.")
}

/// The tables without rows.
pub fn empty_tables(names: &[&str]) -> String {
    format!("Empty: {}", names.join(", "))
}

/// What an invariant's query returned.
pub fn returned(value: &str) -> String {
    format!("returned {value}")
}

/// The tag of a step whose session has no column.
pub(crate) fn in_session(name: &str) -> String {
    format!("session {name}")
}

/// A session's button in manual mode.
pub fn session_button(name: &str, can_move: bool, is_waiting: bool) -> String {
    match (can_move, is_waiting) {
        (true, _) => format!("Step {name}"),
        (false, true) => format!("{name} is waiting"),
        (false, false) => format!("{name} has ended"),
    }
}

/// An invariant's values without the subquery behind the expected one, which is too long for a headline.
/// The subquery behind the found value stays, because nothing else says what was counted.
pub(crate) fn without_queries(found: &str) -> String {
    let is_query = |code: &str| code.to_lowercase().replace(' ', "").contains("(select");
    let mut plain = found.to_owned();
    for code in found.split('`').skip(1).step_by(2).filter(|code| is_query(code)) {
        plain = plain.replace(&format!(" (`{code}`)"), "");
    }
    plain
}
