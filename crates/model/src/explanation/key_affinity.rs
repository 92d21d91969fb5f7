//! Detects when partitioning kept a key's next event from going to a second consumer.

use super::Counted;
use super::observations::role;
use super::overlap::Finding;
use crate::journal::event::{Entry, Event};
use crate::spec::schedule::NOTHING_FOR;

/// The part of a choice, after the actor, that names a receive step.
const RECEIVE: &str = "/receive#";

/// Tracks the deliveries until there is an example.
#[derive(Debug, Default)]
pub(super) struct KeyAffinity {
    /// The latest delivery.
    last_delivery: Option<Entry>,
    /// The skipped choice since then that would have delivered to another consumer.
    skipped_choice: Option<Entry>,
    was_found: bool,
}

impl KeyAffinity {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) -> Option<Finding> {
        match &entry.event {
            _ if self.was_found => None,
            Event::Departed { choice, reason } if reason.starts_with(NOTHING_FOR) => {
                let (receiver, _) = choice.split_once(RECEIVE)?;
                let owner = self.last_delivery.as_ref()?.actor.as_deref()?;
                // A forwarder reads another topic than the consumers do.
                if owner != receiver && role(owner) == role(receiver) {
                    self.skipped_choice.get_or_insert_with(|| entry.clone());
                }
                None
            }
            // A consumer cannot have been kept from an event that was not published yet.
            Event::Published { message, .. } => {
                let is_next = |last_delivery: &Entry| matches!(&last_delivery.event, Event::Delivered { message: older, .. } if older.key == message.key && older.version + 1 == message.version);
                self.skipped_choice.take_if(|_| self.last_delivery.as_ref().is_some_and(is_next));
                None
            }
            Event::Delivered { .. } => {
                let (before, skipped_choice) =
                    (self.last_delivery.replace(entry.clone())?, self.skipped_choice.take()?);
                self.was_found = is_next(&before, entry);
                self.was_found.then(|| (Counted::OneConsumer, vec![before, skipped_choice, entry.clone()]))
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
