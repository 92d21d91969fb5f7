//! Defines the interface for cutting the connections between a run's actors and its database.

use futures::future::BoxFuture;

use super::BackendError;

/// The connections of one run's actors to its database. Setup and observation do not use this link.
pub trait DatabaseLink: Send + Sync {
    /// Breaks every connection and refuses new ones, until the outage is lifted. Returns when the database has noticed:
    /// open transactions are rolled back, and their locks are released.
    fn cut(&self) -> BoxFuture<'_, Result<(), BackendError>>;
    /// Stops all traffic without breaking any connection, until the outage is lifted.
    fn stall(&self);
    /// Ends the outage.
    fn lift(&self);
    /// Waits until the database has noticed that this actor's connection broke.
    fn let_go(&self, actor: usize) -> BoxFuture<'_, Result<(), BackendError>>;
}
