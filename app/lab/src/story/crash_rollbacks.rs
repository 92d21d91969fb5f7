//! Tracks uncommitted writes that the database rolled back after a crash or a lost connection.

use std::collections::BTreeMap;

use super::Counted;
use super::overlap::Find;
use super::phrases::step;
use crate::journal::event::{Effect, Entry, Event};
use crate::spec::names::COMMIT;

/// Follows open transactions until there is an example.
#[derive(Debug, Default)]
pub(super) struct Undone {
    /// By actor: the first write of its open transaction.
    open: BTreeMap<String, Entry>,
    is_found: bool,
}

impl Undone {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) -> Option<Find> {
        if self.is_found {
            return None;
        }
        let actor = entry.actor.as_deref()?;
        match &entry.event {
            // What was left as it was cannot be taken back.
            Event::Stored { effect: Effect::Unchanged, .. } => {}
            Event::Wrote { committed: false, .. } | Event::Stored { committed: false, .. } => {
                self.open.entry(actor.to_owned()).or_insert_with(|| entry.clone());
            }
            Event::Committed | Event::RolledBack | Event::EngineRefused { .. } => {
                self.open.remove(actor);
            }
            // That may have gone through.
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
