//! Periodically removes what killed runs left in PostgreSQL and ZooKeeper, and protects what is in use from the sweeps
//! of other processes.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use crate::backends::locks::zookeeper::ZooKeeper;
use crate::backends::store::postgres::Database;

/// The pause between two sweeps. An abandoned replication slot fills the server's disk, so they cannot wait for a restart.
const SWEEP_EVERY: Duration = Duration::from_secs(60);
/// The pause between two checks that our locks and owner nodes still exist.
const RESTORE_EVERY: Duration = Duration::from_secs(2);

/// The servers to sweep.
pub(super) struct Sweeper {
    pub postgres: Option<Arc<Database>>,
    pub zookeeper: Option<ZooKeeper>,
}

impl Sweeper {
    /// Sweeps until the lab closes, and does not wait for a frozen server then.
    pub(super) async fn run(self, closing: CancellationToken) {
        let sweeping = async {
            loop {
                tokio::time::sleep(SWEEP_EVERY).await;
                if let Some(database) = &self.postgres
                    && let Err(error) = database.drop_leftovers().await
                {
                    tracing::warn!(%error, "leftovers in PostgreSQL were not removed");
                }
                if let Some(zookeeper) = &self.zookeeper {
                    sweep_zookeeper(zookeeper).await;
                }
            }
        };
        closing
            .run_until_cancelled(async {
                tokio::join!(sweeping, self.keep_locks(), self.drop_ended_shops(), self.keep_nodes())
            })
            .await;
    }

    async fn keep_locks(&self) {
        let Some(database) = &self.postgres else { return };
        loop {
            tokio::time::sleep(RESTORE_EVERY).await;
            database.restore_shop_locks().await;
        }
    }

    async fn drop_ended_shops(&self) {
        let Some(database) = &self.postgres else { return };
        loop {
            tokio::time::sleep(RESTORE_EVERY).await;
            if let Err(error) = database.drop_ended_shops().await {
                tracing::debug!(%error, "the schemas of ended systems were not dropped yet");
            }
        }
    }

    async fn keep_nodes(&self) {
        let Some(zookeeper) = &self.zookeeper else { return };
        loop {
            tokio::time::sleep(RESTORE_EVERY).await;
            zookeeper.restore_owner_nodes().await;
        }
    }
}

/// Sweeps ZooKeeper once. A failure is only logged, because runs work without the sweep.
pub(super) async fn sweep_zookeeper(zookeeper: &ZooKeeper) {
    if let Err(error) = zookeeper.remove_leftovers().await {
        tracing::warn!(%error, "leftovers in ZooKeeper were not removed");
    }
}
