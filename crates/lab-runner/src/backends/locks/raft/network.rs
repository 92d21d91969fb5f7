//! Links the nodes of one run by function calls that fail during a partition.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use openraft::EmptyNode;
use openraft::error::{InstallSnapshotError, RPCError, RaftError, RemoteError, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use parking_lot::Mutex;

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

type CallError<E> = RPCError<u64, EmptyNode, RaftError<u64, E>>;

impl NodeConnection {
    #[expect(clippy::result_large_err, reason = "openraft asks for this error")]
    fn to_rpc_result<T, E: std::error::Error>(
        &self,
        answer: Result<Result<T, RaftError<u64, E>>, Cut>,
    ) -> Result<T, CallError<E>> {
        match answer {
            Ok(answer) => {
                answer.map_err(|error| RPCError::RemoteError(RemoteError::new(self.ends[1], error)))
            }
            Err(cut) => Err(RPCError::Unreachable(Unreachable::new(&cut))),
        }
    }
}

impl RaftNetwork<Types> for NodeConnection {
    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        _option: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, RPCError<u64, EmptyNode, RaftError<u64>>> {
        let answer = self.wires.call(self.ends, async |node| node.append_entries(rpc).await).await;
        self.to_rpc_result(answer)
    }

    async fn install_snapshot(
        &mut self,
        rpc: InstallSnapshotRequest<Types>,
        _option: RPCOption,
    ) -> Result<InstallSnapshotResponse<u64>, CallError<InstallSnapshotError>> {
        let answer = self.wires.call(self.ends, async |node| node.install_snapshot(rpc).await).await;
        self.to_rpc_result(answer)
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<u64>,
        _option: RPCOption,
    ) -> Result<VoteResponse<u64>, RPCError<u64, EmptyNode, RaftError<u64>>> {
        let answer = self.wires.call(self.ends, async |node| node.vote(rpc).await).await;
        self.to_rpc_result(answer)
    }

    fn backoff(&self) -> Backoff {
        Backoff::new(std::iter::repeat(RETRY_DELAY))
    }
}
