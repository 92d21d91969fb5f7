//! Provides each run with its database and other backends.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use fake_payments::Provider;
use model::spec::{Pace, RAFT, Spec, ZOOKEEPER};
use tokio::sync::OnceCell;

use super::cleanup::{Sweeper, sweep_zookeeper};
use super::postgres::Postgres;
use crate::backends::broker::Broker;
use crate::backends::broker::embedded::Embedded;
use crate::backends::broker::nats::Nats;
use crate::backends::locks::LockService;
use crate::backends::locks::raft::RaftRun;
use crate::backends::locks::zookeeper::ZooKeeper;
use crate::backends::provider::Account;
use crate::backends::store::RunDatabase;
use crate::backends::store::postgres::socket_folder::remove_abandoned_socket_folders;
use crate::backends::store::postgres::{self, Database, PostgresRunDatabase};
use crate::backends::store::sqlite::SqliteRunDatabase;
use crate::content::catalog::Missing;
use crate::content::scenarios::{Actor, Role};
use crate::context::{LEASE_SETTING, kept_us};
use crate::strategies::{RelayResource, Strategy};
use crate::{Config, OpenError, StartError};

/// The message for a NATS that is not configured.
const NATS_MISSING: &str = "NATS is not configured: start the program with --engine nats=nats://HOST:PORT.";
/// The NATS ack timeout in a scheduled run. Its clock keeps running while the run's is stopped, so this only decides
/// how long a redelivery takes.
const ACK_WAIT: Duration = Duration::from_millis(250);
/// The message for a ZooKeeper that is not configured.
const ZOOKEEPER_MISSING: &str =
    "ZooKeeper is not configured: start the program with --engine zookeeper=HOST:PORT.";
/// The field of a spec that names the database.
pub(super) const STORE: &str = "engine.store";
/// The folder of run databases inside the data folder.
const RUNS_FOLDER: &str = "runs";
/// The file that is locked while the lab is open.
pub const LOCK_FILE: &str = "lock";

/// The connections and the slot that are reserved for one run; `None` for an embedded database.
pub(super) type Reserved = Option<postgres::Reserved>;
/// A manual run's part of the connections that all manual runs share.
pub(super) type Manual = Option<tokio::sync::OwnedSemaphorePermit>;

/// The backends that this server is configured with.
pub(super) struct Provisioner {
    folder: PathBuf,
    pub postgres: Arc<Postgres>,
    nats: Option<Nats>,
    zookeeper: Option<ZooKeeper>,
    /// Started when the first run needs it, and ended with the lab.
    provider: OnceCell<Provider>,
}

impl Provisioner {
    /// Connects to the configured backends, and removes what killed runs left behind.
    pub(super) async fn open(config: &Config, starts_postgres: bool) -> Result<Self, OpenError> {
        let folder = config.data.join(RUNS_FOLDER);
        if folder.exists() {
            std::fs::remove_dir_all(&folder).map_err(|error| unusable(&folder, &error))?;
        }
        std::fs::create_dir_all(&folder).map_err(|error| unusable(&folder, &error))?;
        remove_abandoned_socket_folders();
        let postgres = Arc::new(Postgres::new(starts_postgres));
        if let Some(url) = &config.postgres {
            postgres.connect(url.clone()).await.map_err(|error| OpenError::Engine(error.to_string()))?;
        }
        let zookeeper = match &config.zookeeper {
            Some(cluster) => {
                let reached = ZooKeeper::reach(cluster).await;
                let zookeeper = reached.map_err(|error| OpenError::Engine(error.into_sentence()))?;
                sweep_zookeeper(&zookeeper).await;
                Some(zookeeper)
            }
            None => None,
        };
        let nats = match &config.nats {
            Some(url) => {
                Some(Nats::reach(url).await.map_err(|error| OpenError::Engine(error.into_sentence()))?)
            }
            None => None,
        };
        Ok(Self { folder, postgres, nats, zookeeper, provider: OnceCell::new() })
    }

