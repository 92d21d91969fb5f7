//! Tracks the rows that waited in the database's log behind an unreadable row, whatever their key.

use super::phrases::{field, stored};
use crate::checks::mail::is_relay;
use crate::journal::event::{Effect, Entry, Event, Text};
use crate::spec::names::{OUTBOX, PARKED, WAITS};

/// The step in which a relay reads the log.
const PEEK: &str = "peek#";

/// Tracks the unreadable row that blocks a relay, until there is an example.
#[derive(Debug, Default)]
pub(super) struct BlockedLog {
    /// The rows of the relay's latest read before the blocking row was repaired.
    last_read: Vec<Text>,
    /// The entries that parked and repaired the blocking row.
    parked: Option<Entry>,
    repaired: Option<Entry>,
    /// Those two entries, and the first publication of another order's event that had waited.
    pub found: Option<[Entry; 3]>,
}

impl BlockedLog {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) {
        if self.found.is_some() {
            return;
        }
        match &entry.event {
            Event::Claimed { rows, .. } if self.repaired.is_none() && is_peek(entry) => {
                self.last_read = rows.iter().map(|row| row.row.key.clone()).collect();
            }
            Event::Stored { row, effect: Effect::Updated, now, .. } if row.table == OUTBOX => {
                let is_state = |state: &str| field(now, "state").as_deref() == Some(state);
                if is_state(PARKED) && self.last_read.contains(&row.key) {
                    (self.parked, self.repaired) = (Some(entry.clone()), None);
                } else if is_state(WAITS) && self.parked.as_ref().is_some_and(|parked| is_row(parked, entry))
                {
                    self.repaired = Some(entry.clone());
                }
            }
            Event::Published { message, .. } if self.last_read.contains(&message.id) => {
                let order = self.parked.as_ref().and_then(|parked| field(stored(parked)?.now, "key"));
                let both = self.parked.as_ref().zip(self.repaired.as_ref());
                let both = both.filter(|_| order.is_some_and(|order| order != message.key.as_str()));
                self.found = both.map(|(parked, repaired)| [parked.clone(), repaired.clone(), entry.clone()]);
            }
            _ => {}
        }
    }
}

/// Whether the entry is a relay's read of the log.
fn is_peek(entry: &Entry) -> bool {
    is_relay(entry) && entry.step.as_deref().is_some_and(|step| step.starts_with(PEEK))
}

/// Whether two entries stored the same row.
fn is_row(one: &Entry, other: &Entry) -> bool {
    stored(one).map(|stored| stored.row) == stored(other).map(|stored| stored.row)
}
