//! Defines the replicated state: a queue of clients for each lock, the first of which holds it.
//!
//! Only the log's commands change it, so it is the same on every node that has applied as many. Time is a field of the
//! command, set by the proposing node; this code reads no clock.

use std::collections::BTreeMap;
use std::fmt;

/// The longest queue for one lock: more than a run has actors.
const QUEUE_MAX: usize = 256;
/// The most locks in a run: more than there are rows to lock.
const LOCKS_MAX: usize = 1_024;

/// An entry of the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Command {
    /// When it was proposed, by the proposing node's clock, in milliseconds since the run's nodes were started.
    pub now_ms: u64,
    /// The length of a lease.
    pub lease_ms: u64,
    /// The operation.
    pub op: Op,
}

/// openraft prints commands in its logs.
impl fmt::Display for Command {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{:?} at {} ms", self.op, self.now_ms)
    }
}

/// An operation on the lock table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Op {
    /// Requests a lock, and joins its queue.
    Acquire { name: String, client: String },
    /// Leaves a lock's queue, and so releases the lock if the client holds it.
    Release { name: String, client: String },
    /// Renews the client's leases and its places in the queues.
    Heartbeat { client: String },
    /// Advances the clock, so that leases can expire.
    Tick,
}

/// The result of an operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum OpResult {
    /// The client holds the lock, with this fencing token.
    Granted(i64),
    /// Another client is ahead in the queue.
    InLine,
    /// Whether the client was still in the queue.
    GivenBack(bool),
    /// All clients in any queue.
    Askers(Vec<String>),
    /// The table has too many locks, or the queue is too long.
    Full,
    /// The log entry has no result.
    Nothing,
}

/// The locks and their queues.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Table {
    names: BTreeMap<String, LockQueue>,
    /// The latest time of any command.
    now_ms: u64,
    /// The term of the latest command.
    term: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct LockQueue {
    /// The token of the latest grant. Tokens begin at 1, and a row's first fence is 0.
    token: i64,
    clients: Vec<QueuedClient>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct QueuedClient {
    client: String,
    /// The time until which the client counts as alive.
    until_ms: u64,
    /// The client's fencing token, once it holds the lock.
    token: Option<i64>,
}

impl Table {
    /// Applies a command that a leader of this term has proposed.
    pub(super) fn apply(&mut self, term: u64, command: Command) -> OpResult {
        self.expire_leases(term, &command);
        let until_ms = self.now_ms + command.lease_ms;
        match command.op {
            Op::Acquire { name, client } => self.ask(name, client, until_ms),
            Op::Release { name, client } => {
                let clients = self.names.get_mut(&name).map(|queue| &mut queue.clients);
                let index =
                    clients.as_ref().and_then(|clients| clients.iter().position(|a| a.client == client));
                let left = clients.zip(index).map(|(clients, index)| clients.remove(index));
                OpResult::GivenBack(left.is_some())
            }
            Op::Heartbeat { client } => {
                let own = self.clients_mut().filter(|queued| queued.client == client);
                own.for_each(|queued| queued.until_ms = until_ms);
                OpResult::Nothing
            }
            Op::Tick => OpResult::Askers(self.clients_mut().map(|queued| queued.client.clone()).collect()),
        }
    }

    /// Removes the clients that have been silent for a lease. A new leader restarts every lease, because no heartbeat
    /// could be recorded without a leader.
    fn expire_leases(&mut self, term: u64, command: &Command) {
        self.now_ms = self.now_ms.max(command.now_ms);
        let (now_ms, is_new) = (self.now_ms, term != self.term);
        self.term = term;
        if is_new {
            let until_ms = now_ms + command.lease_ms;
            self.clients_mut().for_each(|queued| queued.until_ms = queued.until_ms.max(until_ms));
        }
        self.names.values_mut().for_each(|queue| queue.clients.retain(|queued| queued.until_ms > now_ms));
    }

    fn ask(&mut self, name: String, client: String, until_ms: u64) -> OpResult {
        if !self.names.contains_key(&name) && self.names.len() >= LOCKS_MAX {
            return OpResult::Full;
        }
        let queue = self.names.entry(name).or_default();
        let index = match queue.clients.iter().position(|queued| queued.client == client) {
            Some(index) => index,
            None if queue.clients.len() >= QUEUE_MAX => return OpResult::Full,
            None => {
                queue.clients.push(QueuedClient { client, until_ms, token: None });
                queue.clients.len() - 1
            }
        };
        let queued = &mut queue.clients[index];
        queued.until_ms = until_ms;
        if index > 0 {
            return OpResult::InLine;
        }
        let token = *queued.token.get_or_insert_with(|| {
            queue.token += 1;
            queue.token
        });
        OpResult::Granted(token)
    }

    fn clients_mut(&mut self) -> impl Iterator<Item = &mut QueuedClient> {
        self.names.values_mut().flat_map(|queue| &mut queue.clients)
    }
}

#[cfg(test)]
mod tests {
    use super::{Command, Op, OpResult, QUEUE_MAX, Table};

    const LEASE_MS: u64 = 100;

    fn at(now_ms: u64, deed: Op) -> Command {
        Command { now_ms, lease_ms: LEASE_MS, op: deed }
    }

    fn ask(client: &str) -> Op {
        Op::Acquire { name: "a row".into(), client: client.into() }
    }

    fn alive(client: &str) -> Op {
        Op::Heartbeat { client: client.into() }
    }

    #[test]
    fn expired_lease_passes_on_with_higher_token() {
        let mut table = Table::default();
        assert_eq!(table.apply(1, at(0, ask("a"))), OpResult::Granted(1));
        assert_eq!(table.apply(1, at(1, ask("b"))), OpResult::InLine);
        table.apply(1, at(90, alive("b")));
        assert_eq!(table.apply(1, at(99, ask("b"))), OpResult::InLine);
        assert_eq!(table.apply(1, at(100, ask("b"))), OpResult::Granted(2));
        assert_eq!(table.apply(1, at(101, ask("a"))), OpResult::InLine, "at the end of the line");
    }

    #[test]
    fn heartbeats_keep_a_lease() {
        let mut table = Table::default();
        table.apply(1, at(0, ask("a")));
        for now_ms in (50..1_000).step_by(50) {
            table.apply(1, at(now_ms, alive("a")));
        }
        assert_eq!(table.apply(1, at(1_000, ask("a"))), OpResult::Granted(1));
    }

    #[test]
    fn new_leader_restarts_every_lease() {
        let mut table = Table::default();
        table.apply(1, at(0, ask("a")));
        assert_eq!(table.apply(2, at(500, Op::Tick)), OpResult::Askers(vec!["a".into()]));
        assert_eq!(table.apply(2, at(600, Op::Tick)), OpResult::Askers(vec![]));
    }

    #[test]
    fn earlier_time_revives_no_lease() {
        let mut table = Table::default();
        table.apply(1, at(0, ask("a")));
        table.apply(1, at(200, Op::Tick));
        assert_eq!(table.apply(1, at(10, Op::Tick)), OpResult::Askers(vec![]));
    }

    #[test]
    fn full_queue_refuses_a_client() {
        let mut table = Table::default();
        for number in 0..QUEUE_MAX {
            table.apply(1, at(0, ask(&number.to_string())));
        }
        assert_eq!(table.apply(1, at(0, ask("one more"))), OpResult::Full);
    }
}
