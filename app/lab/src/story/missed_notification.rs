//! Detects a database notification that was lost because no relay was listening.

use std::collections::{BTreeMap, BTreeSet};

use super::phrases::{step, stored};
use crate::journal::event::{CutOff, Effect, Entry, Event, Port, Text};
use crate::spec::names::OUTBOX;

/// The step in which a relay starts listening.
const LISTEN: &str = "listen";
/// The step that lets a commit notify.
const NOTIFY: &str = "notify";

/// Follows the notices until there is an example.
#[derive(Debug, Default)]
pub(super) struct Notice {
    /// The relays that are listening.
    listeners: BTreeSet<Text>,
    /// By actor: the row that it has put into the outbox, and whether its commit will notify.
    open: BTreeMap<Text, (Entry, bool)>,
    /// A row whose notification was missed and that no relay has found yet, with its commit.
    pub unheard: Option<[Entry; 2]>,
    /// Both, and how the row was found all the same.
    pub found: Option<[Entry; 3]>,
}

impl Notice {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) {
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
                let put = self.open.remove(actor).filter(|(_, notifies)| *notifies).map(|(put, _)| put);
                let is_unheard = self.listeners.is_empty() && self.unheard.is_none();
                self.unheard =
                    put.filter(|_| is_unheard).map(|put| [put, entry.clone()]).or(self.unheard.take());
            }
            Event::Claimed { rows, .. } => {
                let is_there = |[put, _]: &mut [Entry; 2]| {
                    stored(put).is_some_and(|put| rows.iter().any(|row| row.row == *put.row))
                };
                let found = self.unheard.take_if(is_there);
                self.found = found.map(|[put, commit]| [put, commit, entry.clone()]);
            }
            Event::RolledBack | Event::EngineRefused { .. } => drop(self.open.remove(actor)),
            Event::Crashed | Event::CutOff(CutOff { port: Port::Database, .. }) => {
                self.open.remove(actor);
                self.listeners.remove(actor);
            }
            _ => {}
        }
    }
}
