//! Keeps clean idle connections for later runs.
//!
//! A new connection costs a server process and a password check, and a run needs one for each actor and a few more. A
//! borrowed connection has a single user, and starts with default settings.
//!
//! A connection returns only without a pending statement or an open transaction. An actor's stays with its run until the
//! end, because the lock watch knows it by its process id.

use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use sqlx::postgres::PgConnectOptions;
use sqlx::{Connection, PgConnection};
use tokio::sync::Semaphore;

/// The most idle connections: enough for a few runs of the usual size.
const IDLE_MAX: usize = 24;
/// The time limit for resetting an idle connection. After it, another one is used.
const RESET_MAX: Duration = Duration::from_secs(1);

/// The idle connections to one database.
#[derive(Debug)]
pub(super) struct Pool {
    idle: Mutex<Vec<PgConnection>>,
    /// The connections that no run has reserved. The idle ones count against them.
    free: Arc<Semaphore>,
}

impl Pool {
    /// Creates an empty pool that never holds more connections than there are free permits.
    pub(super) fn new(free: Arc<Semaphore>) -> Self {
        Self { idle: Mutex::default(), free }
    }

    /// Returns an idle connection after resetting it, or a new one.
    pub(super) async fn checkout(
        self: &Arc<Self>,
        options: &PgConnectOptions,
    ) -> Result<PooledConnection, sqlx::Error> {
        loop {
            let idle = self.idle().pop();
            let connection = match idle {
                None => PgConnection::connect_with(options).await?,
                Some(mut idle) => match tokio::time::timeout(RESET_MAX, reset(&mut idle)).await {
                    Ok(Ok(())) => idle,
                    // The connection was terminated, or the server has restarted.
                    Ok(Err(_)) => continue,
                    // If one connection is silently dead, the others probably are too, and each would take as long.
                    Err(_) => {
                        self.close();
                        continue;
                    }
                },
            };
            return Ok(PooledConnection {
                connection: Some(connection),
                is_idle: false,
                pool: Some(self.clone()),
            });
        }
    }

    /// Closes the idle connections beyond the free permits, because a run is about to connect.
    pub(crate) fn make_room(&self) {
        let most = self.free.available_permits();
        self.idle().truncate(most);
    }

    /// Moves the connections of another pool into this one.
    pub(super) fn take_over(&self, other: &Self) {
        let connections = std::mem::take(&mut *other.idle());
        connections.into_iter().for_each(|connection| self.keep(connection));
    }

    /// Closes all idle connections.
    pub(super) fn close(&self) {
        self.idle().clear();
    }

    fn keep(&self, connection: PgConnection) {
        let mut idle = self.idle();
        if idle.len() < IDLE_MAX.min(self.free.available_permits()) {
            idle.push(connection);
        }
    }

    fn idle(&self) -> parking_lot::MutexGuard<'_, Vec<PgConnection>> {
        self.idle.lock()
    }
}

/// Discards the previous user's settings, statements and locks.
async fn reset(connection: &mut PgConnection) -> Result<(), sqlx::Error> {
    connection.clear_cached_statements().await?;
    sqlx::raw_sql("discard all").execute(connection).await.map(drop)
}

/// A borrowed connection. When dropped, it returns to the pool if it is idle, and is closed otherwise.
#[derive(Debug)]
pub(super) struct PooledConnection {
    /// `None` only while it is being dropped or closed.
    connection: Option<PgConnection>,
    is_idle: bool,
    pool: Option<Arc<Pool>>,
}

impl PooledConnection {
    /// Opens a connection that cannot be pooled: it leads to a run's own database, or through its proxy.
    pub(crate) async fn unpooled(options: &PgConnectOptions) -> Result<Self, sqlx::Error> {
        let connection = PgConnection::connect_with(options).await?;
        Ok(Self { connection: Some(connection), is_idle: false, pool: None })
    }

