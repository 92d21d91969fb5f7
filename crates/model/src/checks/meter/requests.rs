//! Counts the requests that services carried out or answered from a stored response.
//!
//! Responses cannot show this: a lost one may belong to an order that was placed, and a received one may be a
//! replay.

use hashbrown::HashSet;

use crate::journal::event::{Effect, Entry, Event, Outcome, Text};
use crate::spec::names::ORDERS;

/// Counts requests by what was committed.
#[derive(Debug, Default)]
pub(super) struct RequestCounts {
    /// Requests that placed or changed an order.
    pub carried_out: u64,
    /// Requests that got a success response without changing an order.
    pub replayed: u64,
    /// Services whose request has written an order, and those of them that have not committed it.
    wrote: HashSet<Text>,
    open: HashSet<Text>,
}

impl RequestCounts {
    /// Observes the next entry.
    pub(super) fn see(&mut self, entry: &Entry) {
        let Some(actor) = &entry.actor else { return };
        match &entry.event {
            Event::OperationBegan { .. } => drop(self.wrote.remove(actor)),
            Event::Stored { row, effect: Effect::Inserted | Effect::Updated, committed, .. }
                if row.table == ORDERS =>
            {
                self.wrote.insert(actor.clone());
                if *committed {
                    self.carried_out += 1;
                } else {
                    self.open.insert(actor.clone());
                }
            }
            Event::Committed => self.carried_out += u64::from(self.open.remove(actor)),
            Event::RolledBack | Event::Crashed | Event::CutOff(_) => drop(self.open.remove(actor)),
            Event::OperationEnded { outcome: Outcome::Done } => {
                self.replayed += u64::from(!self.wrote.contains(actor));
            }
            _ => {}
        }
    }
}
