//! Defines the interface of a lock service, which grants a name to one client at a time.
//!
//! The lease table does not use this interface: it is a row in the run's database. A service behind this interface has
//! its own clock, so a scheduled run decides the order of the requests, but not how long they take.

pub mod raft;
pub mod zookeeper;

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::BoxFuture;

use crate::backends::store::BackendError;

/// The shortest lease of a service with its own clock. On a busy machine a shorter one might expire while its holder is
/// alive, and the same spec and seed would give another run.
pub(crate) const LEASE_MIN: Duration = Duration::from_secs(1);

/// One run's share of a lock service.
pub trait LockService: Send + Sync {
    /// Returns the service's name and version, with anything that a reader of the run must know about it.
    fn version(&self) -> String;
    /// Creates a client for one actor; `number` is the actor's, from 0.
    fn client<'a>(
        &'a self,
        number: usize,
        actor: &'a str,
    ) -> BoxFuture<'a, Result<Box<dyn LockClient>, BackendError>>;
    /// Returns the links between the service's nodes, if they are simulated.
    fn links(&self) -> Option<&dyn Links> {
        None
    }
    /// Whether a client has lost its server or its session. Clients hide that, by repeating their requests.
    fn was_interrupted(&self) -> bool {
        false
    }
    /// Removes everything that belongs to the run.
    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>>;
}

/// One actor's own connection to a lock service.
pub trait LockClient: Send {
    /// Requests a lock. The client stays in the queue.
    fn ask<'a>(&'a mut self, name: &'a str) -> BoxFuture<'a, Result<AcquireResult, BackendError>>;
    /// Releases the lock, or leaves the queue.
    fn give_back(&mut self) -> BoxFuture<'_, Result<ReleaseResult, BackendError>>;
    /// Suspends the client, so that it sends nothing, not even heartbeats. Returns when the service has revoked the
    /// client's lock.
    fn stand_still(&mut self) -> BoxFuture<'_, Result<(), BackendError>>;
    /// Resumes the client, which finds out by itself what it has lost.
    fn go_on(&mut self);
}

/// The result of a lock request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AcquireResult {
    /// The lock was granted, with a fencing token that is higher than all its earlier ones.
    Granted(i64),
    /// Another client is ahead in the queue.
    InLine,
    /// The client's node, with this number, cannot reach a majority, so it grants nothing.
    NoMajority(u64),
}

/// The result of releasing a lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReleaseResult {
    /// The client held the lock until now.
    Held,
    /// The service had already revoked the lock, or the client had none.
    Gone,
    /// The client's node, with this number, cannot reach a majority, so the request was not recorded.
    NoMajority(u64),
}

/// The simulated links between a service's nodes, which a fault can cut.
pub trait Links: Send + Sync {
    /// Returns the length of a lease, in real time.
    fn lease(&self) -> Duration;
    /// Cuts a node off from all others.
    fn cut(&self, node: u64);
    /// Reconnects a node to the others.
    fn heal(&self, node: u64);
    /// Waits until a majority follows one leader and has revoked the expired leases. Returns at once if there is no
    /// majority. The result describes the current state, and may differ from run to run.
    fn settle(&self) -> BoxFuture<'_, Result<BTreeMap<String, String>, BackendError>>;
}
