//! Saving, restoring and reading for a caller that keeps its own log of row changes.

use super::{Analyzer, ExternalDatabase, QUERY_TIMEOUT, SetupError, inner, not_saved};
use crate::database::postgres::{Refusal, Snapshot};
use crate::database::{Answer, Keep, SqlError, patiently};
use crate::harness::sorted_table;
use crate::limits::ROWS_MAX;
use crate::{Failure, Table};

/// The longest that a query waits for a lock.
const LOCK_TIMEOUT: &str = "200ms";
/// Rows that are read and sorted, of which a report shows the first.
const SORTED_ROWS_MAX: usize = 20_000;
/// The statements that let the owner see every row, and those that hide rows again.
const FORCED_POLICIES: &str = "
select string_agg(format('alter table %s no force row level security;', oid::regclass), ''),
    string_agg(format('alter table %s force row level security;', oid::regclass), '')
from pg_catalog.pg_class where relforcerowsecurity and row_security_active(oid) and pg_has_role(relowner, 'usage')";

impl ExternalDatabase {
    /// Opens the connection for invariants, restores and [`Self::own_query`], and reads the catalog as it is now.
    ///
    /// # Errors
    /// The server cannot be reached.
    pub async fn analyze(&mut self) -> Result<Analyzer, Failure> {
        let (catalog, keeps_snapshots) = self.open_keeper().await?;
        Ok(Analyzer::new(catalog, keeps_snapshots))
    }

    /// Runs SQL of ours, which must succeed, on that connection. NULL is an empty string.
    ///
    /// # Errors
    /// The server refuses.
    pub async fn own_query(&mut self, sql: &str) -> Result<Vec<Vec<String>>, Failure> {
        self.keeper.as_mut().ok_or_else(not_saved)?.query(sql).await
    }

    /// Like [`Self::own_query`], and forced row security hides no row from it.
    ///
    /// # Errors
    /// The server refuses.
    pub async fn own_query_of_all_rows(&mut self, sql: &str) -> Result<Vec<Vec<String>>, Failure> {
        let switches = self.own_query(FORCED_POLICIES).await?.concat();
        let [show, hide] = <[String; 2]>::try_from(switches).unwrap_or_default();
        let rows = self.own_query(&format!("begin; {show} {sql}")).await?;
        self.own_query(&format!("{hide} commit")).await?;
        Ok(rows)
    }

    /// Saves the sequences, and the rows of all tables but the `large` ones. Returns the tables that were not copied,
    /// which may include some that a large one refers to. The transactions of a restore begin with `pause_log`.
    ///
    /// # Errors
    /// The state cannot be saved.
    pub async fn save_small_tables(&mut self, large: &[u32], pause_log: &str) -> Result<Vec<u32>, Failure> {
        let snapshot =
            Snapshot::take_for_log(&self.scratch, inner(&mut self.keeper)?, large, pause_log).await?;
        self.snapshot = snapshot.ok_or_else(|| {
            Failure::Engine(
                "The database cannot be reset between runs: its schema has event triggers, so that needs a superuser."
                    .into(),
            )
        })?;
        Ok(self.snapshot.undone_tables())
    }

    /// Restores all sequences and the `written` tables, each with its count of changes. `undo` is SQL that restores
    /// those that were not copied. It fires none of their triggers.
    ///
    /// # Errors
    /// The server refuses.
    pub async fn restore_tables(
        &mut self,
        written: impl IntoIterator<Item = (u32, usize)>,
        undo: &str,
    ) -> Result<(), Failure> {
        self.snapshot.restore_with_log(&mut self.scratch, inner(&mut self.keeper)?, written, undo).await
    }

    /// Runs a query that sees every row, and waits only briefly for a lock.
    ///
    /// # Errors
    /// The server cannot be reached. The inner error is the query's own.
    pub async fn query(
        &mut self,
        sql: &str,
    ) -> Result<Result<Vec<Vec<Option<String>>>, SetupError>, Failure> {
        if let Some(Refusal { message, lines_before }) = self.setup_connector().admit(sql).await? {
            return Ok(Err(SetupError { message, lines_before, lacks_table: false }));
        }
        let answer = self.read_all_rows(sql).await?;
        Ok(SetupError::of(sql, &answer).map_or_else(|| Ok(answer.text_rows()), Err))
    }

    /// The first rows of a table, sorted. One that cannot be read has no rows, and is `truncated`.
    ///
    /// # Errors
    /// The server cannot be reached.
    pub async fn table(&mut self, name: &str, sql: &str) -> Result<Table, Failure> {
        let answer = self.read_all_rows(&format!("select * from only {sql} limit {SORTED_ROWS_MAX}")).await?;
        let truncated = answer.error.is_some() || answer.rows.len() > ROWS_MAX;
        let mut table = Table { truncated, ..sorted_table(name.to_owned(), answer) };
        table.rows.truncate(ROWS_MAX);
        Ok(table)
    }

    async fn read_all_rows(&mut self, sql: &str) -> Result<Answer, Failure> {
        let mut reader = match self.reader.take() {
            Some(reader) => reader,
            None => {
                let mut reader = patiently(self.scratch.connect(None)).await?;
                let settings = format!(
                    "set row_security = off; set lock_timeout = '{LOCK_TIMEOUT}';
                     set default_transaction_isolation = 'read committed'"
                );
                patiently(reader.execute(&settings, Keep::Nothing)).await?;
                reader
            }
        };
        let answer = tokio::time::timeout(QUERY_TIMEOUT, reader.read_all_rows(sql, Keep::Table)).await;
        let answer = answer.unwrap_or_else(|_| Ok(Answer::failed(SqlError::timeout(QUERY_TIMEOUT))))?;
        // An error without a code is a limit of ours, which has cut the query off.
        let is_usable =
            answer.error.as_ref().is_none_or(|error| !error.code.is_empty() && !reader.in_transaction());
        self.reader = is_usable.then_some(reader);
        Ok(answer)
    }
}
