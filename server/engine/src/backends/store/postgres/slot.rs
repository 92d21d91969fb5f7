//! Reads and advances a run's replication slot through SQL functions on the reader's connection.
//!
//! The slot and the publication are named after the run's schema, so the statements are the same in every run. A
//! transaction's position in the log differs between runs, so it is a bound value, and is recorded beside the
//! statement.

use std::collections::{BTreeMap, HashMap};

use lab::event::{Record, Sql, Text, Value};
use sqlx::postgres::PgRow;
use sqlx::{AssertSqlSafe, PgConnection, Row};

use super::errors::{INVALIDATED, lost, refused};
use super::pgoutput::{self, Lsn};
use super::session::query;
use crate::backends::store::{Answer, Logged, OfSlot, PortError, Table, counter_sql};

/// The longest wait for a slot. Creating one waits for every open transaction in the cluster.
pub(super) const PATIENCE: &str = "20s";
/// How many irrelevant transactions in a row are skipped. Servers before version 15 report each one.
const PASSES_MAX: usize = 64;
/// After this many empty polls, the slot is advanced anyway. Each poll reads the whole cluster's log from the slot's
/// position, so unconfirmed parts are read again and again.
const LOOKS_IN_VAIN_MAX: u32 = 8;

const MAKE: &str = "select slot_name from pg_create_logical_replication_slot(current_schema(), 'pgoutput')";
const DROP: &str = "select pg_drop_replication_slot(current_schema())";
const PEEK: &str = "select data from pg_logical_slot_peek_binary_changes(current_schema(), null, $1::int, \
    'proto_version', '1', 'publication_names', current_schema()::text)";
const WRITTEN: &str = "select pg_current_wal_flush_lsn()::text as written";
/// How much of the log the slot keeps. Asked where it does not move.
const KEPT: &str = "select pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn)::bigint as kept \
    from pg_replication_slots where slot_name = current_schema()";
const ADVANCE: &str = "select pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn)::bigint as kept, \
    pg_replication_slot_advance(slot_name, $1::pg_lsn)::text as moved from pg_replication_slots \
    where slot_name = current_schema() and confirmed_flush_lsn < $1::pg_lsn";

/// What one reader of the slot has in mind.
pub(super) struct Reader {
    /// For how long it waits until a slot is made; as long as it takes where nothing is said.
    patience: Option<&'static str>,
    /// Where the transactions of the rows end that it has peeked at last.
    ends: HashMap<Text, Lsn>,
    /// Whether rows were found since the slot was moved last.
    is_behind: bool,
    /// How many looks in a row have found nothing.
    looks_in_vain: u32,
}

impl Reader {
    pub(super) fn new(patience: Option<&'static str>) -> Self {
        Self { patience, ends: HashMap::new(), is_behind: false, looks_in_vain: 0 }
    }

    pub(super) async fn ask(
        &mut self,
        connection: &mut PgConnection,
        asked: &OfSlot,
    ) -> Result<Answer, PortError> {
        match asked {
            OfSlot::Make => {
                let sql = counter_sql::plain(MAKE);
                make(connection, self.patience, &sql).await?;
                Ok(Answer { sql: vec![sql], ..Answer::default() })
            }
            OfSlot::Drop => {
                let sql = counter_sql::plain(DROP);
                fetch(connection, &sql).await?;
                Ok(Answer { sql: vec![sql], ..Answer::default() })
            }
            OfSlot::Peek { table, lines } => match self.look(connection, table, *lines).await {
                Err(refused) => Err(clear_away(connection, refused).await),
                Ok(found) if self.is_behind => tell_kept(connection, found).await,
                Ok(found) => {
                    self.is_behind = !found.records.is_empty();
                    Ok(found)
                }
            },
            OfSlot::Advance { behind } => {
                let end = self.ends.get(behind).copied();
                let end =
                    end.ok_or_else(|| PortError::Broken(format!("{behind} was not found in the log")))?;
                let (sql, raw) = advance(connection, &end.to_string()).await?;
                self.is_behind = false;
                Ok(Answer { sql: vec![sql], raw, ..Answer::default() })
            }
        }
    }

    /// Peeks, and moves the slot on if nothing has come for long.
    async fn look(
        &mut self,
        connection: &mut PgConnection,
        table: &'static Table,
        lines: u64,
    ) -> Result<Answer, PortError> {
        if self.looks_in_vain < LOOKS_IN_VAIN_MAX {
            let (answer, is_all) = self.peek(connection, table, lines).await?;
            self.looks_in_vain = if is_all { self.looks_in_vain + 1 } else { 0 };
            return Ok(answer);
        }
        self.looks_in_vain = 0;
        // Asked before the look: whatever is committed up to there, the look finds.
        let asked = counter_sql::plain(WRITTEN);
        let written = fetch(connection, &asked).await?;
        let (mut answer, is_all) = self.peek(connection, table, lines).await?;
        answer.sql.insert(0, asked);
        if let (true, Some(row)) = (is_all, written.first()) {
            let written: String = row.try_get("written").map_err(lost)?;
            let (sql, raw) = advance(connection, &written).await?;
            answer.sql.push(sql);
            answer.raw.extend(raw);
        }
        Ok(answer)
    }

