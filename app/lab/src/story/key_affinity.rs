//! Detects when partitioning kept a key's next event from going to a second consumer.

use super::Counted;
use super::observations::role;
use super::overlap::Find;
use crate::journal::event::{Entry, Event};
use crate::spec::schedule::NOTHING_FOR;

/// The step in which a consumer receives a message, as a choice names it behind the actor.
const RECEIVE: &str = "/receive#";

/// Follows the deliveries until there is an example.
#[derive(Debug, Default)]
pub(super) struct Apart {
    /// The latest delivery.
    handed: Option<Entry>,
    /// Since then: the skipped choice that would have delivered to another consumer.
    passed_over: Option<Entry>,
    was_found: bool,
}

impl Apart {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) -> Option<Find> {
        match &entry.event {
            _ if self.was_found => None,
            Event::Departed { choice, reason } if reason.starts_with(NOTHING_FOR) => {
                let (asker, _) = choice.split_once(RECEIVE)?;
                let owner = self.handed.as_ref()?.actor.as_deref()?;
                // A forwarder reads another topic than the consumers do.
                if owner != asker && role(owner) == role(asker) {
                    self.passed_over.get_or_insert_with(|| entry.clone());
                }
                None
            }
            // A consumer cannot have been kept from an event that was not published yet.
            Event::Published { message, .. } => {
                let is_next = |handed: &Entry| matches!(&handed.event, Event::Delivered { message: older, .. } if older.key == message.key && older.version + 1 == message.version);
                self.passed_over.take_if(|_| self.handed.as_ref().is_some_and(is_next));
                None
            }
            Event::Delivered { .. } => {
                let (before, passed_over) = (self.handed.replace(entry.clone())?, self.passed_over.take()?);
                self.was_found = is_next(&before, entry);
                self.was_found.then(|| (Counted::OneConsumer, vec![before, passed_over, entry.clone()]))
            }
            _ => None,
        }
    }
}

/// Whether one consumer received an event, and then a newer one of its key out of the same partition.
fn is_next(before: &Entry, after: &Entry) -> bool {
    let (
        Event::Delivered { message: older, partition: from, .. },
        Event::Delivered { message: newer, partition, .. },
    ) = (&before.event, &after.event)
    else {
        return false;
    };
    before.actor == after.actor
        && from == partition
        && older.key == newer.key
        && older.version < newer.version
}
