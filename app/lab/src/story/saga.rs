//! Tracks saga recoveries, and calls that a service recognized as repeated or too late.

use std::collections::BTreeMap;

use super::Counted;
use super::overlap::Find;
use super::phrases::{field, step, stored};
use crate::journal::event::{Effect, Entry, Event, RowRef, Text};
use crate::spec::names::{CANCELLED, PARCELS, PAYMENTS, PREVIOUS_STATE, RESERVATIONS, SAGAS};

/// The steps in which a service is asked to do its part of an order.
pub(super) const CALLS: [&str; 3] = ["reserve", "pay", "ship"];

/// Follows the log and the services, and finds the first example of each.
#[derive(Debug, Default)]
pub(super) struct Saga {
    /// By actor: its latest read of the saga log, which lists the open orders of all coordinators.
    looks: BTreeMap<Text, Entry>,
    /// By row of a service: its latest change. A checkout has three such rows for each order.
    changes: BTreeMap<RowRef, Entry>,
    found: Vec<Counted>,
}

impl Saga {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) -> Option<Find> {
        let (of, before) = match &entry.event {
            Event::Claimed { rows, .. } if rows.first().is_some_and(|saga| saga.row.table == SAGAS) => {
                self.looks.insert(entry.actor.clone()?, entry.clone());
                return None;
            }
            Event::Stored { row, effect, .. } => {
                let known = self.known(entry, row, *effect);
                self.taken_up(entry).or(known)?
            }
            _ => return None,
        };
        self.found.push(of);
        Some((of, vec![before, entry.clone()]))
    }

    /// The read of the saga log that led an actor to this entry's order.
    fn taken_up(&self, entry: &Entry) -> Option<(Counted, Entry)> {
        let look =
            self.looks.get(entry.actor.as_ref()?).filter(|_| !self.found.contains(&Counted::TakenUp))?;
        let Event::Claimed { rows, .. } = &look.event else { return None };
        let is_listed = rows.iter().any(|saga| Some(&saga.row.key) == entry.operation.as_ref());
        is_listed.then(|| (Counted::TakenUp, look.clone()))
    }

    /// The change because of which a service did nothing for this call.
    fn known(&mut self, entry: &Entry, row: &RowRef, effect: Effect) -> Option<(Counted, Entry)> {
        if ![RESERVATIONS, PAYMENTS, PARCELS].contains(&row.table.as_str()) {
            return None;
        }
        if effect != Effect::Unchanged {
            // Of the tables that are called `payments`, only a checkout's keeps what a row said before.
            let is_of_checkout = stored(entry).is_some_and(|record| record.now.contains_key(PREVIOUS_STATE));
            self.changes.extend(is_of_checkout.then(|| (row.clone(), entry.clone())));
            return None;
        }
        let change = self.changes.get(row).filter(|_| CALLS.contains(&step(entry)))?;
        let Event::Stored { now, .. } = &change.event else { return None };
        let is_cancelled = field(now, "state").as_deref() == Some(CANCELLED);
        let of = if is_cancelled { Counted::TooLate } else { Counted::KnownToService };
        (!self.found.contains(&of)).then(|| (of, change.clone()))
    }
}
