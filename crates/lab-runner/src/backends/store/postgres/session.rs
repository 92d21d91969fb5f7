//! Runs one actor's statements on its PostgreSQL connection.

use std::sync::Arc;

use futures::future::BoxFuture;
use model::journal::event::{Counter, CounterRow, Fields, Record, Refusal, RowRef, Sale, Sql, Text, Value};
use sqlx::postgres::{PgArguments, PgColumn, PgRow};
use sqlx::query::Query;
use sqlx::{Arguments, AssertSqlSafe, Column, ColumnIndex, Connection, PgConnection, Postgres, Row, Type};

use super::counter_sql::CounterSql;
use super::errors::{lost, refused};
use super::pool::PooledConnection;
use super::{required_lock, slot, sql, xmin};
use crate::backends::store::common_statements::{CommonStatements, DriverRow};
use crate::backends::store::counters::STOCK;
use crate::backends::store::record_writes::RecordWrites;
use crate::backends::store::table::{KEY, XID};
use crate::backends::store::{
    BackendError, Contents, Counters, Isolation, Layout, LockNeed, Locking, Session, SlotOp, Statement,
    StatementResult, counter_sql, record_sql,
};

/// The space reserved for each bound value, in bytes. Most values fit.
const VALUE_BYTES: usize = 24;

/// One actor's connection.
pub(super) struct PostgresSession {
    connection: PooledConnection,
    open: bool,
    slot: slot::Reader,
    record_sql_cache: RecordWrites,
    counter_sql_cache: CounterSql,
}

impl PostgresSession {
    pub(super) fn new(connection: PooledConnection, slot: slot::Reader) -> Self {
        Self {
            connection,
            open: false,
            slot,
            record_sql_cache: RecordWrites::default(),
            counter_sql_cache: CounterSql::default(),
        }
    }

    async fn dispatch(&mut self, statement: &Statement) -> Result<StatementResult, BackendError> {
        match statement {
            Statement::Begin { isolation } => self.control(sql::begin(*isolation), true).await,
            Statement::Commit => self.control(sql::COMMIT, false).await,
            Statement::Rollback => self.control(sql::ROLLBACK, false).await,
            Statement::Read { row, locking: Locking::Within(ms) } => self.read_within(row, *ms).await,
            Statement::Read { row, locking } => self.read_row(row, *locking).await,
            Statement::Find { product, after, locking } => {
                let sql = vec![sql::find(&product.key, after.as_deref(), *locking)];
                let rows = self.fetch(&sql).await?;
                let found = rows.first().map(unit_row).transpose()?;
                Ok(StatementResult::of_find(sql, found))
            }
            Statement::Notify => self.without_rows(counter_sql::plain(sql::NOTIFY)).await,
            Statement::Slot(command) => self.use_slot(command).await,
            Statement::TakeLock { name } => self.without_rows(sql::advisory_lock(name)).await,
            Statement::Write { row, amount, guard, sale } => {
                let update = self.counter_sql_cache.write(row, *amount, *guard, sale);
                self.write(update, row).await
            }
            Statement::RaiseFence { row, token, or_equal } => {
                self.read(vec![counter_sql::raise_fence(row, *token, *or_equal)]).await
            }
            Statement::Take { row, guarded, sale } => {
                let update = self.counter_sql_cache.take(row, *guarded, sale);
                self.write(update, row).await
            }
            Statement::Select { table, multiple_of } => self.select(table, *multiple_of).await,
            Statement::Insert { row, amount, operation } => {
                self.insert(counter_sql::insert(row, *amount, operation)).await
            }
            Statement::Put(put) => {
                let sql = self.record_sql_cache.put(put);
                self.put(sql, put).await
            }
            Statement::Custom(custom) => self.custom(custom).await,
            Statement::Prune { table, column, before } => {
                self.prune(table, record_sql::prune(table, column, *before)).await
            }
            Statement::Remove { row } => self.remove(row).await,
            Statement::Mark(mark) => self.without_rows(record_sql::mark(mark)).await,
            Statement::Look { row } => self.read_records(&row.table, record_sql::look(row)).await,
            Statement::Waiting { table, which, limit, locking } => {
                let sql = record_sql::waiting(table, which, *limit, sql::row_lock(*locking));
                self.read_records(table.name, sql).await
            }
            Statement::BelowXmin { table, after, limit } => {
                xmin::wait_for_other_sessions(&mut self.connection, table).await?;
                self.records(table.name, xmin::read(table, after.as_ref(), *limit)).await
            }
            Statement::Claim { table, which, limit, claim } => {
                let lock = sql::row_lock(Locking::SkipLocked);
                self.read_records(table.name, record_sql::claim(table, which, *limit, claim, lock)).await
            }
        }
    }

