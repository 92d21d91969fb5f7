//! Defines the messages that actors send to the scheduler, which replies when the actor may continue.

use model::journal::event::{RowRef, Text};
use tokio::sync::oneshot;

use crate::backends::store::LockNeed;
use crate::journal::recorder::Draft;

/// A message from an actor.
#[derive(Debug)]
pub enum Message {
    /// The actor has started and has done nothing yet.
    Start {
        /// The actor's number.
        actor: usize,
        /// Lets the actor begin.
        reply: oneshot::Sender<()>,
    },
    /// The actor is at the yield point of a step.
    Gate {
        /// The actor's number.
        actor: usize,
        /// The step, such as `write#2`.
        step: Text,
        /// The line of the strategy's file that calls the step.
        line: Option<u32>,
        /// The step's subject, if it is known in advance, such as `stock sku-001`.
        about: Option<Text>,
        /// The lock that the step needs.
        need: Option<LockNeed>,
        /// Whether the step uses the database.
        asks_database: bool,
        /// Grants the step, with the current run time.
        reply: oneshot::Sender<u64>,
    },
    /// The granted step found its lock taken.
    Blocked {
        /// The actor's number.
        actor: usize,
        /// Tells the actor to retry its statement.
        reply: oneshot::Sender<()>,
    },
    /// The granted step has returned.
    Answered {
        /// The actor's number.
        actor: usize,
        /// The entry to record.
        draft: Box<Draft>,
        /// The step's effect on the actor's locks.
        held: LockEffect,
        /// Returns the sequence number of the recorded entry.
        reply: oneshot::Sender<u64>,
    },
    /// The actor records an entry that is not a step.
    Note {
        /// The entry to record.
        draft: Box<Draft>,
        /// Returns the sequence number of the recorded entry.
        reply: oneshot::Sender<u64>,
    },
    /// The actor sleeps.
    Sleep {
        /// The actor's number.
        actor: usize,
        /// The length of the sleep in run time.
        for_us: u64,
        /// Whether the sleep is an injected process pause.
        is_silent: bool,
        /// Wakes the actor, with the run time at which it fell asleep.
        reply: oneshot::Sender<u64>,
    },
    /// The actor is idle until another actor does something.
    Rest {
        /// The actor's number.
        actor: usize,
        /// The run time at which the actor wakes at the latest.
        until_us: Option<u64>,
        /// Whether the actor checks for work only when that time has come.
        polls: bool,
        /// Whether a polling actor also checks for notifications after every move.
        listens: bool,
        /// Wakes the actor to check for work.
        reply: oneshot::Sender<Woken>,
    },
    /// The actor is done.
    Finished {
        /// The actor's number.
        actor: usize,
    },
}

/// The scheduler's reply to an idle actor when it wakes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Woken {
    /// The run time.
    pub at_us: u64,
    /// Whether all other actors are idle, so that no more work will come.
    pub alone: bool,
}

/// The effect of a step on the locks that its actor holds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LockEffect {
    /// The step took no lock that outlives it.
    Same,
    /// The step took locks that are held until the transaction ends.
    Taken {
        /// Whether it took the lock that it declared.
        declared: bool,
        /// A row that the database chose and locked.
        found: Option<RowRef>,
    },
    /// The transaction has ended, so the actor holds no locks.
    Nothing,
}
