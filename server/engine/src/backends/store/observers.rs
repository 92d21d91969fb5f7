//! Defines the interfaces for observing lock waits and notifications outside the actors' sessions.

use futures::future::BoxFuture;

use super::PortError;

/// Who waits inside the engine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Waiting {
    /// The waiting actor's number.
    pub actor: usize,
    /// The numbers of the actors it waits for.
    pub by: Vec<usize>,
    /// For how long it has waited, in microseconds.
    pub for_us: u64,
}

/// Sees who waits for a lock of the engine, without asking through any actor.
pub trait LockWatch: Send {
    /// All actors of this run that wait now.
    fn waiting(&mut self) -> BoxFuture<'_, Result<Vec<Waiting>, PortError>>;
    /// How long a wait must have lasted before nothing but a release can end it, in microseconds: the engine's
    /// deadlock time-out and a margin.
    fn settled_after_us(&self) -> u64;
}

/// Receives a run's notifications on its own connection. Those sent while it is not listening are lost.
pub trait Listener: Send {
    /// Whether a notification has come since it was asked last. All that were committed by now are heard.
    fn heard(&mut self) -> BoxFuture<'_, Result<bool, PortError>>;
    /// Waits for the next notification.
    fn wait(&mut self) -> BoxFuture<'_, Result<(), PortError>>;
}
