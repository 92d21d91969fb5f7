//! Detects a database notification that was lost because no relay was listening.

use std::collections::{BTreeMap, BTreeSet};

use super::phrases::{step, stored};
use crate::journal::event::{CutOff, Effect, Entry, Event, OutageTarget, Text};
use crate::spec::names::OUTBOX;

/// The step in which a relay starts listening.
const LISTEN: &str = "listen";
/// The step that lets a commit notify.
const NOTIFY: &str = "notify";

/// Tracks listeners and notifications until there is an example.
#[derive(Debug, Default)]
pub(super) struct MissedNotification {
    /// The relays that are listening.
    listeners: BTreeSet<Text>,
    /// For each actor: its uncommitted outbox insert, and whether its commit will notify.
    open: BTreeMap<Text, (Entry, bool)>,
    /// A row whose notification was missed and that no relay has found yet, with its commit.
    pub unheard: Option<[Entry; 2]>,
    /// Those two entries, and the poll that found the row anyway.
    pub found: Option<[Entry; 3]>,
}

impl MissedNotification {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) {
        let Some(actor) = entry.actor.as_ref().filter(|_| self.found.is_none()) else { return };
        match &entry.event {
            Event::Note { .. } if step(entry) == LISTEN => {
                self.listeners.insert(actor.clone());
            }
            Event::Note { .. } if step(entry) == NOTIFY => {
                self.open.entry(actor.clone()).and_modify(|(_, notifies)| *notifies = true);
            }
            Event::Stored { row, effect: Effect::Inserted, .. } if row.table == OUTBOX => {
                self.open.insert(actor.clone(), (entry.clone(), false));
            }
            Event::Committed => {
                let insert =
                    self.open.remove(actor).filter(|(_, notifies)| *notifies).map(|(insert, _)| insert);
                let is_unheard = self.listeners.is_empty() && self.unheard.is_none();
                self.unheard = insert
                    .filter(|_| is_unheard)
                    .map(|insert| [insert, entry.clone()])
                    .or(self.unheard.take());
            }
            Event::Claimed { rows, .. } => {
                let is_there = |[insert, _]: &mut [Entry; 2]| {
                    stored(insert).is_some_and(|insert| rows.iter().any(|row| row.row == *insert.row))
                };
                let found = self.unheard.take_if(is_there);
                self.found = found.map(|[insert, commit]| [insert, commit, entry.clone()]);
            }
            Event::RolledBack | Event::EngineRefused { .. } => drop(self.open.remove(actor)),
            Event::Crashed | Event::CutOff(CutOff { port: OutageTarget::Database, .. }) => {
                self.open.remove(actor);
                self.listeners.remove(actor);
            }
            _ => {}
        }
    }
}
