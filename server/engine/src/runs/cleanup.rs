//! Periodically removes what killed runs left in PostgreSQL and ZooKeeper.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use crate::backends::locks::zookeeper::ZooKeeper;
use crate::backends::store::postgres::Database;

/// The pause between two sweeps. An abandoned replication slot fills the server's disk, so they cannot wait for a restart.
const SWEEP_EVERY: Duration = Duration::from_secs(60);

/// The servers to sweep.
pub(super) struct Sweeper {
    pub postgres: Option<Arc<Database>>,
    pub zookeeper: Option<ZooKeeper>,
}

impl Sweeper {
    /// Sweeps until the lab closes, and does not wait for a frozen server then.
    pub async fn run(self, closing: CancellationToken) {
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
        closing.run_until_cancelled(sweeping).await;
    }
}

/// A failed sweep does not stop runs.
pub(super) async fn sweep_zookeeper(zookeeper: &ZooKeeper) {
    if let Err(error) = zookeeper.remove_leftovers().await {
        tracing::warn!(%error, "leftovers in ZooKeeper were not removed");
    }
}
