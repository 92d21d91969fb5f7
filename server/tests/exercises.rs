//! Tests the exercises: their grading, their files, their calls, and the workshop that serves them.

#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

#[path = "exercises/cheats.rs"]
mod cheats;
#[expect(dead_code, reason = "its methods for runs are used by the black_box target")]
#[path = "black_box/client.rs"]
mod client;
#[path = "exercises/container.rs"]
mod container;
#[path = "exercises/files.rs"]
mod files;
#[path = "exercises/first_use.rs"]
mod first_use;
#[path = "exercises/generated.rs"]
mod generated;
#[path = "exercises/grading.rs"]
mod grading;
#[path = "exercises/guests.rs"]
mod guests;
#[path = "exercises/killed.rs"]
mod killed;
#[path = "exercises/levels.rs"]
mod levels;
#[path = "exercises/restart.rs"]
mod restart;
#[path = "exercises/routes.rs"]
mod routes;
#[path = "exercises/workshop.rs"]
mod workshop;

use check_report::exercise::Grade;
use server::exercises::Library;
use sql_check::{Failure, Options};

fn options() -> Options {
    Options { postgres: test_support::POSTGRES.optional_url(), untrusted: true, ..Options::default() }
}

/// The built-in exercises, on PostgreSQL.
async fn on_postgres() -> &'static Library {
    static LIBRARY: tokio::sync::OnceCell<Library> = tokio::sync::OnceCell::const_new();
    let moved = async || {
        let mut library = Library::default();
        library.move_to_postgres(&options()).await.unwrap();
        library
    };
    LIBRARY.get_or_init(moved).await
}

async fn grade(library: &Library, name: &str, sql: &str) -> Result<Grade, Failure> {
    let exercise = library.get(name).unwrap();
    exercise.grade(&exercise.handler(sql)?, &options()).await
}

/// The text of a built-in exercise.
fn file(name: &str) -> String {
    std::fs::read_to_string(format!("{}/src/exercises/built-in/{name}.sql", env!("CARGO_MANIFEST_DIR")))
        .unwrap()
}

/// The title and the SQL of each section with this directive.
fn sections(name: &str, directive: &str) -> Vec<(String, String)> {
    let section = |text: &str| {
        let (title, sql) = text.strip_prefix(directive)?.split_once('\n')?;
        Some((title.trim().to_owned(), sql.to_owned()))
    };
    file(name).split("\n-- @").filter_map(section).collect()
}
