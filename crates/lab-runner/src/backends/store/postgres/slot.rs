//! Reads and advances a run's replication slot through SQL functions on the reader's connection.
//!
//! The slot and the publication are named after the run's schema, so the statements are the same in every run. A
//! transaction's position in the log differs between runs, so it is a bound value, and is recorded beside the
//! statement.

use std::collections::{BTreeMap, HashMap};

use model::journal::event::{Record, Sql, Text, Value};
use sqlx::postgres::PgRow;
use sqlx::{AssertSqlSafe, PgConnection, Row};

use super::errors::{INVALIDATED, lost, refused};
use super::pgoutput::{self, Lsn};
use super::session::query;
use crate::backends::store::{BackendError, ChangeCapture, SlotOp, StatementResult, Table, counter_sql};

/// The longest wait for a slot. Creating one waits for every open transaction in the cluster.
pub(super) const CREATE_TIMEOUT: &str = "20s";
/// How many irrelevant transactions in a row are skipped. Servers before version 15 report each one.
const SKIPS_MAX: usize = 64;
/// After this many empty polls, the slot is advanced anyway. Each poll reads the whole cluster's log from the slot's
/// position, so unconfirmed parts are read again and again.
const EMPTY_POLLS_MAX: u32 = 8;

const CREATE: &str = "select slot_name from pg_create_logical_replication_slot(current_schema(), 'pgoutput')";
const DROP: &str = "select pg_drop_replication_slot(current_schema())";
const PEEK: &str = "select data from pg_logical_slot_peek_binary_changes(current_schema(), null, $1::int, \
    'proto_version', '1', 'publication_names', current_schema()::text)";
const FLUSHED: &str = "select pg_current_wal_flush_lsn()::text as written";
/// Returns how much WAL the slot retains. It is used when the slot is not advanced.
const RETAINED: &str = "select pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn)::bigint as kept \
    from pg_replication_slots where slot_name = current_schema()";
const ADVANCE: &str = "select pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn)::bigint as kept, \
    pg_replication_slot_advance(slot_name, $1::pg_lsn)::text as moved from pg_replication_slots \
    where slot_name = current_schema() and confirmed_flush_lsn < $1::pg_lsn";

/// The state of one reader of the slot.
pub(super) struct Reader {
    /// The time limit for creating a slot; `None` for no limit.
    create_timeout: Option<&'static str>,
    /// For each row of the last peek, the position at which its transaction ends.
    ends: HashMap<Text, Lsn>,
    /// Whether rows were found since the slot was last advanced.
    is_behind: bool,
    /// The number of empty polls in a row.
    empty_polls: u32,
}

impl Reader {
    pub(super) fn new(create_timeout: Option<&'static str>) -> Self {
        Self { create_timeout, ends: HashMap::new(), is_behind: false, empty_polls: 0 }
    }

    pub(super) async fn ask(
        &mut self,
        connection: &mut PgConnection,
        command: &SlotOp,
    ) -> Result<StatementResult, BackendError> {
        match command {
            SlotOp::Make => {
                let sql = counter_sql::plain(CREATE);
                create(connection, self.create_timeout, &sql).await?;
                Ok(StatementResult { sql: vec![sql], ..StatementResult::default() })
            }
            SlotOp::Drop => {
                let sql = counter_sql::plain(DROP);
                fetch(connection, &sql).await?;
                Ok(StatementResult { sql: vec![sql], ..StatementResult::default() })
            }
            SlotOp::Peek { table, lines: limit } => match self.poll(connection, table, *limit).await {
                Err(refused) => Err(drop_if_invalidated(connection, refused).await),
                Ok(found) if self.is_behind => add_retained_bytes(connection, found).await,
                Ok(found) => {
                    self.is_behind = !found.records.is_empty();
                    Ok(found)
                }
            },
            SlotOp::Advance { behind } => {
                let end = self.ends.get(behind).copied();
                let end =
                    end.ok_or_else(|| BackendError::Broken(format!("{behind} was not found in the log")))?;
                let (sql, raw) = advance(connection, &end.to_string()).await?;
                self.is_behind = false;
                Ok(StatementResult { sql: vec![sql], raw, ..StatementResult::default() })
            }
        }
    }

    /// Peeks, and advances the slot after many empty polls.
    async fn poll(
        &mut self,
        connection: &mut PgConnection,
        table: &'static Table,
        limit: u64,
    ) -> Result<StatementResult, BackendError> {
        if self.empty_polls < EMPTY_POLLS_MAX {
            let (answer, is_empty) = self.peek(connection, table, limit).await?;
            self.empty_polls = if is_empty { self.empty_polls + 1 } else { 0 };
            return Ok(answer);
        }
        self.empty_polls = 0;
        // The position is read before the peek, so the peek finds everything that committed up to it.
        let sql = counter_sql::plain(FLUSHED);
        let written = fetch(connection, &sql).await?;
        let (mut answer, is_empty) = self.peek(connection, table, limit).await?;
        answer.sql.insert(0, sql);
        if let (true, Some(row)) = (is_empty, written.first()) {
            let written: String = row.try_get("written").map_err(lost)?;
            let (sql, raw) = advance(connection, &written).await?;
            answer.sql.push(sql);
            answer.raw.extend(raw);
        }
        Ok(answer)
    }

