//! Describes the state of each actor in a scheduled run.

use std::collections::BTreeMap;

use lab::event::{Lock, Text};
use lab::schedule::Choice;
use tokio::sync::oneshot;

use super::message::{Held, Woken};
use crate::journal::recorder::Draft;

/// One actor as the scheduler sees it.
#[derive(Debug)]
pub(super) struct Actor {
    /// Its name: `buyer-1`.
    pub name: Text,
    /// Where it stands.
    pub place: Place,
    /// The step it takes or wants to take.
    pub step: Text,
    /// The line of the strategy's file that this step is taken from.
    pub line: Option<u32>,
    /// How often it has come to a step with each label.
    reached: BTreeMap<String, u64>,
    /// What this step is about, if that is known before.
    pub about: Option<Text>,
    /// The actors that it waits for, as last recorded.
    pub waits_for: Vec<Text>,
    /// The lock that this step needs.
    pub lock: Option<Lock>,
    /// The same lock, as the journal names it.
    pub waited_for: Lock,
    /// Whether the step waits for that lock when it is taken.
    pub waits: bool,
    /// After how many microseconds of that wait the engine refuses it, if ever.
    pub timeout_us: Option<u64>,
    /// Since when that time runs.
    pub waits_since_us: u64,
    /// Whether the step asks the database.
    pub asks_database: bool,
    /// Whether the database does not answer now.
    pub is_stalled: bool,
    /// When the step was granted.
    pub began_us: u64,
    /// The operation it works on, as its latest entry said.
    pub operation: Option<Text>,
    /// The attempt it is at, as its latest entry said.
    pub attempt: Option<u64>,
    /// Whether its latest entry said that it has to try again.
    pub backs_off: bool,
    /// Whether its last step did not reach the broker or the database.
    pub is_unreached: bool,
}

/// Where an actor stands.
#[derive(Debug)]
pub(super) enum Place {
    /// Not heard of yet.
    Away,
    /// Ready to begin.
    Ready(oneshot::Sender<()>),
    /// Computing between two steps; the only one that may write notes.
    Running,
    /// At a yield point: it may be chosen.
    Gate(oneshot::Sender<u64>),
    /// Chosen, but held at its yield point, because another actor waits in the database for the same lock, or because
    /// its own wait has a timeout.
    Queued(oneshot::Sender<u64>),
    /// Inside the engine, not answered yet.
    InEngine,
    /// Inside the engine, seen waiting for a lock.
    Waiting,
    /// Its engine does not let it wait inside; it asks again when the lock is free.
    Parked(oneshot::Sender<()>),
    /// Answered; what it says is not written down yet.
    Answered(Box<Draft>, Held, oneshot::Sender<u64>),
    /// Asleep for a stretch of run time, by its own will or silenced.
    Asleep { until_us: u64, since_us: u64, is_silent: bool, wake: oneshot::Sender<u64> },
    /// Idle until another actor does something, or until this run time.
    Resting(Rest),
    /// Done.
    Finished,
}

/// How an actor rests.
#[derive(Debug)]
pub(super) struct Rest {
    /// It wakes by itself at this run time.
    pub until_us: Option<u64>,
    /// Whether it only looks for work when its time has come.
    pub polls: bool,
    /// Whether it looks after every move, too, whether something was said to it.
    pub listens: bool,
    /// How to wake it.
    pub wake: oneshot::Sender<Woken>,
}

impl Actor {
    /// An actor that was not heard of yet.
    pub fn new(name: &str) -> Self {
        Self {
            name: name.into(),
            place: Place::Away,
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

    /// Remembers a step that it has come to.
    pub fn comes_to(&mut self, step: &str) {
        let label = step.split('#').next().unwrap_or_default();
        match self.reached.get_mut(label) {
            Some(times) => *times += 1,
            None => drop(self.reached.insert(label.to_owned(), 1)),
        }
    }

    /// Whether it has taken the step that a choice names, and does not stand at it.
    pub fn has_taken(&self, choice: &Choice) -> bool {
        self.reached.get(&choice.label).is_some_and(|times| *times >= choice.occurrence)
    }

    /// Whether a choice may fall on it.
    pub fn may_move(&self) -> bool {
        matches!(self.place, Place::Gate(_)) && !self.is_held_up()
    }

    /// Whether it stands at a step that asks a database that does not answer.
    pub fn is_held_up(&self) -> bool {
        self.is_stalled && self.asks_database && matches!(self.place, Place::Gate(_))
    }

    /// Whether its statement is with the engine and unanswered.
    pub fn in_engine(&self) -> bool {
        matches!(self.place, Place::InEngine | Place::Waiting)
    }

    /// Whether it waits for a lock inside the engine, or would if the engine let it.
    pub fn is_blocked(&self) -> bool {
        matches!(self.place, Place::Waiting | Place::Parked(_))
    }

    /// When it wakes by itself, if it sleeps, rests or waits until some time.
    pub fn wakes_at(&self) -> Option<u64> {
        match &self.place {
            Place::Asleep { until_us, .. } => Some(*until_us),
            Place::Resting(rest) => rest.until_us,
            _ => self.times_out_at(),
        }
    }

    /// Whether it can do nothing until another actor does. To a poller, other pollers count as idle too.
    pub fn is_at_rest(&self, seen_by_a_poller: bool) -> bool {
        match &self.place {
            Place::Finished => true,
            Place::Resting(rest) => rest.until_us.is_none() || seen_by_a_poller && rest.polls,
            _ => false,
        }
    }

    /// Takes the place out, leaving `Running`.
    pub fn leave(&mut self) -> Place {
        std::mem::replace(&mut self.place, Place::Running)
    }
}
