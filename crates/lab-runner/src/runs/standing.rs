//! Provides a dashboard shop with its database, lock service and broker.

use std::sync::Arc;
use std::time::Duration;

use model::shop::{KAFKA, RABBITMQ};
use model::spec::Engines;

use super::LabRunner;
use crate::StartError;
use crate::backends::broker::nats::Nats;
use crate::backends::broker::shop_brokers::{TopicServer, how_to_get};
use crate::backends::locks::LockService;
use crate::backends::store::RunDatabase;
use crate::backends::store::postgres::{Database, PostgresRunDatabase};

/// How long a new shop waits for connections that runs or a stopping shop are using.
const CONNECTIONS_WAIT_MAX: Duration = Duration::from_secs(2);

/// The same for a comparison, which waits in the background.
const SCRATCH_WAIT_MAX: Duration = Duration::from_secs(15);

/// One shop's share of the engines.
pub struct StandingEngines {
    /// The shop's own database, which starts without tables. On PostgreSQL its connections can be cut.
    pub run_database: Arc<dyn RunDatabase>,
    /// `None` where leases are a table of that database.
    pub locks: Option<Arc<dyn LockService>>,
    /// The broker is one of these two, or else the embedded one.
    pub nats: Option<Nats>,
    /// Kafka or RabbitMQ.
    pub topic_server: Option<Arc<dyn TopicServer>>,
}

impl StandingEngines {
    /// Removes the database and the locks.
    pub async fn tear_down(&self) {
        let dropped = self.run_database.tear_down().await;
        let unlocked = match &self.locks {
            Some(locks) => locks.tear_down().await,
            None => Ok(()),
        };
        if let Err(error) = dropped.and(unlocked) {
            tracing::warn!(%error, "a system's database or locks were not removed");
        }
    }
}

/// Reserves connections for a shop's actors, and creates its schema.
pub(super) async fn open_on_postgres(
    database: &Database,
    id: &str,
    actors: u64,
) -> Result<Arc<dyn RunDatabase>, StartError> {
    database.answers().await.map_err(|error| StartError::unreachable(error.to_string()))?;
    let reserved = tokio::time::timeout(CONNECTIONS_WAIT_MAX, database.reserve_for_shop(actors)).await;
    let reserved = reserved.ok().flatten().ok_or_else(|| StartError::Full(database.why_no_shop(actors)))?;
    let opened = PostgresRunDatabase::open_for_shop(database, id, reserved).await;
    Ok(Arc::new(opened.map_err(|error| StartError::unreachable(error.into_sentence()))?))
}

/// The same for the scratch shop of a comparison.
async fn open_scratch_on_postgres(
    database: &Database,
    id: &str,
    actors: u64,
) -> Result<Arc<dyn RunDatabase>, StartError> {
    let reserved = tokio::time::timeout(SCRATCH_WAIT_MAX, database.reserve_for_scratch_shop(actors)).await;
    let sentence = "Too few of PostgreSQL's connections are free for a comparison. Wait for runs to end, delete \
                    another system, or raise max_connections.";
    let reserved = reserved.ok().flatten().ok_or_else(|| StartError::Full(sentence.into()))?;
    let opened = PostgresRunDatabase::open_for_shop(database, id, reserved).await;
    Ok(Arc::new(opened.map_err(|error| StartError::unreachable(error.into_sentence()))?))
}

impl LabRunner {
    /// Provides the named engines for a shop with this many connections and leases of this length.
    pub async fn standing_engines(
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
            return Err(StartError::missing("engine.broker", how_to_get(&names.broker)));
        }
        let run_database = provisioner.standing_database(id, &names.store, connections).await?;
        self.add_locks(
            StandingEngines { run_database, locks: None, nats, topic_server },
            id,
            &names.locks,
            lease,
        )
        .await
    }

    /// Checks that the lab has the named database, or can start it.
    ///
    /// # Errors
    /// When it is PostgreSQL, and that is not configured or did not start.
    pub fn check_store(&self, store: &str) -> Result<(), StartError> {
        match self.inner.provisioner.postgres.state().why_unavailable() {
            Some(reason) if store == "postgres" => Err(StartError::missing("store", reason)),
            _ => Ok(()),
        }
    }

    /// Provides the named database and lock service for the scratch shop of a comparison, which uses the embedded broker.
    pub async fn scratch_engines(
        &self,
        id: &str,
        names: &Engines,
        connections: u64,
        lease: Duration,
    ) -> Result<StandingEngines, StartError> {
        let provisioner = &self.inner.provisioner;
        let run_database = match names.store.as_str() {
            "postgres" => open_scratch_on_postgres(provisioner.database().await?, id, connections).await?,
            store => provisioner.standing_database(id, store, connections).await?,
        };
        let engines = StandingEngines { run_database, locks: None, nats: None, topic_server: None };
        self.add_locks(engines, id, &names.locks, lease).await
    }

    /// Adds the named lock service to the engines, or tears them down.
    async fn add_locks(
        &self,
        mut engines: StandingEngines,
        id: &str,
        name: &str,
        lease: Duration,
    ) -> Result<StandingEngines, StartError> {
        match self.inner.provisioner.lock_service(id, name, lease).await {
            Ok(locks) => engines.locks = locks,
            Err(error) => {
                engines.tear_down().await;
                return Err(error);
            }
        }
        Ok(engines)
    }
}
