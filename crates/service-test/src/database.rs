//! The scratch database of a test: its setup, the rows that statements write, and the reset between runs.
//!
//! A trigger on every table reports each changed row twice: at once in a notice to the proxy, and in a log
//! table that commits or rolls back with the change. The log gives the differences from the saved state, and
//! undoes the changes of large tables. Small tables are copied back, which also restores their row order.

mod cache;
mod changes;
mod differences;
mod id_blocks;
mod lists;
mod log;
mod mirror;
mod objects;
mod reset;
mod tables;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use serde_json::Value as Json;
use sql_check::external::{Analyzer, ExternalDatabase, SetupError};
use sql_check::{Failure, InvariantResult, InvariantValue, Table};

use crate::file::Cdc;
use crate::step::ids::{CdcId, DatabaseId};
use crate::step::rows::{Row, TableDifference, TableInfo};
pub(crate) use cache::{Loaded, SetupCache, SetupKey, Traces};
use changes::Changes;
pub(crate) use changes::Inserted;
use id_blocks::IdBlocks;
use lists::Lists;
pub(crate) use mirror::Mirror;
use reset::Reset;
pub(crate) use tables::Tables;

type Result<T, E = Failure> = std::result::Result<T, E>;

/// The schema for our log table and functions. No role has this name, so `"$user"` never resolves to it.
const SCHEMA: &str = "_interleave";

/// A scratch database that can be saved and reset. Always drop it on the server, via [`Self::into_external`].
pub(crate) struct Database {
    external: ExternalDatabase,
    /// The database's index in the test file, and its `[[database]]` name if it has one.
    place: (DatabaseId, Option<String>),
    changes: Changes,
    tables: Tables,
    lists: Lists,
    pub id_blocks: IdBlocks,
    /// Restores the saved state. `None` until [`Self::save`] has run.
    reset: Option<Reset>,
    /// Row changes per table OID since the last restore, including rolled-back ones, which the log lacks.
    write_counts: BTreeMap<u32, usize>,
    /// The server's state before the setup, kept from a cache miss until the setup's result is cached.
    before_setup: Option<cache::BeforeSetup>,
}

impl Database {
    pub(crate) async fn create(url: &str) -> Result<Self> {
        Ok(Self {
            external: ExternalDatabase::create(url).await?,
            place: (DatabaseId::FIRST, None),
            changes: Changes::default(),
            tables: Tables::default(),
            lists: Lists::default(),
            id_blocks: IdBlocks::default(),
            reset: None,
            write_counts: BTreeMap::new(),
            before_setup: None,
        })
    }

    /// Sets the index and name under which the test file declares this database.
    pub(crate) fn declared_as(self, index: DatabaseId, name: Option<String>) -> Self {
        Self { place: (index, name), ..self }
    }

    pub(crate) fn external(&mut self) -> &mut ExternalDatabase {
        &mut self.external
    }

    pub(crate) fn into_external(self) -> ExternalDatabase {
        self.external
    }

    /// Runs SQL of the setup, which may be the output of `pg_dump`.
    pub(crate) async fn set_up(&mut self, sql: &str) -> Result<Option<SetupError>> {
        self.external.set_up(sql).await
    }

    /// Saves the state, and installs the triggers and views. Call it once, while no transaction is open.
    pub(crate) async fn save(&mut self) -> Result<Analyzer> {
        // Read the catalog and copy the tables while none of our objects exist, to keep those out.
        self.changes.uninstall(&mut self.external).await?;
        let analyzer = self.external.analyze().await?;
        // Use READ COMMITTED: reading our log serializably could abort the service's transactions.
        self.external
            .own_query("set default_transaction_isolation = 'read committed'; set statement_timeout = 0; set jit = off")
            .await?;
        self.tables = Tables::read(&mut self.external, self.place.0, self.place.1.as_deref()).await?;
        self.id_blocks = IdBlocks::read(&mut self.external).await?;
        self.tables = Tables::new(self.id_blocks.mark_columns(&mut self.external, self.tables.all()).await?);
        let undone = reset::copy_small_tables(&mut self.external, &self.tables).await?;
        log::install(&mut self.external, &self.tables).await?;
        self.lists = Lists::install(&mut self.external).await?;
        self.changes.reinstall(&mut self.external).await?;
        differences::prepare(&mut self.external, &self.tables, &undone).await?;
        self.reset = Some(Reset::prepare(&mut self.external, &self.tables, undone).await?);
        self.write_counts.clear();
        Ok(analyzer)
    }

    /// The user's tables. Empty until the state is saved.
    pub(crate) fn tables(&self) -> Tables {
        self.tables.clone()
    }

