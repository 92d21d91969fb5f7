//! Describes the state of each actor in a scheduled run.

use std::collections::BTreeMap;

use model::journal::event::{Lock, Text};
use model::spec::schedule::Choice;
use tokio::sync::oneshot;

use super::message::{LockEffect, Woken};
use crate::journal::recorder::Draft;

/// One actor as the scheduler sees it.
#[derive(Debug)]
pub(super) struct Actor {
    /// The actor's name, such as `buyer-1`.
    pub name: Text,
    /// The actor's state.
    pub state: ActorState,
    /// The step that the actor is taking or is about to take.
    pub step: Text,
    /// The line of the strategy's file that calls this step.
    pub line: Option<u32>,
    /// The number of times that the actor has reached a step with each label.
    reached: BTreeMap<String, u64>,
    /// The step's subject, if it is known in advance.
    pub about: Option<Text>,
    /// The actors that it waits for, as last recorded.
    pub waits_for: Vec<Text>,
    /// The lock that this step needs.
    pub lock: Option<Lock>,
    /// The same lock, as the journal names it.
    pub waited_for: Lock,
    /// Whether the step waits if another actor holds that lock.
    pub waits: bool,
    /// The lock timeout in microseconds, if there is one.
    pub timeout_us: Option<u64>,
    /// The run time at which the wait began.
    pub waits_since_us: u64,
    /// Whether the step uses the database.
    pub asks_database: bool,
    /// Whether the database is stalled by an outage.
    pub is_stalled: bool,
    /// The run time at which the step was granted.
    pub began_us: u64,
    /// The operation in the actor's latest entry.
    pub operation: Option<Text>,
    /// The attempt number in the actor's latest entry.
    pub attempt: Option<u64>,
    /// Whether the actor's latest entry announced a retry.
    pub backs_off: bool,
    /// Whether the actor's last step failed to reach the broker or the database.
    pub is_unreached: bool,
}

/// The state of an actor.
#[derive(Debug)]
pub(super) enum ActorState {
    /// Has not contacted the scheduler yet.
    NotStarted,
    /// Ready to begin.
    Ready(oneshot::Sender<()>),
    /// Computing between two steps. Only an actor in this state may write notes.
    Running,
    /// At a yield point, where it may be chosen.
    AtYieldPoint(oneshot::Sender<u64>),
    /// Chosen, but held at its yield point, because another actor waits in the database for the same lock, or because
    /// its own wait has a timeout.
    Queued(oneshot::Sender<u64>),
    /// Its statement is in the database and has not returned.
    InEngine,
    /// Its statement is in the database and was seen waiting for a lock.
    Waiting,
    /// Its database does not support waiting for a lock, so it retries when the lock is free.
    Parked(oneshot::Sender<()>),
    /// Its step has returned, and the result is not recorded yet.
    Answered(Box<Draft>, LockEffect, oneshot::Sender<u64>),
    /// Asleep until a run time, voluntarily or in an injected process pause (`is_silent`).
    Asleep { until_us: u64, since_us: u64, is_silent: bool, wake: oneshot::Sender<u64> },
    /// Idle until another actor does something, or until a run time.
    Idle(IdleState),
    /// Done.
    Finished,
}

/// The conditions under which an idle actor wakes.
#[derive(Debug)]
pub(super) struct IdleState {
    /// The run time at which the actor wakes by itself.
    pub until_us: Option<u64>,
    /// Whether the actor checks for work only when that time has come.
    pub polls: bool,
    /// Whether a polling actor also checks for notifications after every move.
    pub listens: bool,
    /// Wakes the actor.
    pub wake: oneshot::Sender<Woken>,
}

impl Actor {
    /// Creates an actor that has not started yet.
    pub(super) fn new(name: &str) -> Self {
        Self {
            name: name.into(),
            state: ActorState::NotStarted,
            step: Text::default(),
            line: None,
            reached: BTreeMap::new(),
            about: None,
            waits_for: Vec::new(),
            lock: None,
            waited_for: Lock::Database,
            waits: false,
            timeout_us: None,
            waits_since_us: 0,
            asks_database: false,
            is_stalled: false,
            began_us: 0,
            operation: None,
            attempt: None,
            backs_off: false,
            is_unreached: false,
        }
    }

    /// Counts a step that the actor has reached.
    pub(crate) fn count_reached(&mut self, step: &str) {
        let label = step.split('#').next().unwrap_or_default();
        match self.reached.get_mut(label) {
            Some(times) => *times += 1,
            None => drop(self.reached.insert(label.to_owned(), 1)),
        }
    }

    /// Whether the actor has reached the step that a choice names. The caller knows that it is not at that step now.
    pub(crate) fn has_taken(&self, choice: &Choice) -> bool {
        self.reached.get(&choice.label).is_some_and(|times| *times >= choice.occurrence)
    }

    /// Whether the actor may be chosen.
    pub(crate) fn may_move(&self) -> bool {
        matches!(self.state, ActorState::AtYieldPoint(_)) && !self.is_held_up()
    }

    /// Whether the actor's next step needs a database that is stalled.
    pub(crate) fn is_held_up(&self) -> bool {
        self.is_stalled && self.asks_database && matches!(self.state, ActorState::AtYieldPoint(_))
    }

    /// Whether the actor's statement is in the database and has not returned.
    pub(crate) fn in_engine(&self) -> bool {
        matches!(self.state, ActorState::InEngine | ActorState::Waiting)
    }

    /// Whether the actor waits for a lock in the database, or would if the database supported waiting.
    pub(crate) fn is_blocked(&self) -> bool {
        matches!(self.state, ActorState::Waiting | ActorState::Parked(_))
    }

    /// Returns the run time at which the actor wakes or times out by itself, if there is one.
    pub(crate) fn wakes_at(&self) -> Option<u64> {
        match &self.state {
            ActorState::Asleep { until_us, .. } => Some(*until_us),
            ActorState::Idle(rest) => rest.until_us,
            _ => self.times_out_at(),
        }
    }

    /// Whether the actor can do nothing until another actor does. To a poller, other pollers count as idle too.
    pub(crate) fn is_idle(&self, seen_by_a_poller: bool) -> bool {
        match &self.state {
            ActorState::Finished => true,
            ActorState::Idle(rest) => rest.until_us.is_none() || seen_by_a_poller && rest.polls,
            _ => false,
        }
    }

    /// Takes the state out, and leaves `Running` in its place.
    pub(crate) fn take_state(&mut self) -> ActorState {
        std::mem::replace(&mut self.state, ActorState::Running)
    }
}
