//! Lends the lab's engines to a standing system.

use std::sync::Arc;
use std::time::Duration;

use lab::spec::Engines;

use super::Lab;
use crate::StartError;
use crate::backends::broker::nats::Nats;
use crate::backends::locks::LockService;
use crate::backends::store::Ground;

/// One system's share of the engines.
pub(crate) struct StandingEngines {
    /// A database of its own, without tables. On PostgreSQL its connections can be cut.
    pub ground: Arc<dyn Ground>,
    /// `None` where leases are a table of that database.
    pub locks: Option<Arc<dyn LockService>>,
    /// `None` for the embedded broker.
    pub nats: Option<Nats>,
}

impl StandingEngines {
    /// Removes the database and the locks.
    pub async fn tear_down(&self) {
        let dropped = async { self.ground.revive().await.and(self.ground.tear_down().await) }.await;
        let unlocked = match &self.locks {
            Some(locks) => locks.tear_down().await,
            None => Ok(()),
        };
        if let Err(error) = dropped.and(unlocked) {
            tracing::warn!(%error, "a system's database or locks were not removed");
        }
    }
}

impl Lab {
    /// Provides the named engines for a system with this many connections and leases of this length.
    pub(crate) async fn standing_engines(
        &self,
        id: &str,
        names: &Engines,
        connections: u64,
        lease: Duration,
    ) -> Result<StandingEngines, StartError> {
        let provisioner = &self.inner.provisioner;
        let nats = if names.broker == "nats" { Some(provisioner.nats()?.clone()) } else { None };
        let ground = provisioner.standing_ground(id, &names.store, connections).await?;
        let mut engines = StandingEngines { ground, locks: None, nats };
        match provisioner.lock_service(id, &names.locks, lease).await {
            Ok(locks) => engines.locks = locks,
            Err(error) => {
                engines.tear_down().await;
                return Err(error);
            }
        }
        Ok(engines)
    }
}
