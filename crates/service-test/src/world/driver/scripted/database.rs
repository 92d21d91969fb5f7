//! The in-memory SQLite database of a scripted system. `now()` is Unix time; columns are `bigint` or `text`.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use rusqlite::Connection;
use rusqlite::types::ValueRef;
use serde_json::{Value as Json, json};
use sql_check::external::SetupError;
use sql_check::{Failure, InvariantResult, StepError, Table};
use typed_index_collections::ti_vec;

use super::Load;
use super::lock::Lock;
use crate::analysis::access::Schema;
use crate::database::{Loaded, SetupKey, Tables, Traces};
use crate::file::Invariant;
use crate::step::edits::Edit;
use crate::step::hash;
use crate::step::ids::{ChannelId, ColumnId, DatabaseId, InvariantId, ProcessId};
use crate::step::rows::{ColumnInfo, Row, RowChange, TableDifference, TableInfo};
use crate::step::times;
use crate::transport::Probe;
use crate::transport::postgres::{Refusal, Trial};
use crate::world::driver::{Checked, Preparation, Store, Waits};

const BIGINT: u32 = 20;
const TEXT: u32 = 25;
/// Stands for the tester, whose own statements come from no process.
const NO_PROCESS: ProcessId = ProcessId::new(usize::MAX);

pub(super) struct Memory {
    connection: RefCell<Connection>,
    /// The tables, whose first column counts as the primary key. Empty until the state is saved.
    tables: RefCell<Tables>,
    saved: RefCell<Vec<Vec<Row>>>,
    written: RefCell<BTreeSet<u32>>,
    /// The process that holds the leader's advisory lock.
    pub leader: Cell<Option<ProcessId>>,
    pub lock: Lock,
}

#[derive(Default)]
pub(super) struct Outcome {
    pub columns: Vec<String>,
    pub rows: Vec<Row>,
    pub changes: Vec<RowChange>,
    pub has_written: bool,
    pub error: Option<StepError>,
}

fn connect() -> Connection {
    let connection = Connection::open_in_memory().unwrap();
    let lists = "attach ':memory:' as interleave; create table interleave.calls (path); create table interleave.responses (status)";
    connection.execute_batch(lists).unwrap();
    connection.set_prepared_statement_cache_capacity(64);
    connection
}

fn with_clock(sql: &str) -> String {
    sql.replace("now()", &times::since(SystemTime::UNIX_EPOCH).as_secs().to_string())
}

fn text(value: ValueRef<'_>) -> Option<String> {
    value.as_i64().map(|number| number.to_string()).or_else(|_| value.as_str().map(str::to_owned)).ok()
}

impl Memory {
    pub(super) fn new() -> Self {
        let (tables, saved, written, leader, lock) = Default::default();
        Self { connection: RefCell::new(connect()), tables, saved, written, leader, lock }
    }

    fn query(&self, sql: &str) -> rusqlite::Result<Vec<Row>> {
        let connection = self.connection.borrow();
        let mut statement = connection.prepare_cached(&with_clock(sql))?;
        let columns = statement.column_count();
        statement
            .query_map([], |row| (0..columns).map(|column| row.get_ref(column).map(text)).collect())?
            .collect()
    }

    fn column_names(&self, sql: &str) -> Vec<String> {
        let connection = self.connection.borrow();
        let statement = connection.prepare_cached(&with_clock(sql)).unwrap();
        statement.column_names().map(str::to_owned).collect()
    }

    fn batch(&self, sql: &str) {
        self.connection.borrow().execute_batch(&with_clock(sql)).unwrap();
    }

    fn contents(&self) -> Vec<Vec<Row>> {
        self.tables
            .borrow()
            .all()
            .iter()
            .map(|table| self.query(&format!("select * from {}", table.sql)).unwrap())
            .collect()
    }

    fn changes_since(&self, earlier: &[Vec<Row>]) -> Vec<RowChange> {
        let mut changes = Vec::new();
        for ((table, before), after) in self.tables.borrow().all().iter().zip(earlier).zip(self.contents()) {
            for key in before.iter().chain(&after).map(|row| &row.raw[0]).collect::<BTreeSet<_>>() {
                let [old, new] =
                    [before, &after].map(|rows| rows.iter().find(|row| row.raw[0] == *key).cloned());
                if old != new {
                    changes.push(RowChange { table: Rc::clone(table), old, new });
                }
            }
        }
        changes
    }