    /// Marks the connection as idle: the last statement was answered, and no transaction is open. Any use clears the
    /// mark.
    pub(crate) fn mark_idle(&mut self) {
        self.is_idle = true;
    }

    /// Returns the connection to this pool instead of the one that it came from.
    pub(crate) fn return_to(&mut self, pool: &Arc<Pool>) {
        self.pool = self.pool.is_some().then(|| pool.clone());
    }

    /// Closes the socket without notice, as a killed process does. The driver's `close_hard` is no substitute: under
    /// TLS it waits for the server's reply, which may never come.
    pub(crate) fn close_hard(mut self) {
        self.connection = None;
    }
}

/// The invariant behind `Deref`.
const PRESENT: &str = "a connection is there until it is dropped";

impl Deref for PooledConnection {
    type Target = PgConnection;

    fn deref(&self) -> &PgConnection {
        self.connection.as_ref().expect(PRESENT)
    }
}

impl DerefMut for PooledConnection {
    fn deref_mut(&mut self) -> &mut PgConnection {
        self.is_idle = false;
        self.connection.as_mut().expect(PRESENT)
    }
}

impl Drop for PooledConnection {
    fn drop(&mut self) {
        if let (true, Some(pool), Some(connection)) = (self.is_idle, &self.pool, self.connection.take()) {
            pool.keep(connection);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::str::FromStr;

    use super::*;

    /// Returns an empty pool for the shared test server.
    fn server() -> (Arc<Pool>, PgConnectOptions) {
        let url = test_support::POSTGRES.url();
        let options = PgConnectOptions::from_str(&url).expect("a URL");
        (Arc::new(Pool::new(Arc::new(Semaphore::new(2)))), options)
    }

    async fn scalar(borrowed: &mut PooledConnection, text: &'static str) -> String {
        sqlx::query_scalar(text).fetch_one(&mut **borrowed).await.expect("an answer")
    }

    const PID: &str = "select pg_backend_pid()::text";
    const LOCK_TIMEOUT: &str = "select current_setting('lock_timeout')";

    #[tokio::test]
    #[ignore = "needs PostgreSQL: ./dev test"]
    async fn reuse_resets_the_settings() {
        let (pool, options) = server();
        let mut first = pool.checkout(&options).await.expect("a connection");
        let pid = scalar(&mut first, PID).await;
        sqlx::raw_sql("set lock_timeout to 77").execute(&mut *first).await.expect("a setting");
        assert_eq!(scalar(&mut first, LOCK_TIMEOUT).await, "77ms");
        first.mark_idle();
        drop(first);
        let mut second = pool.checkout(&options).await.expect("a connection");
        assert_eq!(scalar(&mut second, PID).await, pid);
        assert_eq!(scalar(&mut second, LOCK_TIMEOUT).await, "0");
    }

    #[tokio::test]
    #[ignore = "needs PostgreSQL: ./dev test"]
    async fn an_open_transaction_prevents_reuse() {
        let (pool, options) = server();
        let mut first = pool.checkout(&options).await.expect("a connection");
        let pid = scalar(&mut first, PID).await;
        first.mark_idle();
        sqlx::raw_sql("begin").execute(&mut *first).await.expect("a transaction");
        drop(first);
        assert_ne!(scalar(&mut pool.checkout(&options).await.expect("a connection"), PID).await, pid);
    }

    #[tokio::test]
    #[ignore = "needs PostgreSQL: ./dev test"]
    async fn idle_connections_fit_the_free_permits() {
        let (pool, options) = server();
        let mut borrowed = Vec::new();
        for _ in 0..3 {
            borrowed.push(pool.checkout(&options).await.expect("a connection"));
        }
        borrowed.iter_mut().for_each(PooledConnection::mark_idle);
        drop(borrowed);
        assert_eq!(pool.idle().len(), 2);
        let _reserved = pool.free.clone().acquire_owned().await.expect("a permit");
        pool.make_room();
        assert_eq!(pool.idle().len(), 1);
    }
}
