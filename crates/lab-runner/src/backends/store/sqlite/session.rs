//! Runs one actor's statements on SQLite, and interprets its error codes.

use futures::future::BoxFuture;
use model::journal::event::{Counter, CounterRow, Fields, Lock, Record, Refusal, RowRef, Sale, Sql, Value};
use rusqlite::ffi;

use super::connection::{FileConnection, Row};
use super::sql;
use crate::backends::store::common_statements::{CommonStatements, DriverRow};
use crate::backends::store::counters::STOCK;
use crate::backends::store::record_writes::RecordWrites;
use crate::backends::store::table::KEY;
use crate::backends::store::{
    BackendError, Counters, Isolation, LockNeed, Locking, Session, Statement, StatementResult, counter_sql,
    record_sql,
};

/// The error codes of a duplicate key.
const DUPLICATES: [i32; 2] = [ffi::SQLITE_CONSTRAINT_PRIMARYKEY, ffi::SQLITE_CONSTRAINT_UNIQUE];

/// One actor's connection.
pub(super) struct SqliteSession {
    link: FileConnection,
    /// Whether the connection can read uncommitted writes.
    shares_cache: bool,
    open: bool,
    /// Whether the open transaction has read: then it holds a snapshot, and SQLite never lets it wait.
    has_read: bool,
    record_writes: RecordWrites,
}

impl SqliteSession {
    pub(super) fn new(link: FileConnection, shares_cache: bool) -> Self {
        Self { link, shares_cache, open: false, has_read: false, record_writes: RecordWrites::default() }
    }

    async fn run_statement(&mut self, statement: &Statement) -> Result<StatementResult, BackendError> {
        match statement {
            Statement::Begin { isolation } => self.begin(begin(*isolation)).await,
            Statement::Commit => self.end(sql::COMMIT).await,
            Statement::Rollback => self.end(sql::ROLLBACK).await,
            // SQLite has no row locks: a writer has already locked the whole database.
            Statement::Read { row, locking: Locking::None | Locking::Wait } => {
                self.read(vec![sql::read(row)]).await
            }
            Statement::Find { product, after, locking: Locking::None } => {
                self.find(sql::find(&product.key, after.as_deref())).await
            }
            Statement::Notify | Statement::Slot(_) | Statement::BelowXmin { .. } => {
                Err(BackendError::Broken(
                    "SQLite has no notifications, logical decoding or transaction IDs".into(),
                ))
            }
            Statement::Write { row, amount, guard, sale } => {
                let update = sql::write(row, *amount, *guard, &sale.operation);
                self.write(update, row, sale).await
            }
            Statement::RaiseFence { row, token, or_equal } => {
                self.read(vec![counter_sql::raise_fence(row, *token, *or_equal)]).await
            }
            Statement::Take { row, guarded, sale } => {
                self.write(sql::take(row, *guarded, sale), row, sale).await
            }
            Statement::Select { table, multiple_of } => self.select(table, *multiple_of).await,
            Statement::Insert { row, amount, operation } => {
                self.insert(counter_sql::insert(row, *amount, operation)).await
            }
            Statement::Put(put) => {
                let sql = self.record_writes.put(put);
                self.put(sql, put).await
            }
            Statement::Custom(custom) => self.custom(custom).await,
            Statement::Prune { table, column, before } => {
                self.prune(table, record_sql::prune(table, column, *before)).await
            }
            Statement::Remove { row } => self.remove(row).await,
            Statement::Mark(mark) => self.without_rows(record_sql::mark(mark)).await,
            Statement::Look { row } => self.read_records(&row.table, record_sql::look(row)).await,
            Statement::Waiting { table, which, limit, locking: Locking::None } => {
                self.read_records(table.name, record_sql::waiting(table, which, *limit, "")).await
            }
            Statement::Claim { table, which, limit, claim } => {
                self.read_records(table.name, record_sql::claim(table, which, *limit, claim, "")).await
            }
            Statement::Read { .. }
            | Statement::Find { .. }
            | Statement::Waiting { .. }
            | Statement::TakeLock { .. } => {
                Err(BackendError::Broken("SQLite has no row locks, only that of the whole database".into()))
            }
        }
    }

    async fn find(&mut self, sql: Sql) -> Result<StatementResult, BackendError> {
        let sql = vec![sql];
        let rows = self.fetch(&sql).await?;
        self.has_read = true;
        let found = rows.first().map(unit_row).transpose()?;
        Ok(StatementResult::of_find(sql, found))
    }

