//! Tracks uncommitted writes that the database rolled back after a crash or a lost connection.

use std::collections::BTreeMap;

use super::Counted;
use super::overlap::Finding;
use super::phrases::step;
use crate::journal::event::{Effect, Entry, Event};
use crate::spec::names::COMMIT;

/// Tracks open transactions until there is an example.
#[derive(Debug, Default)]
pub(super) struct CrashRollbacks {
    /// The first write of each actor's open transaction.
    open: BTreeMap<String, Entry>,
    is_found: bool,
}

impl CrashRollbacks {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) -> Option<Finding> {
        if self.is_found {
            return None;
        }
        let actor = entry.actor.as_deref()?;
        match &entry.event {
            // A write that changed nothing cannot be rolled back.
            Event::Stored { effect: Effect::Unchanged, .. } => {}
            Event::Wrote { committed: false, .. } | Event::Stored { committed: false, .. } => {
                self.open.entry(actor.to_owned()).or_insert_with(|| entry.clone());
            }
            Event::Committed | Event::RolledBack | Event::EngineRefused { .. } => {
                self.open.remove(actor);
            }
            // The commit may have succeeded.
            Event::CutOff(_) if step(entry) == COMMIT => drop(self.open.remove(actor)),
            Event::Crashed | Event::CutOff(_) => {
                let write = self.open.remove(actor)?;
                self.is_found = true;
                return Some((Counted::RolledBack, vec![write, entry.clone()]));
            }
            _ => {}
        }
        None
    }
}
