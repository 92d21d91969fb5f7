//! Receives a run's notifications.

use futures::future::BoxFuture;
use sqlx::postgres::{PgConnectOptions, PgListener, PgPoolOptions};

use super::errors::lost;
use crate::backends::store::{BackendError, Listener};

/// A server sends pending notifications with a query's answer or just after it, so two queries receive them all.
const QUERIES: usize = 2;

/// A listener with its own connection.
pub(super) struct PostgresListener {
    listener: PgListener,
}

impl PostgresListener {
    /// Starts listening on a channel.
    pub(super) async fn open(options: PgConnectOptions, channel: &str) -> Result<Self, BackendError> {
        let pool = PgPoolOptions::new().max_connections(1).connect_lazy_with(options);
        let mut listener = PgListener::connect_with(&pool).await.map_err(lost)?;
        listener.listen(channel).await.map_err(lost)?;
        Ok(Self { listener })
    }
}

impl Listener for PostgresListener {
    fn heard(&mut self) -> BoxFuture<'_, Result<bool, BackendError>> {
        Box::pin(async move {
            for _ in 0..QUERIES {
                sqlx::query("select 1").execute(&mut self.listener).await.map_err(lost)?;
            }
            let mut heard = false;
            while self.listener.next_buffered().is_some() {
                heard = true;
            }
            Ok(heard)
        })
    }

    fn wait(&mut self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move { self.listener.recv().await.map(drop).map_err(lost) })
    }
}
