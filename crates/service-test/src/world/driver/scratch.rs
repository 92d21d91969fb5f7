//! Implements [`Store`] with real PostgreSQL scratch databases.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use postgres_protocol::escape::{escape_identifier, escape_literal};
use serde_json::Value as Json;
use sql_check::external::SetupError;
use sql_check::{Failure, Table};
use typed_index_collections::TiVec;

use super::routes::Routes;
use super::{Checked, Preparation, Store, Waits};
use crate::Options;
use crate::analysis::access::Schema;
use crate::database::{Database, Inserted, Loaded, Mirror, SetupCache, SetupKey, Tables, Traces};
use crate::file::{Invariant, Parts};
use crate::step::edits::Edit;
use crate::step::hash;
use crate::step::ids::{ChannelId, DatabaseId, InvariantId, ProcessId};
use crate::step::rows::{ColumnInfo, ColumnKind, Row, RowChange, TableDifference, TableInfo};
use crate::transport::Probe;
use crate::transport::postgres::{Refusal, Trial, TrialConnection};
use crate::transport::redis::Role;

pub(super) struct Scratch {
    pub routes: Rc<Routes>,
    file: Arc<Parts>,
    postgres: String,
    /// The scratch databases, in the order of the test file. Never empty.
    databases: TiVec<DatabaseId, Database>,
    mirror: Mirror,
    /// The tables of all scratch databases. `save` checks that their OIDs are distinct.
    tables: Tables,
    cache: SetupCache,
    /// Connections for dry runs of polls, by database and process. The one without a process commits edits.
    connections: BTreeMap<(DatabaseId, Option<ProcessId>), TrialConnection>,
}

impl Scratch {
    pub(super) async fn create(file: &Arc<Parts>, options: &Options) -> Result<Self, Failure> {
        let mut scratch = Self {
            routes: Rc::new(Routes::new(file.database_names())),
            file: Arc::clone(file),
            postgres: options.postgres.clone(),
            databases: TiVec::new(),
            mirror: Mirror::default(),
            tables: Tables::default(),
            cache: options.setups.clone().unwrap_or_default().0,
            connections: BTreeMap::new(),
        };
        while scratch.databases.len() < scratch.routes.proxies.len() {
            match scratch.create_database(scratch.databases.next_key()).await {
                Ok(database) => scratch.databases.push(database),
                Err(failure) => {
                    let warning = Box::new(scratch).close().await;
                    return Err(
                        warning.map_or(failure.clone(), |it| Failure::Engine(format!("{failure} {it}")))
                    );
                }
            }
        }
        Ok(scratch)
    }

    async fn create_database(&self, index: DatabaseId) -> Result<Database, Failure> {
        let name = self.file.databases.get(index).map(|declared| declared.name.clone());
        let mut database = Database::create(&self.postgres).await?.declared_as(index, name);
        self.routes.lead_to(index, database.external());
        self.routes.proxies[index].forget_tables();
        Ok(database)
    }

    pub(super) fn server(&mut self) -> String {
        self.databases[DatabaseId::FIRST].external().version().to_owned()
    }

    async fn connection(
        &mut self,
        database: DatabaseId,
        process: Option<ProcessId>,
        login: &[(String, String)],
    ) -> Result<&mut TrialConnection, Failure> {
        let (connector, proxy) =
            (self.routes.connector(database, Role::Service), &self.routes.proxies[database]);
        let connection = match self.connections.remove(&(database, process)) {
            Some(connection) => connection,
            None => TrialConnection::open(&connector, login, Rc::clone(proxy)).await?,
        };
        Ok(self.connections.entry((database, process)).or_insert(connection))
    }
}

/// Drops the databases, and returns a warning about those that remain.
async fn remove(databases: Vec<Database>) -> Option<String> {
    let mut warnings = Vec::new();
    for database in databases {
        warnings.extend(database.into_external().remove_or_warn().await);
    }
    (!warnings.is_empty()).then(|| warnings.join(" "))
}

/// A row edit's SQL for a dry run. An UPDATE is wrapped to ignore its errors, so that the dry run continues.
fn without_errors(edit: &Edit) -> String {
    match edit {
        Edit::Replace(_) | Edit::Overwrite(_) | Edit::Free(..) => {
            let block = format!("begin {}; exception when others then null; end", edit.sql());
            format!("do {}", escape_literal(&block))
        }
        Edit::Insert(..) | Edit::Delete(..) | Edit::Sql(..) => edit.sql(),
    }
}

#[async_trait(?Send)]
impl Store for Scratch {
    async fn renew(&mut self) -> Result<Option<String>, Failure> {
        self.connections.clear();
        self.tables = Tables::default();
        let mut warning = None;
        for index in self.databases.next_key().earlier() {
            let fresh = self.create_database(index).await?;
            let old = std::mem::replace(&mut self.databases[index], fresh);
            warning = remove(vec![old]).await.or(warning);
        }
        Ok(warning)
    }

    async fn close(mut self: Box<Self>) -> Option<String> {
        self.connections.clear();
        self.databases.extend(self.mirror.database.take());
        remove(self.databases.into()).await
    }

