//! Asks PostgreSQL which sessions block which.

use futures::future::BoxFuture;
use sqlx::Row;

use super::cable::ActorBackends;
use super::errors::lost;
use super::pool::PooledConnection;
use crate::backends::store::{BackendError, LockWait, LockWatch};

/// `waitstart` is null for a moment after a wait begins; such a wait has not lasted at all yet.
/// (<https://www.postgresql.org/docs/15/view-pg-locks.html>)
const WAITING: &str = "select pid, pg_blocking_pids(pid) as by, \
     coalesce((extract(epoch from clock_timestamp() - min(waitstart)) * 1000000)::bigint, 0) as for_us \
     from pg_locks where not granted and pid = any($1) group by pid order by pid";

/// The lock watch of one run.
pub(super) struct PostgresWatch {
    connection: PooledConnection,
    backends: ActorBackends,
    settled_after_us: u64,
}

impl PostgresWatch {
    pub(super) fn new(connection: PooledConnection, backends: ActorBackends, settled_after_us: u64) -> Self {
        Self { connection, backends, settled_after_us }
    }
}

impl LockWatch for PostgresWatch {
    fn waiting(&mut self) -> BoxFuture<'_, Result<Vec<LockWait>, BackendError>> {
        Box::pin(async move {
            let pids: Vec<Option<i32>> =
                self.backends.lock().await.iter().map(|backend| backend.map(|it| it.pid)).collect();
            let rows =
                sqlx::query(WAITING).bind(&pids).fetch_all(&mut *self.connection).await.map_err(lost)?;
            self.connection.mark_idle();
            let number = |pid: i32| pids.iter().position(|&known| known == Some(pid));
            let mut waiting = Vec::with_capacity(rows.len());
            for row in &rows {
                let by: Vec<i32> = row.try_get("by").map_err(lost)?;
                let mut by: Vec<usize> = by.into_iter().filter_map(number).collect();
                by.sort_unstable();
                by.dedup();
                let Some(actor) = number(row.try_get("pid").map_err(lost)?) else {
                    continue;
                };
                let for_us = row.try_get::<i64, _>("for_us").map_err(lost)?.max(0).unsigned_abs();
                waiting.push(LockWait { actor, by, for_us });
            }
            Ok(waiting)
        })
    }

    fn settled_after_us(&self) -> u64 {
        self.settled_after_us
    }
}
