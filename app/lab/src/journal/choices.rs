//! Recovers from a journal the schedule that its run followed.

use std::collections::HashSet;

use crate::journal::event::{Entry, Event, Manner, Text};
use crate::journal::hand::CutMove;
use crate::spec::schedule::{CHOICES_IN_ADDRESS_MAX, Choice};

/// The schedule that a journal followed, with each step at its first appearance. A step that waited appears again
/// with its result, which is not a second choice. Skipped choices are included, since time may have passed for them.
/// So are manual cuts, but not manual stalls, which only take time.
pub fn of_journal(entries: &[Entry]) -> Vec<Choice> {
    let mut choices = Choices::default();
    entries.iter().for_each(|entry| choices.see(entry));
    choices.list
}

/// The same as far as an address can hold it; nothing if it cannot. Of a long journal no more is read than it takes to know.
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

/// Gathers the schedule that a journal followed, entry by entry.
#[derive(Debug, Default)]
pub struct Choices {
    seen: HashSet<(Text, Text)>,
    list: Vec<Choice>,
    max: Option<usize>,
    is_live: bool,
}

impl Choices {
    /// Gathers no more than an address can hold.
    pub fn for_an_address() -> Self {
        Self { max: Some(CHOICES_IN_ADDRESS_MAX), ..Self::default() }
    }

    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        if self.is_full() {
            return;
        }
        match (&entry.event, &entry.actor, &entry.step) {
            (Event::Header(header), ..) => self.is_live = !header.spec.is_scheduled(),
            (Event::Departed { choice, .. }, ..) => self.list.extend(choice.parse::<Choice>().ok()),
            (Event::OutageBegan(began), ..) if began.by_hand && began.manner == Manner::Cut => {
                CutMove::Cut(began.port).add_to(&mut self.list);
            }
            // What its time lifts in a scheduled run is lifted so in a replay, too.
            (Event::OutageEnded(ended), ..)
                if (ended.by_hand || self.is_live) && CutMove::leaves_down(&self.list, ended.port) =>
            {
                CutMove::Lift(ended.port).add_to(&mut self.list);
            }
            (_, Some(actor), Some(step)) if self.seen.insert((actor.clone(), step.clone())) => {
                self.list.extend(entry.choice())
            }
            _ => {}
        }
    }

    /// The choices; nothing if there are none, or too many.
    pub fn list(self) -> Option<Vec<Choice>> {
        (!self.list.is_empty() && !self.is_full()).then_some(self.list)
    }

    fn is_full(&self) -> bool {
        self.max.is_some_and(|max| self.list.len() > max)
    }
}
