//! Sends one actor's lock requests to its node, with heartbeats while it holds or awaits a lock.

use std::sync::Arc;

use futures::future::BoxFuture;
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use super::cluster::{ClientState, Cluster};
use super::table::{Op, OpResult};
use crate::backends::locks::{AcquireResult, LockClient, ReleaseResult};
use crate::backends::store::BackendError;

/// Heartbeats per lease, so that two may be lost.
const HEARTBEATS_PER_LEASE: u32 = 4;

/// One actor's lock client.
pub(super) struct RaftClient {
    cluster: Arc<Cluster>,
    /// The client's id on the nodes. A restarted process gets a new one, or it would inherit the lease and the token.
    session: String,
    /// The lock that it requested last and has not released.
    name: Option<String>,
    /// The lock that it could not release. If it asked again, the nodes would return the old token, which a fence has
    /// already seen.
    unreleased: Option<String>,
    /// The client's state, for its heartbeat task.
    presence: watch::Sender<ClientState>,
    _heartbeats: AbortOnDropHandle<()>,
}

impl RaftClient {
    pub(super) fn start(cluster: Arc<Cluster>, node: u64, actor: &str) -> Self {
        let (presence, seen) = watch::channel(ClientState { node, wants_lock: false, is_running: true });
        let session = cluster.new_session(actor);
        let heartbeats = send_heartbeats(cluster.clone(), session.clone(), seen);
        let heartbeats = AbortOnDropHandle::new(tokio::spawn(heartbeats));
        Self { cluster, session, name: None, unreleased: None, presence, _heartbeats: heartbeats }
    }

    fn node(&self) -> u64 {
        self.presence.borrow().node
    }

    fn change(&self, change: impl FnOnce(&mut ClientState)) {
        self.presence.send_modify(change);
        self.cluster.note(&self.session, *self.presence.borrow());
    }
}

/// Sends heartbeats while the client is running and holds or awaits a lock.
async fn send_heartbeats(cluster: Arc<Cluster>, client: String, mut presence: watch::Receiver<ClientState>) {
    let op = Op::Heartbeat { client };
    loop {
        let sends_heartbeats = |presence: &ClientState| presence.wants_lock && presence.is_running;
        let Ok(now) = presence.wait_for(sends_heartbeats).await.map(|presence| *presence) else { return };
        // A node without a majority cannot record the heartbeat; the next one may succeed.
        let _ = cluster.propose(now.node, &op).await;
        tokio::time::sleep(cluster.lease / HEARTBEATS_PER_LEASE).await;
    }
}

/// A dropped client sends no more heartbeats.
impl Drop for RaftClient {
    fn drop(&mut self) {
        self.cluster.forget(&self.session);
    }
}

impl LockClient for RaftClient {
    fn ask<'a>(&'a mut self, name: &'a str) -> BoxFuture<'a, Result<AcquireResult, BackendError>> {
        Box::pin(async move {
            if let Some(name) = self.unreleased.clone() {
                let op = Op::Release { name, client: self.session.clone() };
                if self.cluster.propose(self.node(), &op).await.is_err() {
                    return Ok(AcquireResult::NoMajority(self.node()));
                }
                self.unreleased = None;
            }
            self.name = Some(name.to_owned());
            self.change(|presence| presence.wants_lock = true);
            let op = Op::Acquire { name: name.to_owned(), client: self.session.clone() };
            match self.cluster.propose(self.node(), &op).await {
                Ok((OpResult::Granted(token), _)) => Ok(AcquireResult::Granted(token)),
                Ok((OpResult::InLine, _)) => Ok(AcquireResult::InLine),
                Ok((other, _)) => Err(BackendError::Broken(format!(
                    "Raft: unexpected answer to a request for {name}: {other:?}"
                ))),
                Err(_) => Ok(AcquireResult::NoMajority(self.node())),
            }
        })
    }

    fn give_back(&mut self) -> BoxFuture<'_, Result<ReleaseResult, BackendError>> {
        Box::pin(async move {
            self.change(|presence| presence.wants_lock = false);
            let Some(name) = self.name.take() else { return Ok(ReleaseResult::Gone) };
            let op = Op::Release { name: name.clone(), client: self.session.clone() };
            match self.cluster.propose(self.node(), &op).await {
                // The response to an earlier attempt may have been lost.
                Ok((OpResult::GivenBack(was_held), appends)) if was_held || appends > 1 => {
                    Ok(ReleaseResult::Held)
                }
                Ok(_) => Ok(ReleaseResult::Gone),
                Err(_) => {
                    self.unreleased = Some(name);
                    Ok(ReleaseResult::NoMajority(self.node()))
                }
            }
        })
    }

    fn stand_still(&mut self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            self.change(|presence| presence.is_running = false);
            if self.name.is_some() { self.cluster.settle().await.map(drop) } else { Ok(()) }
        })
    }

    fn go_on(&mut self) {
        self.change(|presence| presence.is_running = true);
    }
}
