//! Texts for the recipes: code for a reader's own service.

mod list;
mod operations;
mod ports;

pub use list::RECIPES;
pub(crate) use operations::operations_of;
pub(crate) use ports::Ports;

/// The title of the list, and the links to it.
pub const TITLE: &str = "Recipes";
/// The introduction below the title.
pub const ABOUT: &str = "The fixes from the labs, as code for your own service: a PostgreSQL schema, the SQL, and a short \
    handler in TypeScript, Python, Java and Go.";
/// Says how the code is tested.
pub const TESTED: &str = "Our tests run these handlers on PostgreSQL at three isolation levels, with concurrent requests, \
    duplicates and a killed process. Each test fails when its protection is removed.";
/// The question before the link to the symptoms.
pub const UNSURE: &str = "Not sure which one you need? ";
/// The link from a recipe to the list.
pub const ALL: &str = "All recipes";
/// The link from a strategy or a lesson.
pub const TAKE_HOME: &str = "Recipe in four languages";
/// The words by which search finds every recipe.
pub(crate) const LANGUAGES: &str = "Recipe: SQL, TypeScript, Python, Java and Golang";
/// The label of that link on a strategy's card.
pub const IN_YOUR_SERVICE: &str = "In your own service";
/// The kind of a search hit.
pub const KIND: &str = "Recipe";

/// Opens a recipe inside a report.
pub(crate) const SHOW: &str = "Show the recipe";
/// The heading of the steps.
pub const STEPS: &str = "How it works";
/// The heading of the pitfalls.
pub const PITFALLS: &str = "Pitfalls";
/// The heading of the pitfalls after the worst ones.
pub(crate) const MORE_PITFALLS: &str = "More pitfalls";
/// The heading of the statements for pruning and alerts.
pub(crate) const IN_PRODUCTION: &str = "Run it in production";
/// The heading of the results at each isolation level.
pub(crate) const LEVELS: &str = "Isolation levels";
/// Each level, with the result that `app/recipes/tests/test_recipes.py` requires of every recipe in every language.
pub(crate) const LEVEL_RESULTS: [(&str, &str); 3] =
    [("READ COMMITTED", "Holds."), ("REPEATABLE READ", HOLDS_WITH_RETRY), ("SERIALIZABLE", HOLDS_WITH_RETRY)];
const HOLDS_WITH_RETRY: &str = "Holds if you call the handler again after error 40001.";
/// The recipes in which a transaction sets its own level, each with a note below those results.
pub(crate) const OWN_LEVELS: [(&str, &str); 2] = [
    ("outbox", "The relay sets READ COMMITTED for its own transaction."),
    ("idempotency-keys", "The transaction that records the charge sets READ COMMITTED itself."),
];
/// The heading of the links to the lab, the playground and the lesson.
pub const TRY: &str = "Try it";
/// The heading of the symptoms that lead here.
pub const SYMPTOMS: &str = "Related symptoms";
/// Starts the run that fails.
pub const LAB_BUG: &str = "The bug in the lab";
/// Starts the run with the fix.
pub const LAB_FIX: &str = "The fix in the lab";
/// Opens the example.
pub const PLAYGROUND: &str = "The pattern in the SQL playground";
/// Names the tabs of a recipe.
pub const SECTIONS: &str = "Languages";
/// The heading of the schema and the statements.
pub const SQL: &str = "Schema and SQL";
/// The heading of the handler for `pg`.
pub const TYPESCRIPT: &str = "TypeScript (pg)";
/// The heading of the handler for `psycopg`.
pub const PYTHON: &str = "Python (psycopg 3)";
/// The note below the Python heading.
pub const AUTOCOMMIT: &str = "Connect with `autocommit=True`. Otherwise an earlier statement opens a transaction, and \
    `conn.transaction()` then only sets a savepoint and commits nothing. Do not catch a statement's error inside \
    that block: its commit would roll back without an error. A handler keeps its connection while it calls another \
    service, so give slow handlers a pool of their own.";
/// The heading of the handler for JDBC.
pub(crate) const JAVA: &str = "Java (JDBC)";
/// The note below the Java heading.
pub(crate) const JAVA_NOTE: &str = "For Java 17 or newer. Create `new Handler(new Database(dataSource))` once, and \
    share it. In Spring, call it outside `@Transactional`: a connection from `dataSource.getConnection()` does not \
    join that transaction.";
/// The heading of the traps of Spring.
pub(crate) const SPRING_TRAPS: &str = "If you use Spring's `@Transactional` instead";
/// The heading of the handler for `pgx`.
pub(crate) const GO: &str = "Go (pgx 5)";
/// The note below the Go heading.
pub(crate) const GO_NOTE: &str = "Needs at least Go 1.25, as pgx 5.13 does. Inside `pgx.BeginFunc`, use `tx`: a \
    statement on `pool` takes another connection, and commits on its own. An error of `Query` is returned again when \
    its rows are read. Pass JSON as a string: in its modes for PgBouncer, pgx cannot encode a map or a struct.";
/// The button beside a file.
pub const COPY: &str = "Copy";
/// The button's text after it has copied.
pub const COPIED: &str = "Copied";
/// The button's text where the browser offers no clipboard.
pub const SELECTED: &str = "Selected; copy it with your browser";
/// The heading for an unknown recipe.
pub const NO_RECIPE: &str = "No such recipe";
/// The explanation for an unknown recipe.
pub const NO_RECIPE_WHY: &str = "This address names no recipe. The list of recipes is at /recipes.";

/// The link to a recipe, and its page's title.
pub fn named(title: &str) -> String {
    format!("Recipe: {title}")
}

/// The link to a lesson.
pub fn lesson(title: &str) -> String {
    format!("Lesson: {title}")
}

/// The link to a scene.
pub(crate) fn scene(title: &str) -> String {
    format!("Scene: {title}")
}

/// The accessible name of a file's button.
pub fn copy(file: &str) -> String {
    format!("{COPY} {file}")
}

/// One pattern, with its code. In its texts, code stands between backticks.
#[derive(Debug, Clone, Copy)]
pub struct Recipe {
    /// Its name in the address, and its folder in `app/recipes`.
    pub name: &'static str,
    /// The pattern's usual name.
    pub title: &'static str,
    /// The pattern's purpose, in one sentence.
    pub summary: &'static str,
    /// Other words for it, which search matches.
    pub also: &'static [&'static str],
    /// The situations that the pattern suits.
    pub when: &'static str,
    /// The steps that the handler takes.
    pub steps: &'static [&'static str],
    /// Mistakes that are common in practice.
    pub pitfalls: &'static [&'static str],
    /// The symptom whose runs show it in the lab.
    pub symptom: &'static str,
    /// The playground's example of it.
    pub example: &'static str,
    /// Its code.
    pub files: Files,
}

/// The contents of a recipe's folder.
#[derive(Debug, Clone, Copy)]
pub struct Files {
    /// `schema.sql`.
    pub schema: &'static str,
    /// `queries.sql`: the statements of the handlers.
    pub queries: &'static str,
    /// `handler.ts`.
    pub typescript: &'static str,
    /// `handler.py`.
    pub python: &'static str,
}

/// The recipe with this name.
pub fn find(name: &str) -> Option<&'static Recipe> {
    RECIPES.iter().find(|recipe| recipe.name == name)
}
