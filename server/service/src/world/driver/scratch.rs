//! The real database, with the connections on which polls are tried.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use postgres_protocol::escape::{escape_identifier, escape_literal};
use script::external::SetupError;
use script::{Failure, Table};
use serde_json::Value as Json;

use super::slot::Connectors;
use super::{Checked, Store, Waits};
use crate::Options;
use crate::analysis::access::Schema;
use crate::database::{Database, Loaded, SetupCache, SetupKey, Tables, Traces};
use crate::step::edits::Edit;
use crate::step::rows::{ColumnInfo, ColumnKind, Row, RowChange, TableDifference, TableInfo};
use crate::transport::postgres::{Proxy, Refusal, Trial, TrialConnection};
use crate::transport::{ChannelId, Probe};

pub struct Scratch {
    pub connectors: Rc<RefCell<Connectors>>,
    pub proxy: Rc<Proxy>,
    postgres: String,
    database: Database,
    cache: SetupCache,
    /// By the process whose polls it tries. The one without a process commits edits.
    connections: BTreeMap<Option<usize>, TrialConnection>,
}

impl Scratch {
    pub async fn create(options: &Options) -> Result<Self, Failure> {
        let mut database = Database::create(&options.postgres).await?;
        Ok(Self {
            connectors: Rc::new(RefCell::new(Connectors::of(database.external()))),
            proxy: Rc::new(Proxy::new()),
            postgres: options.postgres.clone(),
            database,
            cache: options.setups.clone().unwrap_or_default().0,
            connections: BTreeMap::new(),
        })
    }

    pub fn server(&mut self) -> String {
        self.database.external().version().to_owned()
    }

    async fn connection(
        &mut self,
        process: Option<usize>,
        login: &[(String, String)],
    ) -> Result<&mut TrialConnection, Failure> {
        let connector = self.connectors.borrow().service.clone();
        let connection = match self.connections.remove(&process) {
            Some(connection) => connection,
            None => TrialConnection::open(&connector, login, Rc::clone(&self.proxy)).await?,
        };
        Ok(self.connections.entry(process).or_insert(connection))
    }
}

/// A row that is locked, or whose constraints refuse an older time, stays as it is, and the trial goes on.
fn without_errors(edit: &Edit) -> String {
    match edit {
        Edit::Replace(_) | Edit::Overwrite(_) | Edit::Free(..) => {
            let block = format!("begin {}; exception when others then null; end", edit.sql());
            format!("do {}", escape_literal(&block))
        }
        Edit::Insert(..) | Edit::Sql(_) => edit.sql(),
    }
}

#[async_trait(?Send)]
impl Store for Scratch {
    async fn renew(&mut self) -> Result<Option<String>, Failure> {
        self.connections.clear();
        let mut fresh = Database::create(&self.postgres).await?;
        self.connectors.replace(Connectors::of(fresh.external()));
        self.proxy.forget_tables();
        Ok(std::mem::replace(&mut self.database, fresh).into_external().remove_or_warn().await)
    }

    async fn close(mut self: Box<Self>) -> Option<String> {
        self.connections.clear();
        self.database.into_external().remove_or_warn().await
    }

    async fn load_setup(&mut self, key: &SetupKey) -> Result<Loaded, Failure> {
        self.cache.load(key, &mut self.database).await
    }

    async fn store_setup(&mut self, key: &SetupKey, traces: &Traces) -> Option<String> {
        self.cache.store(key, &mut self.database, traces).await
    }

    async fn set_up(&mut self, sql: &str) -> Result<Option<SetupError>, Failure> {
        self.database.set_up(sql).await
    }

    async fn save(&mut self) -> Result<Schema, Failure> {
        let analyzer = self.database.save().await?;
        self.proxy.set_schema(analyzer, self.database.tables());
        let rows = self.database.query(Schema::QUERY).await?;
        let rows =
            rows.map_err(|error| Failure::Engine(format!("The schema cannot be read: {}.", error.message)))?;
        Ok(Schema::from_rows(rows, self.database.tables().all()))
    }

