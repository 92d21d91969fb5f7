//! Deletes the ZooKeeper nodes of killed runs.
//!
//! A run's folder contains an ephemeral owner node, which ZooKeeper deletes when the run's session ends. The folder is
//! marked only after that node exists, so a marked folder without it is a leftover, unless its heartbeat says that the
//! process may be asleep. A run that outlives its session creates the node again in a new one.

use std::sync::{Arc, Weak};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use parking_lot::Mutex;
use uuid::Uuid;
use zookeeper_client::{Acls, Client, CreateMode, Error as ClientError};

use super::{OBSERVER_SESSION, ROOT, ZooKeeper, lost};
use crate::backends::heartbeat::Heartbeat;
use crate::backends::store::BackendError;

/// The name of the owner node.
pub(super) const OWNER: &str = ".owner";
/// The data of a run's folder. A heartbeat follows it, except in folders of earlier versions.
const MARK: &str = "made by interleave; in use while .owner exists";
/// Earlier versions made no owner node. Their runs end within an hour; the rest allows for clocks that differ.
const UNMARKED_AGE_MAX: Duration = Duration::from_hours(24);
/// The time limit of one sweep. The next one continues.
const SWEEP_MAX: Duration = Duration::from_secs(10);

/// Keeps the owner node of one run's folder.
#[derive(Debug)]
pub(super) struct Owner {
    folder: String,
    session: Mutex<Client>,
    /// Whether the folder is being removed. It is locked while the node is restored.
    is_retired: tokio::sync::Mutex<bool>,
}

impl Owner {
    /// Creates the folder and its owner node in this session.
    pub(super) async fn create(session: Client, folder: &str) -> Result<Arc<Self>, ClientError> {
        create_folder(&session, folder).await?;
        Ok(Arc::new(Self {
            folder: folder.to_owned(),
            session: Mutex::new(session),
            is_retired: false.into(),
        }))
    }

    /// Returns the current session.
    pub(super) fn session(&self) -> Client {
        self.session.lock().clone()
    }

    /// Stops restoring the node, and returns the session with which to remove the folder.
    pub(crate) async fn retire(&self) -> Client {
        *self.is_retired.lock().await = true;
        self.session()
    }

    /// Replaces an expired session, creates the owner node if it is missing, and renews the heartbeat.
    async fn restore(&self, service: &ZooKeeper) -> Result<(), BackendError> {
        let is_retired = self.is_retired.lock().await;
        if *is_retired {
            return Ok(());
        }
        let mut session = self.session();
        if session.state().is_terminated() {
            session = service.connect(OBSERVER_SESSION).await?;
            *self.session.lock() = session.clone();
        }
        if session.check_stat(&format!("{}/{OWNER}", self.folder)).await.map_err(lost)?.is_none() {
            create_folder(&session, &self.folder).await.map_err(lost)?;
        }
        let (data, _) = session.get_data(&self.folder).await.map_err(lost)?;
        if heartbeat_in(&data).is_some_and(|heartbeat| heartbeat.is_due()) {
            mark_folder(&session, &self.folder).await.map_err(lost)?;
        }
        Ok(())
    }
}

/// Creates a run's folder, which is in use for as long as this session lasts.
async fn create_folder(session: &Client, folder: &str) -> Result<(), ClientError> {
    session.mkdir(folder, &CreateMode::Persistent.with_acls(Acls::anyone_all())).await?;
    let ephemeral = CreateMode::Ephemeral.with_acls(Acls::anyone_all());
    session.create(&format!("{folder}/{OWNER}"), &[], &ephemeral).await?;
    mark_folder(session, folder).await
}

async fn mark_folder(session: &Client, folder: &str) -> Result<(), ClientError> {
    session.set_data(folder, Heartbeat::appended_to(MARK).as_bytes(), None).await.map(drop)
}

fn heartbeat_in(data: &[u8]) -> Option<Heartbeat> {
    Heartbeat::after(MARK, &String::from_utf8_lossy(data))
}

impl ZooKeeper {
    /// Creates the owner node of each open run again if it was lost. Otherwise another process would delete the run's
    /// lock nodes, and its fencing tokens would start again from 1.
    pub(crate) async fn restore_owner_nodes(&self) {
        let owners: Vec<_> = self.open_folders().values().filter_map(Weak::upgrade).collect();
        let restoring = futures::future::join_all(owners.iter().map(|owner| owner.restore(self)));
        let results = tokio::time::timeout(SWEEP_MAX, restoring).await.unwrap_or_default();
        for error in results.into_iter().filter_map(Result::err) {
            tracing::debug!(%error, "an owner node was not restored yet");
        }
    }

    /// Deletes the folders of runs whose session has ended.
    ///
    /// # Errors
    /// When the servers do not answer or refuse.
    pub async fn remove_leftovers(&self) -> Result<(), BackendError> {
        let session = self.connect(OBSERVER_SESSION).await?;
        match tokio::time::timeout(SWEEP_MAX, self.sweep(&session)).await {
            Ok(Ok(()) | Err(ClientError::NoNode)) | Err(_) => Ok(()),
            Ok(Err(error)) => Err(lost(error)),
        }
    }

    async fn sweep(&self, session: &Client) -> Result<(), ClientError> {
        for run in session.list_children(ROOT).await? {
            let folder = format!("{ROOT}/{run}");
            // A run of this process may outlive its session, for example while a laptop sleeps.
            if self.open_folders().contains_key(&folder) {
                continue;
            }
            match remove_if_abandoned(session, &run, &folder).await {
                // Another process deleted the folder first, uses it, or owns it.
                Ok(()) | Err(ClientError::NoNode | ClientError::NotEmpty | ClientError::NoAuth) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}

async fn remove_if_abandoned(session: &Client, run: &str, folder: &str) -> Result<(), ClientError> {
    let (data, stat) = session.get_data(folder).await?;
    let created = UNIX_EPOCH + Duration::from_millis(stat.ctime.unsigned_abs());
    let is_old = SystemTime::now().duration_since(created).is_ok_and(|age| age > UNMARKED_AGE_MAX);
    let may_be_deleted = match heartbeat_in(&data) {
        Some(heartbeat) => heartbeat.is_of_dead_shop(),
        None => data == MARK.as_bytes() || data.is_empty() && is_old && Uuid::parse_str(run).is_ok(),
    };
    if !may_be_deleted {
        return Ok(());
    }
    let locks = session.list_children(folder).await?;
    if locks.iter().any(|name| name == OWNER) {
        return Ok(());
    }
    // A lock that a live session holds or waits for has children, so ZooKeeper refuses to delete it.
    for lock in locks {
        session.delete(&format!("{folder}/{lock}"), None).await?;
    }
    session.delete(folder, None).await
}
