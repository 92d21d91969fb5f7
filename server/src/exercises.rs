//! Loads exercises and grades attempts. `docs/teach/exercises.md` describes the file format.
//!
//! `file` reads an exercise, `guard` refuses SQL that is more than a handler, `compose` builds one script for each
//! starting state, and `grade` checks those scripts. `postgres` moves exercises from SQLite to a PostgreSQL.

mod compose;
mod crash;
mod file;
mod grade;
mod guard;
mod postgres;
mod redelivery;

use std::path::{Path, PathBuf};

use check_report::exercise::About;
use sql_check::{Database, Failure, Options};

use self::file::{Block, StartingState};
pub(crate) use self::grade::BOUNDED_RUNS_MAX;
pub use self::guard::{Handler, SQL_BYTES_MAX};
use crate::support::content_folder;

/// The size of an exercise's file.
const FILE_BYTES_MAX: usize = 64 * 1024;

macro_rules! built_in {
    ($($name:literal,)+) => { &[$(($name, include_str!(concat!("exercises/built-in/", $name, ".sql")))),+] };
}

/// The name and text of each built-in exercise, in teaching order.
const BUILT_IN: &[(&str, &str)] = built_in![
    "lost-update",
    "oversell",
    "optimistic-retry",
    "deadlock",
    "write-skew",
    "job-queue",
    "get-or-create",
    "inbox",
    "idempotency-key",
    "outbox",
    "out-of-order",
    "fenced-write",
    "child-before-parent",
    "two-formats",
    "join-two-events",
    "late-payment",
    "fan-in",
];

/// The database on which a fix must be right.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Rules {
    /// Also while the exercise runs on SQLite, for lack of a PostgreSQL.
    #[default]
    Postgres,
    /// The file asks for SQLite, or has an answer that relies on its single writer.
    Sqlite,
}

/// One exercise.
#[derive(Debug, Clone, Default)]
pub struct Exercise {
    /// What a learner sees.
    pub about: About,
    /// Its file, unless it is built in.
    path: Option<PathBuf>,
    rules: Rules,
    setup: Block,
    starter: Block,
    after: Block,
    invariants: Vec<Block>,
    states: Vec<StartingState>,
    /// The names of the numbers that are drawn for each attempt.
    random: Vec<String>,
    /// The tables that a handler may not use.
    private: Vec<String>,
    /// The tables whose rows a handler may not change or delete.
    insert_only: Vec<String>,
    /// The tables whose first rows the invariants read.
    snapshots: Vec<String>,
    answers: Vec<Block>,
    wrong: Vec<Block>,
    caveat: Option<String>,
    /// A large search covers only the interleavings with up to this many preemptions.
    preemptions: Option<usize>,
    /// A deadlock is wrong, also if a retry gets the work done.
    forbids_deadlocks: bool,
}

/// The exercises of a server. The default has the built-in ones.
#[derive(Debug)]
pub struct Library(Vec<Exercise>);

impl Default for Library {
    fn default() -> Self {
        let parse = |(name, text): &(&str, &str)| {
            file::parse(name, text).inspect_err(|error| tracing::error!("exercise {name}: {error}")).ok()
        };
        Self(BUILT_IN.iter().filter_map(parse).collect())
    }
}

impl Library {
    /// The built-in exercises, and each `.sql` file of a folder. A file with a built-in name replaces that exercise.
    ///
    /// # Errors
    /// A sentence that names the file and its line.
    pub fn with_folder(folder: &Path) -> Result<Self, String> {
        let mut library = Self::default();
        for path in content_folder::files(folder, "sql", "exercise")? {
            let (name, shown) = (content_folder::name_of(&path)?, path.display());
            let text =
                text::file::read(&path, FILE_BYTES_MAX).map_err(|error| format!("{shown} {error}."))?;
            let parsed = file::parse(&name, &text)
                .and_then(file::check_scripts)
                .map_err(|error| located(&path, error.line, &error.message))?;
            let exercise = Exercise { path: Some(path.clone()), ..parsed };
            match library.0.iter_mut().find(|known| known.about.name == name) {
                Some(Exercise { path: Some(other), .. }) => {
                    return Err(format!("{shown} and {} are both named {name}.", other.display()));
                }
                Some(built_in) => *built_in = exercise,
                None => library.0.push(exercise),
            }
        }
        Ok(library)
    }

    /// Runs the exercises that came from files: their answers must pass, and their starters and wrong fixes must break.
    /// One whose database is missing or unreachable is only logged.
    ///
    /// # Errors
    /// A sentence that names the file and its line.
    pub async fn verify(&self, options: &Options) -> Result<(), String> {
        let options = Options { untrusted: true, ..options.clone() };
        for exercise in &self.0 {
            let Some(path) = &exercise.path else { continue };
            if exercise.about.database == Database::Postgres && options.postgres.is_none() {
                tracing::warn!("{} was not tested: it needs --engine postgres=URL", path.display());
                continue;
            }
            match exercise.verify(&options).await {
                Ok(()) => {}
                Err(Failure::Script(error)) => return Err(located(path, error.line, &error.message)),
                Err(_) => tracing::warn!("{} was not tested: its database cannot be used", path.display()),
            }
        }
        Ok(())
    }

    /// All exercises, in teaching order.
    pub fn all(&self) -> &[Exercise] {
        &self.0
    }

    /// The exercise with this name.
    pub fn get(&self, name: &str) -> Option<&Exercise> {
        self.0.iter().find(|exercise| exercise.about.name == name)
    }
}

fn located(path: &Path, line: usize, message: &str) -> String {
    format!("{}, line {line}: {}.", path.display(), message.trim_end_matches('.'))
}
