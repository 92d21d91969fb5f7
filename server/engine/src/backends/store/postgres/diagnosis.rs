//! Explains why a database cannot be used, and how to fix that.

use std::time::Duration;

use sqlx::postgres::PgConnectOptions;

use super::errors::{TOO_MANY_CONNECTIONS, words};

/// How long a server may take to take a connection before it counts as unreachable.
const ANSWER_MAX: Duration = Duration::from_secs(5);

/// A run's schema, its locks and its settings belong to sessions.
const NO_POOLER: &str =
    "runs need sessions of their own, so name PostgreSQL's own port, not that of a connection pooler";

/// What to do about a refusal, by its SQLSTATE.
const REMEDIES: [(&str, &str); 8] = [
    // A time-out that is asked for at the start of a connection, and that it does not know.
    ("42704", "so does a server before version 14, and Interleave needs 14 or newer"),
    // What PgBouncer says of a parameter at the start that it does not pass on.
    ("08P01", NO_POOLER),
    ("25006", "name a database that may be written: no standby, and no default_transaction_read_only"),
    ("28P01", "correct the role's name or its password in --engine postgres=URL"),
    ("28000", "name a role that is there and that its pg_hba.conf lets in"),
    ("3D000", "make that database, or name another in --engine postgres=URL"),
    ("42501", "grant the role connect and create on that database"),
    (TOO_MANY_CONNECTIONS, "close other connections, or raise the limit"),
];

/// Why a database is not used: one sentence with the remedy. No password is ever in it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DatabaseError {
    /// The URL cannot be read.
    #[error("The PostgreSQL URL cannot be read ({0}); write postgres://user@host:port/database.")]
    Url(String),
    /// Nobody answers.
    #[error("PostgreSQL at {at} cannot be reached ({why}); start it or correct --engine postgres=URL.")]
    Unreachable {
        /// Host, port and database.
        at: String,
        /// The driver's words.
        why: String,
    },
    /// It answers, and does not let the role in or lets it make nothing.
    #[error("PostgreSQL at {at} answers, and refuses ({why}); {remedy}.")]
    Refuses {
        /// Host, port and database.
        at: String,
        /// Its words, which may be in any language.
        why: String,
        /// What to do.
        remedy: &'static str,
    },
    /// Its URL asks for TLS.
    #[error(
        "The URL of PostgreSQL at {at} asks for TLS, which this program does not speak; leave sslmode out, or reach it through a tunnel."
    )]
    Tls {
        /// Host, port and database.
        at: String,
    },
    /// It holds somebody else's tables.
    #[error(
        "The database {at} is neither empty nor marked as Interleave's ({found} is there); give it an empty database of its own."
    )]
    NotOurs {
        /// Host, port and database.
        at: String,
        /// A table that was found.
        found: String,
    },
    /// A connection pooler stands before it.
    #[error(
        "What answers at {at} is not PostgreSQL itself: it drops what a connection asks for at its start; {NO_POOLER}."
    )]
    Pooled {
        /// Host, port and database.
        at: String,
    },
}

impl DatabaseError {
    /// What the driver met on its way to this database.
    pub(super) fn of(options: &PgConnectOptions, error: &sqlx::Error) -> Self {
        let (at, why) = (address(options), words(error));
        let code = error.as_database_error().and_then(|error| error.code()).unwrap_or_default();
        match REMEDIES.iter().find(|(of, _)| *of == code) {
            Some((_, remedy)) => Self::Refuses { at, why, remedy },
            None if matches!(error, sqlx::Error::Tls(_)) => Self::Tls { at },
            None => Self::Unreachable { at, why },
        }
    }
}

/// Waits for a connection: a server that stands still takes it, and never says a word.
pub(super) async fn in_time<T>(
    options: &PgConnectOptions,
    connecting: impl Future<Output = Result<T, sqlx::Error>>,
) -> Result<T, DatabaseError> {
    match tokio::time::timeout(ANSWER_MAX, connecting).await {
        Ok(answer) => answer.map_err(|error| DatabaseError::of(options, &error)),
        Err(_) => {
            let why = format!("no answer within {} s", ANSWER_MAX.as_secs());
            Err(DatabaseError::Unreachable { at: address(options), why })
        }
    }
}

/// Host, port and database: nothing secret.
pub(super) fn address(options: &PgConnectOptions) -> String {
    let database = options.get_database().unwrap_or_else(|| options.get_username());
    format!("{}:{}/{database}", options.get_host(), options.get_port())
}