    async fn begin(&mut self, text: &'static str) -> Result<StatementResult, BackendError> {
        let mut sql = Vec::new();
        if self.shares_cache {
            sql.push(counter_sql::plain(sql::READ_UNCOMMITTED));
            self.execute(&sql).await?;
        }
        sql.push(counter_sql::plain(text));
        self.execute(&sql).await?;
        self.open = true;
        self.has_read = false;
        Ok(StatementResult { sql, ..StatementResult::default() })
    }

    async fn end(&mut self, text: &'static str) -> Result<StatementResult, BackendError> {
        let sql = vec![counter_sql::plain(text)];
        self.execute(&sql).await?;
        self.open = false;
        Ok(StatementResult { sql, ..StatementResult::default() })
    }

    /// Runs a write and records its sale. Outside a transaction it begins one with the write lock, so that any wait
    /// happens before anything is read.
    async fn write(
        &mut self,
        update: Sql,
        row: &RowRef,
        sale: &Sale,
    ) -> Result<StatementResult, BackendError> {
        if self.open {
            return self.write_inside(Vec::new(), update, row, sale).await;
        }
        let begin = vec![counter_sql::plain(sql::BEGIN_IMMEDIATE)];
        self.execute(&begin).await?;
        self.link.took_lock();
        let result = self.write_inside(begin, update, row, sale).await;
        let last = if result.is_ok() { sql::COMMIT } else { sql::ROLLBACK };
        let end = counter_sql::plain(last);
        self.execute(std::slice::from_ref(&end)).await?;
        match result {
            Ok(mut answer) => {
                answer.sql.push(end);
                Ok(answer)
            }
            Err(error) => Err(error.and_ran(end)),
        }
    }

    async fn write_inside(
        &mut self,
        mut ran: Vec<Sql>,
        update: Sql,
        row: &RowRef,
        sale: &Sale,
    ) -> Result<StatementResult, BackendError> {
        ran.push(update);
        let rows = self.fetch(&ran).await?;
        if let Some(written) = rows.first() {
            // `previous_op` follows the counter columns.
            let overwrote = written.text(COUNTER_COLUMNS)?;
            let counters = Counters::of(&row.table);
            let row = Some(written.counter(0)?);
            if counters.has_records() {
                ran.push(sql::insert_sale(counters, sale));
                self.execute(&ran).await?;
            }
            return Ok(StatementResult {
                sql: ran,
                row,
                overwrote: Some(overwrote),
                ..StatementResult::default()
            });
        }
        ran.push(sql::read(row));
        self.read(ran).await
    }

    /// A transaction that has read holds a snapshot, and fails instead of waiting. With a shared cache there are no
    /// snapshots.
    fn may_wait(&self) -> bool {
        self.shares_cache || !self.open || !self.has_read
    }

    async fn execute(&mut self, ran: &[Sql]) -> Result<(), BackendError> {
        self.fetch(ran).await.map(drop)
    }
}

impl CommonStatements for SqliteSession {
    type Row = Row;

    async fn fetch(&mut self, ran: &[Sql]) -> Result<Vec<Row>, BackendError> {
        let Some(last) = ran.last() else {
            return Ok(Vec::new());
        };
        let may_wait = self.may_wait();
        self.link.fetch(last, may_wait).await.map_err(|error| refused(&error, may_wait, ran))
    }

    fn note_read(&mut self) {
        self.has_read = true;
    }
}

impl Session for SqliteSession {
    fn run<'a>(
        &'a mut self,
        statement: &'a Statement,
    ) -> BoxFuture<'a, Result<StatementResult, BackendError>> {
        Box::pin(async move {
            let answer = self.run_statement(statement).await?;
            if self.open && self.need(statement).is_some() {
                self.link.took_lock();
            }
            Ok(answer)
        })
    }

    fn need(&self, statement: &Statement) -> Option<LockNeed> {
        let writes = match statement {
            Statement::Begin { isolation } => *isolation == Isolation::ToWrite,
            Statement::Write { .. }
            | Statement::Take { .. }
            | Statement::RaiseFence { .. }
            | Statement::Claim { .. }
            | Statement::Prune { .. }
            | Statement::Insert { .. }
            | Statement::Put(_)
            | Statement::Mark(_)
            | Statement::Remove { .. } => true,
            Statement::Custom(custom) => custom.locks.is_some(),
            _ => false,
        };
        writes.then_some(LockNeed { waits: self.may_wait(), ..LockNeed::awaited(Lock::Database) })
    }

    fn in_transaction(&self) -> bool {
        self.open
    }

    fn begin_mode(&self, isolation: Isolation) -> &'static str {
        match isolation {
            Isolation::ToWrite => "immediate",
            _ if self.shares_cache => "read uncommitted",
            _ => "deferred",
        }
    }

    fn break_off(self: Box<Self>) -> BoxFuture<'static, ()> {
        Box::pin(async move { drop(self.link) })
    }
}

