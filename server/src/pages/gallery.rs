//! Describes the playground's examples for search. The `app` crate cannot import them.

use app::reference::search::index::{self, Document};
use sql_check::examples::{self, Role};

/// Returns a document for each example.
pub fn documents() -> Vec<Document> {
    let of_problem = |problem: &'static examples::Problem| {
        problem.examples.iter().map(move |example| match example.role {
            Role::Bug => {
                index::problem(example.name, problem.title, problem.description, example.description)
            }
            role => {
                index::fix(example.name, problem.title, example.title, example.description, role == Role::Fix)
            }
        })
    };
    examples::problems().iter().flat_map(of_problem).collect()
}