    pub(super) fn run(&self, sql: &str, process: ProcessId) -> Outcome {
        if sql.contains("pg_try_advisory_lock") {
            self.leader.update(|leader| leader.or(Some(process)));
            return Outcome {
                columns: vec!["pg_try_advisory_lock".into()],
                rows: vec![ti_vec![Some((self.leader.get() == Some(process)).to_string())]],
                ..Outcome::default()
            };
        }
        let is_read = sql.starts_with("select");
        let (before, count) =
            (if is_read { Vec::new() } else { self.contents() }, self.connection.borrow().total_changes());
        match self.query(sql) {
            Ok(rows) => {
                let changes = if is_read { Vec::new() } else { self.changes_since(&before) };
                self.written.borrow_mut().extend(changes.iter().map(|change| change.table.oid));
                Outcome {
                    columns: self.column_names(sql),
                    rows,
                    changes,
                    has_written: self.connection.borrow().total_changes() > count,
                    error: None,
                }
            }
            Err(error) => Outcome {
                error: Some(StepError { code: "42P01".into(), message: error.to_string() }),
                ..Outcome::default()
            },
        }
    }

    fn apply(&self, edit: &Edit) -> Vec<RowChange> {
        let sql = edit.sql().replace("overriding system value ", "");
        let outcome = self.run(&sql.replace("truncate", "delete from").replace(" cascade", ""), NO_PROCESS);
        assert_eq!(outcome.error, None);
        outcome.changes
    }

    fn read_tables(&self) -> Vec<Rc<TableInfo>> {
        let names = self.query("select name from sqlite_schema where type = 'table' order by name").unwrap();
        let table = |(name, oid): (String, u32)| {
            let column = |cells: Row| {
                let type_oid = if cells.raw[1].as_deref() == Some("bigint") { BIGINT } else { TEXT };
                ColumnInfo { name: cells.raw[0].clone().unwrap(), type_oid, ..ColumnInfo::default() }
            };
            let columns = self.query(&format!("select name, type from pragma_table_info('{name}')")).unwrap();
            Rc::new(TableInfo {
                database: DatabaseId::FIRST,
                oid,
                sql: name.clone(),
                name,
                columns: columns.into_iter().map(column).collect(),
                key: vec![ColumnId::FIRST],
            })
        };
        names.into_iter().flatten().flatten().zip(1..).map(table).collect()
    }
}

/// Fakes the entries that the schema query would return from PostgreSQL's catalog for this table.
fn catalog_entries(table: &TableInfo) -> [Json; 2] {
    let column = |column: &ColumnInfo| json!({ "name": column.name, "kind": if column.type_oid == BIGINT { "integer" } else { "text" }, "is_required": false });
    let columns: Vec<_> = table.columns.iter().map(column).collect();
    [
        json!({ "entry": "table", "oid": table.oid, "schema": "public", "name": table.name, "columns": columns }),
        json!({
            "entry": "key", "table": table.oid, "parts": [table.columns[ColumnId::FIRST].name],
            "is_exact": true, "is_deferrable": false, "has_equal_nulls": false,
        }),
    ]
}

pub(super) struct Database {
    pub memory: Rc<Memory>,
    pub load: Rc<Load>,
}

#[async_trait(?Send)]
impl Store for Database {
    async fn renew(&mut self) -> Result<Option<String>, Failure> {
        self.memory.connection.replace(connect());
        self.memory.tables.take();
        Ok(None)
    }

    async fn close(self: Box<Self>) -> Option<String> {
        None
    }

    async fn load_setup(&mut self, _: DatabaseId, _: &SetupKey) -> Result<Loaded, Failure> {
        Ok(Loaded::Miss)
    }

    async fn store_setup(&mut self, _: DatabaseId, _: &SetupKey, _: &Traces) -> Option<String> {
        None
    }

    async fn set_up(&mut self, _: DatabaseId, sql: &str) -> Result<Option<SetupError>, Failure> {
        self.memory.batch(sql);
        Ok(None)
    }

    async fn save(&mut self) -> Result<Schema, Failure> {
        let tables = self.memory.read_tables();
        self.memory.tables.replace(Tables::new(tables.clone()));
        self.memory.saved.replace(self.memory.contents());
        let entries = tables.iter().flat_map(|table| catalog_entries(table));
        Ok(Schema::from_rows(entries.map(|entry| ti_vec![Some(entry.to_string())]).collect(), &tables))
    }

    async fn row_security_doubt(&mut self) -> Result<Option<String>, Failure> {
        Ok(None)
    }

    async fn restore(&mut self) -> Result<bool, Failure> {
        self.load.wait().await;
        for (table, rows) in self.tables().all().iter().zip(self.memory.saved.borrow().iter()) {
            self.memory.query(&format!("delete from {}", table.sql)).unwrap();
            for row in rows.iter() {
                self.memory.apply(&Edit::Insert(Rc::clone(table), row.clone()));
            }
        }
        self.memory.written.take();
        Ok(true)
    }

