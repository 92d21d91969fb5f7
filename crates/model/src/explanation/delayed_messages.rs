//! Tracks the messages that waited behind a late one in a partition that delivers one at a time.

use std::collections::{HashMap, VecDeque};

use super::Counted;
use super::overlap::Finding;
use crate::journal::event::{Entry, Event, Message, Text};
use crate::journal::manual::InFlightActionKind;

/// The most recent publications to keep. The user can only hold back a message that is in flight.
const RECENT_MAX: usize = 32;

/// Tracks late messages until there is an example.
#[derive(Debug, Default)]
pub(super) struct DelayedMessages {
    /// The latest undelivered publications.
    recent: VecDeque<Entry>,
    /// The delayed message of each key.
    late: HashMap<Text, DelayedMessage>,
    was_found: bool,
}

/// A message that the network has delayed or dropped.
#[derive(Debug)]
struct DelayedMessage {
    message: Message,
    partition: u64,
    held: Entry,
    /// A newer message of the same key that waits behind it in its partition.
    behind: Option<(Text, Entry)>,
    was_delivered: bool,
}

impl DelayedMessages {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) -> Option<Finding> {
        if self.was_found {
            return None;
        }
        match &entry.event {
            Event::Published { message, partition, .. } => {
                if let Some(late) = self.late.get_mut(&message.key)
                    && late.partition == *partition
                    && late.message.version < message.version
                    && !late.was_delivered
                {
                    late.behind.get_or_insert_with(|| (message.id.clone(), entry.clone()));
                }
                if self.recent.len() == RECENT_MAX {
                    self.recent.pop_front();
                }
                self.recent.push_back(entry.clone());
            }
            Event::InFlight(moved) if moved.act == InFlightActionKind::Hold => {
                self.held(entry, &moved.message)
            }
            Event::InFlight(moved)
                if moved.act == InFlightActionKind::Drop && moved.again_at_us.is_some() =>
            {
                self.held(entry, &moved.message)
            }
            // Forget a released message that nothing has waited for.
            Event::InFlight(moved) if moved.act == InFlightActionKind::Release => {
                self.late.retain(|_, late| {
                    late.message.id != moved.message || late.behind.is_some() && late.held.seq + 1 < entry.seq
                });
            }
            Event::Delivered { message, .. } => {
                self.recent.retain(|entry| published(entry).is_none_or(|(other, _)| other.id != message.id));
                return self.delivered(entry, message);
            }
            _ => {}
        }
        None
    }

    fn held(&mut self, held: &Entry, id: &str) {
        let mut all = self.recent.iter().filter_map(published);
        let Some((message, partition)) = all.rfind(|(message, _)| message.id == id) else { return };
        let behind = self.recent.iter().find_map(|entry| {
            let (other, place) = published(entry)?;
            let is_behind = other.key == message.key && other.version > message.version && place == partition;
            is_behind.then(|| (other.id.clone(), entry.clone()))
        });
        let late = DelayedMessage {
            message: message.clone(),
            partition,
            held: held.clone(),
            behind,
            was_delivered: false,
        };
        self.late.insert(message.key.clone(), late);
    }

    fn delivered(&mut self, entry: &Entry, message: &Message) -> Option<Finding> {
        let late = self.late.get_mut(&message.key)?;
        if late.message.id == message.id {
            late.was_delivered = true;
            return None;
        }
        let is_next = late.behind.as_ref().is_some_and(|(id, _)| *id == message.id);
        let late = if is_next { self.late.remove(&message.key)? } else { return None };
        let (_, behind) = late.behind.filter(|_| late.was_delivered)?;
        self.was_found = true;
        Some((Counted::WaitedBehind, vec![late.held, behind, entry.clone()]))
    }
}

/// Returns the message that an entry publishes, and its partition.
fn published(entry: &Entry) -> Option<(&Message, u64)> {
    let Event::Published { message, partition, .. } = &entry.event else { return None };
    Some((message, *partition))
}
