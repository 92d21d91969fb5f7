//! Detects redeliveries for each topic separately, so a forwarded message counts as new in the second topic.

use hashbrown::HashSet;

use crate::journal::event::{Entry, Event, Text};
use crate::spec::partitions::retry_partition;

/// What was handed out so far.
#[derive(Debug, Default)]
pub(crate) struct Handed {
    /// The partition behind which a second topic's lie.
    first_topic_end: Option<u64>,
    /// By topic: the ids.
    ids: HashSet<(bool, Text)>,
}

impl Handed {
    /// Takes one entry into account. Of a delivery: whether it is one of the second topic, and whether its message was
    /// handed out there before.
    pub fn see(&mut self, entry: &Entry) -> Option<(bool, bool)> {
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
