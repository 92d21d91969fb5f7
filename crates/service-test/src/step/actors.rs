//! The actors of a run.

use crate::step::ids::ProcessId;

/// The name of the actor that sends the `[[after]]` requests. The test file does not declare it.
pub(crate) const AFTER: &str = "after";
pub(crate) const BACKGROUND: &str = "background";

/// One concurrent participant of a run, such as a client or a worker. Each has a lane in the transcript.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Actor {
    pub name: String,
    pub kind: ActorKind,
    /// The process that does the actor's work.
    pub process: ProcessId,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ActorKind {
    /// A copy of a `[[session]]`.
    Client,
    /// A delivery of a `[[message]]`.
    Delivery,
    /// A replica of a `[[worker]]`, or the pollers and listeners in a process of the service.
    Worker,
    /// The requests of `[[after]]`.
    After,
}
