//! Explains why a database cannot be used, and how to fix that.

use std::time::Duration;

use sqlx::postgres::PgConnectOptions;

/// The SQLSTATE for a server, a role or a database that has reached its limit of connections.
pub const TOO_MANY_CONNECTIONS: &str = "53300";

/// A server that takes longer to accept a connection counts as unreachable.
const ANSWER_MAX: Duration = Duration::from_secs(5);

/// The fix for a connection pooler. A run's locks and settings belong to its sessions.
const NO_POOLER: &str = "runs need their own sessions, so use PostgreSQL's own port, not that of a connection pooler such as PgBouncer";
/// The fix for a server that refuses plaintext.
pub(super) const TLS_ONLY: &str =
    "it only accepts TLS, so use sslmode=require or sslmode=verify-full in the URL";
/// The fix for a failed TLS handshake.
const BAD_HANDSHAKE: &str = "the TLS handshake failed: check that sslrootcert names the server's CA, that its \
     certificate is valid for this host name, and any sslcert and sslkey";
/// How the driver reports a server that declines TLS.
pub(super) const NO_TLS: &str = "server does not support TLS";

/// The SQLSTATE for an unknown role, or for a connection that `pg_hba.conf` does not allow.
pub(super) const NOT_AUTHORIZED: &str = "28000";

/// The fix for a refusal, by its SQLSTATE.
const REMEDIES: [(&str, &str); 8] = [
    // The server does not know a timeout that is set when a connection starts.
    ("42704", "Interleave needs PostgreSQL 14 or newer"),
    // PgBouncer's answer to a startup parameter that it does not pass on.
    ("08P01", NO_POOLER),
    ("25006", "use a writable database: not a standby, and without default_transaction_read_only"),
    ("28P01", "correct the user name or the password in --engine postgres=URL"),
    (NOT_AUTHORIZED, "use a role that exists and that pg_hba.conf allows to connect"),
    ("3D000", "create that database, or name another in --engine postgres=URL"),
    ("42501", "grant the role CONNECT and CREATE on that database"),
    (TOO_MANY_CONNECTIONS, "close other connections, or raise the limit"),
];

/// Why a database cannot be used: one sentence with the fix. It never contains a password.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DatabaseError {
    /// The URL is invalid.
    #[error("The PostgreSQL URL cannot be used ({0}); write postgres://user@host:port/database.")]
    Url(String),
    /// The server does not answer.
    #[error("PostgreSQL at {at} cannot be reached ({why}); start it or correct --engine postgres=URL.")]
    Unreachable {
        /// Host, port and database.
        at: String,
        /// The driver's message.
        why: String,
    },
    /// The server answers, but the handshake, the login or a privilege check fails.
    #[error("PostgreSQL at {at} answers, but the connection is refused ({why}); {remedy}.")]
    Refuses {
        /// Host, port and database.
        at: String,
        /// The server's message, which may be in any language.
        why: String,
        /// What to do.
        remedy: &'static str,
    },
    /// The URL requires TLS, and the server does not offer it.
    #[error(
        "The URL requires TLS, but PostgreSQL at {at} does not offer it; set ssl = on there, or remove ssl and sslmode from the URL."
    )]
    Tls {
        /// Host, port and database.
        at: String,
    },
    /// The database holds other tables.
    #[error(
        "The database {at} is neither empty nor marked as Interleave's (it contains {found}); use an empty database."
    )]
    NotOurs {
        /// Host, port and database.
        at: String,
        /// A table that was found.
        found: String,
    },
    /// A connection pooler is in front of the server.
    #[error("The server at {at} is not PostgreSQL itself, because it drops startup parameters; {NO_POOLER}.")]
    Pooled {
        /// Host, port and database.
        at: String,
    },
}

impl DatabaseError {
    /// Classifies an error that the driver returned for this database.
    pub fn of(options: &PgConnectOptions, error: &sqlx::Error) -> Self {
        let (at, why) = (address(options), server_message(error));
        let code = error.as_database_error().and_then(|error| error.code()).unwrap_or_default();
        match REMEDIES.iter().find(|(of, _)| *of == code) {
            Some((_, remedy)) => Self::Refuses { at, why, remedy },
            None if why.ends_with(NO_TLS) => Self::Tls { at },
            None if is_tls_failure(error) => Self::Refuses { at, why, remedy: BAD_HANDSHAKE },
            None => Self::Unreachable { at, why },
        }
    }
}

/// Whether the TLS handshake failed. rustls reports a bad certificate and an alert as invalid data.
pub(super) fn is_tls_failure(error: &sqlx::Error) -> bool {
    match error {
        sqlx::Error::Tls(_) | sqlx::Error::Configuration(_) => true,
        sqlx::Error::Io(error) => error.kind() == std::io::ErrorKind::InvalidData,
        _ => false,
    }
}

/// Limits the wait for a connection: the kernel accepts one for a frozen server, which then never answers.
pub async fn in_time<T>(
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

/// Returns the host, port and database, without secrets.
pub fn address(options: &PgConnectOptions) -> String {
    let database = options.get_database().unwrap_or_else(|| options.get_username());
    let (host, port) = (options.get_host(), options.get_port());
    if host.contains(':') {
        format!("[{host}]:{port}/{database}")
    } else {
        format!("{host}:{port}/{database}")
    }
}

/// Returns the server's own message. The driver adds a line number of the server's source, which reads like one of the statement.
pub fn server_message(error: &sqlx::Error) -> String {
    error.as_database_error().map_or_else(|| error.to_string(), |error| error.message().to_owned())
}
