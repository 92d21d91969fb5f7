//! Tracks the changes that an actor had already committed when it ran out of attempts.

use std::collections::{BTreeMap, BTreeSet};

use crate::journal::event::{Effect, Entry, Event, Text};

/// Follows who changed something for good.
#[derive(Debug, Default)]
pub(super) struct Lasting {
    /// Who has written something in its open transaction.
    open: BTreeSet<Text>,
    /// By actor: the entry since which its latest change stays.
    made: BTreeMap<Text, Entry>,
}

impl Lasting {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        let Some(actor) = &entry.actor else { return };
        match &entry.event {
            Event::Stored { effect: Effect::Unchanged, .. } => {}
            Event::Wrote { committed: false, .. } | Event::Stored { committed: false, .. } => {
                self.open.insert(actor.clone());
            }
            Event::Wrote { .. } | Event::Stored { .. } => self.keep(actor, entry),
            // A read-only transaction changes nothing.
            Event::Committed if self.open.remove(actor) => self.keep(actor, entry),
            Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
                self.open.remove(actor);
            }
            _ => {}
        }
    }

    /// The entry since which something stays of the operation that ends here.
    pub fn of(&self, end: &Entry) -> Option<&Entry> {
        self.made.get(end.actor.as_ref()?).filter(|made| made.operation == end.operation)
    }

    fn keep(&mut self, actor: &Text, entry: &Entry) {
        self.made.insert(actor.clone(), entry.clone());
    }
}
