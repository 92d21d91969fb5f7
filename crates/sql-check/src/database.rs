//! Scratch databases and their connections, with one interface for SQLite, PostgreSQL and MySQL.

pub(crate) mod catalog;
pub(crate) mod mysql;
pub(crate) mod postgres;
pub(crate) mod snapshot;
pub(crate) mod words;

mod name;
pub(crate) mod sqlite;

use std::future::Future;
use std::time::Duration;

use super::limits::{RESULT_BYTES_MAX, ROWS_MAX, TABLE_ROWS_MAX, TABLES_BYTES_MAX};
use super::syntax::statement::{Kind, Statement};
use super::value::Value;
use super::{Database, Failure, Options};

/// The longest that connecting or an administrative statement may take.
const ADMIN_TIMEOUT: Duration = Duration::from_secs(30);

/// For each waiting session, the sessions that it waits for; sorted.
pub(crate) type Waits = Vec<(usize, Vec<usize>)>;

/// How much of a result is kept. More is an error, except with [`Keep::Nothing`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Keep {
    Nothing,
    Result,
    Table,
}

/// What an error means for the script.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// A serialization failure, a deadlock or SQLITE_BUSY: the session may retry.
    Conflict,
    /// A constraint, a bad value, a raised exception: the session ends.
    Data,
    /// A name is unknown or taken. That is the script's fault, unless its sessions change the schema.
    Name,
    /// A syntax error, a denied statement or a limit.
    Script,
}

#[derive(Debug, Clone)]
pub(crate) struct SqlError {
    pub code: String,
    /// The SQLSTATE. SQLite has none.
    pub state: String,
    pub message: String,
    pub cause: Cause,
    /// Characters of the statement before the fault.
    pub offset: Option<usize>,
}

impl SqlError {
    pub(crate) fn limit(message: String) -> Self {
        Self { code: String::new(), state: String::new(), message, cause: Cause::Script, offset: None }
    }

    pub(crate) fn timeout(limit: Duration) -> Self {
        let seconds = limit.as_secs_f64();
        Self::limit(format!("the statement did not end within the limit of {seconds} s a statement"))
    }
}

impl std::fmt::Display for SqlError {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.code.as_str() {
            "" => formatter.write_str(&self.message),
            code if self.message.starts_with("user mapping not found") => write!(
                formatter,
                "{} ({code}); a foreign table may not reach its server, so replace it with a plain table",
                self.message
            ),
            code => write!(formatter, "{} ({code})", self.message),
        }
    }
}

/// The outcome of a query string: its last result, or its error.
#[derive(Debug, Default)]
pub(crate) struct Answer {
    pub columns: Vec<String>,
    pub rows: Vec<Vec<Value>>,
    /// Rows returned or written.
    pub row_count: u64,
    pub error: Option<SqlError>,
    pub bytes: usize,
    /// On SQLite: a foreign key refused or cascaded, and the script has not switched foreign keys on or off.
    pub has_unchosen_foreign_key: bool,
}

impl Answer {
    pub(crate) fn failed(error: SqlError) -> Self {
        Self { error: Some(error), ..Self::default() }
    }

    /// Adds a row, within the limits of `keep`.
    fn push(&mut self, row: Vec<Value>, keep: Keep) -> Result<(), SqlError> {
        let (rows_max, bytes_max) = match keep {
            Keep::Nothing => return Ok(()),
            Keep::Result => (ROWS_MAX, RESULT_BYTES_MAX),
            Keep::Table => (TABLE_ROWS_MAX, TABLES_BYTES_MAX),
        };
        self.bytes += row.iter().map(Value::size).sum::<usize>();
        if self.rows.len() == rows_max {
            return Err(SqlError::limit(format!("the result has more than the limit of {rows_max} rows")));
        }
        if self.bytes > bytes_max {
            return Err(SqlError::limit(format!(
                "the result is larger than the limit of {} MiB",
                bytes_max >> 20
            )));
        }
        self.rows.push(row);
        Ok(())
    }

    pub(crate) fn text_rows(&self) -> Vec<Vec<Option<String>>> {
        self.rows.iter().map(|row| row.iter().map(Value::text).collect()).collect()
    }

