//! Tracks the messages that waited behind a late one in a partition that delivers one at a time.

use std::collections::{HashMap, VecDeque};

use super::Counted;
use super::overlap::Find;
use crate::journal::event::{Entry, Event, Message, Text};
use crate::journal::hand::TrayAct;

/// How many recent publications are kept, since the user can only hold back a message that is in flight.
const RECENT_MAX: usize = 32;

/// Follows late messages until there is an example.
#[derive(Debug, Default)]
pub(super) struct Queue {
    /// The latest undelivered publications.
    recent: VecDeque<Entry>,
    /// By key: what the network holds back.
    late: HashMap<Text, Late>,
    was_found: bool,
}

/// A message that the network holds back, or has lost on its way.
#[derive(Debug)]
struct Late {
    message: Message,
    partition: u64,
    held: Entry,
    /// A newer message of its key behind it in its partition.
    behind: Option<(Text, Entry)>,
    was_handed_out: bool,
}

impl Queue {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) -> Option<Find> {
        if self.was_found {
            return None;
        }
        match &entry.event {
            Event::Published { message, partition, .. } => {
                if let Some(late) = self.late.get_mut(&message.key)
                    && late.partition == *partition
                    && late.message.version < message.version
                    && !late.was_handed_out
                {
                    late.behind.get_or_insert_with(|| (message.id.clone(), entry.clone()));
                }
                if self.recent.len() == RECENT_MAX {
                    self.recent.pop_front();
                }
                self.recent.push_back(entry.clone());
            }
            Event::Tray(moved) if moved.act == TrayAct::Hold => self.held(entry, &moved.message),
            Event::Tray(moved) if moved.act == TrayAct::Drop && moved.again_at_us.is_some() => {
                self.held(entry, &moved.message)
            }
            // Nothing has waited for it.
            Event::Tray(moved) if moved.act == TrayAct::Release => {
                self.late.retain(|_, late| {
                    late.message.id != moved.message || late.behind.is_some() && late.held.seq + 1 < entry.seq
                });
            }
            Event::Delivered { message, .. } => {
                self.recent.retain(|entry| published(entry).is_none_or(|(other, _)| other.id != message.id));
                return self.handed_out(entry, message);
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
        let late =
            Late { message: message.clone(), partition, held: held.clone(), behind, was_handed_out: false };
        self.late.insert(message.key.clone(), late);
    }

    fn handed_out(&mut self, entry: &Entry, message: &Message) -> Option<Find> {
        let late = self.late.get_mut(&message.key)?;
        if late.message.id == message.id {
            late.was_handed_out = true;
            return None;
        }
        let is_next = late.behind.as_ref().is_some_and(|(id, _)| *id == message.id);
        let late = if is_next { self.late.remove(&message.key)? } else { return None };
        let (_, behind) = late.behind.filter(|_| late.was_handed_out)?;
        self.was_found = true;
        Some((Counted::WaitedBehind, vec![late.held, behind, entry.clone()]))
    }
}

/// What an entry publishes, and in which partition.
fn published(entry: &Entry) -> Option<(&Message, u64)> {
    let Event::Published { message, partition, .. } = &entry.event else { return None };
    Some((message, *partition))
}
