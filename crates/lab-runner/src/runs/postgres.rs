//! Holds the lab's PostgreSQL, which is given at the start or is started by its first use.

use std::sync::{Arc, OnceLock};

use futures::future::BoxFuture;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::cleanup::Sweeper;
use crate::backends::store::postgres::{Database, DatabaseError};

/// Starts a PostgreSQL with `wal_level = logical` and gives its URL. After a failure it logs the cause, and gives none.
pub type PostgresStarter = BoxFuture<'static, Option<String>>;

/// Whether a lab can use PostgreSQL.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum PostgresState {
    /// The lab has no PostgreSQL, and cannot start one.
    Missing,
    /// The first use will start a server.
    Idle,
    /// A server is starting, and its users wait.
    Starting,
    /// The lab has connected to a server.
    Ready,
    /// The server did not start. There is no second attempt.
    Failed,
}

impl PostgresState {
    /// Whether the next use has to wait for the server's start.
    pub const fn is_pending(self) -> bool {
        matches!(self, Self::Idle | Self::Starting)
    }

    /// The reason why PostgreSQL cannot be used, with the remedy.
    pub const fn why_unavailable(self) -> Option<&'static str> {
        match self {
            Self::Idle | Self::Starting | Self::Ready => None,
            Self::Missing => Some(
                "PostgreSQL is not configured: start the program with --engine postgres=URL, or with \
                 --engine postgres=temporary for a throw-away server.",
            ),
            Self::Failed => Some(
                "The installed PostgreSQL did not start, and Interleave has printed the cause in its terminal. Fix \
                 that and restart Interleave, or name a running server with --engine postgres=URL.",
            ),
        }
    }
}

/// A server that the lab has reached.
pub(super) struct Connected {
    pub url: String,
    pub database: Arc<Database>,
}

/// The lab's PostgreSQL, in any state.
pub(super) struct Postgres {
    state: watch::Sender<PostgresState>,
    connected: OnceLock<Connected>,
}

impl Postgres {
    pub(super) fn new(starts_on_demand: bool) -> Self {
        let state = if starts_on_demand { PostgresState::Idle } else { PostgresState::Missing };
        Self { state: watch::Sender::new(state), connected: OnceLock::new() }
    }

    pub(super) fn state(&self) -> PostgresState {
        *self.state.borrow()
    }

    /// The server, if it is ready. This starts nothing.
    pub(super) fn connected(&self) -> Option<&Connected> {
        self.connected.get()
    }

    pub(super) async fn connect(&self, url: String) -> Result<(), DatabaseError> {
        let database = Arc::new(Database::reach(&url).await?);
        self.connected.get_or_init(|| Connected { url, database });
        self.state.send_replace(PostgresState::Ready);
        Ok(())
    }

    /// Asks for an idle server's start, and waits until it is ready or has failed.
    pub(crate) async fn demand(&self) -> Option<&Connected> {
        self.state.send_if_modified(|state| {
            let is_first = *state == PostgresState::Idle;
            if is_first {
                *state = PostgresState::Starting;
            }
            is_first
        });
        self.wait_for(|state| !state.is_pending()).await;
        self.connected()
    }

    /// Starts the server at the first demand, and then sweeps it until the lab closes. This runs in a task of the lab,
    /// so a caller that disconnects does not interrupt the start.
    pub(super) async fn provide(self: Arc<Self>, starter: PostgresStarter, closing: CancellationToken) {
        let start = async {
            self.wait_for(|state| *state == PostgresState::Starting).await;
            if let Some(url) = starter.await
                && let Err(error) = self.connect(url).await
            {
                tracing::warn!(%error, "the temporary PostgreSQL cannot be used");
            }
        };
        closing.run_until_cancelled(start).await;
        let Some(connected) = self.connected() else {
            self.state.send_replace(PostgresState::Failed);
            return;
        };
        Sweeper { postgres: Some(connected.database.clone()), zookeeper: None }.run(closing).await;
    }

    async fn wait_for(&self, condition: impl FnMut(&PostgresState) -> bool) {
        // The channel cannot close while `self` holds its sender.
        let _ = self.state.subscribe().wait_for(condition).await;
    }
}