    /// The rows of one of our own queries, with an empty string for NULL.
    fn strings(self) -> Result<Vec<Vec<String>>, Failure> {
        match &self.error {
            Some(error) => Err(Failure::Engine(format!("The database answered: {error}."))),
            None => Ok(self.rows.iter().map(|row| row.iter().map(Value::lossy).collect()).collect()),
        }
    }
}

/// What a driver needs to know about a statement.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Hints {
    pub keep: Keep,
    /// Its columns are needed even if it returns no row.
    pub needs_columns: bool,
    pub effect: mysql::Effect,
}

impl Hints {
    /// For one of our own statements.
    pub(crate) fn own(kind: Kind, keep: Keep) -> Self {
        Self { keep, needs_columns: false, effect: mysql::Effect::of_kind(kind) }
    }

    pub(crate) fn of(statement: &Statement, keep: Keep) -> Self {
        Self { keep, needs_columns: statement.gset.is_some(), effect: mysql::Effect::of(statement) }
    }
}

pub(crate) enum Connection {
    Sqlite(Box<sqlite::Connection>),
    Postgres(Box<postgres::Connection>),
    Mysql(Box<mysql::Connection>),
}

impl Connection {
    /// Runs a query string. After an error of [`Cause::Script`] the connection must not be used again.
    pub(crate) async fn execute(&mut self, sql: &str, hints: Hints) -> Result<Answer, Failure> {
        match self {
            Self::Sqlite(connection) => connection.execute(sql, hints.keep).await,
            Self::Postgres(connection) => connection.execute(sql, hints.keep).await,
            Self::Mysql(connection) => connection.execute(sql, hints).await,
        }
    }

    /// Runs one of our own queries, which must succeed.
    pub(crate) async fn query(&mut self, sql: &str) -> Result<Vec<Vec<String>>, Failure> {
        patiently(self.execute(sql, Hints::own(Kind::Read, Keep::Table))).await?.strings()
    }

    /// Makes this idle connection's writes known to a [`snapshot::Snapshot`], or its later ones on SQLite.
    pub(crate) async fn report_writes(&mut self) -> Result<(), Failure> {
        match self {
            Self::Sqlite(connection) => connection.forget_statements(),
            Self::Postgres(connection) => connection.report_writes().await?,
            Self::Mysql(_) => {}
        }
        Ok(())
    }

    pub(crate) async fn close(self) {
        if let Self::Mysql(connection) = self {
            connection.close().await;
        }
    }

    pub(crate) fn in_transaction(&self) -> bool {
        match self {
            Self::Sqlite(connection) => connection.in_transaction(),
            Self::Postgres(connection) => connection.in_transaction(),
            Self::Mysql(connection) => connection.in_transaction(),
        }
    }

    /// Whether the next statement would commit by itself.
    pub(crate) fn autocommits(&self) -> bool {
        !self.in_transaction() && !matches!(self, Self::Mysql(connection) if !connection.autocommit())
    }
}

/// A database that exists for one check, and the administrator's view of it.
pub(crate) enum Scratch {
    Sqlite(sqlite::Scratch),
    Postgres(Box<postgres::Scratch>),
    Mysql(Box<mysql::Scratch>),
}

impl Scratch {
    pub(crate) async fn create(database: Database, options: &Options) -> Result<Self, Failure> {
        let url = |url: &Option<String>| {
            url.clone().ok_or_else(|| {
                let title = database.title();
                let temporary = match database {
                    Database::Postgres => ", or --engine postgres=temporary for a throw-away server",
                    _ => "",
                };
                Failure::Engine(format!(
                    "The script needs {title}; add --engine {database}={database}://user:password@host/database{temporary}."
                ))
            })
        };
        Ok(match database {
            Database::Sqlite => Self::Sqlite(sqlite::Scratch::create(options)?),
            Database::Postgres => Self::Postgres(Box::new(
                postgres::Scratch::create(&url(&options.postgres)?, options.untrusted).await?,
            )),
            Database::Mysql => {
                Self::Mysql(Box::new(mysql::Scratch::create(&url(&options.mysql)?, options.untrusted).await?))
            }
        })
    }