    /// The rows that are committed behind the slot; and whether there is nothing at all, as far as the log is written.
    async fn peek(
        &mut self,
        connection: &mut PgConnection,
        table: &'static Table,
        lines: u64,
    ) -> Result<(Answer, bool), PortError> {
        self.ends.clear();
        let mut ran = Vec::new();
        for _ in 0..PASSES_MAX {
            let lines = Value::Integer(i64::try_from(lines).unwrap_or(i64::MAX));
            let sql = Sql { text: PEEK.into(), values: vec![lines] };
            let found = fetch(connection, &sql).await?;
            ran.push(sql);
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
                Some(end) if records.is_empty() => ran.push(advance(connection, &end.to_string()).await?.0),
                _ => return Ok((Answer { sql: ran, records, ..Answer::default() }, last.is_none())),
            }
        }
        Ok((Answer { sql: ran, ..Answer::default() }, false))
    }
}

/// Lets a log be read: says which table is in it, and makes the slot if it is to be there from the start.
pub(super) async fn set_up(
    connection: &mut PgConnection,
    name: &str,
    logged: &Logged,
) -> Result<(), PortError> {
    let publish =
        format!("create publication {name} for table {} with (publish = 'insert')", logged.table.name);
    sqlx::query(AssertSqlSafe(publish)).execute(&mut *connection).await.map_err(lost)?;
    if !logged.has_slot {
        return Ok(());
    }
    let made = make(connection, Some(PATIENCE), &counter_sql::plain(MAKE)).await;
    made.map_err(|error| match error {
        PortError::Refused { refusal: lab::event::Refusal::TimedOut, .. } => PortError::Broken(format!(
            "The replication slot was not made within {PATIENCE}: PostgreSQL waits for every transaction that is open \
             anywhere in the cluster. End the runs by hand that have one open, then try again."
        )),
        other => other,
    })
}

async fn make(
    connection: &mut PgConnection,
    patience: Option<&'static str>,
    sql: &Sql,
) -> Result<(), PortError> {
    let Some(patience) = patience else { return fetch(connection, sql).await.map(drop) };
    let set = AssertSqlSafe(format!("set statement_timeout to '{patience}'"));
    sqlx::raw_sql(set).execute(&mut *connection).await.map_err(lost)?;
    let made = fetch(connection, sql).await;
    sqlx::raw_sql("reset statement_timeout").execute(connection).await.map_err(lost)?;
    made.map(drop)
}

/// A slot that the server took away for what it kept is still there by its name: it is dropped, so that there is room for a
/// new one.
async fn clear_away(connection: &mut PgConnection, error: PortError) -> PortError {
    let PortError::Refused { refusal, code, message, may_wait, mut sql } = error else { return error };
    if code == INVALIDATED {
        let drop = counter_sql::plain(DROP);
        if let Err(error) = fetch(connection, &drop).await {
            return error;
        }
        sql.push(drop);
    }
    PortError::Refused { refusal, code, message, may_wait, sql }
}

/// Adds the size of the retained log to the result of a poll that did not advance the slot.
async fn tell_kept(connection: &mut PgConnection, mut found: Answer) -> Result<Answer, PortError> {
    let asked = counter_sql::plain(KEPT);
    for row in fetch(connection, &asked).await? {
        found.raw.extend(kept(&row)?);
    }
    found.sql.push(asked);
    Ok(found)
}

/// How many bytes of the log a statement found to be retained.
fn kept(row: &PgRow) -> Result<Option<(String, String)>, PortError> {
    let kept: Option<i64> = row.try_get("kept").map_err(lost)?;
    Ok(kept.map(|kept| ("kept_bytes_of_log".to_owned(), kept.to_string())))
}

/// Advances the slot, unless it is already there or further. The SQL is recorded without the position.
async fn advance(
    connection: &mut PgConnection,
    end: &str,
) -> Result<(Sql, BTreeMap<String, String>), PortError> {
    let bound = Sql { text: ADVANCE.into(), values: vec![Value::Text(end.into())] };
    let told = counter_sql::plain(ADVANCE);
    let moved = query(&bound).fetch_optional(connection).await;
    let moved = moved.map_err(|error| refused(error, std::slice::from_ref(&told)))?;
    let mut raw = BTreeMap::from([("$1".to_owned(), end.to_owned())]);
    if let Some(moved) = moved {
        raw.extend(kept(&moved)?);
    }
    Ok((told, raw))
}

async fn fetch(connection: &mut PgConnection, sql: &Sql) -> Result<Vec<PgRow>, PortError> {
    let found = query(sql).fetch_all(connection).await;
    found.map_err(|error| refused(error, std::slice::from_ref(sql)))
}
