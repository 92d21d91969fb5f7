//! Lists the server's exercises for the pages that link to them. They are not in the catalog, because a teacher can
//! load more.

use serde::{Deserialize, Serialize};

use crate::platform::embedded::{self, Embedded};
use crate::routes::route::EXERCISES;

/// An exercise, as a list shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExerciseLink {
    /// The name in its address.
    pub name: String,
    /// The title.
    pub title: String,
    /// The task, in a sentence or two.
    pub summary: String,
    /// The title of the database that it needs.
    pub database: String,
}

impl ExerciseLink {
    /// Describes an exercise.
    pub fn new(name: &str, title: &str, summary: &str, database: &str) -> Self {
        let [name, title, summary, database] = [name, title, summary, database].map(str::to_owned);
        Self { name, title, summary, database }
    }

    /// The path of the exercise's page.
    pub fn address(&self) -> String {
        format!("{EXERCISES}/{}", self.name)
    }
}

/// The exercises in teaching order. The server provides this as a context to the pages that need it, and embeds it in
/// their documents.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Outline(pub Vec<ExerciseLink>);

impl Embedded for Outline {
    const ELEMENT: &'static str = "outline";
}

/// Returns the exercises, or none on a page for which the server provides no [`Outline`].
pub(crate) fn exercises() -> Vec<ExerciseLink> {
    embedded::read().map(|Outline(exercises)| exercises).unwrap_or_default()
}

/// The name under which a solved exercise is stored, in the list of solved challenges.
pub(crate) fn solved_key(name: &str) -> String {
    format!("exercise/{name}")
}
