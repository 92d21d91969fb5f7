//! Counts the waiting and unacknowledged messages in each partition.

use std::collections::BTreeMap;

use hashbrown::HashMap;

use crate::journal::event::{Entry, Event, Text};

/// A partition and an offset.
type Position = (u64, u64);

/// The unacknowledged messages of a run's partitions.
#[derive(Debug, Default)]
pub(super) struct Partitions {
    /// For each partition, its unacknowledged messages by offset.
    unacked: HashMap<u64, BTreeMap<u64, Text>>,
    /// The position of the copy that an actor last received of a message.
    delivered: HashMap<(Text, Text), Position>,
}

impl Partitions {
    /// Observes the next entry. If it adds a message, returns the new depth of that partition.
    pub(super) fn see(&mut self, entry: &Entry) -> Option<u64> {
        match &entry.event {
            Event::Published { message, partition, offset } => {
                Some(self.add(&message.id, (*partition, *offset)))
            }
            Event::Redriven(redriven) => {
                Some(self.add(&redriven.message, (redriven.partition, redriven.offset)))
            }
            Event::Delivered { message, partition, offset, .. } => {
                self.delivered.insert((actor_of(entry), message.id.clone()), (*partition, *offset));
                None
            }
            Event::Acked { message } => {
                if let Some((partition, offset)) = self.delivered.remove(&(actor_of(entry), message.clone()))
                {
                    let unacked = self.unacked.get_mut(&partition)?;
                    unacked.remove(&offset);
                    if let Some(committed) = entry.committed_offset() {
                        unacked.retain(|other, _| *other >= committed);
                    }
                }
                None
            }
            Event::DeadLettered(letter) => {
                self.unacked.get_mut(&letter.partition)?.retain(|_, message| *message != letter.message);
                None
            }
            _ => None,
        }
    }

    fn add(&mut self, message: &Text, (partition, offset): Position) -> u64 {
        let unacked = self.unacked.entry(partition).or_default();
        unacked.insert(offset, message.clone());
        unacked.len() as u64
    }
}

fn actor_of(entry: &Entry) -> Text {
    entry.actor.clone().unwrap_or_default()
}