    async fn load_setup(&mut self, database: DatabaseId, key: &SetupKey) -> Result<Loaded, Failure> {
        self.routes.used_by_setup.take();
        self.cache.load(key, &mut self.databases[database]).await
    }

    async fn store_setup(&mut self, database: DatabaseId, key: &SetupKey, traces: &Traces) -> Option<String> {
        let used = self.routes.used_by_setup.take();
        // Cache a command only if it used just this database. A dump would miss any other effect.
        if traces.command_began.is_some() && used != [database] {
            return None;
        }
        self.cache.store(key, &mut self.databases[database], traces).await
    }

    async fn set_up(&mut self, database: DatabaseId, sql: &str) -> Result<Option<SetupError>, Failure> {
        self.databases[database].set_up(sql).await
    }

    async fn watch_inserts(&mut self) -> Result<(), Failure> {
        for (index, cdc) in self.file.cdc.iter_enumerated() {
            self.databases[cdc.database].watch_inserts(index, cdc).await?;
        }
        Ok(())
    }

    async fn take_inserted(&mut self) -> Result<Vec<Inserted>, Failure> {
        let mut inserted = Vec::new();
        for database in &mut self.databases {
            inserted.extend(database.take_inserted().await?);
        }
        Ok(inserted)
    }

    async fn save(&mut self) -> Result<Schema, Failure> {
        let (mut catalogs, mut tables) = (Vec::new(), Vec::new());
        for (database, proxy) in self.databases.iter_mut().zip(&self.routes.proxies) {
            let analyzer = database.save().await?;
            proxy.set_schema(analyzer, database.tables());
            tables.extend_from_slice(database.tables().all());
            let rows = database.query(Schema::QUERY).await?;
            catalogs.push(rows.map_err(|error| {
                Failure::Engine(format!("The schema cannot be read: {}.", error.message))
            })?);
        }
        if tables.iter().map(|table| table.oid).collect::<BTreeSet<_>>().len() < tables.len() {
            return Err(Failure::Engine(
                "Two scratch databases have a table with the same oid; try again.".into(),
            ));
        }
        self.tables = Tables::new(tables);
        self.keep_id_blocks(true);
        self.mirror.prepare(&self.postgres, &self.file, &mut self.databases).await?;
        Ok(Schema::of_databases(catalogs.into(), self.file.database_names(), self.tables.all()))
    }

    async fn row_security_doubt(&mut self) -> Result<Option<String>, Failure> {
        for database in &mut self.databases {
            if let Some(cause) = database.external().row_security_doubt().await? {
                return Ok(Some(cause));
            }
        }
        Ok(None)
    }

