//! Sends one actor's lock requests to its node, with heartbeats while it holds or awaits a lock.

use std::sync::Arc;

use futures::future::BoxFuture;
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use super::cluster::{Cluster, Presence};
use super::table::{Answer, Deed};
use crate::backends::locks::{Asked, GivenBack, LockClient};
use crate::backends::store::PortError;

/// How often in a lease a client says that it is alive: two signs may be lost.
const SIGNS: u32 = 4;

/// The client.
pub(super) struct RaftClient {
    cluster: Arc<Cluster>,
    /// By what the nodes know it. A process that starts again has another: else it would inherit lease and token.
    session: String,
    /// The name that it asked for last and has not given back.
    name: Option<String>,
    /// The lock that it could not release. If it asked again, the nodes would return the old token, which a fence has
    /// already seen.
    owed: Option<String>,
    /// The client's state, for its heartbeat task.
    presence: watch::Sender<Presence>,
    _alive: AbortOnDropHandle<()>,
}

impl RaftClient {
    pub(super) fn start(cluster: Arc<Cluster>, node: u64, actor: &str) -> Self {
        let (presence, seen) = watch::channel(Presence { node, wants: false, goes_on: true });
        let session = cluster.new_session(actor);
        let alive = stay_alive(cluster.clone(), session.clone(), seen);
        let alive = AbortOnDropHandle::new(tokio::spawn(alive));
        Self { cluster, session, name: None, owed: None, presence, _alive: alive }
    }

    fn node(&self) -> u64 {
        self.presence.borrow().node
    }

    fn change(&self, change: impl FnOnce(&mut Presence)) {
        self.presence.send_modify(change);
        self.cluster.note(&self.session, *self.presence.borrow());
    }
}

/// Sends heartbeats while the client is running and holds or awaits a lock.
async fn stay_alive(cluster: Arc<Cluster>, client: String, mut presence: watch::Receiver<Presence>) {
    let deed = Deed::StayAlive { client };
    loop {
        let is_heard = |presence: &Presence| presence.wants && presence.goes_on;
        let Ok(now) = presence.wait_for(is_heard).await.map(|presence| *presence) else { return };
        // A node without a majority cannot record the heartbeat; the next one may succeed.
        let _ = cluster.propose(now.node, &deed).await;
        tokio::time::sleep(cluster.lease / SIGNS).await;
    }
}

/// A dropped client sends no more heartbeats.
impl Drop for RaftClient {
    fn drop(&mut self) {
        self.cluster.forget(&self.session);
    }
}

impl LockClient for RaftClient {
    fn ask<'a>(&'a mut self, name: &'a str) -> BoxFuture<'a, Result<Asked, PortError>> {
        Box::pin(async move {
            if let Some(name) = self.owed.clone() {
                let deed = Deed::GiveBack { name, client: self.session.clone() };
                if self.cluster.propose(self.node(), &deed).await.is_err() {
                    return Ok(Asked::NoMajority(self.node()));
                }
                self.owed = None;
            }
            self.name = Some(name.to_owned());
            self.change(|presence| presence.wants = true);
            let deed = Deed::Ask { name: name.to_owned(), client: self.session.clone() };
            match self.cluster.propose(self.node(), &deed).await {
                Ok((Answer::Granted(token), _)) => Ok(Asked::Granted(token)),
                Ok((Answer::InLine, _)) => Ok(Asked::InLine),
                Ok((other, _)) => Err(PortError::Broken(format!(
                    "Raft: unexpected answer to a request for {name}: {other:?}"
                ))),
                Err(_) => Ok(Asked::NoMajority(self.node())),
            }
        })
    }

    fn give_back(&mut self) -> BoxFuture<'_, Result<GivenBack, PortError>> {
        Box::pin(async move {
            self.change(|presence| presence.wants = false);
            let Some(name) = self.name.take() else { return Ok(GivenBack::Gone) };
            let deed = Deed::GiveBack { name: name.clone(), client: self.session.clone() };
            match self.cluster.propose(self.node(), &deed).await {
                // The answer to an earlier try may have been lost.
                Ok((Answer::GivenBack(was_held), handed)) if was_held || handed > 1 => Ok(GivenBack::Held),
                Ok(_) => Ok(GivenBack::Gone),
                Err(_) => {
                    self.owed = Some(name);
                    Ok(GivenBack::NoMajority(self.node()))
                }
            }
        })
    }

    fn stand_still(&mut self) -> BoxFuture<'_, Result<(), PortError>> {
        Box::pin(async move {
            self.change(|presence| presence.goes_on = false);
            if self.name.is_some() { self.cluster.settle().await.map(drop) } else { Ok(()) }
        })
    }

    fn go_on(&mut self) {
        self.change(|presence| presence.goes_on = true);
    }
}
