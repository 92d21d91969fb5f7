//! Says where a question stops its run, and what its picture shows or leaves out.

use model::journal::event::{Entry, Event};
pub(crate) use model::teaching::lesson_file::Emphasis;
use model::teaching::lesson_file::Picture;

use super::labels::step_name;

/// The subject of a picture.
#[derive(Debug, Clone)]
pub(crate) struct Focus {
    cut: Option<Cut>,
    /// Steps and events that are left out, although a picture usually has them.
    without: Vec<String>,
    /// Steps that are drawn, although a picture usually leaves them out.
    with: Vec<String>,
    pub(super) emphasis: Option<Emphasis>,
    /// A question draws the network's steps and a saga's recovery only if its lesson asks for them.
    pub(super) is_question: bool,
    /// Entries that are drawn in any case, because the page points at them.
    pub(super) pinned: Vec<u64>,
    /// The only entries that may be drawn, in order, if the picture is an excerpt.
    pub(super) only: Option<Vec<u64>>,
    /// The number of entries that are revealed. No chip joins one of them with a later entry.
    pub(super) revealed: Option<usize>,
}

/// A step as a schedule names it, such as `buyer-2/write#1`.
#[derive(Debug, Clone)]
enum Cut {
    /// The question is about this step.
    Before(String),
    /// The question is about what follows this step. Naming the next step would give the answer away.
    After(String),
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
    pub const WHOLE: Self = Self {
        cut: None,
        without: Vec::new(),
        with: Vec::new(),
        emphasis: None,
        is_question: false,
        pinned: Vec::new(),
        only: None,
        revealed: None,
    };

    /// The focus of a lesson's question.
    pub fn of(picture: &Picture) -> Self {
        let Picture { before, after, with, without, about, .. } = picture.clone();
        let cut = before.map(Cut::Before).or(after.map(Cut::After));
        Self { cut, without, with, emphasis: about, is_question: true, ..Self::WHOLE }
    }

    #[cfg(test)]
    pub fn before(step: &str) -> Self {
        Self { cut: Some(Cut::Before(step.to_owned())), ..Self::WHOLE }
    }

    pub fn without(self, names: &[&str]) -> Self {
        Self { without: names.iter().map(|name| (*name).to_owned()).collect(), ..self }
    }

    pub fn with(self, names: &[&str]) -> Self {
        Self { with: names.iter().map(|name| (*name).to_owned()).collect(), ..self }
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
        names(&self.without, entry)
    }

    pub(super) fn adds(&self, entry: &Entry) -> bool {
        names(&self.with, entry)
    }

    pub(super) fn stop<'a>(&self, entries: &'a [Entry]) -> Option<Stop<'a>> {
        let cut = self.cut.as_ref()?;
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
fn names(list: &[String], entry: &Entry) -> bool {
    list.iter()
        .any(|name| [entry.event.name(), step_name(entry)].contains(&name.as_str()) || is_step(entry, name))
}