    /// Returns the reasons why backends are unavailable.
    pub(super) fn missing(&self) -> Missing {
        Missing {
            postgres: self.postgres.state().why_unavailable(),
            log: self.why_no_log(),
            nats: self.nats.is_none().then_some(NATS_MISSING),
            zookeeper: self.zookeeper.is_none().then_some(ZOOKEEPER_MISSING),
        }
    }

    /// Returns why no run can read the database's log here, or `None` if runs can.
    fn why_no_log(&self) -> Option<String> {
        let Some(connected) = self.postgres.connected() else {
            return self.postgres.state().why_unavailable().map(str::to_owned);
        };
        connected.database.why_no_log().map(|why| format!("not on this server, because {why}"))
    }

    /// Removes leftovers of killed runs from these servers.
    pub(crate) fn sweeper(&self) -> Sweeper {
        let postgres = self.postgres.connected().map(|connected| connected.database.clone());
        Sweeper { postgres, zookeeper: self.zookeeper.clone() }
    }

    /// Checks that the spec's backends are configured, respond, and have enough connections.
    pub(super) async fn check(&self, spec: &Spec) -> Result<(), StartError> {
        if leases_from(spec, ZOOKEEPER) {
            let answered = self.zookeeper()?.answers().await;
            answered.map_err(|error| StartError::unreachable(error.into_sentence()))?;
        }
        if needs_nats(spec) {
            let answered = self.nats()?.answers().await;
            answered.map_err(|error| StartError::unreachable(error.into_sentence()))?;
        }
        if spec.engine.store != "postgres" {
            return Ok(());
        }
        let database = self.database().await?;
        let is_manual = spec.schedule.is_manual();
        let (wanted, most) = (connections(spec), u64::from(database.connections_of_actors_max(is_manual)));
        if wanted > most {
            let kind = if is_manual { "a manual run" } else { "a run" };
            let shops = match database.shop_connections() {
                0 => String::new(),
                reserved => {
                    format!(" Dashboard systems have reserved {reserved}; deleting one frees its share.")
                }
            };
            let sentence = format!(
                "The actors of this run need {wanted} of PostgreSQL's connections, and {kind} can have {most} here. \
                 Ask for fewer actors, or raise max_connections, or the limit of the role or the database.{shops}"
            );
            return Err(StartError::missing(STORE, sentence));
        }
        database.answers().await.map_err(|error| StartError::unreachable(error.to_string()))
    }

    /// Waits until there are connections for the spec's actors, and a replication slot if they read the log. An
    /// embedded database needs neither.
    pub(super) async fn reserve(&self, spec: &Spec) -> Result<Reserved, StartError> {
        if spec.engine.store != "postgres" {
            return Ok(None);
        }
        let missing = |what: &str| StartError::missing(STORE, format!("This PostgreSQL has too few {what}."));
        let database = self.database().await?;
        // The slot comes first: slots are scarcer, and a run that waits for one should hold no connections.
        let slot = if beside(spec) == RelayResource::Slot {
            Some(database.reserve_slot().await.ok_or_else(|| missing("replication slots"))?)
        } else {
            None
        };
        let connections = database.reserve(connections(spec)).await.ok_or_else(|| missing("connections"))?;
        Ok(Some(postgres::Reserved { connections, slot }))
    }

    /// Waits until the share of manual runs has enough connections; they hold them for as long as the user takes. An
    /// embedded database needs none.
    pub(crate) async fn reserve_manual(&self, spec: &Spec) -> Result<Manual, StartError> {
        if spec.engine.store != "postgres" || !spec.schedule.is_manual() {
            return Ok(None);
        }
        let reserved = self.database().await?.reserve_manual(connections(spec)).await;
        reserved
            .map(Some)
            .ok_or_else(|| StartError::missing(STORE, "This PostgreSQL has too few connections."))
    }

