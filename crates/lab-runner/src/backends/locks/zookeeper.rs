//! Implements the lock service on a ZooKeeper ensemble.
//!
//! Each client creates an ephemeral sequential node under the lock's name, and the lowest number holds the lock. That
//! number is the fencing token. A client's nodes are deleted when its session expires. Unlike ZooKeeper's lock recipe
//! (<https://zookeeper.apache.org/doc/r3.8.0/recipes.html#sc_recipes_Locks>), a waiting client polls instead of
//! watching its predecessor.

mod client;
mod leftovers;

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::{Mutex, MutexGuard};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use zookeeper_client::{Client, Error as ClientError};

use super::{LEASE_MIN, LockClient, LockService};
use crate::backends::store::BackendError;

/// The parent of all our nodes.
const ROOT: &str = "/interleave";
/// A server that takes longer to answer counts as unreachable.
const ANSWER_MAX: Duration = Duration::from_secs(3);
/// The timeout of sessions that hold no lock.
const OBSERVER_SESSION: Duration = Duration::from_secs(30);
/// The most bytes that are read of the answer to `srvr`, which has a few hundred.
const STATUS_MAX: u64 = 4096;

/// A ZooKeeper ensemble that has answered.
#[derive(Debug, Clone)]
pub struct ZooKeeper {
    cluster: String,
    version: String,
    /// The folders of the runs that are open through this handle and its clones.
    open_folders: Arc<Mutex<HashMap<String, Weak<leftovers::Owner>>>>,
}

impl ZooKeeper {
    /// Connects to `host:port,host:port` and asks for the version. One server must answer.
    ///
    /// # Errors
    /// A sentence that names the addresses.
    pub async fn reach(cluster: &str) -> Result<Self, BackendError> {
        for address in cluster.split(',') {
            if let Ok(Ok(version)) = tokio::time::timeout(ANSWER_MAX, version(address)).await {
                return Ok(Self { cluster: cluster.to_owned(), version, open_folders: Arc::default() });
            }
        }
        Err(BackendError::Lost(format!(
            "No ZooKeeper answers at {cluster}. Start it, or name another with --engine zookeeper=HOST:PORT."
        )))
    }

    /// Checks that a server answers.
    ///
    /// # Errors
    /// As [`ZooKeeper::reach`].
    pub async fn answers(&self) -> Result<(), BackendError> {
        Self::reach(&self.cluster).await.map(drop)
    }

    /// Creates the folder of one run. Its sessions expire after `lease`, but not before `LEASE_MIN` or the servers'
    /// shortest timeout.
    ///
    /// # Errors
    /// When the servers do not answer.
    pub async fn open(&self, run: &str, lease: Duration) -> Result<ZooKeeperRun, BackendError> {
        let observer = self.connect(OBSERVER_SESSION).await?;
        let lease = lease.max(LEASE_MIN);
        // A session this short may expire before it is established. The run can start anyway.
        let granted = self.connect(lease).await.map_or(lease, |client| client.session_timeout());
        let folder = format!("{ROOT}/{run}");
        let owner = leftovers::Owner::create(observer, &folder).await.map_err(lost)?;
        self.open_folders().insert(folder.clone(), Arc::downgrade(&owner));
        Ok(ZooKeeperRun {
            service: self.clone(),
            owner,
            folder,
            lease,
            granted,
            was_interrupted: Arc::default(),
        })
    }

    fn open_folders(&self) -> MutexGuard<'_, HashMap<String, Weak<leftovers::Owner>>> {
        self.open_folders.lock()
    }

    /// Opens a session with any server. A machine that is off never answers, so each gets only a part of the time.
    async fn connect(&self, session: Duration) -> Result<Client, BackendError> {
        let servers = u32::try_from(self.cluster.split(',').count()).unwrap_or(1);
        let mut connector = Client::connector().with_session_timeout(session);
        if servers > 1 {
            connector = connector.with_connection_timeout(ANSWER_MAX);
        }
        let connected = tokio::time::timeout(ANSWER_MAX * servers, connector.connect(&self.cluster)).await;
        connected
            .map_err(|_| BackendError::Lost(format!("ZooKeeper at {} does not answer", self.cluster)))?
            .map_err(lost)
    }
}

/// The first line of `srvr` names the version (<https://zookeeper.apache.org/doc/r3.8.0/zookeeperAdmin.html#sc_4lw>).
async fn version(address: &str) -> std::io::Result<String> {
    let mut stream = TcpStream::connect(address).await?;
    stream.write_all(b"srvr").await?;
    let mut answer = String::new();
    stream.take(STATUS_MAX).read_to_string(&mut answer).await?;
    let version = answer.strip_prefix("Zookeeper version: ").and_then(|rest| rest.split(['-', ',']).next());
    version.map(|version| format!("ZooKeeper {version}")).ok_or_else(|| std::io::Error::other("no ZooKeeper"))
}

/// One run's folder in ZooKeeper.
pub struct ZooKeeperRun {
    service: ZooKeeper,
    owner: Arc<leftovers::Owner>,
    folder: String,
    lease: Duration,
    /// The session timeout that the servers granted. They have a minimum and a maximum.
    granted: Duration,
    was_interrupted: Arc<AtomicBool>,
}

impl Drop for ZooKeeperRun {
    fn drop(&mut self) {
        self.service.open_folders().remove(&self.folder);
    }
}

impl LockService for ZooKeeperRun {
    fn version(&self) -> String {
        let (requested, granted) = (self.lease.as_millis(), self.granted.as_millis());
        let instead = if requested == granted {
            String::new()
        } else {
            format!(", after {granted} ms where {requested} ms were asked for")
        };
        format!("{}; sessions end by its own clock, not by the run time{instead}", self.service.version)
    }

    fn client<'a>(
        &'a self,
        _number: usize,
        actor: &'a str,
    ) -> BoxFuture<'a, Result<Box<dyn LockClient>, BackendError>> {
        Box::pin(async move {
            let config = client::SessionConfig {
                cluster: self.service.cluster.clone(),
                folder: self.folder.clone(),
                lease: self.lease,
                was_interrupted: self.was_interrupted.clone(),
            };
            let client = client::ZooKeeperClient::start(actor, config, self.owner.session())?;
            Ok(Box::new(client) as Box<dyn LockClient>)
        })
    }

    fn was_interrupted(&self) -> bool {
        self.was_interrupted.load(Ordering::Relaxed)
    }

    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            let observer = self.owner.retire().await;
            // The owner node goes last: without it, another process may sweep the folder at the same time.
            let mut names = observer.list_children(&self.folder).await.map_err(lost)?;
            names.sort_by_key(|name| name == leftovers::OWNER);
            for name in names {
                let lock = format!("{}/{name}", self.folder);
                for node in observer.list_children(&lock).await.map_err(lost)? {
                    ignore_missing(observer.delete(&format!("{lock}/{node}"), None).await)?;
                }
                ignore_missing(observer.delete(&lock, None).await)?;
            }
            ignore_missing(observer.delete(&self.folder, None).await)
        })
    }
}

fn ignore_missing(deleted: Result<(), ClientError>) -> Result<(), BackendError> {
    match deleted {
        Ok(()) | Err(ClientError::NoNode) => Ok(()),
        Err(error) => Err(lost(error)),
    }
}

fn lost(error: ClientError) -> BackendError {
    let remedy = match error {
        ClientError::AuthFailed | ClientError::NoAuth => {
            format!(
                "; Interleave does not log in, so allow anonymous clients to create and change nodes under {ROOT}"
            )
        }
        _ => String::new(),
    };
    BackendError::Lost(format!("ZooKeeper: {error}{remedy}"))
}
