//! Draws a run as a timeline: a lane for each actor, arrows for messages, and the wrong value as a line.
//!
//! `interleave test`, exercises and challenges use it for runs with messages or three actors. Its steps are radio buttons,
//! so a step can be selected in a page without scripts. Its style is `style/parts/timeline.css`.

mod chips;
mod layout;
mod statements;
#[cfg(test)]
mod tests;
mod view;

pub(crate) use self::view::LATEST;
pub use self::view::TimelineView;
use super::step_view::Line;

/// From this many actors on, columns of SQL are too narrow to read.
pub const ACTORS_MIN: usize = 3;

/// A run, or its first steps.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Timeline {
    /// The names of the actors.
    pub lanes: Vec<String>,
    /// In the order in which they happened.
    pub moments: Vec<Moment>,
    /// The value that the run is about.
    pub level: Option<Level>,
    /// The run goes on, so its latest step is selected instead of the step that broke it.
    pub is_unfinished: bool,
}

/// One line of the steps, with what the timeline shows of it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Moment {
    /// An index into the lanes.
    pub lane: usize,
    /// What the actor does.
    pub action: Action,
    /// Its details, which are shown on selection.
    pub line: Line,
    /// The index of the moment that sent what this one receives.
    pub source: Option<usize>,
    /// It receives a message that was received before.
    pub is_repeat: bool,
}

/// What an actor does. Each text is a label of two or three words.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Action {
    /// It opens a transaction.
    Begin,
    /// It writes in a transaction that stays open.
    Write(String),
    /// It writes, and the same step commits.
    CommittedWrite(String),
    /// It commits its transaction.
    Commit,
    /// It publishes or receives a message.
    Message(String),
    /// It waits for a lock.
    Wait(String),
    /// Its step fails, or is refused.
    Failure(String),
    /// A fault is injected.
    Fault(String),
    /// Any other step.
    Other(String),
    /// A step that is drawn only as a part of the one before it, or while it is the latest.
    Aside(String),
}

/// A committed value over the course of a run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Level {
    /// The table or the row.
    pub name: String,
    /// The column, or what is counted.
    pub column: String,
    /// The value before the first step; none if the row did not exist.
    pub start: Option<String>,
    /// Each new value, with the index of the moment that committed it.
    pub changes: Vec<(usize, String)>,
    /// The anomaly in a few words, if the run is broken.
    pub anomaly: Option<String>,
    /// The index of the change that broke it, if that is not the last.
    pub first_wrong: Option<usize>,
}

impl Timeline {
    /// A timeline without a level.
    pub fn new(lanes: Vec<String>, moments: Vec<Moment>) -> Self {
        Self { lanes, moments, ..Self::default() }
    }
}

impl Moment {
    /// A moment that receives nothing.
    pub fn new(lane: usize, action: Action, line: Line) -> Self {
        Self { lane, action, line, source: None, is_repeat: false }
    }
}

impl Level {
    /// A value that has not changed yet.
    pub fn new(name: String, column: String, start: Option<String>) -> Self {
        Self { name, column, start, ..Self::default() }
    }

    /// The value after the last change.
    pub fn latest(&self) -> Option<&str> {
        self.changes.last().map(|(_, value)| value.as_str()).or(self.start.as_deref())
    }

    /// The index of the change from which the value is wrong. Without a change, the start is.
    fn wrong_from(&self) -> Option<usize> {
        self.anomaly.as_ref().map(|_| self.first_wrong.unwrap_or(self.changes.len().saturating_sub(1)))
    }
}
