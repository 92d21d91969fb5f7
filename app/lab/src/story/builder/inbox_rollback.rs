//! Detects an inbox id that was rolled back after the provider was called, leaving an unrecorded charge.

use std::collections::BTreeMap;

use crate::journal::event::{Effect, Entry, Event, Text};
use crate::spec::names::{COMMIT, INBOX};
use crate::story::phrases::{step, who};

/// Follows open transactions until one is lost that has a cited call.
#[derive(Debug, Default)]
pub(super) struct Unkept {
    /// By actor.
    open: BTreeMap<Text, Remembered>,
    /// The sentence about that one.
    pub told: Option<String>,
}

/// An id that is in the inbox and not committed.
#[derive(Debug)]
struct Remembered {
    id: Text,
    /// The entry that put it there.
    put: u64,
    /// The cited call that followed.
    call: Option<u64>,
}

impl Unkept {
    /// Takes one entry into account, which the verdict cites or not.
    pub fn see(&mut self, entry: &Entry, is_cited: bool) {
        let Some(actor) = entry.actor.as_ref().filter(|_| self.told.is_none()) else { return };
        match &entry.event {
            Event::Stored { row, effect: Effect::Inserted, committed: false, .. } if row.table == INBOX => {
                self.open
                    .insert(actor.clone(), Remembered { id: row.key.clone(), put: entry.seq, call: None });
            }
            Event::Called { .. } if is_cited && let Some(open) = self.open.get_mut(actor) => {
                match open.call {
                    None => open.call = Some(entry.seq),
                    // Two calls in one transaction need no rollback to charge twice.
                    Some(_) => drop(self.open.remove(actor)),
                }
            }
            Event::Committed => drop(self.open.remove(actor)),
            // A commit without an answer may have gone through.
            Event::CutOff(_) if step(entry) == COMMIT => drop(self.open.remove(actor)),
            Event::Crashed | Event::RolledBack | Event::CutOff(_) | Event::EngineRefused { .. } => {
                self.told = self.open.remove(actor).and_then(|open| open.lost_by(entry));
            }
            _ => {}
        }
    }
}

impl Remembered {
    fn lost_by(&self, end: &Entry) -> Option<String> {
        Some(format!(
            "{} had put {} into the inbox [{}], but its transaction ended without a commit [{}]. That took the id back, and not the call [{}]: no rollback reaches the provider.",
            who(end),
            self.id,
            self.put,
            end.seq,
            self.call?
        ))
    }
}