    pub(crate) fn version(&self) -> String {
        match self {
            Self::Sqlite(_) => sqlite::version(),
            Self::Postgres(scratch) => scratch.version.clone(),
            Self::Mysql(scratch) => scratch.version.clone(),
        }
    }

    /// Opens a connection. The lock watch knows it as `session`.
    pub(crate) async fn connect(&mut self, session: Option<usize>) -> Result<Connection, Failure> {
        Ok(match self {
            Self::Sqlite(scratch) => Connection::Sqlite(Box::new(scratch.connect(session)?)),
            Self::Postgres(scratch) => {
                Connection::Postgres(Box::new(patiently(scratch.connect(session)).await?))
            }
            Self::Mysql(scratch) => Connection::Mysql(Box::new(patiently(scratch.connect(session)).await?)),
        })
    }

    /// Opens the connection for invariants and restores. On PostgreSQL, row security gives it an error rather than fewer rows.
    pub(crate) async fn connect_keeper(&mut self) -> Result<Connection, Failure> {
        match self {
            Self::Postgres(scratch) => {
                Ok(Connection::Postgres(Box::new(patiently(scratch.connect_keeper()).await?)))
            }
            _ => self.connect(None).await,
        }
    }

    /// Makes an idle connection as good as new: no settings, temporary tables or session locks.
    pub(crate) async fn reset(
        &mut self,
        connection: &mut Connection,
        session: Option<usize>,
    ) -> Result<(), Failure> {
        // The server would release the locks some time after the connection has closed.
        let is_new = match (&*self, &mut *connection) {
            (Self::Postgres(scratch), Connection::Postgres(connection)) => {
                scratch.discard(connection).await? || session.is_none()
            }
            (_, Connection::Mysql(connection)) => connection.release().await.map(|()| false)?,
            _ => false,
        };
        if !is_new {
            std::mem::replace(connection, self.connect(session).await?).close().await;
        }
        Ok(())
    }

    /// The lock watch.
    pub(crate) async fn waits(&mut self) -> Result<Waits, Failure> {
        let mut waits = match self {
            Self::Sqlite(scratch) => scratch.waits(),
            Self::Postgres(scratch) => patiently(scratch.waits()).await?,
            Self::Mysql(scratch) => patiently(scratch.waits()).await?,
        };
        for (_, blockers) in &mut waits {
            blockers.sort_unstable();
            blockers.dedup();
        }
        waits.sort();
        Ok(waits)
    }

    /// The session that is known to hold SQLite's write lock.
    pub(crate) fn write_lock_holder(&self) -> Option<usize> {
        match self {
            Self::Sqlite(scratch) => scratch.holder(),
            _ => None,
        }
    }

    /// Interrupts a session's statement. SQLite needs none: only an open transaction makes a statement wait there.
    pub(crate) async fn cancel(&mut self, session: usize) -> Result<(), Failure> {
        match self {
            Self::Sqlite(_) => Ok(()),
            Self::Postgres(scratch) => patiently(scratch.cancel(session)).await,
            Self::Mysql(scratch) => patiently(scratch.cancel(session)).await,
        }
    }

    /// Empties the database. It runs on the script's own connection, because dropping may run the script's code.
    pub(crate) async fn wipe(&mut self, connection: &mut Connection) -> Result<(), Failure> {
        match self {
            Self::Sqlite(_) => sqlite::wipe(connection).await,
            Self::Postgres(scratch) => scratch.wipe(connection).await,
            Self::Mysql(scratch) => connection.query(&scratch.wipe_sql()).await.map(drop),
        }
    }

    /// Ends all connections, and drops the database and its login.
    pub(crate) async fn remove(self) -> Result<(), Failure> {
        match self {
            Self::Sqlite(_) => Ok(()),
            Self::Postgres(scratch) => scratch.remove().await,
            Self::Mysql(scratch) => scratch.remove().await,
        }
    }
}

pub(crate) async fn patiently<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    tokio::time::timeout(ADMIN_TIMEOUT, work).await.unwrap_or_else(|_| {
        Err(Failure::Engine(format!("The database did not answer within {} s.", ADMIN_TIMEOUT.as_secs())))
    })
}
