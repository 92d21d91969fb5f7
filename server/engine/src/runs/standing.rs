//! Provides a dashboard system with its database, lock service and broker.

use std::sync::Arc;
use std::time::Duration;

use lab::shop::{KAFKA, RABBITMQ};
use lab::spec::Engines;

use super::Lab;
use crate::StartError;
use crate::backends::broker::nats::Nats;
use crate::backends::broker::shop_brokers::TopicServer;
use crate::backends::locks::LockService;
use crate::backends::store::RunDatabase;
use crate::backends::store::postgres::{Database, PostgresRunDatabase};

/// How long a new system waits for connections that runs or a stopping system are using.
const CONNECTIONS_WAIT_MAX: Duration = Duration::from_secs(2);

/// One system's share of the engines.
pub(crate) struct StandingEngines {
    /// The system's own database, which starts without tables. On PostgreSQL its connections can be cut.
    pub ground: Arc<dyn RunDatabase>,
    /// `None` where leases are a table of that database.
    pub locks: Option<Arc<dyn LockService>>,
    /// The broker is one of these two, or else the embedded one.
    pub nats: Option<Nats>,
    pub topic_server: Option<Arc<dyn TopicServer>>,
}

impl StandingEngines {
    /// Removes the database and the locks.
    pub async fn tear_down(&self) {
        let dropped = self.ground.tear_down().await;
        let unlocked = match &self.locks {
            Some(locks) => locks.tear_down().await,
            None => Ok(()),
        };
        if let Err(error) = dropped.and(unlocked) {
            tracing::warn!(%error, "a system's database or locks were not removed");
        }
    }
}

/// Reserves connections for a system's actors, and creates its schema.
pub(super) async fn open_on_postgres(
    database: &Database,
    id: &str,
    actors: u64,
) -> Result<Arc<dyn RunDatabase>, StartError> {
    database.answers().await.map_err(|error| StartError::unreachable(error.to_string()))?;
    let reserved = tokio::time::timeout(CONNECTIONS_WAIT_MAX, database.reserve_for_system(actors)).await;
    let reserved = reserved.ok().flatten().ok_or_else(|| StartError::Full(database.why_no_system(actors)))?;
    let opened = PostgresRunDatabase::open_for_system(database, id, reserved).await;
    Ok(Arc::new(opened.map_err(|error| StartError::unreachable(error.into_sentence()))?))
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
        let topic_server = self.inner.shop_brokers.get(&names.broker);
        if let (None, KAFKA | RABBITMQ) = (&topic_server, names.broker.as_str()) {
            let name = &names.broker;
            let address = if name == KAFKA { "HOST:PORT" } else { "amqp://USER:PASSWORD@HOST:PORT" };
            let sentence = format!(
                "The broker {name} is not configured: start the program with --engine {name}={address}, or with \
                 --engine {name}=temporary for a throw-away server."
            );
            return Err(StartError::missing("engine.broker", sentence));
        }
        let ground = provisioner.standing_ground(id, &names.store, connections).await?;
        let mut engines = StandingEngines { ground, locks: None, nats, topic_server };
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
