//! Links the nodes of one run by function calls that fail during a partition.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use openraft::EmptyNode;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse};
use openraft::type_config::alias::VoteOf;
use parking_lot::Mutex;

use super::log::Snapshot;
use super::table::Table;
use super::{Node, Types};

/// The delay before a node calls an unreachable node again.
const RETRY_DELAY: Duration = Duration::from_millis(20);

/// The links between all nodes. A link is up while neither of its ends is cut off.
#[derive(Default)]
pub(super) struct SimulatedNetwork {
    nodes: Mutex<Vec<Node>>,
    cut_off: Mutex<BTreeSet<u64>>,
}

/// The error of a call over a link that is cut.
#[derive(Debug, thiserror::Error)]
#[error("the link is cut")]
pub(super) struct Cut;

impl SimulatedNetwork {
    /// Connects the nodes, given in the order of their numbers from 1.
    pub(super) fn join(&self, nodes: Vec<Node>) {
        *self.nodes.lock() = nodes;
    }

    pub(super) fn cut(&self, node: u64) {
        self.cut_off.lock().insert(node);
    }

    pub(super) fn heal(&self, node: u64) {
        self.cut_off.lock().remove(&node);
    }

    /// Returns the nodes that are not cut off.
    pub(super) fn connected(&self) -> Vec<u64> {
        let cut_off = self.cut_off.lock();
        super::NODES.into_iter().filter(|node| !cut_off.contains(node)).collect()
    }

    pub(super) fn is_up(&self, from: u64, to: u64) -> bool {
        let cut_off = self.cut_off.lock();
        !cut_off.contains(&from) && !cut_off.contains(&to)
    }

    /// Whether no call of this node to any other gets through.
    pub(super) fn is_alone(&self, node: u64) -> bool {
        super::NODES.into_iter().all(|other| other == node || !self.is_up(node, other))
    }

    /// Returns the node with this number.
    pub(super) fn node(&self, node: u64) -> Option<Node> {
        let index = usize::try_from(node.checked_sub(1)?).ok()?;
        self.nodes.lock().get(index).cloned()
    }

    /// Calls one node from another. If the link is cut meanwhile, the response is lost.
    pub(super) async fn call<T>(
        &self,
        [from, to]: [u64; 2],
        call: impl AsyncFnOnce(Node) -> T,
    ) -> Result<T, Cut> {
        let node = self.node(to).filter(|_| self.is_up(from, to)).ok_or(Cut)?;
        let answer = call(node).await;
        if self.is_up(from, to) { Ok(answer) } else { Err(Cut) }
    }
}

/// Creates one node's connections to the others.
pub(super) struct ConnectionFactory {
    pub from: u64,
    pub wires: Arc<SimulatedNetwork>,
}

/// One node's connection to another.
pub(super) struct NodeConnection {
    ends: [u64; 2],
    wires: Arc<SimulatedNetwork>,
}

impl RaftNetworkFactory<Types> for ConnectionFactory {
    type Network = NodeConnection;

    async fn new_client(&mut self, target: u64, _node: &EmptyNode) -> NodeConnection {
        NodeConnection { ends: [self.from, target], wires: self.wires.clone() }
    }
}

impl NodeConnection {
    /// Calls the other node. One that has stopped is as unreachable as one that is cut off.
    async fn call<T, E: std::error::Error + 'static>(
        &self,
        call: impl AsyncFnOnce(Node) -> Result<T, E>,
    ) -> Result<T, Unreachable<Types>> {
        let answer = self.wires.call(self.ends, call).await.map_err(|cut| Unreachable::new(&cut))?;
        answer.map_err(|stopped| Unreachable::new(&stopped))
    }
}

impl RaftNetworkV2<Types> for NodeConnection {
    type SnapshotData = Table;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        _option: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        Ok(self.call(async |node| node.append_entries(rpc).await).await?)
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<Types>,
        snapshot: Snapshot,
        _cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        Ok(self.call(async |node| node.install_full_snapshot(vote, snapshot).await).await?)
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<Types>,
        _option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        Ok(self.call(async |node| node.vote(rpc).await).await?)
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(RETRY_DELAY)))
    }
}
