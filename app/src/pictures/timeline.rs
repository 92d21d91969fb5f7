//! Draws a run as a timeline: a lane for each actor, arrows for messages, and the wrong value as a line.
//!
//! It is the one picture of a run. A [`Timeline`] says what happened, `geometry` places it, and `view` renders it as HTML.
//! Its steps are radio buttons, so a step can be selected in a page without scripts.
//! Its style is `style/parts/timeline.css`.

mod arrows;
mod bands;
mod chips;
mod details;
pub(crate) mod geometry;
pub mod labels;
mod layout;
mod levels;
mod statements;
#[cfg(test)]
mod tests;
mod view;

use serde::{Deserialize, Serialize};

pub(crate) use self::bands::{Band, BandKind};
pub(crate) use self::layout::CHIPS_MAX;
pub use self::view::TimelineView;
use super::step_view::Line;

/// From this many actors on, columns of SQL are too narrow to read.
pub const ACTORS_MIN: usize = 3;
/// The class of a fragment of SQL that a step's details highlight.
pub(crate) const MARKED: &str = "marked";

/// A run, or its first steps.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Timeline {
    /// The names of the actors.
    pub lanes: Vec<String>,
    /// In the order in which they happened.
    pub moments: Vec<Moment>,
    /// The value that the run is about.
    pub level: Option<Level>,
    /// The run goes on, so its latest step is selected instead of the step that broke it.
    pub is_unfinished: bool,
    /// Further values, which are drawn below `level`.
    pub(crate) more_levels: Vec<Level>,
    /// Set if the run is revealed step by step. No step is selected then, unless `selection` says so.
    pub(crate) playback: Option<Playback>,
    /// Leases, pauses and outages.
    pub(crate) bands: Vec<Band>,
    /// A sentence that says what the picture of a large run leaves out.
    pub(crate) omission: Option<String>,
    /// Set if the page around the timeline decides what is selected.
    pub(crate) selection: Option<Selection>,
}

/// The moments that a page points at, by their indexes. None of them is folded.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Selection {
    pub selected: Option<usize>,
    /// The evidence that is being shown.
    pub highlighted: Vec<usize>,
    /// The last moment that is revealed, if later ones are not.
    pub latest: Option<usize>,
}

impl Selection {
    fn moments(&self) -> impl Iterator<Item = usize> {
        self.highlighted.iter().copied().chain(self.selected).chain(self.latest)
    }
}

/// How much of a run is revealed. Chips have their final places, and what went wrong is marked only at the end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Playback {
    /// The number of moments that are drawn.
    pub shown: usize,
    /// The chip that follows them.
    pub asked: Option<Asked>,
    /// Whether the picture stands in a card, and so has less than the page's width.
    pub is_in_card: bool,
}

/// A chip that stands for the step that a question asks about.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Asked {
    pub lane: usize,
    pub label: String,
}

/// One line of the steps, with what the timeline shows of it.
#[derive(Debug, Clone, PartialEq, Eq)]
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
    /// It is never folded, because the run cannot be understood without it.
    pub(crate) is_pinned: bool,
    /// The sequence number of the journal entry that its chip selects.
    pub(crate) entry: Option<u64>,
}

/// An actor's step. Each text is a label of two or three words, which may have a line break.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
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
    /// Writes that are still uncommitted, and that share their chip with no later step.
    Uncommitted(String),
    /// A compensation. An arrow leads back to the moment's source, which it undoes.
    Undo(String),
}

/// A committed value over the course of a run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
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
    /// The height of the start and of each change. If this is empty, the heights follow from the values.
    pub(crate) heights: Vec<i64>,
}

impl Timeline {
    /// A timeline without a level.
    pub fn new(lanes: Vec<String>, moments: Vec<Moment>) -> Self {
        Self { lanes, moments, ..Self::default() }
    }

    /// The name that is shown for a lane. A lab's buyer has the same name as in a scene.
    pub(crate) fn lane_name(&self, lane: usize) -> String {
        let actor = self.lanes.get(lane).map_or("", String::as_str);
        // Only a lab's run has a playback. The sessions of a user's script or test keep their own names.
        match actor.strip_prefix("buyer-") {
            Some(number) if self.playback.is_some() => format!("Buyer {number}"),
            _ => actor.to_owned(),
        }
    }

    fn levels(&self) -> impl Iterator<Item = &Level> {
        self.level.iter().chain(&self.more_levels)
    }
}

impl Moment {
    /// A moment that receives nothing.
    pub fn new(lane: usize, action: Action, line: Line) -> Self {
        Self { lane, action, line, source: None, is_repeat: false, is_pinned: false, entry: None }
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
