//! Tracks the changes that an actor had already committed when it ran out of attempts.

use std::collections::{BTreeMap, BTreeSet};

use crate::journal::event::{Effect, Entry, Event, Text};

/// Tracks each actor's latest committed change.
#[derive(Debug, Default)]
pub(super) struct PartialCommits {
    /// The actors whose open transaction has written.
    open: BTreeSet<Text>,
    /// The entry that committed each actor's latest change.
    last_commit: BTreeMap<Text, Entry>,
}

impl PartialCommits {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) {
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

    /// Returns the entry that committed a change of the operation that ends in `end`, if any.
    pub(super) fn of(&self, end: &Entry) -> Option<&Entry> {
        self.last_commit.get(end.actor.as_ref()?).filter(|last_commit| last_commit.operation == end.operation)
    }

    fn keep(&mut self, actor: &Text, entry: &Entry) {
        self.last_commit.insert(actor.clone(), entry.clone());
    }
}
