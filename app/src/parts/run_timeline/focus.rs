//! Says where a question stops its run, and what its picture shows or leaves out.

use lab::event::{Entry, Event};

use crate::words::run_timeline::step_name;

/// The subject of a picture.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Focus {
    cut: Option<Cut>,
    /// Steps and events that are left out, although a picture usually has them.
    without: &'static [&'static str],
    /// Steps that are drawn, although a picture usually leaves them out.
    with: &'static [&'static str],
    pub(super) emphasis: Option<Emphasis>,
}

/// A step as a schedule names it, such as `buyer-2/write#1`.
#[derive(Debug, Clone, Copy)]
enum Cut {
    /// The question is about this step.
    Before(&'static str),
    /// The question is about what follows this step. Naming the next step would give the answer away.
    After(&'static str),
}

/// A subject that needs other lanes or values than its scenario usually has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Emphasis {
    /// The backlog of each partition. Messages in a row share a chip.
    Backlogs,
    /// Messages in a row share a chip.
    Batches,
    /// The count of conflicts. All actors share one lane, and their conflicts another.
    Contention,
    /// Each step of an actor, however minor, because a player has pressed a button for it.
    EveryStep,
    /// The latest holder of the lease.
    Holder,
    /// The unsent rows of the outbox.
    Outbox,
    /// The results of reads. No value is drawn, because that would be the answer.
    Reads,
}

/// The place of a cut in a journal.
pub(super) struct Stop<'a> {
    /// The number of entries that are shown before the answer.
    pub entries: usize,
    /// The entry of the step that the cut names.
    pub step: &'a Entry,
    /// Whether the question is about that step, and not about what follows it.
    pub is_asked: bool,
}

impl Focus {
    /// A run without a question.
    pub const WHOLE: Self = Self { cut: None, without: &[], with: &[], emphasis: None };

    pub fn before(step: &'static str) -> Self {
        Self { cut: Some(Cut::Before(step)), ..Self::WHOLE }
    }

    pub fn after(step: &'static str) -> Self {
        Self { cut: Some(Cut::After(step)), ..Self::WHOLE }
    }

    pub fn without(self, without: &'static [&'static str]) -> Self {
        Self { without, ..self }
    }

    pub fn with(self, with: &'static [&'static str]) -> Self {
        Self { with, ..self }
    }

    pub fn about(self, emphasis: Emphasis) -> Self {
        Self { emphasis: Some(emphasis), ..self }
    }

    /// Whether so many similar steps follow the question that their labels must be short.
    pub(super) fn is_dense(&self) -> bool {
        matches!(self.emphasis, Some(Emphasis::Backlogs | Emphasis::Contention))
    }

    pub(super) fn joins_messages(&self) -> bool {
        matches!(self.emphasis, Some(Emphasis::Backlogs | Emphasis::Batches))
    }

    pub(super) fn omits(&self, entry: &Entry) -> bool {
        names(self.without, entry)
    }

    pub(super) fn adds(&self, entry: &Entry) -> bool {
        names(self.with, entry)
    }

    pub(super) fn stop<'a>(&self, entries: &'a [Entry]) -> Option<Stop<'a>> {
        let cut = self.cut?;
        let (Cut::Before(name) | Cut::After(name)) = cut;
        let index = entries.iter().position(|entry| is_step(entry, name))?;
        let step = &entries[index];
        // The entries that only report the step's result belong to it.
        let results = entries[index + 1..].iter().take_while(|next| {
            next.actor == step.actor && next.step.is_none() && next.event != Event::Restarted
        });
        Some(match cut {
            Cut::Before(_) => Stop { entries: index, step, is_asked: true },
            Cut::After(_) => Stop { entries: index + 1 + results.count(), step, is_asked: false },
        })
    }
}

fn is_step(entry: &Entry, name: &str) -> bool {
    name.split_once('/').is_some_and(|named| entry.actor.as_deref().zip(entry.step.as_deref()) == Some(named))
}

/// Whether the list has the entry's event, its kind of step, or the step itself.
fn names(list: &[&str], entry: &Entry) -> bool {
    list.iter().any(|name| [entry.event.name(), step_name(entry)].contains(name) || is_step(entry, name))
}
