//! Keeps clean idle connections for later runs.
//!
//! A new connection costs the server a process and both sides the checking of a password; a run needs one for each actor
//! and some beside. While it is lent a connection belongs to one holder alone, and it comes as good as new.

use std::ops::{Deref, DerefMut};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use sqlx::postgres::PgConnectOptions;
use sqlx::{Connection, PgConnection};
use tokio::sync::Semaphore;

/// The most that are kept: enough for a few runs of the usual size.
const KEPT_MAX: usize = 24;
/// How long one may take to become as good as new, before another one is taken.
const RENEWAL_MAX: Duration = Duration::from_secs(1);

/// What is kept of one server's connections.
#[derive(Debug)]
pub(super) struct Idle {
    kept: Mutex<Vec<PgConnection>>,
    /// The connections that runs may still have: what is kept here is among them.
    free: Arc<Semaphore>,
}

impl Idle {
    /// Keeps nothing yet, and never more than there are free permits.
    pub fn new(free: Arc<Semaphore>) -> Self {
        Self { kept: Mutex::default(), free }
    }

    /// A connection as good as new, or a new one.
    pub async fn lend(self: &Arc<Self>, options: &PgConnectOptions) -> Result<Lent, sqlx::Error> {
        loop {
            let kept = self.kept().pop();
            let connection = match kept {
                None => PgConnection::connect_with(options).await?,
                Some(mut kept) => match tokio::time::timeout(RENEWAL_MAX, renew(&mut kept)).await {
                    Ok(Ok(())) => kept,
                    // It was ended, or its server has been started anew since.
                    Ok(Err(_)) => continue,
                    // What leads nowhere without saying so is seldom alone, and each would take as long.
                    Err(_) => {
                        self.close();
                        continue;
                    }
                },
            };
            return Ok(Lent { connection: Some(connection), is_at_rest: false, home: Some(self.clone()) });
        }
    }

    /// Closes the idle connections beyond the free permits, because a run is about to connect.
    pub fn make_room(&self) {
        let most = self.free.available_permits();
        self.kept().truncate(most);
    }

    /// Keeps what another place kept.
    pub fn take_over(&self, other: &Self) {
        let connections = std::mem::take(&mut *other.kept());
        connections.into_iter().for_each(|connection| self.keep(connection));
    }

    /// Closes all that is kept.
    pub fn close(&self) {
        self.kept().clear();
    }

    fn keep(&self, connection: PgConnection) {
        let mut kept = self.kept();
        if kept.len() < KEPT_MAX.min(self.free.available_permits()) {
            kept.push(connection);
        }
    }

    fn kept(&self) -> std::sync::MutexGuard<'_, Vec<PgConnection>> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Discards the previous user's settings, statements and locks.
async fn renew(connection: &mut PgConnection) -> Result<(), sqlx::Error> {
    connection.clear_cached_statements().await?;
    sqlx::raw_sql("discard all").execute(connection).await.map(drop)
}

/// A borrowed connection. When dropped, it returns to the pool if it is idle, and is closed otherwise.
#[derive(Debug)]
pub(super) struct Lent {
    /// There until it is dropped.
    connection: Option<PgConnection>,
    is_at_rest: bool,
    home: Option<Arc<Idle>>,
}

impl Lent {
    /// A connection that cannot be pooled: it leads to a run's own database, or through its proxy.
    pub async fn alone(options: &PgConnectOptions) -> Result<Self, sqlx::Error> {
        let connection = PgConnection::connect_with(options).await?;
        Ok(Self { connection: Some(connection), is_at_rest: false, home: None })
    }

    /// Marks the connection as idle: the last statement was answered, and no transaction is open. Any use clears the
    /// mark.
    pub fn rest(&mut self) {
        self.is_at_rest = true;
    }

    /// Has it kept here afterwards, not where it came from.
    pub fn stay_with(&mut self, home: &Arc<Idle>) {
        self.home = self.home.is_some().then(|| home.clone());
    }

    /// Closes the socket without a word.
    pub async fn close_hard(mut self) -> Result<(), sqlx::Error> {
        match self.connection.take() {
            Some(connection) => connection.close_hard().await,
            None => Ok(()),
        }
    }
}

/// What every borrowing rests on.
const THERE: &str = "a connection is there until it is dropped";

impl Deref for Lent {
    type Target = PgConnection;

    fn deref(&self) -> &PgConnection {
        self.connection.as_ref().expect(THERE)
    }
}

impl DerefMut for Lent {
    fn deref_mut(&mut self) -> &mut PgConnection {
        self.is_at_rest = false;
        self.connection.as_mut().expect(THERE)
    }
}

impl Drop for Lent {
    fn drop(&mut self) {
        if let (true, Some(home), Some(connection)) = (self.is_at_rest, &self.home, self.connection.take()) {
            home.keep(connection);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::str::FromStr;

    use super::*;

    /// The server that the test command started.
    fn server() -> (Arc<Idle>, PgConnectOptions) {
        let url = std::env::var("INTERLEAVE_TEST_POSTGRES").expect("./dev test rust starts a PostgreSQL");
        let options = PgConnectOptions::from_str(&url).expect("a URL");
        (Arc::new(Idle::new(Arc::new(Semaphore::new(2)))), options)
    }

    async fn ask(lent: &mut Lent, text: &'static str) -> String {
        sqlx::query_scalar(text).fetch_one(&mut **lent).await.expect("an answer")
    }

    const PID: &str = "select pg_backend_pid()::text";
    const PATIENCE: &str = "select current_setting('lock_timeout')";

    #[tokio::test]
    async fn a_connection_that_was_left_at_rest_comes_again_without_its_settings() {
        let (idle, options) = server();
        let mut first = idle.lend(&options).await.expect("it connects");
        let pid = ask(&mut first, PID).await;
        sqlx::raw_sql("set lock_timeout to 77").execute(&mut *first).await.expect("a setting");
        assert_eq!(ask(&mut first, PATIENCE).await, "77ms");
        first.rest();
        drop(first);
        let mut second = idle.lend(&options).await.expect("it connects");
        assert_eq!(ask(&mut second, PID).await, pid);
        assert_eq!(ask(&mut second, PATIENCE).await, "0");
    }

    #[tokio::test]
    async fn a_connection_that_was_left_in_a_transaction_is_closed() {
        let (idle, options) = server();
        let mut first = idle.lend(&options).await.expect("it connects");
        let pid = ask(&mut first, PID).await;
        first.rest();
        sqlx::raw_sql("begin").execute(&mut *first).await.expect("it begins");
        drop(first);
        assert_ne!(ask(&mut idle.lend(&options).await.expect("it connects"), PID).await, pid);
    }

    #[tokio::test]
    async fn no_more_is_kept_than_runs_may_have() {
        let (idle, options) = server();
        let mut lent = Vec::new();
        for _ in 0..3 {
            lent.push(idle.lend(&options).await.expect("it connects"));
        }
        lent.iter_mut().for_each(Lent::rest);
        drop(lent);
        assert_eq!(idle.kept().len(), 2);
        let _reserved = idle.free.clone().acquire_owned().await.expect("a permit");
        idle.make_room();
        assert_eq!(idle.kept().len(), 1);
    }
}
