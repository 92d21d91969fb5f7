//! Runs the statements that work alike on PostgreSQL and SQLite.

use model::journal::event::{Counter, CounterRow, Effect, Fields, Record, RowRef, Sql, Text};

use super::{BackendError, Counters, Custom, Put, StatementResult, counter_sql, record_sql};

/// A row as a driver returns it.
pub(super) trait DriverRow {
    /// Reads a counter from the columns that start at `from`.
    fn counter(&self, from: usize) -> Result<Counter, BackendError>;

    /// Reads a counter row with its group, such as a unit with its product.
    fn grouped(&self, counters: &Counters) -> Result<CounterRow, BackendError>;

    /// Converts a row of any table into a record.
    fn into_record(self, table: &str) -> Result<Record, BackendError>;

    /// Every column's name and value.
    fn into_fields(self) -> Result<Fields, BackendError>;
}

/// A session gets these statements by implementing [`Self::fetch`].
pub(super) trait CommonStatements {
    type Row: DriverRow;

    /// Runs the last statement of `ran`. The others are there for the journal, in case it is refused.
    async fn fetch(&mut self, ran: &[Sql]) -> Result<Vec<Self::Row>, BackendError>;

    /// Called after a statement that reads, and may so have taken a snapshot.
    fn note_read(&mut self) {}

    async fn read(&mut self, sql: Vec<Sql>) -> Result<StatementResult, BackendError> {
        let row = self.fetch(&sql).await?.first().map(|row| row.counter(0)).transpose()?;
        self.note_read();
        Ok(StatementResult { sql, row, ..StatementResult::default() })
    }

    async fn select(
        &mut self,
        table: &str,
        multiple_of: Option<i64>,
    ) -> Result<StatementResult, BackendError> {
        let counters = Counters::of(table);
        let sql = vec![counter_sql::select(counters, multiple_of)];
        let rows =
            self.fetch(&sql).await?.iter().map(|row| row.grouped(counters)).collect::<Result<_, _>>()?;
        self.note_read();
        Ok(StatementResult { sql, rows, ..StatementResult::default() })
    }

    async fn insert(&mut self, insert: Sql) -> Result<StatementResult, BackendError> {
        let sql = vec![insert];
        let row = self.fetch(&sql).await?.first().map(|row| row.counter(0)).transpose()?;
        // An insert overwrites nothing.
        Ok(StatementResult { sql, row, overwrote: Some(Text::default()), ..StatementResult::default() })
    }

    async fn put(&mut self, sql: Sql, put: &Put) -> Result<StatementResult, BackendError> {
        let result = self.records(&put.row.table, sql).await?;
        Ok(StatementResult { effect: Some(record_sql::effect(put, result.records.first())), ..result })
    }

    async fn remove(&mut self, row: &RowRef) -> Result<StatementResult, BackendError> {
        let result = self.records(&row.table, record_sql::remove(row)).await?;
        let effect = if result.records.is_empty() { Effect::Unchanged } else { Effect::Removed };
        Ok(StatementResult { effect: Some(effect), ..result })
    }

    async fn prune(&mut self, table: &str, prune: Sql) -> Result<StatementResult, BackendError> {
        let result = self.records(table, prune).await?;
        Ok(StatementResult { records: record_sql::in_order(result.records), ..result })
    }

    /// Reads records, and sorts them.
    async fn read_records(&mut self, table: &str, sql: Sql) -> Result<StatementResult, BackendError> {
        let result = self.records(table, sql).await?;
        self.note_read();
        Ok(StatementResult { records: record_sql::in_order(result.records), ..result })
    }

    async fn custom(&mut self, custom: &Custom) -> Result<StatementResult, BackendError> {
        let mut ran = vec![custom.sql.clone()];
        let mut rows = self.fetch(&ran).await?;
        if let Some(otherwise) = custom.otherwise.as_ref().filter(|_| rows.is_empty()) {
            ran.push(otherwise.clone());
            rows = self.fetch(&ran).await?;
        }
        self.note_read();
        Ok(Custom::answer(ran, rows.into_iter().map(DriverRow::into_fields).collect::<Result<_, _>>()?))
    }

    /// Runs a statement whose rows do not matter.
    async fn without_rows(&mut self, sql: Sql) -> Result<StatementResult, BackendError> {
        let sql = vec![sql];
        self.fetch(&sql).await?;
        Ok(StatementResult { sql, ..StatementResult::default() })
    }

    /// Runs a statement that returns rows of `table`, and keeps their order.
    async fn records(&mut self, table: &str, sql: Sql) -> Result<StatementResult, BackendError> {
        let sql = vec![sql];
        let rows = self.fetch(&sql).await?;
        let records = rows.into_iter().map(|row| row.into_record(table)).collect::<Result<_, _>>()?;
        Ok(StatementResult { sql, records, ..StatementResult::default() })
    }
}
