//! Defines the messages that actors send to the scheduler, which replies when the actor may continue.

use lab::event::{RowRef, Text};
use tokio::sync::oneshot;

use crate::backends::store::Need;
use crate::journal::recorder::Draft;

/// A message from an actor.
#[derive(Debug)]
pub enum Message {
    /// The actor is there and has done nothing yet.
    Start {
        /// Its number.
        actor: usize,
        /// Go.
        reply: oneshot::Sender<()>,
    },
    /// The actor is at the yield point of a step.
    Gate {
        /// Its number.
        actor: usize,
        /// The step: `write#2`.
        step: Text,
        /// The line of the strategy's file that it is taken from.
        line: Option<u32>,
        /// What the step is about, if that is known before: `stock sku-001`.
        about: Option<Text>,
        /// The lock that the step needs.
        need: Option<Need>,
        /// Whether the step asks the database.
        asks_database: bool,
        /// Granted, at this run time.
        reply: oneshot::Sender<u64>,
    },
    /// The granted step found its lock taken.
    Blocked {
        /// Its number.
        actor: usize,
        /// Ask the engine again.
        reply: oneshot::Sender<()>,
    },
    /// The granted step was answered by the engine.
    Answered {
        /// Its number.
        actor: usize,
        /// What to write down.
        draft: Box<Draft>,
        /// What it holds now.
        held: Held,
        /// Written, with this seq.
        reply: oneshot::Sender<u64>,
    },
    /// Something to write down that is no step.
    Note {
        /// What.
        draft: Box<Draft>,
        /// Written, with this seq.
        reply: oneshot::Sender<u64>,
    },
    /// The actor sleeps.
    Sleep {
        /// Its number.
        actor: usize,
        /// For this much run time.
        for_us: u64,
        /// Whether that is an injected process pause.
        is_silent: bool,
        /// Awake; it slept from this run time on.
        reply: oneshot::Sender<u64>,
    },
    /// The actor is idle until another actor does something.
    Rest {
        /// Its number.
        actor: usize,
        /// Or until this run time.
        until_us: Option<u64>,
        /// Whether it only looks for work when its time has come.
        polls: bool,
        /// Whether it looks after every move, too, whether something was said to it.
        listens: bool,
        /// Look again.
        reply: oneshot::Sender<Woken>,
    },
    /// The actor is done.
    Finished {
        /// Its number.
        actor: usize,
    },
}

/// What an idle actor learns when it wakes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Woken {
    /// The run time.
    pub at_us: u64,
    /// Whether all other actors are idle, so that no more work will come.
    pub alone: bool,
}

/// What a step did to the locks that its actor holds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Held {
    /// Nothing: no lock was taken that outlives the step.
    Same,
    /// Locks are held until the transaction ends.
    Taken {
        /// The one that the step declared.
        declared: bool,
        /// That of a row which the engine chose.
        found: Option<RowRef>,
    },
    /// The transaction is over: nothing is held.
    Nothing,
}
