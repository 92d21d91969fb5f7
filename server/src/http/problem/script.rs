//! The errors of the calls on scripts.

use axum::http::StatusCode;
use sql_check::{Database, ScriptError};

/// Why a script has no result.
#[derive(Debug, thiserror::Error)]
pub enum ScriptProblem {
    /// The script is at fault.
    #[error("Line {}, column {}: {}.", .0.line, .0.column, .0.message.trim_end_matches('.'))]
    BadScript(ScriptError),
    /// A choice names a session that cannot move.
    #[error("{0}")]
    BadChoice(String),
    /// A guest asked for a database server.
    #[error(
        "On a shared server, guests can use SQLite only. For {}, run `interleave check` on your own machine.",
        .0.title()
    )]
    SqliteOnly(Database),
    /// The caller cancelled before there was a result.
    #[error("The check was cancelled before it had a result.")]
    Cancelled,
    /// The time limit, in seconds, passed before there was a result.
    #[error(
        "The script had no result within the server's limit of {0} s. `interleave check` has no such limit."
    )]
    TimedOut(u64),
}

impl ScriptProblem {
    /// Status, stable name and title.
    pub(crate) fn face(&self) -> (StatusCode, &'static str, &'static str) {
        match self {
            Self::BadScript(_) => (StatusCode::UNPROCESSABLE_ENTITY, "bad-script", "The script is wrong"),
            Self::BadChoice(_) => (StatusCode::UNPROCESSABLE_ENTITY, "bad-choice", "The session cannot move"),
            Self::SqliteOnly(_) => (StatusCode::FORBIDDEN, "sqlite-only", "Guests can use SQLite only"),
            Self::Cancelled => (StatusCode::CONFLICT, "script-cancelled", "The check was cancelled"),
            Self::TimedOut(_) => {
                (StatusCode::UNPROCESSABLE_ENTITY, "script-timed-out", "The script took too long")
            }
        }
    }

    /// One error of each kind, for the documentation.
    pub(crate) fn examples() -> [Self; 5] {
        [
            Self::BadScript(ScriptError { line: 7, column: 1, message: "no such table: stok".into() }),
            Self::BadChoice("Step 3 cannot be taken: buyer-2 is waiting for a lock.".into()),
            Self::SqliteOnly(Database::Postgres),
            Self::Cancelled,
            Self::TimedOut(crate::support::limits::SCRIPT_TIME_MAX.as_secs()),
        ]
    }
}
