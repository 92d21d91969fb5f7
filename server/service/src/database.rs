//! The scratch database of a test: its setup, the rows that statements write, and the reset between runs.
//!
//! A trigger on every table reports each changed row twice: in a notice to the proxy, at once, and in a log that commits
//! or rolls back with the change. The log gives the differences from the saved state, and undoes the changes of large
//! tables. Small tables are copied back instead, which also restores the order of their rows.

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

use script::external::{Analyzer, ExternalDatabase, SetupError};
use script::{Failure, InvariantResult, InvariantValue, Table};
use serde_json::Value as Json;

use crate::file::Cdc;
use crate::step::rows::{Row, TableDifference, TableInfo};
pub use cache::{Loaded, SetupCache, SetupKey, Traces};
use changes::Changes;
pub use changes::Inserted;
use id_blocks::IdBlocks;
use lists::Lists;
pub use mirror::Mirror;
use reset::Reset;
pub use tables::Tables;

type Result<T, E = Failure> = std::result::Result<T, E>;

/// The schema of our objects. No login has its name, so `"$user"` in a search path never finds it.
const SCHEMA: &str = "_interleave";

/// Ends with [`Self::into_external`], whose database must be removed in every case.
pub struct Database {
    external: ExternalDatabase,
    /// Its index among the databases of the test, and its name in the file.
    place: (usize, Option<String>),
    changes: Changes,
    tables: Tables,
    lists: Lists,
    pub id_blocks: IdBlocks,
    /// Present once the state is saved.
    reset: Option<Reset>,
    /// For each table, the changes that the proxy saw since the last restore. The log lacks those that were rolled back.
    noted: BTreeMap<u32, usize>,
    /// Present from a cache's miss until the state is stored.
    before_setup: Option<cache::BeforeSetup>,
}

impl Database {
    pub async fn create(url: &str) -> Result<Self> {
        Ok(Self {
            external: ExternalDatabase::create(url).await?,
            place: (0, None),
            changes: Changes::default(),
            tables: Tables::default(),
            lists: Lists::default(),
            id_blocks: IdBlocks::default(),
            reset: None,
            noted: BTreeMap::new(),
            before_setup: None,
        })
    }

    /// Makes it the database that the file declares with this index and name.
    pub fn declared_as(self, index: usize, name: Option<String>) -> Self {
        Self { place: (index, name), ..self }
    }

    pub fn external(&mut self) -> &mut ExternalDatabase {
        &mut self.external
    }

    pub fn into_external(self) -> ExternalDatabase {
        self.external
    }

    /// Runs SQL of the setup, which may be the output of `pg_dump`.
    pub async fn set_up(&mut self, sql: &str) -> Result<Option<SetupError>> {
        self.external.set_up(sql).await
    }

    /// Saves the state, and installs the triggers and views. Call it once, while no transaction is open.
    pub async fn save(&mut self) -> Result<Analyzer> {
        // The catalog and the copies come first, so that they know nothing of our objects.
        self.changes.uninstall(&mut self.external).await?;
        let analyzer = self.external.analyze().await?;
        // A serializable reader of the log could make the service's transactions fail.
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
        self.noted.clear();
        Ok(analyzer)
    }

    /// Empty until the state is saved.
    pub fn tables(&self) -> Tables {
        self.tables.clone()
    }

    /// Call it for each change that the proxy sees, committed or not: dead rows decide where new ones are stored.
    pub fn note_written(&mut self, table_oid: u32) {
        *self.noted.entry(table_oid).or_default() += 1;
    }

    /// Says that notices may have been missed.
    pub fn suspect_all(&mut self) {
        for table in self.tables.all() {
            self.noted.entry(table.oid).or_insert(1);
        }
    }

