//! Tracks actors that read the view or a payment first and then skipped their write.

use std::collections::BTreeMap;

use super::Counted;
use super::overlap::Finding;
use crate::journal::event::{Entry, Event, Text};
use crate::spec::names::{PAYMENTS, VIEW};

/// Tracks consumers until there is an example.
#[derive(Debug, Default)]
pub(super) struct SkippedWrites {
    /// The consumers that have at most read since their delivery, each with its read.
    untouched: BTreeMap<Text, Option<Entry>>,
    was_found: bool,
}

impl SkippedWrites {
    /// Returns the read right before this entry. Call this before observing the entry.
    pub(super) fn before(&self, entry: &Entry) -> Option<&Entry> {
        self.untouched.get(entry.actor.as_ref()?)?.as_ref()
    }

    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) -> Option<Finding> {
        let actor = entry.actor.as_ref().filter(|_| !self.was_found && entry.step.is_some())?;
        let row_read = match (self.untouched.remove(actor), &entry.event) {
            (_, Event::Delivered { .. }) => None,
            (Some(None), Event::Looked { row, found: Some(_) }) if row.table == VIEW => Some(entry.clone()),
            (Some(None), Event::Looked { row, .. }) if row.table == PAYMENTS => Some(entry.clone()),
            (Some(Some(row_read)), Event::Acked { .. }) => {
                self.was_found = true;
                return Some((Counted::LookedFirst, vec![row_read, entry.clone()]));
            }
            _ => return None,
        };
        self.untouched.insert(actor.clone(), row_read);
        None
    }
}