    /// Creates a database for this run alone.
    pub(super) async fn take(
        &self,
        id: &str,
        spec: &Spec,
        reserved: Reserved,
    ) -> Result<Arc<dyn RunDatabase>, StartError> {
        let scheduled = spec.is_scheduled();
        let broken = |error: crate::backends::store::BackendError| StartError::unreachable(error.to_string());
        if let Some(reserved) = reserved {
            let opened = PostgresRunDatabase::open(self.database().await?, id, reserved, scheduled).await;
            let mut run_database = opened.map_err(broken)?;
            if crate::backends::outages::need_cable(spec, &super::constructors::supported_faults(spec)) {
                run_database.lay_cable().await.map_err(broken)?;
            }
            return Ok(Arc::new(run_database));
        }
        let path = self.folder.join(format!("{id}.db"));
        let mut run_database = SqliteRunDatabase::open(path, scheduled, spec.pace).await.map_err(broken)?;
        let strategy = crate::strategies::find(&spec.scenario, &spec.strategy);
        if strategy.is_some_and(|strategy| strategy.about.shares_cache) {
            run_database.share_cache();
        }
        Ok(Arc::new(run_database))
    }

    /// Opens this run's lock service, or its own namespace in one. Returns `None` if its leases are a table in its
    /// database.
    pub(super) async fn locks(
        &self,
        id: &str,
        spec: &Spec,
    ) -> Result<Option<Arc<dyn LockService>>, StartError> {
        let lease = Duration::from_millis(spec.setting(LEASE_SETTING) * spec.stretch());
        if !leases_from(spec, &spec.engine.locks) {
            return Ok(None);
        }
        self.lock_service(id, &spec.engine.locks, lease).await
    }

    /// Opens the lock service with this name. Returns `None` for the lease table.
    pub(crate) async fn lock_service(
        &self,
        id: &str,
        name: &str,
        lease: Duration,
    ) -> Result<Option<Arc<dyn LockService>>, StartError> {
        if name == RAFT {
            let run =
                RaftRun::open(lease).await.map_err(|error| StartError::Broken(error.into_sentence()))?;
            return Ok(Some(Arc::new(run)));
        }
        if name != ZOOKEEPER {
            return Ok(None);
        }
        let opened = self.zookeeper()?.open(id, lease).await;
        let run = opened.map_err(|error| StartError::unreachable(error.into_sentence()))?;
        Ok(Some(Arc::new(run)))
    }

    /// Opens a broker for this run alone.
    pub(super) async fn broker(&self, id: &str, spec: &Spec) -> Result<Arc<dyn Broker>, StartError> {
        let strategy = crate::strategies::find(&spec.scenario, &spec.strategy);
        let strategy = strategy.ok_or_else(|| StartError::Broken("no such strategy".into()))?;
        let terms = crate::runs::runner::broker_settings(spec, strategy);
        if !needs_nats(spec) {
            return Ok(Arc::new(Embedded::new(terms)));
        }
        let ack_wait = if spec.is_scheduled() { ACK_WAIT } else { Duration::from_micros(terms.lease_us) };
        let opened = self.nats()?.open_for(id, terms, ack_wait, super::runner::time_limit(spec)).await;
        Ok(Arc::new(opened.map_err(|error| StartError::unreachable(error.into_sentence()))?))
    }

    /// A database for a standing shop, which never waits long for connections.
    pub(crate) async fn standing_database(
        &self,
        id: &str,
        store: &str,
        connections: u64,
    ) -> Result<Arc<dyn RunDatabase>, StartError> {
        let broken =
            |error: crate::backends::store::BackendError| StartError::unreachable(error.into_sentence());
        if store != "postgres" {
            let opened =
                SqliteRunDatabase::open(self.folder.join(format!("{id}.db")), false, Pace::Instant).await;
            return Ok(Arc::new(opened.map_err(broken)?));
        }
        super::standing::open_on_postgres(self.database().await?, id, connections).await
    }

    /// Returns the NATS server, if one is configured.
    pub(super) fn nats(&self) -> Result<&Nats, StartError> {
        self.nats.as_ref().ok_or_else(|| StartError::missing("engine.broker", NATS_MISSING))
    }