    async fn advance_sequences(&mut self) -> Result<(), Failure> {
        Ok(())
    }

    fn tables(&self) -> Tables {
        self.memory.tables.borrow().clone()
    }

    fn take_written(&mut self) -> BTreeSet<u32> {
        self.memory.written.take()
    }

    fn take_preparations(&mut self) -> Vec<Preparation> {
        Vec::new()
    }

    fn suspect_all(&mut self) {}

    async fn try_out(&mut self, _: ProcessId, edits: &[Edit], probes: &[Probe]) -> Result<Trial, Failure> {
        self.load.wait().await;
        self.memory.batch("begin");
        for edit in edits.iter() {
            self.memory.apply(edit);
        }
        let outcomes: Vec<_> =
            probes.iter().map(|Probe::Sql(probe)| self.memory.run(&probe.source, NO_PROCESS)).collect();
        self.memory.batch("rollback");
        let counts = hash(
            outcomes.iter().map(|outcome| (outcome.rows.len(), outcome.changes.len())).collect::<Vec<_>>(),
        );
        Ok(Trial {
            counts,
            rows: hash((counts, outcomes.iter().map(|outcome| &outcome.rows).collect::<Vec<_>>())),
        })
    }

    async fn edit(&mut self, edits: &[Edit]) -> Result<Result<Vec<RowChange>, Refusal>, Failure> {
        self.load.wait().await;
        Ok(Ok(edits.iter().flat_map(|edit| self.memory.apply(edit)).collect()))
    }

    async fn accepts(&mut self, _: &Edit) -> Result<bool, Failure> {
        Ok(true)
    }

    async fn timed_rows(&mut self, table: &TableInfo, _: Duration, _: usize) -> Result<Vec<Row>, Failure> {
        Ok(self.memory.query(&format!("select * from {}", table.sql)).unwrap())
    }

    async fn waits(&mut self, _: Vec<(ChannelId, i32)>) -> Result<Waits, Failure> {
        Ok(self.memory.lock.waits())
    }

    async fn end_backends(&mut self, _: &[i32]) -> Result<(), Failure> {
        Ok(())
    }

    async fn cancel(&mut self, _: i32) -> Result<(), Failure> {
        Ok(())
    }

    async fn query(&mut self, _: DatabaseId, sql: &str) -> Result<Result<Vec<Row>, SetupError>, Failure> {
        let sql = sql.replace("pg_catalog.pg_stat_user_tables", "sqlite_schema");
        Ok(Ok(self.memory.query(&sql).unwrap()))
    }

    async fn set_lists(&mut self, responses: &[Json], calls: &[Json], _: &[Json]) -> Result<(), Failure> {
        self.memory.batch("delete from interleave.calls; delete from interleave.responses");
        for call in calls {
            self.memory.batch(&format!(
                "insert into interleave.calls values ('{}')",
                call["path"].as_str().unwrap()
            ));
        }
        for response in responses {
            self.memory.batch(&format!("insert into interleave.responses values ({})", response["status"]));
        }
        Ok(())
    }

    async fn invariant(
        &mut self,
        _: InvariantId,
        invariant: &Invariant,
    ) -> Result<Result<Checked, SetupError>, Failure> {
        let (name, sql) = (&invariant.name, &invariant.sql.text);
        self.load.wait().await;
        let holds = self.memory.query(sql).unwrap() == [ti_vec![Some("1".to_owned())]];
        Ok(Ok((InvariantResult { name: name.into(), returned: holds.to_string() }, None)))
    }

    async fn differences(&mut self) -> Result<Vec<TableDifference>, Failure> {
        let changes = self.memory.changes_since(&self.memory.saved.borrow());
        let difference = |changes: &[RowChange]| TableDifference {
            table: Rc::clone(&changes[0].table),
            removed: changes.iter().filter_map(|change| change.old.clone()).collect(),
            added: changes.iter().filter_map(|change| change.new.clone()).collect(),
            is_truncated: false,
        };
        Ok(changes.chunk_by(|one, other| one.table.oid == other.table.oid).map(difference).collect())
    }

    async fn rows_of(&mut self, table: &TableInfo) -> Result<Table, Failure> {
        let columns = table.columns.iter().map(|column| column.name.clone()).collect();
        let rows = self.memory.query(&format!("select * from {}", table.sql)).unwrap();
        Ok(Table {
            name: table.name.clone(),
            columns,
            rows: rows.into_iter().map(Vec::from).collect(),
            truncated: false,
        })
    }
}
