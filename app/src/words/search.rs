//! Texts for the search page and the list of labs.

pub(crate) mod vocabulary;

/// The page's title, the field's label and the button.
pub const TITLE: &str = "Search";
/// The placeholder of the empty field.
pub const PLACEHOLDER: &str = "Search (/)";
/// The label of the field on the search page.
pub const FIELD: &str = "Describe what you saw, or paste an error message";
/// Before the example queries.
pub const TRY: &str = "Try: ";
/// Queries that show what can be found.
pub const EXAMPLES: [&str; 7] = [
    "charged twice",
    "optimistic locking",
    "DLQ",
    "deadlock detected",
    "visibility timeout",
    "Redlock",
    "upsert",
];
/// The kind of a glossary hit.
pub const TERM: &str = "Glossary";
/// The kind of a lesson hit.
pub const LESSON: &str = "Lesson";
/// The kind of a challenge hit.
pub const CHALLENGE: &str = "Challenge";
/// The kind of an exercise hit.
pub(crate) const EXERCISE: &str = "Exercise";
/// The kind of a scenario hit.
pub const SCENARIO: &str = "Lab";
/// The kind of a hit that is a problem in the playground.
pub(crate) const SQL_EXAMPLE: &str = "SQL example";
/// The kind of a hit that is another page.
pub const PAGE: &str = "Page";
/// Pages that search finds, with their address, title and description.
pub const PAGES: [(&str, &str, &str); 5] = [
    (
        "/dashboard",
        "Dashboard",
        "A live shop: trigger bursts, reorderings, duplicates, crashes and outages, hold a flash sale, and watch the outbox drain.",
    ),
    (
        "/sql",
        "SQL playground",
        "Paste your own transactions and find the race that breaks them, on SQLite, PostgreSQL, MySQL or MariaDB.",
    ),
    ("/symptoms", super::symptoms::TITLE, super::symptoms::ABOUT),
    ("/recipes", super::recipes::TITLE, super::recipes::ABOUT),
    ("/api/docs", "HTTP API", "Every route, with its OpenAPI description, for curl, k6 and Playwright."),
];
/// The title of the list of labs.
pub const LABS: &str = "Labs";
/// The introduction of the list of labs.
pub const LABS_ABOUT: &str =
    "Each lab replays one failure on a real database, and then the same race with a fix.";
/// Opens a scenario and runs its classic failure.
pub const BREAK: &str = "Break it";
/// Opens the failure and its fix side by side.
pub const COMPARE: &str = "Compare with the fix";

/// The kind of a strategy hit.
pub fn strategy_in(scenario: &str) -> String {
    format!("Strategy in {scenario}")
}

/// The kind of a hit that is an attempt to fix a problem in the playground.
pub(crate) fn sql_fix(problem: &str, is_right: bool) -> String {
    format!("{SQL_EXAMPLE}: {problem}, {}", if is_right { "a fix" } else { "a fix that still breaks" })
}

/// The link from a hit to its symptom.
pub(crate) fn symptom(title: &str) -> String {
    format!("{}: {title}", super::symptoms::KIND)
}

/// A recipe's pitfall, as a hit shows it.
pub(crate) fn pitfall(text: &str) -> String {
    format!("Pitfall: {text}")
}

/// The kind of a setting hit.
pub fn setting_in(scenario: &str) -> String {
    format!("Setting in {scenario}")
}

/// The line above the results.
pub fn found(shown: usize, all: usize, query: &str) -> String {
    match all {
        0 => format!("Nothing matches \u{201c}{query}\u{201d}."),
        1 => format!("1 result for \u{201c}{query}\u{201d}"),
        _ if shown < all => format!("The best {shown} of {all} results for \u{201c}{query}\u{201d}"),
        _ => format!("{all} results for \u{201c}{query}\u{201d}"),
    }
}
