//! Tracks the outbox rows that waited behind an unreadable row of the same order.

use std::collections::HashMap;

use super::Counted;
use super::overlap::Find;
use super::phrases::{field, number};
use crate::checks::mail::is_relay;
use crate::journal::event::{Effect, Entry, Event, Record, Text};
use crate::spec::names::{OUTBOX, PARKED, PLACE, WAITS};

/// The step in which a relay asks for what waits.
const CLAIM: &str = "claim#";

/// Follows parked rows until there is an example.
#[derive(Debug, Default)]
pub(super) struct Behind {
    /// By actor: the rows of its open transaction.
    open: HashMap<Text, Vec<(Text, Row)>>,
    /// The rows that were committed and have not reached the broker.
    unsent: HashMap<Text, Row>,
    /// By order: its unreadable row, until that is repaired.
    parked: HashMap<String, Entry>,
    was_found: bool,
    /// The entries that parked, repaired and published the first repaired row.
    pub mended: Vec<Entry>,
}

/// A row of the outbox.
#[derive(Debug, Clone)]
struct Row {
    order: String,
    place: i64,
    /// How the row was parked because of which a relay has passed this one over.
    held_by: Option<Entry>,
}

impl Behind {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) -> Option<Find> {
        if self.was_found {
            return None;
        }
        let actor = entry.actor.clone().unwrap_or_default();
        match &entry.event {
            Event::Stored { row, effect, now, committed } if row.table == OUTBOX => {
                let order = field(now, "key").unwrap_or_default();
                match (effect, field(now, "state").as_deref()) {
                    (Effect::Inserted, _) => {
                        let put = Row { order, place: number(now, PLACE).unwrap_or_default(), held_by: None };
                        let to = if *committed { None } else { Some(self.open.entry(actor).or_default()) };
                        match to {
                            Some(open) => open.push((row.key.clone(), put)),
                            None => drop(self.unsent.insert(row.key.clone(), put)),
                        }
                    }
                    (Effect::Updated, Some(PARKED)) => drop(self.parked.insert(order, entry.clone())),
                    (Effect::Updated, Some(WAITS)) => {
                        let parked = self.parked.remove(&order).filter(|parked| is_row(parked, &row.key));
                        if let Some(parked) = parked.filter(|_| self.mended.is_empty()) {
                            self.mended = vec![parked, entry.clone()];
                        }
                    }
                    _ => {}
                }
            }
            Event::Committed => self.unsent.extend(self.open.remove(&actor).into_iter().flatten()),
            Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
                self.open.remove(&actor);
            }
            Event::Claimed { rows, .. } if is_relay(entry) => self.passed_over(rows),
            Event::NothingThere if is_claim(entry) => self.passed_over(&[]),
            Event::Published { message, .. } => {
                if matches!(self.mended.as_slice(), [parked, _] if is_row(parked, &message.id)) {
                    self.mended.push(entry.clone());
                }
                let parked = self.unsent.remove(&message.id)?.held_by?;
                // It has waited for nothing if it goes first after all.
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

    /// A relay was given these rows, in the order of their numbers. What is missing before the last of them, or altogether
    /// where there are none, was held up if a row of its order is parked.
    fn passed_over(&mut self, given: &[Record]) {
        let last = given.iter().map(|row| row.number(PLACE)).max().unwrap_or(i64::MAX);
        for (id, row) in &mut self.unsent {
            let is_given = given.iter().any(|given| given.row.key == *id);
            if !is_given && row.place < last && row.held_by.is_none() {
                let parked = self.parked.get(&row.order);
                row.held_by = parked.filter(|parked| !is_row(parked, id)).cloned();
            }
        }
    }
}

/// Whether a relay asked for what waits.
fn is_claim(entry: &Entry) -> bool {
    is_relay(entry) && entry.step.as_deref().is_some_and(|step| step.starts_with(CLAIM))
}

fn is_row(parked: &Entry, id: &str) -> bool {
    matches!(&parked.event, Event::Stored { row, .. } if row.key == id)
}
