//! Reads the rows of transactions that are older than every running one.
//!
//! Every transaction ID below a snapshot's `xmin` has committed or rolled back, so no row can appear there later
//! (<https://www.postgresql.org/docs/15/functions-info.html#FUNCTIONS-PG-SNAPSHOT>). All databases of a server share
//! these IDs, so a transaction outside the run holds rows back too. A read waits for such a transaction. Otherwise the
//! same seed would give another journal, and a run could end with rows that are only late.

use std::time::Duration;

use model::journal::event::{Sql, Text, Value};
use sqlx::{PgConnection, Row};
use tokio::time::{Instant, sleep};

use super::errors::lost;
use super::session::query;
use crate::backends::store::table::{KEY, PLACE, Table, XID};
use crate::backends::store::{BackendError, counter_sql};

/// The longest wait for transactions outside the run. The scheduler gives a statement 30 seconds.
const WAIT_MAX: Duration = Duration::from_secs(20);
/// How often to check whether they have ended. Most take a few milliseconds.
const CHECK_EVERY: Duration = Duration::from_millis(5);

const XMIN: &str = "pg_snapshot_xmin(pg_current_snapshot())";

/// The rows below `xmin` that come after a row. The cursor is given by that row's key, because transaction IDs differ
/// from run to run.
pub(super) fn read(table: &Table, after: Option<&Text>, limit: u64) -> Sql {
    let name = table.name;
    let cursor = format!(" and ({XID}, {PLACE}) > (select {XID}, {PLACE} from {name} where {KEY} = $2)");
    let cursor = if after.is_some() { cursor.as_str() } else { "" };
    let text = format!("select * from {name} where {XID} < {XMIN}{cursor} order by {XID}, {PLACE} limit $1");
    let limit = Value::Integer(i64::try_from(limit).unwrap_or(i64::MAX));
    Sql { text: text.into(), values: std::iter::once(limit).chain(after.cloned().map(Value::Text)).collect() }
}

/// Waits until no row is held back, or the oldest running transaction is one of this run: it has locked a table of the
/// run's schema. The run with the oldest transaction never waits, so runs cannot deadlock each other here.
pub(super) async fn wait_for_other_sessions(
    connection: &mut PgConnection,
    table: &Table,
) -> Result<(), BackendError> {
    let is_ready = counter_sql::plain(&format!(
        "select not exists (select from {} where {XID} >= oldest) or exists (\
         select from pg_locks own join pg_locks used using (pid) join pg_class on pg_class.oid = used.relation \
         where own.transactionid = oldest::xid and own.granted and own.mode = 'ExclusiveLock' \
         and relnamespace = to_regnamespace(current_schema())) from {XMIN} as oldest",
        table.name
    ));
    let deadline = Instant::now() + WAIT_MAX;
    while Instant::now() < deadline {
        let row = query(&is_ready).fetch_one(&mut *connection).await.map_err(lost)?;
        if row.try_get(0).map_err(lost)? {
            return Ok(());
        }
        sleep(CHECK_EVERY).await;
    }
    Err(BackendError::Broken(format!(
        "a transaction outside this run kept PostgreSQL's xmin below the outbox rows for {} s, so the relay could \
         not read them. End that transaction, which may belong to a paused or manual run, and run again",
        WAIT_MAX.as_secs()
    )))
}
