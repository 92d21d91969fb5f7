//! Counts the waiting and unacknowledged messages in each partition.

use std::collections::BTreeMap;

use hashbrown::HashMap;

use crate::journal::event::{Entry, Event, Text};

/// A partition and a place in it.
type Place = (u64, u64);

/// What lies in the partitions of a run.
#[derive(Debug, Default)]
pub(super) struct Partitions {
    /// By partition: the offsets of unfinished messages, which arrive and leave in order.
    lying: HashMap<u64, BTreeMap<u64, Text>>,
    /// By actor and message: the position of the copy that it received last.
    handed: HashMap<(Text, Text), Place>,
}

impl Partitions {
    /// Takes the next entry. Of what adds a message: how many lie in its partition now.
    pub fn see(&mut self, entry: &Entry) -> Option<u64> {
        match &entry.event {
            Event::Published { message, partition, offset } => {
                Some(self.lay(&message.id, (*partition, *offset)))
            }
            Event::Redriven(redriven) => {
                Some(self.lay(&redriven.message, (redriven.partition, redriven.offset)))
            }
            Event::Delivered { message, partition, offset, .. } => {
                self.handed.insert((of(entry), message.id.clone()), (*partition, *offset));
                None
            }
            Event::Acked { message } => {
                if let Some((partition, offset)) = self.handed.remove(&(of(entry), message.clone())) {
                    let lying = self.lying.get_mut(&partition)?;
                    lying.remove(&offset);
                    if let Some(committed) = entry.committed_offset() {
                        lying.retain(|other, _| *other >= committed);
                    }
                }
                None
            }
            Event::DeadLettered(letter) => {
                self.lying.get_mut(&letter.partition)?.retain(|_, message| *message != letter.message);
                None
            }
            _ => None,
        }
    }

    fn lay(&mut self, message: &Text, (partition, offset): Place) -> u64 {
        let lying = self.lying.entry(partition).or_default();
        lying.insert(offset, message.clone());
        lying.len() as u64
    }
}

fn of(entry: &Entry) -> Text {
    entry.actor.clone().unwrap_or_default()
}
