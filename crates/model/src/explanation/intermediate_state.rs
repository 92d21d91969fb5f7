//! Detects a read of an order's intermediate state between the steps of a checkout.
//!
//! Each service commits separately, so that state is visible, and no invariant forbids it.

use std::collections::BTreeMap;

use super::phrases::field;
use crate::journal::event::{Effect, Entry, Event, Text};
use crate::spec::names::{PARCELS, PAYMENTS, RESERVATIONS, TAKEN};

/// The tables of the services that take part in an order.
const SERVICES: [&str; 3] = [RESERVATIONS, PAYMENTS, PARCELS];

/// Tracks actors that read orders without taking part in them, until there is an example.
#[derive(Debug, Default)]
pub(super) struct IntermediateState {
    /// For each reader and order: a read that found a step done, and then one that found a step not done.
    reads: BTreeMap<(Text, Text), Vec<Entry>>,
    /// Both reads, and the step that came after them.
    pub found: Vec<Entry>,
}

impl IntermediateState {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) {
        let (Event::Looked { row, .. } | Event::Stored { row, .. }) = &entry.event else { return };
        if !self.found.is_empty() || !SERVICES.contains(&row.table.as_str()) {
            return;
        }
        match &entry.event {
            Event::Looked { found, .. } => {
                let Some(reader) = entry.actor.clone().filter(|_| entry.operation.is_none()) else { return };
                let is_taken =
                    found.as_ref().and_then(|found| field(found, "state")).as_deref() == Some(TAKEN);
                let reads = self.reads.entry((reader, row.key.clone())).or_default();
                if reads.is_empty() == is_taken && reads.len() < 2 {
                    reads.push(entry.clone());
                }
            }
            Event::Stored { effect, .. } if *effect != Effect::Unchanged => {
                let is_complete = |((_, order), reads): &(&(Text, Text), &Vec<Entry>)| {
                    *order == row.key && reads.len() == 2
                };
                if let Some((_, reads)) = self.reads.iter().find(is_complete) {
                    self.found = reads.iter().chain([entry]).cloned().collect();
                }
            }
            _ => {}
        }
    }
}
