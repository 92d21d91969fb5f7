//! Wraps one connection to a run's file.
//!
//! A statement takes microseconds, less than a round trip to another thread, so it runs inline. One that finds the
//! write lock taken retries when the lock is released. SQLite itself would sleep for ever longer times, up to 100 ms
//! (<https://sqlite.org/c3ref/busy_timeout.html>), while the lock may long be free.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use model::journal::event::{Sql, Text, Value};
use parking_lot::Mutex;
use rusqlite::config::DbConfig;
use rusqlite::types::{ToSqlOutput, ValueRef};
use rusqlite::{Connection, Error, OpenFlags, Result, ffi};
use tokio::task::yield_now;

use super::write_lock::WriteLock;
use crate::backends::store::BackendError;

/// The most prepared statements of a connection; no strategy has more.
const PREPARED_MAX: usize = 64;
/// A connection, which stays open until it is dropped.
pub(super) struct FileConnection {
    connection: Mutex<Connection>,
    busy_timeout: Duration,
    owner: ConnectionOwner,
    /// Whether its open transaction has the write lock.
    has_lock: AtomicBool,
}

/// A connection's actor, and the file's write lock. The setup connection has a number above all actors'.
#[derive(Debug, Clone)]
pub(super) struct ConnectionOwner {
    /// The actor's number.
    pub actor: usize,
    /// The write lock, which all connections to the file share.
    pub write_lock: Arc<WriteLock>,
}

/// A row, with the names of its columns.
pub(super) struct Row {
    /// The column names, shared by all rows of a result.
    pub columns: Arc<[Text]>,
    /// The values, in column order.
    pub values: Vec<Value>,
}

impl Row {
    /// Returns the integer in this column, counted from 0.
    pub(crate) fn integer(&self, column: usize) -> std::result::Result<i64, BackendError> {
        match self.values.get(column) {
            Some(Value::Integer(number)) => Ok(*number),
            other => Err(BackendError::Broken(format!("SQLite: column {column} is {other:?}, no number"))),
        }
    }

    /// Returns the text in this column, counted from 0.
    pub(super) fn text(&self, column: usize) -> std::result::Result<Text, BackendError> {
        match self.values.get(column) {
            Some(Value::Text(text)) => Ok(text.clone()),
            other => Err(BackendError::Broken(format!("SQLite: column {column} is {other:?}, no text"))),
        }
    }
}

impl FileConnection {
    /// Opens or creates the file. A statement waits up to `busy_timeout` for a lock.
    pub(super) fn open(path: &Path, busy_timeout: Duration, owner: ConnectionOwner) -> Result<Self> {
        Self::with(Connection::open(path)?, busy_timeout, owner)
    }

    /// Like [`Self::open`], but shares one cache with the other connections that are opened this way
    /// (<https://sqlite.org/sharedcache.html>).
    pub(crate) fn open_shared(path: &Path, busy_timeout: Duration, owner: ConnectionOwner) -> Result<Self> {
        let flags = OpenFlags::default() | OpenFlags::SQLITE_OPEN_SHARED_CACHE;
        Self::with(Connection::open_with_flags(path, flags)?, busy_timeout, owner)
    }