    async fn row_security_doubt(&mut self) -> Result<Option<String>, Failure> {
        self.database.external().row_security_doubt().await
    }

    async fn restore(&mut self) -> Result<bool, Failure> {
        self.database.restore().await
    }

    async fn advance_sequences(&mut self) -> Result<(), Failure> {
        self.database.advance_sequences().await
    }

    fn tables(&self) -> Tables {
        self.database.tables()
    }

    fn take_written(&mut self) -> BTreeSet<u32> {
        let written = self.proxy.written.take();
        for (table, rows) in &written {
            (0..*rows).for_each(|_| self.database.note_written(*table));
        }
        written.into_keys().collect()
    }

    fn take_preparations(&mut self) -> Vec<(ChannelId, Rc<str>)> {
        self.proxy.preparations.take()
    }

    fn suspect_all(&mut self) {
        self.database.suspect_all();
    }

    async fn try_out(&mut self, process: usize, edits: &[Edit], probes: &[Probe]) -> Result<Trial, Failure> {
        let probes = Vec::from_iter(probes.iter().map(|Probe::Sql(probe)| Rc::clone(probe)));
        let Some(first) = probes.first() else { return Ok(Trial::default()) };
        let prelude = Vec::from_iter(edits.iter().map(without_errors));
        self.connection(Some(process), &first.login).await?.try_out(&prelude, &probes).await
    }

    async fn edit(&mut self, edits: &[Edit]) -> Result<Result<Vec<RowChange>, Refusal>, Failure> {
        let statements = Vec::from_iter(edits.iter().map(Edit::sql));
        let is_optional = edits.iter().all(Edit::is_optional);
        let changes_max = if is_optional { edits.len() } else { usize::MAX };
        self.connection(None, &[]).await?.commit(&statements, changes_max).await
    }

    async fn accepts(&mut self, edit: &Edit) -> Result<bool, Failure> {
        let result = self.connection(None, &[]).await?.commit(&[edit.sql()], 0).await?;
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
        let is_near = Vec::from_iter(
            timestamps.map(|column| format!("{} between now() - {span} and now() + {span}", name(column))),
        );
        if is_near.is_empty() {
            return Ok(Vec::new());
        }
        let printed = |column| format!("case when {0} is not null then format('%s', {0}) end", name(column));
        let cells = Vec::from_iter(table.columns.iter().map(printed)).join(", ");
        let sql =
            format!("select {cells} from {} where {} limit {}", table.sql, is_near.join(" or "), limit + 1);
        Ok(self.database.query(&sql).await?.ok().filter(|rows| rows.len() <= limit).unwrap_or_default())
    }

    async fn waits(&mut self, backends: Vec<(ChannelId, i32)>) -> Result<Waits, Failure> {
        self.database.external().waits(backends).await
    }

    async fn end_backends(&mut self, backends: &[i32]) -> Result<(), Failure> {
        self.database.external().end_backends(backends).await
    }

    async fn cancel(&mut self, backend: i32) -> Result<(), Failure> {
        self.database.external().cancel(backend).await
    }

    async fn query(&mut self, sql: &str) -> Result<Result<Vec<Row>, SetupError>, Failure> {
        self.database.query(sql).await
    }

    async fn set_lists(
        &mut self,
        responses: &[Json],
        calls: &[Json],
        published: &[Json],
    ) -> Result<(), Failure> {
        self.database.set_lists(responses, calls, published).await
    }

    async fn invariant(&mut self, name: &str, sql: &str) -> Result<Result<Checked, SetupError>, Failure> {
        self.database.invariant(name, sql).await
    }

    async fn differences(&mut self) -> Result<Vec<TableDifference>, Failure> {
        self.database.differences().await
    }

    async fn rows_of(&mut self, table: &TableInfo) -> Result<Table, Failure> {
        self.database.rows_of(table).await
    }
}
