//! Implements a lock service for one run on three in-process openraft nodes.
//!
//! openraft elects the leader, and commits nothing without a majority (<https://docs.rs/openraft/0.10.2>). The nodes
//! live in this process, keep their logs in memory, and end with the run. Their links are function calls, which a
//! fault can cut. Each actor's client talks to one node, which forwards requests to the leader if it can reach it.
//! Clients wait in a replicated queue (`table`); the first holds the lock while its heartbeats arrive. The fencing
//! token counts the grants of a lock.

mod client;
mod cluster;
mod log;
mod network;
mod table;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;

use super::{LEASE_MIN, Links, LockClient, LockService};
use crate::backends::store::BackendError;
use cluster::Cluster;

/// openraft's version in Cargo.lock.
const VERSION: &str = "0.10.2";
/// The nodes' numbers.
const NODES: [u64; 3] = [1, 2, 3];

openraft::declare_raft_types!(
    /// The types with which openraft is configured.
    Types: D = table::Command, R = table::OpResult, Node = openraft::EmptyNode
);

/// A Raft node.
type Node = openraft::Raft<Types, log::Machine>;

/// One run's Raft cluster, as a lock service.
pub struct RaftRun {
    cluster: Arc<Cluster>,
}

impl RaftRun {
    /// Starts three nodes and waits until one of them leads. Leases last for `lease`, but at least for `LEASE_MIN`.
    ///
    /// # Errors
    /// When they elect no leader.
    pub async fn open(lease: Duration) -> Result<Self, BackendError> {
        let cluster = Arc::new(Cluster::start(lease.max(LEASE_MIN)).await?);
        cluster.settle().await?;
        Ok(Self { cluster })
    }
}

/// Returns the node that an actor's client talks to. Actors are assigned to the nodes in turn.
pub(crate) fn node_of(actor: usize) -> u64 {
    NODES[actor % NODES.len()]
}

impl LockService for RaftRun {
    fn version(&self) -> String {
        format!(
            "openraft {VERSION}, three nodes in this process, in memory, their links simulated; the first actor asks \
             node 1, the second node 2, and so on in turn; leases end by its own clock, not by the run time"
        )
    }

    fn client<'a>(
        &'a self,
        number: usize,
        actor: &'a str,
    ) -> BoxFuture<'a, Result<Box<dyn LockClient>, BackendError>> {
        let client = client::RaftClient::start(self.cluster.clone(), node_of(number), actor);
        Box::pin(std::future::ready(Ok(Box::new(client) as Box<dyn LockClient>)))
    }

    fn links(&self) -> Option<&dyn Links> {
        Some(self)
    }

    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(self.cluster.shut_down())
    }
}

impl Links for RaftRun {
    fn lease(&self) -> Duration {
        self.cluster.lease
    }

    fn cut(&self, node: u64) {
        self.cluster.wires.cut(node);
    }

    fn heal(&self, node: u64) {
        self.cluster.wires.heal(node);
    }

    fn settle(&self) -> BoxFuture<'_, Result<BTreeMap<String, String>, BackendError>> {
        Box::pin(self.cluster.settle())
    }
}

#[cfg(test)]
mod tests;