    /// Returns the committed rows after the slot's position, and whether the flushed WAL holds no transaction at all.
    async fn peek(
        &mut self,
        connection: &mut PgConnection,
        table: &'static Table,
        limit: u64,
    ) -> Result<(StatementResult, bool), BackendError> {
        self.ends.clear();
        let mut statements = Vec::new();
        for _ in 0..SKIPS_MAX {
            let limit = Value::Integer(i64::try_from(limit).unwrap_or(i64::MAX));
            let sql = Sql { text: PEEK.into(), values: vec![limit] };
            let found = fetch(connection, &sql).await?;
            statements.push(sql);
            let messages: Vec<Vec<u8>> =
                found.iter().map(|row| row.try_get("data").map_err(lost)).collect::<Result<_, _>>()?;
            let transactions = pgoutput::transactions(&messages, table)?;
            let last = transactions.last().map(|transaction| transaction.end);
            let mut records: Vec<Record> = Vec::new();
            for transaction in transactions {
                let keys = transaction.rows.iter().map(|record| record.row.key.clone());
                self.ends.extend(keys.map(|key| (key, transaction.end)));
                records.extend(transaction.rows);
            }
            match last {
                Some(end) if records.is_empty() => {
                    statements.push(advance(connection, &end.to_string()).await?.0)
                }
                _ => {
                    return Ok((
                        StatementResult { sql: statements, records, ..StatementResult::default() },
                        last.is_none(),
                    ));
                }
            }
        }
        Ok((StatementResult { sql: statements, ..StatementResult::default() }, false))
    }
}

/// Creates the publication, and also the slot if the run starts with one.
pub(super) async fn set_up(
    connection: &mut PgConnection,
    name: &str,
    logged: &ChangeCapture,
) -> Result<(), BackendError> {
    let publish =
        format!("create publication {name} for table {} with (publish = 'insert')", logged.table.name);
    sqlx::query(AssertSqlSafe(publish)).execute(&mut *connection).await.map_err(lost)?;
    if !logged.has_slot {
        return Ok(());
    }
    let created = create(connection, Some(CREATE_TIMEOUT), &counter_sql::plain(CREATE)).await;
    created.map_err(|error| match error {
        BackendError::Refused { refusal: model::journal::event::Refusal::TimedOut, .. } => BackendError::Broken(format!(
            "The replication slot was not made within {CREATE_TIMEOUT}: PostgreSQL waits for every transaction that is open \
             anywhere in the cluster. End the runs by hand that have one open, then try again."
        )),
        other => other,
    })
}

async fn create(
    connection: &mut PgConnection,
    create_timeout: Option<&'static str>,
    sql: &Sql,
) -> Result<(), BackendError> {
    let Some(create_timeout) = create_timeout else { return fetch(connection, sql).await.map(drop) };
    let set = AssertSqlSafe(format!("set statement_timeout to '{create_timeout}'"));
    sqlx::raw_sql(set).execute(&mut *connection).await.map_err(lost)?;
    let created = fetch(connection, sql).await;
    sqlx::raw_sql("reset statement_timeout").execute(connection).await.map_err(lost)?;
    created.map(drop)
}

/// Drops a slot that the server has invalidated. Its name stays taken until then, so no new slot could be created.
async fn drop_if_invalidated(connection: &mut PgConnection, error: BackendError) -> BackendError {
    let BackendError::Refused { refusal, code, message, may_wait, mut sql } = error else { return error };
    if code == INVALIDATED {
        let drop = counter_sql::plain(DROP);
        if let Err(error) = fetch(connection, &drop).await {
            return error;
        }
        sql.push(drop);
    }
    BackendError::Refused { refusal, code, message, may_wait, sql }
}

/// Adds the size of the retained log to the result of a poll that did not advance the slot.
async fn add_retained_bytes(
    connection: &mut PgConnection,
    mut found: StatementResult,
) -> Result<StatementResult, BackendError> {
    let sql = counter_sql::plain(RETAINED);
    for row in fetch(connection, &sql).await? {
        found.raw.extend(kept(&row)?);
    }
    found.sql.push(sql);
    Ok(found)
}

/// Returns the number of retained WAL bytes that a statement reported.
fn kept(row: &PgRow) -> Result<Option<(String, String)>, BackendError> {
    let kept: Option<i64> = row.try_get("kept").map_err(lost)?;
    Ok(kept.map(|kept| ("kept_bytes_of_log".to_owned(), kept.to_string())))
}

/// Advances the slot, unless it is already there or further. The SQL is recorded without the position.
async fn advance(
    connection: &mut PgConnection,
    end: &str,
) -> Result<(Sql, BTreeMap<String, String>), BackendError> {
    let bound = Sql { text: ADVANCE.into(), values: vec![Value::Text(end.into())] };
    let recorded = counter_sql::plain(ADVANCE);
    let moved = query(&bound).fetch_optional(connection).await;
    let moved = moved.map_err(|error| refused(error, std::slice::from_ref(&recorded)))?;
    let mut raw = BTreeMap::from([("$1".to_owned(), end.to_owned())]);
    if let Some(moved) = moved {
        raw.extend(kept(&moved)?);
    }
    Ok((recorded, raw))
}

async fn fetch(connection: &mut PgConnection, sql: &Sql) -> Result<Vec<PgRow>, BackendError> {
    let found = query(sql).fetch_all(connection).await;
    found.map_err(|error| refused(error, std::slice::from_ref(sql)))
}