    /// Opens an account at the payment provider for this run alone, if its charges are calls.
    pub(super) async fn account(&self, id: &str, spec: &Spec) -> Result<Option<Account>, StartError> {
        if !crate::backends::provider::is_used_by(spec) {
            return Ok(None);
        }
        let started = self.provider.get_or_try_init(Provider::start).await;
        let provider = started.map_err(|error| {
            StartError::Broken(format!("The payment provider could not be started on loopback: {error}."))
        })?;
        let opened = Account::open(provider.address(), id, kept_us(spec, spec.stretch())).await;
        opened.map(Some).map_err(|error| StartError::Broken(error.into_sentence()))
    }

    fn zookeeper(&self) -> Result<&ZooKeeper, StartError> {
        self.zookeeper.as_ref().ok_or_else(|| StartError::missing("engine.locks", ZOOKEEPER_MISSING))
    }

    /// Returns PostgreSQL, and waits for its start if this is its first use.
    pub(super) async fn database(&self) -> Result<&Arc<Database>, StartError> {
        let unavailable =
            || StartError::missing(STORE, self.postgres.state().why_unavailable().unwrap_or_default());
        Ok(&self.postgres.demand().await.ok_or_else(unavailable)?.database)
    }
}

/// Whether the run takes leases, and takes them from this service.
fn leases_from(spec: &Spec, service: &str) -> bool {
    let leases =
        crate::strategies::find(&spec.scenario, &spec.strategy).is_some_and(|strategy| strategy.about.leases);
    leases && spec.engine.locks == service
}

/// Whether the run sends messages, and sends them through NATS.
fn needs_nats(spec: &Spec) -> bool {
    let sends = crate::strategies::find(&spec.scenario, &spec.strategy)
        .is_some_and(crate::strategies::Strategy::takes_messages);
    sends && spec.engine.broker == "nats"
}

/// Returns what the relays of a spec's strategy need besides a connection each.
fn beside(spec: &Spec) -> RelayResource {
    crate::strategies::find(&spec.scenario, &spec.strategy).map_or(RelayResource::Nothing, Strategy::beside)
}

/// Returns the number of connections for a spec's actors: one each, and a second for each that listens.
pub(super) fn connections(spec: &Spec) -> u64 {
    let cast = crate::content::scenarios::find(&spec.scenario)
        .zip(crate::strategies::find(&spec.scenario, &spec.strategy))
        .map(|(scenario, strategy)| crate::runs::runner::actors_of(scenario, strategy, spec));
    let actors = cast.unwrap_or_default();
    let listens = |actor: &&Actor| beside(spec) == RelayResource::Listener && actor.role == Role::Relay;
    (actors.len() + actors.iter().filter(listens).count()) as u64
}

/// Creates the data folder, and locks it for this process.
pub(super) fn lock_folder(folder: &Path) -> Result<std::fs::File, OpenError> {
    std::fs::create_dir_all(folder).map_err(|error| unusable(folder, &error))?;
    let file = std::fs::File::create(folder.join(LOCK_FILE)).map_err(|error| unusable(folder, &error))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(std::fs::TryLockError::WouldBlock) => Err(OpenError::InUse(format!(
            "The data folder {} is used by another Interleave; stop that one or choose another folder with --data.",
            folder.display()
        ))),
        Err(std::fs::TryLockError::Error(error)) => Err(unusable(folder, &error)),
    }
}

fn unusable(folder: &Path, error: &std::io::Error) -> OpenError {
    OpenError::Data(format!(
        "The data folder {} cannot be used ({error}); choose another with --data or correct its permissions.",
        folder.display()
    ))
}

#[cfg(test)]
mod tests {
    use model::spec::Spec;
    use serde_json::json;

    use super::connections;

    #[test]
    fn listener_counts_as_two_connections() {
        let catalog = crate::content::catalog::catalog(crate::content::catalog::Missing::default());
        let of = |strategy: &str| {
            let asked = json!({
                "lab": "outbox", "scenario": "order-placed", "strategy": strategy,
                "workload": { "services": 3, "relays": 2 }, "engine": { "store": "postgres" },
            });
            connections(&Spec::read(&asked, &catalog).expect("a good spec"))
        };
        // Three services, two relays and the warehouse.
        assert_eq!(of("outbox-polling"), 6);
        assert_eq!(of("outbox-cdc"), 6);
        assert_eq!(of("outbox-notify"), 8);
    }
}