    /// Counts a row change for the next reset. Rolled-back ones matter too: dead tuples affect row order.
    pub(crate) fn note_written(&mut self, table_oid: u32) {
        *self.write_counts.entry(table_oid).or_default() += 1;
    }

    /// Marks every table as possibly written, because row change notices may have been missed.
    pub(crate) fn suspect_all(&mut self) {
        for table in self.tables.all() {
            self.write_counts.entry(table.oid).or_insert(1);
        }
    }

    /// Restores the saved state. No transaction may be open. Returns false if that is impossible, because a
    /// table was created, altered or dropped, or a large one was truncated.
    pub(crate) async fn restore(&mut self) -> Result<bool> {
        let reset = self.reset.as_mut().ok_or_else(not_saved)?;
        self.changes.clear(&mut self.external).await?;
        let keeping = self.id_blocks.keeping_sql(&mut self.external).await?;
        let is_restored = reset.restore(&mut self.external, std::mem::take(&mut self.write_counts)).await?;
        if let Some(sql) = keeping {
            self.external.own_query(&sql).await?;
        }
        Ok(is_restored)
    }

    /// Starts to capture the existing and new rows of a `[[cdc]]` table. Call it before [`Self::save`].
    pub(crate) async fn watch_inserts(&mut self, index: CdcId, cdc: &Cdc) -> Result<()> {
        self.changes.install(&mut self.external, index, cdc).await
    }

    /// The rows committed to the `[[cdc]]` outbox tables since the last call, in commit order.
    pub(crate) async fn take_inserted(&mut self) -> Result<Vec<Inserted>> {
        self.changes.take(&mut self.external).await
    }

    /// How the committed rows differ from the saved ones, for each table where they do.
    pub(crate) async fn differences(&mut self) -> Result<Vec<TableDifference>> {
        let reset = self.reset.as_ref().ok_or_else(not_saved)?;
        differences::read(&mut self.external, &self.tables, |oid| reset.is_copied(oid)).await
    }

    /// Reads a table's current rows for the report, up to the display limit.
    pub(crate) async fn rows_of(&mut self, table: &TableInfo) -> Result<Table> {
        let columns = table.columns.iter().map(|column| column.name.clone()).collect();
        Ok(Table { columns, ..self.external.table(&table.name, &table.sql).await? })
    }

    /// Sets the rows of the views `interleave.responses`, `interleave.calls` and `interleave.published`.
    pub(crate) async fn set_lists(
        &mut self,
        responses: &[Json],
        calls: &[Json],
        published: &[Json],
    ) -> Result<()> {
        lists::set(&mut self.external, [responses, calls, published]).await
    }

    /// Runs an invariant's query. If the result is false, also returns the values that it compared.
    pub(crate) async fn invariant(
        &mut self,
        name: &str,
        sql: &str,
    ) -> Result<Result<(InvariantResult, Option<InvariantValue>), SetupError>> {
        self.lists.invariant(&mut self.external, name, sql).await
    }

    /// Advances each sequence by a different amount, so that a run reveals which columns hold its values.
    pub(crate) async fn advance_sequences(&mut self) -> Result<()> {
        let advance = "select count(nextval(seqrelid)) from (
                select seqrelid, row_number() over (order by seqrelid) as place from pg_catalog.pg_sequence
                join pg_catalog.pg_class c on c.oid = seqrelid where seqmax > 30000 and relpersistence <> 't'
            ) sequences, generate_series(1, 100 + 37 * (place % 300))";
        self.external.own_query(advance).await.map(drop)
    }

    /// Runs a query that sees every committed row, and waits only briefly for a lock.
    pub(crate) async fn query(&mut self, sql: &str) -> Result<Result<Vec<Row>, SetupError>> {
        let answer = self.external.query(sql).await?;
        Ok(answer.map(|rows| rows.into_iter().map(Row::from).collect()))
    }
}

fn not_saved() -> Failure {
    Failure::Engine("The state of the scratch database has not been saved.".into())
}

/// Converts query rows to arrays, and fails unless each has exactly `N` columns.
fn cells<const N: usize>(rows: Vec<Vec<String>>) -> Result<Vec<[String; N]>> {
    rows.into_iter().map(|row| row.try_into().map_err(|_| unexpected())).collect()
}

fn number<T: std::str::FromStr>(cell: &str) -> Result<T> {
    cell.parse().map_err(|_| unexpected())
}

fn unexpected() -> Failure {
    Failure::Engine("PostgreSQL gave an unexpected answer to a query of Interleave's own.".into())
}

fn oid_array(oids: impl IntoIterator<Item = u32>) -> String {
    format!("'{{{}}}'::oid[]", oids.into_iter().map(|oid| oid.to_string()).collect::<Vec<_>>().join(","))
}
