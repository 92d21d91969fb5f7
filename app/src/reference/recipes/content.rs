//! Defines a recipe: tested code for a reader's own service.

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
/// The link from a strategy or a lesson.
pub(crate) const TAKE_HOME: &str = "Recipe in four languages";
/// The kind of a search hit.
pub(crate) const KIND: &str = "Recipe";

/// Each level, with the result that `app/recipes/tests/test_recipes.py` requires of every recipe in every language.
pub(crate) const LEVEL_RESULTS: [(&str, &str); 3] =
    [("READ COMMITTED", "Holds."), ("REPEATABLE READ", HOLDS_WITH_RETRY), ("SERIALIZABLE", HOLDS_WITH_RETRY)];
const HOLDS_WITH_RETRY: &str = "Holds if you call the handler again after error 40001.";
/// The recipes in which a transaction sets its own level, each with a note below those results.
pub(crate) const OWN_LEVELS: [(&str, &str); 2] = [
    ("outbox", "The relay sets READ COMMITTED for its own transaction."),
    ("idempotency-keys", "The transaction that records the charge sets READ COMMITTED itself."),
];
/// The button beside a file.
pub(crate) const COPY: &str = "Copy";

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
pub(crate) fn copy(file: &str) -> String {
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
