//! Recovers from a journal the schedule that its run followed.

use std::collections::HashSet;

use crate::journal::event::{Entry, Event, OutageMode, Text};
use crate::journal::manual::OutageMove;
use crate::spec::schedule::{CHOICES_IN_ADDRESS_MAX, Choice};

/// Returns the schedule that a journal followed, with each step at its first appearance. A step that waited appears
/// again with its result, which is not a second choice. Skipped choices are included, since time may have passed for
/// them. So are manual cuts, but not manual stalls, which only take time.
pub fn of_journal(entries: &[Entry]) -> Vec<Choice> {
    let mut choices = Choices::default();
    entries.iter().for_each(|entry| choices.see(entry));
    choices.list
}

/// Like [`of_journal`], but returns `None` if the schedule does not fit in an address. It stops reading as soon as that
/// is known.
pub fn for_an_address(entries: &[Entry]) -> Option<Vec<Choice>> {
    let mut choices = Choices::for_an_address();
    for entry in entries {
        if choices.is_full() {
            return None;
        }
        choices.see(entry);
    }
    choices.list()
}

/// Collects the schedule that a journal followed, entry by entry.
#[derive(Debug, Default)]
pub struct Choices {
    seen: HashSet<(Text, Text)>,
    list: Vec<Choice>,
    max: Option<usize>,
    is_live: bool,
}

impl Choices {
    /// Creates a collector that stops at the number of choices that fit in an address.
    pub fn for_an_address() -> Self {
        Self { max: Some(CHOICES_IN_ADDRESS_MAX), ..Self::default() }
    }

    /// Observes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        if self.is_full() {
            return;
        }
        match (&entry.event, &entry.actor, &entry.step) {
            (Event::Header(header), ..) => self.is_live = !header.spec.is_scheduled(),
            (Event::Departed { choice, .. }, ..) => self.list.extend(choice.parse::<Choice>().ok()),
            (Event::OutageBegan(began), ..) if began.manual && began.manner == OutageMode::Cut => {
                OutageMove::Cut(began.port).add_to(&mut self.list);
            }
            // An outage that timed out in a scheduled run also times out in a replay, so it needs no choice.
            (Event::OutageEnded(ended), ..)
                if (ended.manual || self.is_live) && OutageMove::leaves_down(&self.list, ended.port) =>
            {
                OutageMove::Lift(ended.port).add_to(&mut self.list);
            }
            (_, Some(actor), Some(step)) if self.seen.insert((actor.clone(), step.clone())) => {
                self.list.extend(entry.choice())
            }
            _ => {}
        }
    }

    /// Returns the choices; `None` if there are none, or too many.
    pub fn list(self) -> Option<Vec<Choice>> {
        (!self.list.is_empty() && !self.is_full()).then_some(self.list)
    }

    fn is_full(&self) -> bool {
        self.max.is_some_and(|max| self.list.len() > max)
    }
}
