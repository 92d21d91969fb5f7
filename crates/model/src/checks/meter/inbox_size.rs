//! Counts the ids of handled messages that a table holds.

use hashbrown::HashMap;

use crate::journal::event::{Effect, Entry, Event, Pruned, Text};
use crate::spec::names::INBOX;

/// Counts the committed rows of the inbox.
#[derive(Debug, Default)]
pub(super) struct InboxSize {
    kept: u64,
    /// The change that each actor's open transaction will make when it commits.
    open: HashMap<Text, i64>,
}

impl InboxSize {
    /// Observes the next entry, and returns the inbox's size after it.
    pub(super) fn see(&mut self, entry: &Entry) -> u64 {
        let Some(actor) = &entry.actor else { return self.kept };
        let (more, committed) = match &entry.event {
            Event::Stored { row, effect: Effect::Inserted, committed, .. } if row.table == INBOX => {
                (1, *committed)
            }
            Event::Pruned(Pruned { rows, committed, .. }) => (-(rows.len() as i64), *committed),
            Event::Committed => (self.open.remove(actor).unwrap_or_default(), true),
            Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
                self.open.remove(actor);
                return self.kept;
            }
            _ => return self.kept,
        };
        if committed {
            self.kept = self.kept.saturating_add_signed(more);
        } else {
            *self.open.entry(actor.clone()).or_default() += more;
        }
        self.kept
    }
}