    async fn restore(&mut self) -> Result<bool, Failure> {
        for (database, proxy) in self.databases.iter_mut().zip(&self.routes.proxies) {
            database.id_blocks.drawn.extend(proxy.drawn_sequences());
            if !database.restore().await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn keep_id_blocks(&mut self, are_kept: bool) {
        for (database, proxy) in self.databases.iter_mut().zip(&self.routes.proxies) {
            database.id_blocks.are_kept = are_kept;
            proxy.pass_draws_from(database.id_blocks.kept());
        }
    }

    async fn advance_sequences(&mut self) -> Result<(), Failure> {
        for database in &mut self.databases {
            database.advance_sequences().await?;
        }
        Ok(())
    }

    fn tables(&self) -> Tables {
        self.tables.clone()
    }

    fn take_written(&mut self) -> BTreeSet<u32> {
        let mut tables = BTreeSet::new();
        for (database, proxy) in self.databases.iter_mut().zip(&self.routes.proxies) {
            for (table, rows) in proxy.written.take() {
                for _ in 0..rows {
                    database.note_written(table);
                }
                tables.insert(table);
            }
        }
        tables
    }

    fn take_preparations(&mut self) -> Vec<Preparation> {
        let mut all = Vec::new();
        for (database, proxy) in self.routes.proxies.iter_enumerated() {
            for (connection, source) in proxy.preparations.take() {
                all.push(Preparation { database, connection, source });
            }
        }
        all
    }

    fn suspect_all(&mut self) {
        for database in &mut self.databases {
            database.suspect_all();
        }
    }

    async fn try_out(
        &mut self,
        process: ProcessId,
        edits: &[Edit],
        probes: &[Probe],
    ) -> Result<Trial, Failure> {
        let mut found: Option<Trial> = None;
        for database in self.databases.next_key().earlier() {
            let own = probes.iter().map(|Probe::Sql(probe)| Rc::clone(probe));
            let own: Vec<_> = own.filter(|probe| probe.database == database).collect();
            let Some(first) = own.first() else { continue };
            let prelude: Vec<_> =
                edits.iter().filter(|edit| edit.database() == database).map(without_errors).collect();
            let trial =
                self.connection(database, Some(process), &first.login).await?.try_out(&prelude, &own).await?;
            found = Some(found.map_or(trial, |earlier| Trial {
                counts: hash((earlier.counts, trial.counts)),
                rows: hash((earlier.rows, trial.rows)),
            }));
        }
        Ok(found.unwrap_or_default())
    }

    async fn edit(&mut self, edits: &[Edit]) -> Result<Result<Vec<RowChange>, Refusal>, Failure> {
        let mut changes = Vec::new();
        for database in edits.iter().map(Edit::database).collect::<BTreeSet<_>>() {
            let own: Vec<_> = edits.iter().filter(|edit| edit.database() == database).collect();
            let statements: Vec<_> = own.iter().map(|edit| edit.sql()).collect();
            let changes_max = if own.iter().all(|edit| edit.is_optional()) { own.len() } else { usize::MAX };
            match self.connection(database, None, &[]).await?.commit(&statements, changes_max).await? {
                Ok(changed) => changes.extend(changed),
                Err(refusal) => return Ok(Err(refusal)),
            }
        }
        Ok(Ok(changes))
    }

    async fn accepts(&mut self, edit: &Edit) -> Result<bool, Failure> {
        let result = self.connection(edit.database(), None, &[]).await?.commit(&[edit.sql()], 0).await?;
        Ok(result.err().is_none_or(|refusal| refusal.is_lock_timeout))
    }

    async fn timed_rows(
        &mut self,
        table: &TableInfo,
        reach: Duration,
        limit: usize,
    ) -> Result<Vec<Row>, Failure> {
        let name = |column: &ColumnInfo| escape_identifier(&column.name);
        let span = format!("interval '{} seconds'", reach.as_secs());
        let timestamps = table.columns.iter().filter(|column| column.kind() == ColumnKind::Timestamp);
        let is_near: Vec<_> = timestamps
            .map(|column| format!("{} between now() - {span} and now() + {span}", name(column)))
            .collect();
        if is_near.is_empty() {
            return Ok(Vec::new());
        }
        let printed = |column| format!("case when {0} is not null then format('%s', {0}) end", name(column));
        let cells = table.columns.iter().map(printed).collect::<Vec<_>>().join(", ");
        let sql =
            format!("select {cells} from {} where {} limit {}", table.sql, is_near.join(" or "), limit + 1);
        let rows = self.databases[table.database].query(&sql).await?;
        Ok(rows.ok().filter(|rows| rows.len() <= limit).unwrap_or_default())
    }

    /// Reads the server-wide lock waits. Queries every database, because that also checks its size limit.
    async fn waits(&mut self, backends: Vec<(ChannelId, i32)>) -> Result<Waits, Failure> {
        for database in self.databases.iter_mut().skip(1) {
            database.external().waits([]).await?;
        }
        let backends = backends.into_iter().map(|(channel, pid)| (channel.get(), pid));
        let waits = self.databases[DatabaseId::FIRST].external().waits(backends).await?;
        let ids = |numbers: Vec<usize>| numbers.into_iter().map(ChannelId::new).collect();
        Ok(waits.into_iter().map(|(waiter, holders)| (ChannelId::new(waiter), ids(holders))).collect())
    }

    async fn end_backends(&mut self, backends: &[i32]) -> Result<(), Failure> {
        for database in &mut self.databases {
            database.external().end_backends(backends).await?;
        }
        Ok(())
    }

    async fn cancel(&mut self, backend: i32) -> Result<(), Failure> {
        for database in &mut self.databases {
            database.external().cancel(backend).await?;
        }
        Ok(())
    }

    async fn query(
        &mut self,
        database: DatabaseId,
        sql: &str,
    ) -> Result<Result<Vec<Row>, SetupError>, Failure> {
        self.databases[database].query(sql).await
    }

    async fn set_lists(
        &mut self,
        responses: &[Json],
        calls: &[Json],
        published: &[Json],
    ) -> Result<(), Failure> {
        let invariants = self.file.invariants.iter_enumerated();
        let used =
            invariants.filter(|(index, _)| !self.mirror.has(*index)).map(|(_, invariant)| invariant.database);
        for database in used.collect::<BTreeSet<_>>() {
            self.databases[database].set_lists(responses, calls, published).await?;
        }
        match &mut self.mirror.database {
            Some(mirror) => mirror.set_lists(responses, calls, published).await,
            None => Ok(()),
        }
    }

    async fn invariant(
        &mut self,
        index: InvariantId,
        invariant: &Invariant,
    ) -> Result<Result<Checked, SetupError>, Failure> {
        let database = if self.mirror.has(index) {
            self.mirror.fill(index, invariant.sql.line, &mut self.databases).await?
        } else {
            &mut self.databases[invariant.database]
        };
        database.invariant(&invariant.name, &invariant.sql.text).await
    }

    async fn differences(&mut self) -> Result<Vec<TableDifference>, Failure> {
        let mut differences = Vec::new();
        for database in &mut self.databases {
            differences.extend(database.differences().await?);
        }
        Ok(differences)
    }

    async fn rows_of(&mut self, table: &TableInfo) -> Result<Table, Failure> {
        self.databases[table.database].rows_of(table).await
    }
}
