//! Starts and stops a run's three nodes, and routes commands to the leader.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use openraft::{Config, EmptyNode, ReadPolicy, SnapshotPolicy};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::log::{Log, Machine};
use super::network::{ConnectionFactory, SimulatedNetwork};
use super::table::{Command, Op, OpResult};
use super::{NODES, Node};
use crate::backends::store::BackendError;

/// The interval of the leader's heartbeats.
const HEARTBEAT_MS: u64 = 50;
/// The shortest and the longest election timeout.
const ELECTION_MS: [u64; 2] = [200, 400];
/// The number of commands between two snapshots of a node's table.
const SNAPSHOT_EVERY: u64 = 1_000;
/// How many commands stay in the log after a snapshot. A node that missed no more than these needs no snapshot.
const LOG_KEPT: u64 = 500;
/// The timeout of one attempt to commit a command.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(500);
/// How long a node retries before it reports that it has no majority: much longer than an election lasts.
const PROPOSAL_TIMEOUT: Duration = Duration::from_secs(5);
/// The pause between attempts while there is no leader.
const RETRY_DELAY: Duration = Duration::from_millis(10);
/// How long a majority may take to elect a leader and to expire leases.
const SETTLE_MAX: Duration = Duration::from_secs(60);
/// The number of nodes in a majority.
const MAJORITY: usize = NODES.len() / 2 + 1;

/// A run's nodes, and the state of their clients.
pub(super) struct Cluster {
    nodes: Vec<Node>,
    pub wires: Arc<SimulatedNetwork>,
    /// The length of a lease.
    pub lease: Duration,
    /// The start of the nodes' clock, which they share because they are in one process.
    began: Instant,
    clients: Mutex<BTreeMap<String, ClientState>>,
    /// The number of client sessions so far.
    sessions: AtomicU32,
    is_shut_down: AtomicBool,
}

/// The state of a client.
#[derive(Debug, Clone, Copy)]
pub(super) struct ClientState {
    /// The node that it talks to.
    pub node: u64,
    /// Whether it holds or awaits a lock, and so sends heartbeats.
    pub wants_lock: bool,
    /// Whether it is running, and not suspended.
    pub is_running: bool,
}

/// The error for a command that no majority committed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct NoMajority;

/// The result of one attempt to commit a command.
enum Attempt {
    Answered(OpResult),
    /// There is no known leader, or the request timed out.
    NotNow,
}

impl Cluster {
    /// Starts the nodes and makes them one cluster.
    pub(super) async fn start(lease: Duration) -> Result<Self, BackendError> {
        let config = Config {
            cluster_name: "locks".into(),
            heartbeat_interval: HEARTBEAT_MS,
            election_timeout_min: ELECTION_MS[0],
            election_timeout_max: ELECTION_MS[1],
            snapshot_policy: SnapshotPolicy::LogsSinceLast(SNAPSHOT_EVERY),
            max_in_snapshot_log_to_keep: LOG_KEPT,
            ..Config::default()
        };
        let config = Arc::new(config.validate().map_err(|error| broken(&error))?);
        let wires = Arc::new(SimulatedNetwork::default());
        let mut cluster = Self {
            nodes: Vec::new(),
            wires,
            lease,
            began: Instant::now(),
            clients: Mutex::default(),
            sessions: AtomicU32::new(0),
            is_shut_down: AtomicBool::new(false),
        };
        for from in NODES {
            let ends = ConnectionFactory { from, wires: cluster.wires.clone() };
            let node = Node::new(from, config.clone(), ends, Log::default(), Machine::default()).await;
            // Store the node at once, so that it is shut down even if a later step fails.
            cluster.nodes.push(node.map_err(|error| broken(&error))?);
        }
        cluster.wires.join(cluster.nodes.clone());
        let members: BTreeMap<u64, EmptyNode> = NODES.map(|node| (node, EmptyNode {})).into();
        cluster.nodes[0].initialize(members).await.map_err(|error| broken(&error))?;
        Ok(cluster)
    }

