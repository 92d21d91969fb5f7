//! Detects redeliveries for each topic separately, so a forwarded message counts as new in the second topic.

use hashbrown::HashSet;

use crate::journal::event::{Entry, Event, Text};
use crate::spec::partitions::retry_partition;

/// The messages that were delivered so far.
#[derive(Debug, Default)]
pub(crate) struct DeliveryTracker {
    /// The last partition of the first topic; the second topic's partitions follow it.
    first_topic_end: Option<u64>,
    /// The ids, each with whether it was on the second topic.
    ids: HashSet<(bool, Text)>,
}

impl DeliveryTracker {
    /// Observes the next entry. For a delivery, returns whether it is on the second topic, and whether it is a
    /// redelivery there.
    pub(super) fn observe(&mut self, entry: &Entry) -> Option<(bool, bool)> {
        match &entry.event {
            Event::Header(header) => {
                self.first_topic_end = retry_partition(&header.spec);
                None
            }
            Event::Delivered { message, partition, .. } => {
                let is_second = self.first_topic_end.is_some_and(|end| *partition > end);
                Some((is_second, !self.ids.insert((is_second, message.id.clone()))))
            }
            _ => None,
        }
    }
}
