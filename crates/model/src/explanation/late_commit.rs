//! Detects an outbox row that committed after a row with a higher id was sent, and was still sent.

use std::collections::BTreeMap;

use super::phrases::{number, stored};
use crate::journal::event::{Effect, Entry, Event, Text};
use crate::spec::names::{OUTBOX, PLACE};

/// Tracks outbox inserts until there is an example.
#[derive(Debug, Default)]
pub(super) struct LateCommit {
    /// The outbox row id of each unpublished event.
    unsent: BTreeMap<Text, i64>,
    /// For each writer: its uncommitted insert, and the first publication of a row with a higher id.
    open: BTreeMap<Text, (Entry, Option<Entry>)>,
    /// The first such insert that committed, that publication, and the commit.
    late: Option<[Entry; 3]>,
    /// The same three, and the publication of the late row.
    pub found: Option<[Entry; 4]>,
}

impl LateCommit {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) {
        let Some(actor) = entry.actor.as_ref().filter(|_| self.found.is_none()) else { return };
        match &entry.event {
            Event::Stored { row, effect: Effect::Inserted, now, committed: false } if row.table == OUTBOX => {
                self.unsent.extend(number(now, PLACE).map(|id| (row.key.clone(), id)));
                self.open.insert(actor.clone(), (entry.clone(), None));
            }
            Event::Published { message, .. } => {
                let id = self.unsent.remove(&message.id);
                for (insert, passed) in self.open.values_mut().filter(|(_, passed)| passed.is_none()) {
                    let is_lower = stored(insert).and_then(|row| number(row.now, PLACE)) < id;
                    *passed = is_lower.then(|| entry.clone());
                }
                let late = self
                    .late
                    .take_if(|[insert, ..]| stored(insert).is_some_and(|it| it.row.key == message.id));
                self.found = late.map(|[insert, passed, commit]| [insert, passed, commit, entry.clone()]);
            }
            Event::Committed => {
                if let Some((insert, Some(passed))) = self.open.remove(actor) {
                    self.late.get_or_insert([insert, passed, entry.clone()]);
                }
            }
            Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
                self.open.remove(actor);
            }
            _ => {}
        }
    }
}