    /// Stops the nodes, and waits until they have stopped.
    pub(super) async fn shut_down(&self) -> Result<(), BackendError> {
        for node in &self.nodes {
            node.shutdown().await.map_err(|error| broken(&error))?;
        }
        self.wires.join(Vec::new());
        self.is_shut_down.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Returns a new, unique id for a client of this actor.
    pub(super) fn new_session(&self, actor: &str) -> String {
        format!("{actor}#{}", self.sessions.fetch_add(1, Ordering::Relaxed))
    }

    /// Notes that a client is gone.
    pub(super) fn forget(&self, client: &str) {
        self.clients.lock().remove(client);
    }

    /// Stores a client's state.
    pub(super) fn note(&self, client: &str, presence: ClientState) {
        self.clients.lock().insert(client.to_owned(), presence);
    }

    /// Whether this client's heartbeats reach the connected nodes.
    fn is_heard(&self, client: &str) -> bool {
        let clients = self.clients.lock();
        let presence = clients.get(client);
        presence.is_some_and(|it| it.wants_lock && it.is_running && self.wires.connected().contains(&it.node))
    }

    /// Commits a command through this node. Also returns how often it was appended to a log, because an attempt that
    /// got so far and had no response may still have been applied.
    pub(super) async fn propose(&self, node: u64, deed: &Op) -> Result<(OpResult, u32), NoMajority> {
        let deadline = Instant::now() + PROPOSAL_TIMEOUT;
        let appends = AtomicU32::new(0);
        loop {
            if let Attempt::Answered(answer) = self.try_once(node, deed, &appends).await {
                return Ok((answer, appends.into_inner()));
            }
            if self.wires.is_alone(node) || Instant::now() >= deadline {
                return Err(NoMajority);
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    async fn try_once(&self, node: u64, deed: &Op, appends: &AtomicU32) -> Attempt {
        let trying = async {
            match self.commit(node, deed, appends).await {
                Ok(answer) => Attempt::Answered(answer),
                // openraft's answer from a node that is not the leader, with the leader if it is known.
                Err(Some(leader)) if leader != node => {
                    let forwarded =
                        self.wires.call([node, leader], async |_| self.commit(leader, deed, appends).await);
                    match forwarded.await {
                        Ok(Ok(answer)) => Attempt::Answered(answer),
                        _ => Attempt::NotNow,
                    }
                }
                Err(_) => Attempt::NotNow,
            }
        };
        tokio::time::timeout(ATTEMPT_TIMEOUT, trying).await.unwrap_or(Attempt::NotNow)
    }

    /// Commits a command on this node. If that fails, returns the leader, if the node knows it.
    async fn commit(&self, number: u64, deed: &Op, appends: &AtomicU32) -> Result<OpResult, Option<u64>> {
        let node = self.wires.node(number).ok_or(None)?;
        // A leader that has lost its majority does not know it, and would keep the command for later. So it first asks
        // the others whether it still leads.
        let confirmed = node.ensure_linearizable(ReadPolicy::ReadIndex).await;
        confirmed.map_err(|error| error.forward_to_leader().and_then(|to| to.leader_id))?;
        let command = Command {
            now_ms: milliseconds(self.began.elapsed()),
            lease_ms: milliseconds(self.lease),
            op: deed.clone(),
        };
        appends.fetch_add(1, Ordering::Relaxed);
        let written = node.client_write(command).await;
        written
            .map(|written| written.data)
            .map_err(|error| error.forward_to_leader().and_then(|to| to.leader_id))
    }

    /// Waits until all connected nodes follow one leader, and no silent client is queued. Returns at once if they are
    /// not a majority.
    pub(super) async fn settle(&self) -> Result<BTreeMap<String, String>, BackendError> {
        let together = self.wires.connected();
        if together.len() < MAJORITY {
            return Ok(BTreeMap::from([("leader".to_owned(), "none: there is no majority".to_owned())]));
        }
        let settling = async {
            loop {
                if let Some((leader, term)) = self.leader_of(&together)
                    && let Attempt::Answered(OpResult::Askers(askers)) =
                        self.try_once(leader, &Op::Tick, &AtomicU32::new(0)).await
                    && askers.iter().all(|client| self.is_heard(client))
                {
                    return [("leader", leader), ("term", term)];
                }
                tokio::time::sleep(RETRY_DELAY).await;
            }
        };
        let settled = tokio::time::timeout(SETTLE_MAX, settling).await.map_err(|_| {
            BackendError::Lost(format!("the Raft nodes did not settle in {} s", SETTLE_MAX.as_secs()))
        })?;
        Ok(settled.into_iter().map(|(name, value)| (name.to_owned(), value.to_string())).collect())
    }

    /// Returns the leader that all these nodes follow, and its term, if the leader is one of them.
    fn leader_of(&self, together: &[u64]) -> Option<(u64, u64)> {
        let leaders: Option<Vec<(u64, u64)>> = together
            .iter()
            .map(|&node| {
                let node = self.wires.node(node)?;
                let metrics = node.metrics().borrow_watched().clone();
                Some((metrics.current_leader?, metrics.current_term))
            })
            .collect();
        let leaders = leaders?;
        let first = *leaders.first().filter(|(leader, _)| together.contains(leader))?;
        leaders.iter().all(|other| *other == first).then_some(first)
    }
}

/// A run that is cancelled during setup is never torn down, so its nodes stop when this is dropped.
impl Drop for Cluster {
    fn drop(&mut self) {
        let nodes = std::mem::take(&mut self.nodes);
        if !self.is_shut_down.load(Ordering::Relaxed)
            && let Ok(runtime) = tokio::runtime::Handle::try_current()
        {
            runtime.spawn(async move {
                for node in nodes {
                    let _ = node.shutdown().await;
                }
            });
        }
    }
}

fn milliseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

fn broken(error: &dyn std::fmt::Display) -> BackendError {
    BackendError::Broken(format!("Raft: {error}"))
}