    /// Puts the saved state back, while no transaction is open. Tells whether that was possible: it is not after a table
    /// was created, altered or dropped, or a large one was truncated.
    pub async fn restore(&mut self) -> Result<bool> {
        let reset = self.reset.as_mut().ok_or_else(not_saved)?;
        self.changes.clear(&mut self.external).await?;
        let keeping = self.id_blocks.keeping_sql(&mut self.external).await?;
        let is_restored = reset.restore(&mut self.external, std::mem::take(&mut self.noted)).await?;
        if let Some(sql) = keeping {
            self.external.own_query(&sql).await?;
        }
        Ok(is_restored)
    }

    /// Collects the rows that a table has and gets, for the `[[cdc]]` with this index. Call it before [`Self::save`].
    pub async fn watch_inserts(&mut self, index: usize, cdc: &Cdc) -> Result<()> {
        self.changes.install(&mut self.external, index, cdc).await
    }

    /// The rows that were committed to those tables since the last call, in the order of their commits.
    pub async fn take_inserted(&mut self) -> Result<Vec<Inserted>> {
        self.changes.take(&mut self.external).await
    }

    /// How the committed rows differ from the saved ones, for each table where they do.
    pub async fn differences(&mut self) -> Result<Vec<TableDifference>> {
        let reset = self.reset.as_ref().ok_or_else(not_saved)?;
        differences::read(&mut self.external, &self.tables, |oid| reset.is_copied(oid)).await
    }

    /// The rows that a report shows.
    pub async fn rows_of(&mut self, table: &TableInfo) -> Result<Table> {
        let columns = table.columns.iter().map(|column| column.name.clone()).collect();
        Ok(Table { columns, ..self.external.table(&table.name, &table.sql).await? })
    }

    /// Gives their rows to the views `interleave.responses`, `interleave.calls` and `interleave.published`.
    pub async fn set_lists(&mut self, responses: &[Json], calls: &[Json], published: &[Json]) -> Result<()> {
        lists::set(&mut self.external, [responses, calls, published]).await
    }

    /// Runs an invariant. If it is false, the values that it compared come with it.
    pub async fn invariant(
        &mut self,
        name: &str,
        sql: &str,
    ) -> Result<Result<(InvariantResult, Option<InvariantValue>), SetupError>> {
        self.lists.invariant(&mut self.external, name, sql).await
    }

    /// Moves each sequence ahead by a distance of its own, which shows the columns that it fills and that refer to them.
    pub async fn advance_sequences(&mut self) -> Result<()> {
        let advance = "select count(nextval(seqrelid)) from (
                select seqrelid, row_number() over (order by seqrelid) as place from pg_catalog.pg_sequence
                join pg_catalog.pg_class c on c.oid = seqrelid where seqmax > 30000 and relpersistence <> 't'
            ) sequences, generate_series(1, 100 + 37 * (place % 300))";
        self.external.own_query(advance).await.map(drop)
    }

    /// Runs a query that sees every committed row, and waits only briefly for a lock.
    pub async fn query(&mut self, sql: &str) -> Result<Result<Vec<Row>, SetupError>> {
        self.external.query(sql).await
    }
}

fn not_saved() -> Failure {
    Failure::Engine("The state of the scratch database has not been saved.".into())
}

/// The rows of one of our queries, which has `N` columns.
fn cells<const N: usize>(rows: Vec<Vec<String>>) -> Result<Vec<[String; N]>> {
    rows.into_iter().map(|row| row.try_into().map_err(|_| unexpected())).collect()
}

fn number<T: std::str::FromStr>(cell: &str) -> Result<T> {
    cell.parse().map_err(|_| unexpected())
}

fn unexpected() -> Failure {
    Failure::Engine("PostgreSQL gave an unexpected answer to a query of Interleave's own.".into())
}

/// An array literal.
fn oid_array(oids: impl IntoIterator<Item = u32>) -> String {
    format!("'{{{}}}'::oid[]", Vec::from_iter(oids.into_iter().map(|oid| oid.to_string())).join(","))
}
