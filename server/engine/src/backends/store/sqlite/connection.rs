//! Wraps one connection to a run's file.
//!
//! A statement takes microseconds, less than a round trip to another thread, so it runs inline. One that finds the
//! write lock taken retries when the lock is released. SQLite itself would sleep for ever longer times, up to 100 ms
//! (<https://sqlite.org/c3ref/busy_timeout.html>), while the lock may long be free.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use lab::event::{Sql, Text, Value};
use rusqlite::types::{ToSqlOutput, ValueRef};
use rusqlite::{Connection, Error, OpenFlags, Result, ffi};
use tokio::task::yield_now;

use super::write_lock::WriteLock;
use crate::backends::store::PortError;

/// So many statements of a connection stay prepared; no strategy has more.
const PREPARED_MAX: usize = 64;
/// A connection, open until it is dropped.
pub(super) struct Link {
    connection: Mutex<Connection>,
    patience: Duration,
    place: Place,
    /// Whether its open transaction has the write lock.
    has_lock: AtomicBool,
}

/// Whose connection it is, and the file's write lock. The lab itself counts behind all actors.
#[derive(Debug, Clone)]
pub(super) struct Place {
    /// The actor's number.
    pub actor: usize,
    /// The same for all connections to a file.
    pub write_lock: Arc<WriteLock>,
}

/// A row, with the names of its columns.
pub(super) struct Row {
    /// Shared by all rows of an answer.
    pub columns: Arc<[Text]>,
    /// In the order of the columns.
    pub values: Vec<Value>,
}

impl Row {
    /// The number in this column, from 0.
    pub fn integer(&self, column: usize) -> std::result::Result<i64, PortError> {
        match self.values.get(column) {
            Some(Value::Integer(number)) => Ok(*number),
            other => Err(PortError::Broken(format!("SQLite: column {column} is {other:?}, no number"))),
        }
    }

    /// The text in this column, from 0.
    pub fn text(&self, column: usize) -> std::result::Result<Text, PortError> {
        match self.values.get(column) {
            Some(Value::Text(text)) => Ok(text.clone()),
            other => Err(PortError::Broken(format!("SQLite: column {column} is {other:?}, no text"))),
        }
    }
}

impl Link {
    /// Opens the file, and makes it if there is none. A statement waits so long for a lock.
    pub fn open(path: &Path, patience: Duration, place: Place) -> Result<Self> {
        Self::with(Connection::open(path)?, patience, place)
    }

    /// The same, on one cache with all others that are opened so (<https://sqlite.org/sharedcache.html>).
    pub fn open_shared(path: &Path, patience: Duration, place: Place) -> Result<Self> {
        let flags = OpenFlags::default() | OpenFlags::SQLITE_OPEN_SHARED_CACHE;
        Self::with(Connection::open_with_flags(path, flags)?, patience, place)
    }

    fn with(connection: Connection, patience: Duration, place: Place) -> Result<Self> {
        connection.busy_timeout(Duration::ZERO)?;
        connection.set_prepared_statement_cache_capacity(PREPARED_MAX);
        // The file goes with its run: nothing in it must outlive the machine, and no actor waits for the disk.
        connection.pragma_update(None, "synchronous", "off")?;
        connection.pragma_update(None, "foreign_keys", true)?;
        Ok(Self { connection: Mutex::new(connection), patience, place, has_lock: AtomicBool::new(false) })
    }

    /// Runs a statement, and returns all its rows. Where it `may_wait`, it asks again until the lock that it needs is free.
    pub async fn fetch(&self, sql: &Sql, may_wait: bool) -> Result<Vec<Row>> {
        // Yields between two statements, as a round trip to a server would. It yields first, so that the answer is
        // recorded at once. While this connection holds the lock, others could do little, and each yield wakes a
        // sleeping thread.
        if !self.has_lock.load(Ordering::Relaxed) {
            yield_now().await;
        }
        let found = self.ask(sql);
        if !may_wait || self.patience.is_zero() || !found.as_ref().is_err_and(is_busy) {
            return found;
        }
        let (begun, _in_line) = (Instant::now(), self.place.write_lock.queue(self.place.actor));
        loop {
            self.place.write_lock.wait().await;
            let found = self.ask(sql);
            if !found.as_ref().is_err_and(is_busy) || begun.elapsed() >= self.patience {
                return found;
            }
        }
    }

    fn ask(&self, sql: &Sql) -> Result<Vec<Row>> {
        let connection = self.connection.lock().unwrap_or_else(PoisonError::into_inner);
        let found = rows(&connection, sql);
        // A connection that only waited has nothing to release.
        if connection.is_autocommit() && !found.as_ref().is_err_and(is_busy) {
            self.has_lock.store(false, Ordering::Relaxed);
            self.place.write_lock.leave(self.place.actor);
        }
        found
    }

    /// Its open transaction has the write lock.
    pub fn took_lock(&self) {
        self.has_lock.store(true, Ordering::Relaxed);
        self.place.write_lock.enter(self.place.actor);
    }
}

/// With the connection its locks are gone: SQLite rolls back what is open (<https://sqlite.org/c3ref/close.html>).
impl Drop for Link {
    fn drop(&mut self) {
        let connection = self.connection.get_mut().unwrap_or_else(PoisonError::into_inner);
        if !connection.is_autocommit() {
            let _ = connection.execute_batch("rollback");
            self.place.write_lock.leave(self.place.actor);
        }
    }
}

fn rows(connection: &Connection, sql: &Sql) -> Result<Vec<Row>> {
    let mut statement = connection.prepare_cached(&sql.text)?;
    for place in 1..=statement.parameter_count() {
        // SQLite numbers them as they stand in the text, whatever their names say.
        let number = statement.parameter_name(place).and_then(|name| name.strip_prefix('$')?.parse().ok());
        let value = number.and_then(|number: usize| sql.values.get(number.checked_sub(1)?));
        let value = value.ok_or(Error::InvalidParameterCount(sql.values.len(), place))?;
        statement.raw_bind_parameter(place, bound(value))?;
    }
    let columns: Arc<[Text]> = statement.column_names().into_iter().map(Text::from).collect();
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

/// The same of a cache that is shared.
fn is_shared_busy(error: &Error) -> bool {
    code(error) == Some(ffi::SQLITE_LOCKED_SHAREDCACHE)
}

fn code(error: &Error) -> Option<i32> {
    error.sqlite_error().map(|error| error.extended_code)
}