    async fn use_slot(&mut self, command: &SlotOp) -> Result<StatementResult, BackendError> {
        match self.slot.ask(&mut self.connection, command).await {
            Ok(answer) => Ok(answer),
            Err(error) => Err(self.when_ready(error).await),
        }
    }

    async fn control(&mut self, text: &'static str, open: bool) -> Result<StatementResult, BackendError> {
        let sql = vec![counter_sql::plain(text)];
        // Sent as one message: a prepared statement takes four, and there is nothing to plan.
        let result = match sqlx::raw_sql(text).execute(&mut *self.connection).await {
            Ok(_) => Ok(()),
            Err(error) => Err(self.when_ready(refused(error, &sql)).await),
        };
        // A commit that fails also ends the transaction.
        self.open = open && result.is_ok();
        result?;
        Ok(StatementResult { sql, ..StatementResult::default() })
    }

    async fn read_row(&mut self, row: &RowRef, locking: Locking) -> Result<StatementResult, BackendError> {
        let read = self.counter_sql_cache.read(row, locking);
        self.read(vec![read]).await
    }

    /// PostgreSQL has one SQLSTATE for NOWAIT and for a lock timeout. Here it means the timeout.
    async fn read_within(&mut self, row: &RowRef, ms: u64) -> Result<StatementResult, BackendError> {
        let mut statements = vec![sql::lock_timeout(ms)];
        self.fetch(&statements).await?;
        statements.push(self.counter_sql_cache.read(row, Locking::Within(ms)));
        let mut answer = self.read(statements).await;
        if let Err(BackendError::Refused { refusal: refusal @ Refusal::Busy, .. }) = &mut answer {
            *refusal = Refusal::LockTimeout;
        }
        answer
    }

    /// If the update matches no row, a second statement reads the row with a newer snapshot.
    async fn write(&mut self, update: Sql, row: &RowRef) -> Result<StatementResult, BackendError> {
        let mut statements = vec![update];
        let rows = self.fetch(&statements).await?;
        if let Some(written) = rows.first() {
            let overwrote = Some(text(written, "previous_op")?);
            return Ok(StatementResult {
                row: Some(written.counter(0)?),
                overwrote,
                sql: statements,
                ..StatementResult::default()
            });
        }
        statements.push(self.counter_sql_cache.read(row, Locking::None));
        self.read(statements).await
    }

    /// Waits until the server is ready after an error. It reports the error before it releases the transaction's locks.
    async fn when_ready(&mut self, error: BackendError) -> BackendError {
        if !matches!(error, BackendError::Refused { .. }) {
            return error;
        }
        match self.connection.ping().await {
            Ok(()) => error,
            Err(broken) => lost(broken),
        }
    }
}

impl CommonStatements for PostgresSession {
    type Row = PgRow;

    /// Also waits until the server is ready again: only then are the locks final.
    async fn fetch(&mut self, statements: &[Sql]) -> Result<Vec<PgRow>, BackendError> {
        let Some(last) = statements.last() else {
            return Ok(Vec::new());
        };
        match query(last).fetch_all(&mut *self.connection).await {
            Ok(rows) => Ok(rows),
            Err(error) => Err(self.when_ready(refused(error, statements)).await),
        }
    }
}

impl Session for PostgresSession {
    fn run<'a>(
        &'a mut self,
        statement: &'a Statement,
    ) -> BoxFuture<'a, Result<StatementResult, BackendError>> {
        Box::pin(async move {
            let answer = self.dispatch(statement).await;
            let is_usable = matches!(answer, Ok(_) | Err(BackendError::Refused { .. }));
            if is_usable && !self.open {
                self.connection.mark_idle();
            }
            answer
        })
    }

    fn need(&self, statement: &Statement) -> Option<LockNeed> {
        required_lock::of(statement)
    }

    fn in_transaction(&self) -> bool {
        self.open
    }

    fn begin_mode(&self, isolation: Isolation) -> &'static str {
        match isolation {
            Isolation::Standard | Isolation::ToWrite => "read committed",
            Isolation::ReadUncommitted => "read uncommitted",
            Isolation::RepeatableRead => "repeatable read",
            Isolation::Serializable => "serializable",
        }
    }

    /// Closes the socket without notice. The next session of this actor waits until the backend has exited.
    fn break_off(self: Box<Self>) -> BoxFuture<'static, ()> {
        self.connection.close_hard();
        Box::pin(std::future::ready(()))
    }
}

