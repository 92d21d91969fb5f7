//! Tracks the outbox rows that waited behind an unreadable row of the same order.

use std::collections::HashMap;

use super::Counted;
use super::overlap::Finding;
use super::phrases::{field, number};
use crate::checks::mail::is_relay;
use crate::journal::event::{Effect, Entry, Event, Record, Text};
use crate::spec::names::{OUTBOX, PARKED, PLACE, WAITS};

/// The step in which a relay polls for pending rows.
const CLAIM: &str = "claim#";

/// Tracks parked rows until there is an example.
#[derive(Debug, Default)]
pub(super) struct ParkedRows {
    /// The rows that each actor's open transaction has inserted.
    open: HashMap<Text, Vec<(Text, Row)>>,
    /// The rows that were committed and have not reached the broker.
    unsent: HashMap<Text, Row>,
    /// Each order's unreadable row, until it is repaired.
    parked: HashMap<String, Entry>,
    was_found: bool,
    /// The entries that parked, repaired and published the first repaired row.
    pub repaired: Vec<Entry>,
}

/// A row of the outbox.
#[derive(Debug, Clone)]
struct Row {
    order: String,
    place: i64,
    /// The entry that parked the row because of which a relay skipped this one.
    held_by: Option<Entry>,
}

impl ParkedRows {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) -> Option<Finding> {
        if self.was_found {
            return None;
        }
        let actor = entry.actor.clone().unwrap_or_default();
        match &entry.event {
            Event::Stored { row, effect, now, committed } if row.table == OUTBOX => {
                let order = field(now, "key").unwrap_or_default();
                match (effect, field(now, "state").as_deref()) {
                    (Effect::Inserted, _) => {
                        let inserted =
                            Row { order, place: number(now, PLACE).unwrap_or_default(), held_by: None };
                        let to = if *committed { None } else { Some(self.open.entry(actor).or_default()) };
                        match to {
                            Some(open) => open.push((row.key.clone(), inserted)),
                            None => drop(self.unsent.insert(row.key.clone(), inserted)),
                        }
                    }
                    (Effect::Updated, Some(PARKED)) => drop(self.parked.insert(order, entry.clone())),
                    (Effect::Updated, Some(WAITS)) => {
                        let parked = self.parked.remove(&order).filter(|parked| is_row(parked, &row.key));
                        if let Some(parked) = parked.filter(|_| self.repaired.is_empty()) {
                            self.repaired = vec![parked, entry.clone()];
                        }
                    }
                    _ => {}
                }
            }
            Event::Committed => self.unsent.extend(self.open.remove(&actor).into_iter().flatten()),
            Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
                self.open.remove(&actor);
            }
            Event::Claimed { rows, .. } if is_relay(entry) => self.note_skipped(rows),
            Event::NothingThere if is_claim(entry) => self.note_skipped(&[]),
            Event::Published { message, .. } => {
                if matches!(self.repaired.as_slice(), [parked, _] if is_row(parked, &message.id)) {
                    self.repaired.push(entry.clone());
                }
                let parked = self.unsent.remove(&message.id)?.held_by?;
                // If it is published before the parked row, it did not wait for it.
                if self.unsent.keys().any(|id| is_row(&parked, id)) {
                    return None;
                }
                self.was_found = true;
                return Some((Counted::HeldInOutbox, vec![parked, entry.clone()]));
            }
            _ => {}
        }
        None
    }

    /// Observes a poll that returned these rows, ordered by id. A missing row with a lower id than the last (any
    /// missing row, if the poll was empty) was held back if a row of its order is parked.
    fn note_skipped(&mut self, polled: &[Record]) {
        let last = polled.iter().map(|row| row.number(PLACE)).max().unwrap_or(i64::MAX);
        for (id, row) in &mut self.unsent {
            let is_polled = polled.iter().any(|polled| polled.row.key == *id);
            if !is_polled && row.place < last && row.held_by.is_none() {
                let parked = self.parked.get(&row.order);
                row.held_by = parked.filter(|parked| !is_row(parked, id)).cloned();
            }
        }
    }
}

/// Whether the entry is a relay's poll.
fn is_claim(entry: &Entry) -> bool {
    is_relay(entry) && entry.step.as_deref().is_some_and(|step| step.starts_with(CLAIM))
}

fn is_row(parked: &Entry, id: &str) -> bool {
    matches!(&parked.event, Event::Stored { row, .. } if row.key == id)
}
