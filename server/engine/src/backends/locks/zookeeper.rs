//! Implements the lock service on a ZooKeeper ensemble.
//!
//! Each client creates an ephemeral sequential node under the lock's name, and the lowest number holds the lock. That
//! number is the fencing token. A client's nodes are deleted when its session expires. Unlike ZooKeeper's lock recipe
//! (<https://zookeeper.apache.org/doc/r3.8.0/recipes.html#sc_recipes_Locks>), a waiting client polls instead of
//! watching its predecessor.

mod client;
mod leftovers;

use std::collections::HashSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::BoxFuture;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use zookeeper_client::{Client, Error as ClientError};

use super::{LEASE_MIN, LockClient, LockService};
use crate::backends::store::PortError;

/// Everything of ours lies under this node.
const ROOT: &str = "/interleave";
/// How long a server may take to answer before it counts as not there.
const ANSWER_MAX: Duration = Duration::from_secs(3);
/// The session of those who only look.
const OBSERVER_SESSION: Duration = Duration::from_secs(30);
/// An answer to `srvr` is a few hundred bytes.
const STATUS_MAX: u64 = 4096;

/// A reachable ensemble, by its addresses: `host:port,host:port`.
#[derive(Debug, Clone)]
pub struct ZooKeeper {
    cluster: String,
    version: String,
    /// The folders of the runs that are open through this handle and its clones.
    open_folders: Arc<Mutex<HashSet<String>>>,
}

impl ZooKeeper {
    /// Asks the servers for their version; one of them must answer.
    ///
    /// # Errors
    /// A sentence that names the addresses.
    pub async fn reach(cluster: &str) -> Result<Self, PortError> {
        for address in cluster.split(',') {
            if let Ok(Ok(version)) = tokio::time::timeout(ANSWER_MAX, version(address)).await {
                return Ok(Self { cluster: cluster.to_owned(), version, open_folders: Arc::default() });
            }
        }
        Err(PortError::Lost(format!(
            "No ZooKeeper answers at {cluster}. Start it, or name another with --engine zookeeper=HOST:PORT."
        )))
    }

    /// Whether a server answers now.
    ///
    /// # Errors
    /// As [`ZooKeeper::reach`].
    pub async fn answers(&self) -> Result<(), PortError> {
        Self::reach(&self.cluster).await.map(drop)
    }

    /// A place of its own for one run. Sessions end after `lease`, but not before [`LEASE_MIN`] or
    /// the shortest time that the servers allow.
    ///
    /// # Errors
    /// When the servers do not answer.
    pub async fn open(&self, run: &str, lease: Duration) -> Result<ZooKeeperRun, PortError> {
        let observer = self.connect(OBSERVER_SESSION).await?;
        let lease = lease.max(LEASE_MIN);
        // So short a session may end before it is made; that is no reason to go without the run.
        let granted = self.connect(lease).await.map_or(lease, |client| client.session_timeout());
        let folder = format!("{ROOT}/{run}");
        leftovers::create_folder(&observer, &folder).await.map_err(lost)?;
        self.open_folders().insert(folder.clone());
        Ok(ZooKeeperRun { service: self.clone(), observer, folder, lease, granted })
    }

    fn open_folders(&self) -> MutexGuard<'_, HashSet<String>> {
        self.open_folders.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A session with one of the servers. One whose machine is off says nothing, and must leave time for the others.
    async fn connect(&self, session: Duration) -> Result<Client, PortError> {
        let servers = u32::try_from(self.cluster.split(',').count()).unwrap_or(1);
        let mut connector = Client::connector().with_session_timeout(session);
        if servers > 1 {
            connector = connector.with_connection_timeout(ANSWER_MAX);
        }
        let connected = tokio::time::timeout(ANSWER_MAX * servers, connector.connect(&self.cluster)).await;
        connected
            .map_err(|_| PortError::Lost(format!("ZooKeeper at {} does not answer", self.cluster)))?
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

/// One run's place in ZooKeeper.
pub struct ZooKeeperRun {
    service: ZooKeeper,
    observer: Client,
    folder: String,
    lease: Duration,
    /// How long a session lasts that is asked for so long: servers have a shortest and a longest one.
    granted: Duration,
}

impl Drop for ZooKeeperRun {
    fn drop(&mut self) {
        self.service.open_folders().remove(&self.folder);
    }
}

impl LockService for ZooKeeperRun {
    fn version(&self) -> String {
        let (asked, granted) = (self.lease.as_millis(), self.granted.as_millis());
        let instead = if asked == granted {
            String::new()
        } else {
            format!(", after {granted} ms where {asked} ms were asked for")
        };
        format!("{}; sessions end by its own clock, not by the run time{instead}", self.service.version)
    }

    fn client<'a>(
        &'a self,
        _number: usize,
        actor: &'a str,
    ) -> BoxFuture<'a, Result<Box<dyn LockClient>, PortError>> {
        Box::pin(async move {
            let place = client::Place {
                cluster: self.service.cluster.clone(),
                folder: self.folder.clone(),
                lease: self.lease,
            };
            let client = client::ZooKeeperClient::start(actor, place, self.observer.clone())?;
            Ok(Box::new(client) as Box<dyn LockClient>)
        })
    }

    fn tear_down(&self) -> BoxFuture<'_, Result<(), PortError>> {
        Box::pin(async move {
            // The owner node goes last: without it, another process may sweep the folder at the same time.
            let mut names = self.observer.list_children(&self.folder).await.map_err(lost)?;
            names.sort_by_key(|name| name == leftovers::OWNER);
            for name in names {
                let lock = format!("{}/{name}", self.folder);
                for node in self.observer.list_children(&lock).await.map_err(lost)? {
                    gone_is_fine(self.observer.delete(&format!("{lock}/{node}"), None).await)?;
                }
                gone_is_fine(self.observer.delete(&lock, None).await)?;
            }
            gone_is_fine(self.observer.delete(&self.folder, None).await)
        })
    }
}

fn gone_is_fine(deleted: Result<(), ClientError>) -> Result<(), PortError> {
    match deleted {
        Ok(()) | Err(ClientError::NoNode) => Ok(()),
        Err(error) => Err(lost(error)),
    }
}

fn lost(error: ClientError) -> PortError {
    let remedy = match error {
        ClientError::AuthFailed | ClientError::NoAuth => {
            format!(
                "; Interleave does not log in, so allow anonymous clients to create and change nodes under {ROOT}"
            )
        }
        _ => String::new(),
    };
    PortError::Lost(format!("ZooKeeper: {error}{remedy}"))
}