/// Returns the `BEGIN` for a level. Every SQLite transaction is serializable; only the moment at which it takes the
/// write lock can be chosen (<https://sqlite.org/isolation.html>).
fn begin(isolation: Isolation) -> &'static str {
    if isolation == Isolation::ToWrite { sql::BEGIN_IMMEDIATE } else { sql::BEGIN_DEFERRED }
}

/// Converts an error that is not a refusal into an internal error.
pub(super) fn internal_error(error: &rusqlite::Error) -> BackendError {
    let message = format!("SQLite: {error}");
    match error.sqlite_error().map(|error| error.extended_code) {
        // SQLite reports a quota, a limit on a file's size, and a log whose index cannot grow as errors of I/O.
        Some(ffi::SQLITE_FULL | ffi::SQLITE_IOERR_WRITE | ffi::SQLITE_IOERR_SHMSIZE) => {
            BackendError::NoRoom(message)
        }
        _ => BackendError::Broken(message),
    }
}

/// Converts an error by its extended code (<https://sqlite.org/rescode.html>).
fn refused(error: &rusqlite::Error, may_wait: bool, ran: &[Sql]) -> BackendError {
    let Some(code) = error.sqlite_error().map(|error| error.extended_code) else {
        return internal_error(error);
    };
    let refusal = match code {
        ffi::SQLITE_BUSY | ffi::SQLITE_LOCKED_SHAREDCACHE => Refusal::Busy,
        // The transaction's snapshot is older than the latest commit, so it can never write.
        ffi::SQLITE_BUSY_SNAPSHOT => Refusal::StaleSnapshot,
        ffi::SQLITE_CONSTRAINT_CHECK => Refusal::Constraint,
        code if DUPLICATES.contains(&code) => Refusal::Duplicate,
        _ => return internal_error(error),
    };
    BackendError::Refused {
        refusal,
        may_wait: may_wait && refusal == Refusal::Busy,
        code: code.to_string(),
        message: error.to_string(),
        sql: ran.to_vec(),
    }
}

/// The number of counter columns that statements return.
const COUNTER_COLUMNS: usize = 3;

fn unit_row(row: &Row) -> Result<(RowRef, Counter), BackendError> {
    Ok((RowRef { table: STOCK.table.into(), key: row.text(0)? }, row.counter(1)?))
}

impl DriverRow for Row {
    fn counter(&self, from: usize) -> Result<Counter, BackendError> {
        Ok(Counter {
            amount: self.integer(from)?,
            version: self.integer(from + 1)?,
            last_op: self.text(from + 2)?,
        })
    }

    fn grouped(&self, counters: &Counters) -> Result<CounterRow, BackendError> {
        let of_table = |key| RowRef { table: counters.table.into(), key };
        let (found, group) = (of_table(self.text(0)?), of_table(self.text(1)?));
        Ok(CounterRow { unit_of: (group != found).then_some(group), row: found, counter: self.counter(2)? })
    }

    fn into_record(self, table: &str) -> Result<Record, BackendError> {
        let mut key = None;
        let columns = self.columns.iter().zip(self.values);
        let fields = columns.filter_map(|(name, value)| {
            if name != KEY {
                return Some((name.clone(), value));
            }
            key = Some(value);
            None
        });
        let fields = fields.collect();
        let Some(Value::Text(key)) = key else {
            return Err(BackendError::Broken(format!("SQLite: a row of {table} without a key")));
        };
        Ok(Record { row: RowRef { table: table.into(), key }, fields })
    }

    fn into_fields(self) -> Result<Fields, BackendError> {
        Ok(self.columns.iter().cloned().zip(self.values).collect())
    }
}
