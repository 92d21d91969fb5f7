//! Tracks saga recoveries, and calls that a service recognized as repeated or too late.

use std::collections::BTreeMap;

use super::Counted;
use super::overlap::Finding;
use super::phrases::{field, step, stored};
use crate::journal::event::{Effect, Entry, Event, RowRef, Text};
use crate::spec::names::{CANCELLED, PARCELS, PAYMENTS, PREVIOUS_STATE, RESERVATIONS, SAGAS};

/// The steps in which a service is asked to do its part of an order.
pub(super) const CALLS: [&str; 3] = ["reserve", "pay", "ship"];

/// Tracks the log and the services, and finds the first example of each.
#[derive(Debug, Default)]
pub(super) struct Saga {
    /// Each actor's latest read of the saga log, which lists the open orders of all coordinators.
    log_reads: BTreeMap<Text, Entry>,
    /// The latest change to each row of a service. A checkout has three such rows for each order.
    changes: BTreeMap<RowRef, Entry>,
    found: Vec<Counted>,
}

impl Saga {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) -> Option<Finding> {
        let (of, before) = match &entry.event {
            Event::Claimed { rows, .. } if rows.first().is_some_and(|saga| saga.row.table == SAGAS) => {
                self.log_reads.insert(entry.actor.clone()?, entry.clone());
                return None;
            }
            Event::Stored { row, effect, .. } => {
                let ignored_call = self.ignored_call(entry, row, *effect);
                self.resumed(entry).or(ignored_call)?
            }
            _ => return None,
        };
        self.found.push(of);
        Some((of, vec![before, entry.clone()]))
    }

    /// Finds the read of the saga log that led an actor to this entry's order.
    fn resumed(&self, entry: &Entry) -> Option<(Counted, Entry)> {
        let row_read =
            self.log_reads.get(entry.actor.as_ref()?).filter(|_| !self.found.contains(&Counted::TakenUp))?;
        let Event::Claimed { rows, .. } = &row_read.event else { return None };
        let is_listed = rows.iter().any(|saga| Some(&saga.row.key) == entry.operation.as_ref());
        is_listed.then(|| (Counted::TakenUp, row_read.clone()))
    }

    /// Finds the earlier change because of which a service ignored this call.
    fn ignored_call(&mut self, entry: &Entry, row: &RowRef, effect: Effect) -> Option<(Counted, Entry)> {
        if ![RESERVATIONS, PAYMENTS, PARCELS].contains(&row.table.as_str()) {
            return None;
        }
        if effect != Effect::Unchanged {
            // Several scenarios have a `payments` table; only a checkout's stores the previous state.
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
