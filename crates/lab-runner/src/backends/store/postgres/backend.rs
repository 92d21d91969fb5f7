//! Identifies and terminates the server process behind one of our connections.
//!
//! A process ID alone proves nothing. Operating shops reuse IDs, and in a container they start again from 1 with
//! every restart, so a remembered ID may now belong to another application. The ID with the start time is unique.

use std::time::Duration;

use sqlx::{PgConnection, Row};

use super::errors::lost;
use crate::backends::store::BackendError;

/// The most checks of whether a backend has exited. With [`POLL_EVERY`] this is over ten seconds, because a busy
/// machine may not run the backend for a second.
pub(super) const POLLS_MAX: usize = 5_000;
/// The pause between two such checks.
pub(super) const POLL_EVERY: Duration = Duration::from_millis(2);

const IDENTIFY: &str = "select pid, (extract(epoch from backend_start) * 1000000)::bigint \
                        from pg_stat_get_activity(pg_backend_pid())";
const TERMINATE: &str = "select pg_terminate_backend(pid) from pg_stat_get_activity($1) \
                         where (extract(epoch from backend_start) * 1000000)::bigint = $2";
const IS_RUNNING: &str = "select from pg_stat_get_activity($1) \
                          where (extract(epoch from backend_start) * 1000000)::bigint is not distinct from $2";

/// The server process of one connection.
#[derive(Debug, Clone, Copy)]
pub(super) struct Backend {
    pub pid: i32,
    /// The start time, in microseconds since 1970. The server hides it from a session that has switched to another
    /// role; such a backend is only awaited, never terminated.
    started_us: Option<i64>,
}

impl Backend {
    /// Returns the backend of this connection.
    pub(super) async fn of(connection: &mut PgConnection) -> Result<Self, BackendError> {
        let row = sqlx::query(IDENTIFY).fetch_one(connection).await.map_err(lost)?;
        Ok(Self { pid: row.try_get(0).map_err(lost)?, started_us: row.try_get(1).map_err(lost)? })
    }

    /// Terminates the backend if it still runs, and waits until it has exited: only then are its locks free.
    pub(super) async fn terminate(self, through: &mut PgConnection) -> Result<(), BackendError> {
        let query = |text: &'static str| sqlx::query(text).bind(self.pid).bind(self.started_us);
        query(TERMINATE).execute(&mut *through).await.map_err(lost)?;
        for _ in 0..POLLS_MAX {
            if query(IS_RUNNING).fetch_optional(&mut *through).await.map_err(lost)?.is_none() {
                return Ok(());
            }
            tokio::time::sleep(POLL_EVERY).await;
        }
        Err(BackendError::Broken(format!("PostgreSQL did not terminate backend {}", self.pid)))
    }
}

#[cfg(test)]
mod tests {
    use sqlx::Connection;

    use super::*;

    #[tokio::test]
    #[ignore = "needs PostgreSQL: ./dev test"]
    async fn a_reused_pid_is_not_terminated() {
        let url = test_support::POSTGRES.url();
        let (mut admin, mut other) =
            tokio::try_join!(PgConnection::connect(&url), PgConnection::connect(&url)).unwrap();
        let current = Backend::of(&mut other).await.unwrap();
        let earlier = Backend { started_us: current.started_us.map(|us| us - 1), ..current };
        earlier.terminate(&mut admin).await.unwrap();
        other.ping().await.expect("the later backend survives");
        current.terminate(&mut admin).await.unwrap();
        other.ping().await.expect_err("the right backend is terminated");
    }
}
