//! Tracks actors that read the view or a payment first and then skipped their write.

use std::collections::BTreeMap;

use super::Counted;
use super::overlap::Find;
use crate::journal::event::{Entry, Event, Text};
use crate::spec::names::{PAYMENTS, VIEW};

/// Follows consumers until there is an example.
#[derive(Debug, Default)]
pub(super) struct Looked {
    /// By consumer that has done nothing else since its delivery: its read, if any.
    untouched: BTreeMap<Text, Option<Entry>>,
    was_found: bool,
}

impl Looked {
    /// The look that came right before this entry, which is yet to be seen.
    pub fn before(&self, entry: &Entry) -> Option<&Entry> {
        self.untouched.get(entry.actor.as_ref()?)?.as_ref()
    }

    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) -> Option<Find> {
        let actor = entry.actor.as_ref().filter(|_| !self.was_found && entry.step.is_some())?;
        let look = match (self.untouched.remove(actor), &entry.event) {
            (_, Event::Delivered { .. }) => None,
            (Some(None), Event::Looked { row, found: Some(_) }) if row.table == VIEW => Some(entry.clone()),
            (Some(None), Event::Looked { row, .. }) if row.table == PAYMENTS => Some(entry.clone()),
            (Some(Some(look)), Event::Acked { .. }) => {
                self.was_found = true;
                return Some((Counted::LookedFirst, vec![look, entry.clone()]));
            }
            _ => return None,
        };
        self.untouched.insert(actor.clone(), look);
        None
    }
}
