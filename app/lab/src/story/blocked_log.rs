//! Tracks the rows that waited in the database's log behind an unreadable row, whatever their key.

use super::phrases::{field, stored};
use crate::checks::mail::is_relay;
use crate::journal::event::{Effect, Entry, Event, Text};
use crate::spec::names::{OUTBOX, PARKED, WAITS};

/// The step in which a relay reads on in the log.
const PEEK: &str = "peek#";

/// Follows the row that a relay cannot get past, until there is an example.
#[derive(Debug, Default)]
pub(super) struct HeldUp {
    /// The rows that a relay was given last, before the one in front was mended.
    given: Vec<Text>,
    /// The entries that parked and repaired the blocking row.
    parked: Option<Entry>,
    mended: Option<Entry>,
    /// Both, and the first event of another order that had waited and was published then.
    pub found: Option<[Entry; 3]>,
}

impl HeldUp {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        if self.found.is_some() {
            return;
        }
        match &entry.event {
            Event::Claimed { rows, .. } if self.mended.is_none() && is_peek(entry) => {
                self.given = rows.iter().map(|row| row.row.key.clone()).collect();
            }
            Event::Stored { row, effect: Effect::Updated, now, .. } if row.table == OUTBOX => {
                let is_state = |state: &str| field(now, "state").as_deref() == Some(state);
                if is_state(PARKED) && self.given.contains(&row.key) {
                    (self.parked, self.mended) = (Some(entry.clone()), None);
                } else if is_state(WAITS) && self.parked.as_ref().is_some_and(|parked| is_row(parked, entry))
                {
                    self.mended = Some(entry.clone());
                }
            }
            Event::Published { message, .. } if self.given.contains(&message.id) => {
                let order = self.parked.as_ref().and_then(|parked| field(stored(parked)?.now, "key"));
                let both = self.parked.as_ref().zip(self.mended.as_ref());
                let both = both.filter(|_| order.is_some_and(|order| order != message.key.as_str()));
                self.found = both.map(|(parked, mended)| [parked.clone(), mended.clone(), entry.clone()]);
            }
            _ => {}
        }
    }
}

/// Whether a relay read on in the log.
fn is_peek(entry: &Entry) -> bool {
    is_relay(entry) && entry.step.as_deref().is_some_and(|step| step.starts_with(PEEK))
}

/// Whether two entries stored the same row.
fn is_row(one: &Entry, other: &Entry) -> bool {
    stored(one).map(|stored| stored.row) == stored(other).map(|stored| stored.row)
}
