//! Classifies PostgreSQL's errors as results to record or as failures that end the run.

use model::journal::event::{Refusal, Sql};
use pg_connect::{TOO_MANY_CONNECTIONS, server_message};

use crate::backends::store::BackendError;

/// The SQLSTATEs of a backend that is terminated by another session or by a shutdown.
const TERMINATED: [&str; 3] = ["57P01", "57P02", "57P03"];

/// The SQLSTATE `disk_full`.
const DISK_FULL: &str = "53100";

/// Advice to add to an error's message, by its SQLSTATE.
const ADVICE: [(&str, &str); 5] = [
    (TOO_MANY_CONNECTIONS, ". Close other connections to it, or ask for fewer actors."),
    ("25006", ". The database is read-only: make it writable, or name another with --engine."),
    ("42P01", ". The run's tables are gone: they were dropped, or the database came back without them."),
    ("3F000", ". The run's schema is gone: it was dropped, or the database came back without it."),
    ("42501", ". Grant the missing privilege to the role in --engine."),
];

/// The start of sqlx's message for a connection that was closed before the server answered the TLS request.
const CLOSED_BEFORE_TLS: &str = "unexpected response from SSLRequest: 0x00";

/// Converts a lost connection, or an error that our statements should never cause.
pub(super) fn lost(error: sqlx::Error) -> BackendError {
    match error {
        sqlx::Error::Io(error) => BackendError::Lost(format!("PostgreSQL: {error}")),
        sqlx::Error::Protocol(text) if text.starts_with(CLOSED_BEFORE_TLS) => {
            BackendError::Lost("PostgreSQL: closed during the handshake".to_owned())
        }
        sqlx::Error::Database(error)
            if error.code().is_some_and(|code| TERMINATED.contains(&code.as_ref())) =>
        {
            BackendError::Lost(format!("PostgreSQL: {}", error.message()))
        }
        sqlx::Error::Database(error) if error.code().is_some_and(|code| code == DISK_FULL) => {
            BackendError::NoRoom(format!("PostgreSQL: {}", error.message()))
        }
        sqlx::Error::Database(error) => {
            let code = error.code().unwrap_or_default();
            let advice = ADVICE.iter().find(|(of, _)| *of == code).map_or("", |(_, advice)| *advice);
            BackendError::Broken(format!("PostgreSQL: {}{advice}", error.message()))
        }
        error => BackendError::Broken(format!("PostgreSQL: {error}")),
    }
}

/// The SQLSTATE `object_not_in_prerequisite_state`, which an invalidated replication slot causes.
pub(super) const INVALIDATED: &str = "55000";

/// Converts an error that a strategy may expect into a refusal. The SQLSTATEs are listed at
/// <https://www.postgresql.org/docs/15/errcodes-appendix.html>.
pub(super) fn refused(error: sqlx::Error, statements: &[Sql]) -> BackendError {
    let Some(code) = error.as_database_error().and_then(|error| error.code()) else {
        return lost(error);
    };
    let refusal = match code.as_ref() {
        "40001" => Refusal::Serialization,
        "40P01" => Refusal::Deadlock,
        "55P03" => Refusal::Busy,
        "57014" => Refusal::TimedOut,
        "23514" => Refusal::Constraint,
        "23505" => Refusal::Duplicate,
        // Of the objects that our statements name, only a slot can be missing, exist already, or be in use. The server
        // invalidates a slot that retains too much WAL.
        "42704" | INVALIDATED => Refusal::SlotGone,
        "42710" => Refusal::SlotThere,
        "55006" => Refusal::Busy,
        _ => return lost(error),
    };
    let (code, message) = (code.into_owned(), server_message(&error));
    BackendError::Refused { refusal, code, message, may_wait: false, sql: statements.to_vec() }
}