    fn with(connection: Connection, busy_timeout: Duration, owner: ConnectionOwner) -> Result<Self> {
        connection.busy_timeout(Duration::ZERO)?;
        connection.set_prepared_statement_cache_capacity(PREPARED_MAX);
        // Otherwise SQLite compiles a statement with `limit $1` again for each call.
        connection.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_QPSG, true)?;
        // The file is deleted with its run, so nothing in it must survive a power loss, and no actor waits for the
        // disk.
        connection.pragma_update(None, "synchronous", "off")?;
        connection.pragma_update(None, "foreign_keys", true)?;
        Ok(Self { connection: Mutex::new(connection), busy_timeout, owner, has_lock: AtomicBool::new(false) })
    }

    /// Runs a statement, and returns all its rows. If it `may_wait`, it retries until the write lock is free.
    pub(crate) async fn fetch(&self, sql: &Sql, may_wait: bool) -> Result<Vec<Row>> {
        // Yields between two statements, as a round trip to a server would. It yields first, so that the answer is
        // recorded at once. While this connection holds the lock, others could do little, and each yield wakes a
        // sleeping thread.
        if !self.has_lock.load(Ordering::Relaxed) {
            yield_now().await;
        }
        let found = self.try_fetch(sql);
        if !may_wait || self.busy_timeout.is_zero() || !found.as_ref().is_err_and(is_busy) {
            return found;
        }
        let (begun, _waiting) = (Instant::now(), self.owner.write_lock.queue(self.owner.actor));
        loop {
            self.owner.write_lock.wait().await;
            let found = self.try_fetch(sql);
            if !found.as_ref().is_err_and(is_busy)
                || self.owner.write_lock.timed_wait(begun) >= self.busy_timeout
            {
                return found;
            }
        }
    }

    fn try_fetch(&self, sql: &Sql) -> Result<Vec<Row>> {
        let connection = self.connection.lock();
        let found = rows(&connection, sql);
        // A connection that only waited has nothing to release.
        if connection.is_autocommit() && !found.as_ref().is_err_and(is_busy) {
            self.has_lock.store(false, Ordering::Relaxed);
            self.owner.write_lock.leave(self.owner.actor);
        }
        found
    }

    /// Notes that the open transaction has the write lock.
    pub(crate) fn took_lock(&self) {
        self.has_lock.store(true, Ordering::Relaxed);
        self.owner.write_lock.enter(self.owner.actor);
    }
}

/// Releases the connection's locks: SQLite rolls back an open transaction (<https://sqlite.org/c3ref/close.html>).
impl Drop for FileConnection {
    fn drop(&mut self) {
        let connection = self.connection.get_mut();
        if !connection.is_autocommit() {
            let _ = connection.execute_batch("rollback");
            self.owner.write_lock.leave(self.owner.actor);
        }
    }
}

fn rows(connection: &Connection, sql: &Sql) -> Result<Vec<Row>> {
    let mut statement = connection.prepare_cached(&sql.text)?;
    for parameter in 1..=statement.parameter_count() {
        // SQLite numbers the parameters by their position in the text, whatever their names say.
        let number =
            statement.parameter_name(parameter).and_then(|name| name.strip_prefix('$')?.parse().ok());
        let value = number.and_then(|number: usize| sql.values.get(number.checked_sub(1)?));
        let value = value.ok_or(Error::InvalidParameterCount(sql.values.len(), parameter))?;
        statement.raw_bind_parameter(parameter, bound(value))?;
    }
    let columns: Arc<[Text]> = statement.column_names().map(Text::from).collect();
    let (mut found, mut given) = (Vec::new(), statement.raw_query());
    while let Some(row) = given.next()? {
        let values = (0..columns.len()).map(|column| value(row.get_ref(column)?, column));
        found.push(Row { columns: Arc::clone(&columns), values: values.collect::<Result<_>>()? });
    }
    Ok(found)
}

fn bound(value: &Value) -> ToSqlOutput<'_> {
    ToSqlOutput::Borrowed(match value {
        Value::Integer(number) => ValueRef::Integer(*number),
        Value::Text(text) => ValueRef::Text(text.as_bytes()),
        Value::Null => ValueRef::Null,
    })
}

fn value(found: ValueRef<'_>, column: usize) -> Result<Value> {
    Ok(match found {
        ValueRef::Null => Value::Null,
        ValueRef::Integer(number) => Value::Integer(number),
        ValueRef::Text(_) => Value::Text(found.as_str()?.into()),
        other => return Err(Error::InvalidColumnType(column, String::new(), other.data_type())),
    })
}

/// Whether another connection holds the write lock. A stale snapshot is also reported as busy, but waiting does not
/// help it.
fn is_busy(error: &Error) -> bool {
    code(error) == Some(ffi::SQLITE_BUSY) || is_shared_busy(error)
}

/// Whether another connection to the shared cache holds the lock.
fn is_shared_busy(error: &Error) -> bool {
    code(error) == Some(ffi::SQLITE_LOCKED_SHAREDCACHE)
}

fn code(error: &Error) -> Option<i32> {
    error.sqlite_error().map(|error| error.extended_code)
}
