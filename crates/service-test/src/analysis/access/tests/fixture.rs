//! Reads the test schema from PostgreSQL once, and builds synthetic runs on it.

use std::rc::Rc;
use std::sync::LazyLock;

use sql_check::StepError;
use sql_check::external::Role;
use sqlx::{AssertSqlSafe, Connection, PgConnection, postgres::PgConnectOptions};
use typed_index_collections::{TiSlice, TiVec, ti_vec};

use crate::analysis::access::{Analysis, Schema};
use crate::step::ids::{ColumnId, DatabaseId, LineNumber, ProcessId, StepId, TransactionId};
use crate::step::rows::{ColumnInfo, Row, RowChange, TableInfo};
use crate::step::{Statement, Step, StepBody, TransactionEnd};

const TABLES: &str = "
    select c.oid::int8, relname::text,
        array(select attname::text from pg_attribute where attrelid = c.oid and attnum > 0 order by attnum),
        coalesce((select conkey from pg_constraint where conrelid = c.oid and contype = 'p'), '{}')
    from pg_class c where relnamespace = 'public'::regnamespace and relkind in ('r', 'p')";

static CATALOG: LazyLock<(Vec<Row>, Vec<TableInfo>)> = LazyLock::new(|| {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(read_catalog())
});

async fn read_catalog() -> (Vec<Row>, Vec<TableInfo>) {
    let url = test_support::POSTGRES.url();
    let options: PgConnectOptions = url.parse().unwrap();
    let mut admin = PgConnection::connect_with(&options).await.unwrap();
    let name = format!("access_{}", uuid::Uuid::new_v4().simple());
    sqlx::raw_sql(AssertSqlSafe(format!("create database {name}"))).execute(&mut admin).await.unwrap();
    let mut connection = PgConnection::connect_with(&options.database(&name)).await.unwrap();
    sqlx::raw_sql(include_str!("schema.sql")).execute(&mut connection).await.unwrap();
    let entries: Vec<String> = sqlx::query_scalar(Schema::QUERY).fetch_all(&mut connection).await.unwrap();
    let tables: Vec<(i64, String, Vec<String>, Vec<i16>)> =
        sqlx::query_as(TABLES).fetch_all(&mut connection).await.unwrap();
    connection.close().await.unwrap();
    sqlx::raw_sql(AssertSqlSafe(format!("drop database {name} with (force)")))
        .execute(&mut admin)
        .await
        .unwrap();
    let tables = tables.into_iter().map(|(oid, name, columns, key)| TableInfo {
        database: DatabaseId::FIRST,
        oid: oid as u32,
        sql: name.clone(),
        name,
        columns: columns.into_iter().map(|name| ColumnInfo { name, ..ColumnInfo::default() }).collect(),
        key: key.into_iter().map(|number| ColumnId::new(number as usize - 1)).collect(),
    });
    (entries.into_iter().map(|entry| ti_vec![Some(entry)]).collect(), tables.collect())
}

pub(crate) fn analysis(invariants: &[&str]) -> Analysis {
    let tables: Vec<_> = CATALOG.1.iter().cloned().map(Rc::new).collect();
    Analysis::new(
        Schema::from_rows(CATALOG.0.clone(), &tables),
        &invariants.iter().map(|sql| (DatabaseId::FIRST, *sql)).collect::<Vec<_>>(),
    )
}

pub(super) fn table(name: &str) -> Rc<TableInfo> {
    Rc::new(CATALOG.1.iter().find(|table| table.name == name).unwrap().clone())
}

/// Parses a row whose cells are separated by `|`. An empty cell is NULL.
fn row(text: &str) -> Row {
    text.split('|').map(|cell| (!cell.is_empty()).then(|| cell.to_owned())).collect()
}

/// Builds a change in the table `name`. An empty `old` makes an insert, and an empty `new` a delete.
pub(super) fn change(name: &str, old: &str, new: &str) -> RowChange {
    let [old, new] = [old, new].map(|text| (!text.is_empty()).then(|| row(text)));
    RowChange { table: table(name), old, new }
}

/// A run in which each actor has one connection. Its transaction lasts until a commit or a rollback.
fn numbers(pairs: Vec<(StepId, StepId)>) -> Vec<(usize, usize)> {
    pairs.into_iter().map(|(one, other)| (one.get(), other.get())).collect()
}

#[derive(Default)]
pub(super) struct Script {
    pub steps: Vec<Step>,
    ended: [usize; 4],
}

impl Script {
    pub(super) fn push(&mut self, actor: usize, body: StepBody) -> &mut Self {
        self.steps.push(Step {
            actor: actor.into(),
            line: LineNumber::FIRST,
            attempt: 1,
            process: ProcessId::FIRST,
            body,
        });
        self
    }

    pub(super) fn sql(&mut self, actor: usize, sql: &str) -> &mut Self {
        let (role, end) = match sql {
            "commit" => (Role::Commit, Some(TransactionEnd::Committed)),
            "rollback" => (Role::Rollback, Some(TransactionEnd::RolledBack)),
            _ => (Role::Data, None),
        };
        let transaction = TransactionId::new(self.ended[actor] * self.ended.len() + actor);
        self.ended[actor] += usize::from(end.is_some());
        let statement = Statement {
            database: DatabaseId::FIRST,
            source: sql.into(),
            parameters: Vec::new(),
            sql: sql.to_owned(),
            role,
            is_implicit: false,
            connection: actor.into(),
            transaction,
            has_snapshot: false,
            end,
            waits_for: None,
            resumed_after: None,
            is_finished: true,
            columns: TiVec::new(),
            rows: Vec::new(),
            row_count: None,
            error: None,
            changes: Vec::new(),
        };
        self.push(actor, StepBody::Statement(Box::new(statement)))
    }

    pub(super) fn edit(&mut self, edit: impl FnOnce(&mut Statement)) -> &mut Self {
        let StepBody::Statement(statement) = &mut self.steps.last_mut().unwrap().body else {
            panic!("no statement")
        };
        edit(statement);
        self
    }

    pub(super) fn with(&mut self, parameters: &[&str]) -> &mut Self {
        self.edit(|statement| {
            statement.parameters = parameters.iter().map(|text| Some((*text).to_owned())).collect()
        })
    }

    pub(super) fn wrote(&mut self, table: &str, old: &str, new: &str) -> &mut Self {
        self.edit(|statement| {
            statement.changes.push(change(table, old, new));
            statement.row_count = Some(1);
        })
    }

    pub(super) fn returned(&mut self, cells: &str) -> &mut Self {
        self.edit(|statement| statement.rows.push(row(cells)))
    }

    pub(super) fn failed(&mut self, code: &str) -> &mut Self {
        self.edit(|statement| {
            statement.error = Some(StepError { code: code.to_owned(), message: String::new() })
        })
    }

    pub(super) fn conflicts(&self) -> Vec<(usize, usize)> {
        self.conflicts_in(&mut analysis(&[]))
    }

    pub(crate) fn conflicts_in(&self, analysis: &mut Analysis) -> Vec<(usize, usize)> {
        numbers(analysis.conflicts(TiSlice::from_ref(&self.steps)))
    }

    pub(crate) fn races_in(&self, analysis: &mut Analysis) -> Vec<(usize, usize)> {
        numbers(analysis.races(TiSlice::from_ref(&self.steps)))
    }

    pub(super) fn statement(&self, step: usize) -> &Statement {
        self.steps[step].statement().unwrap()
    }
}