/// Reads all rows of the run's schema, in key order.
pub(super) async fn contents(
    connection: &mut PgConnection,
    layout: &Layout,
) -> Result<Contents, BackendError> {
    let mut contents = match layout.counters() {
        Some(counters) => counter_contents(connection, counters).await?,
        None => Contents::default(),
    };
    for table in &layout.tables {
        let sql = counter_sql::plain(&format!("select * from {} order by {KEY} collate \"C\"", table.name));
        for row in query(&sql).fetch_all(&mut *connection).await.map_err(lost)? {
            contents.records.push(row.into_record(table.name)?);
        }
        contents.sql.push(sql);
    }
    Ok(contents)
}

async fn counter_contents(
    connection: &mut PgConnection,
    counters: &Counters,
) -> Result<Contents, BackendError> {
    let mut sql = vec![sql::all_rows(counters)];
    let rows = query(&sql[0]).fetch_all(&mut *connection).await.map_err(lost)?;
    let rows = rows.iter().map(|row| row.grouped(counters)).collect::<Result<_, _>>()?;
    if !counters.has_records() {
        return Ok(Contents { rows, sql, ..Contents::default() });
    }
    let records = sql::all_records(counters);
    let sales = query(&records).fetch_all(&mut *connection).await.map_err(lost)?;
    sql.push(records);
    let sale = |row: &PgRow| -> Result<Sale, BackendError> {
        Ok(Sale { operation: text(row, 0)?, key: text(row, 1)?, quantity: row.try_get(2).map_err(lost)? })
    };
    Ok(Contents {
        rows,
        sales: sales.iter().map(sale).collect::<Result<_, _>>()?,
        sql,
        ..Contents::default()
    })
}

/// Returns the query with its values bound.
pub(super) fn query(sql: &Sql) -> Query<'static, Postgres, PgArguments> {
    let mut arguments = PgArguments::default();
    arguments.reserve(sql.values.len(), sql.values.len() * VALUE_BYTES);
    let query = sqlx::query_with(AssertSqlSafe(Arc::<str>::from(sql.text.clone())), arguments);
    sql.values.iter().fold(query, |query, value| match value {
        Value::Integer(number) => query.bind(*number),
        Value::Text(text) => query.bind(text.as_str()),
        Value::Null => query.bind(None::<&str>),
    })
}

fn unit_row(row: &PgRow) -> Result<(RowRef, Counter), BackendError> {
    let key = text(row, 0)?;
    Ok((RowRef { table: STOCK.table.into(), key }, row.counter(1)?))
}

/// Reads an integer or a text. The column's type is checked first, because the driver formats an error message for each
/// value that is read as the wrong type.
fn value(row: &PgRow, column: &PgColumn) -> Result<Value, BackendError> {
    let index = column.ordinal();
    if *column.type_info() == <i64 as Type<Postgres>>::type_info() {
        let number = row.try_get::<Option<i64>, _>(index).map_err(lost)?;
        return Ok(number.map_or(Value::Null, Value::Integer));
    }
    let text = row.try_get::<Option<&str>, _>(index).map_err(lost)?;
    Ok(text.map_or(Value::Null, |text| Value::Text(text.into())))
}

fn text(row: &PgRow, column: impl ColumnIndex<PgRow>) -> Result<Text, BackendError> {
    row.try_get::<&str, _>(column).map(Text::from).map_err(lost)
}

impl DriverRow for PgRow {
    fn counter(&self, from: usize) -> Result<Counter, BackendError> {
        Ok(Counter {
            amount: self.try_get(from).map_err(lost)?,
            version: self.try_get(from + 1).map_err(lost)?,
            last_op: text(self, from + 2)?,
        })
    }

    fn grouped(&self, counters: &Counters) -> Result<CounterRow, BackendError> {
        let of_table = |key| RowRef { table: counters.table.into(), key };
        let found = of_table(text(self, 0)?);
        let group = of_table(text(self, 1)?);
        Ok(CounterRow { unit_of: (group != found).then_some(group), row: found, counter: self.counter(2)? })
    }

    /// Leaves out the transaction ID.
    fn into_record(self, table: &str) -> Result<Record, BackendError> {
        let key = text(&self, KEY)?;
        let columns = self.columns().iter().filter(|column| ![KEY, XID].contains(&column.name()));
        let fields = columns.map(|column| Ok((column.name().into(), value(&self, column)?)));
        let fields = fields.collect::<Result<_, BackendError>>()?;
        Ok(Record { row: RowRef { table: table.into(), key }, fields })
    }

    fn into_fields(self) -> Result<Fields, BackendError> {
        self.columns().iter().map(|column| Ok((column.name().into(), value(&self, column)?))).collect()
    }
}
