//! Defines the interfaces for observing lock waits and notifications outside the actors' sessions.

use futures::future::BoxFuture;

use super::BackendError;

/// An actor that waits for a lock in the database.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LockWait {
    /// The waiting actor's number.
    pub actor: usize,
    /// The numbers of the actors it waits for.
    pub by: Vec<usize>,
    /// The length of the wait so far, in microseconds.
    pub for_us: u64,
}

/// Observes the database's lock waits without using any actor's connection.
pub trait LockWatch: Send {
    /// Returns the current lock waits of this run's actors.
    fn waiting(&mut self) -> BoxFuture<'_, Result<Vec<LockWait>, BackendError>>;
    /// Returns how long a wait must have lasted before only a release can end it, in microseconds: the database's
    /// deadlock timeout and a margin.
    fn settled_after_us(&self) -> u64;
}

/// Receives a run's notifications on its own connection. Those sent while it is not listening are lost.
pub trait Listener: Send {
    /// Whether a notification has arrived since the last call. It sees all that have been committed by now.
    fn heard(&mut self) -> BoxFuture<'_, Result<bool, BackendError>>;
    /// Waits for the next notification.
    fn wait(&mut self) -> BoxFuture<'_, Result<(), BackendError>>;
}
