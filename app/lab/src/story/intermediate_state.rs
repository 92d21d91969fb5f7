//! Detects a read of an order's intermediate state between the steps of a checkout.
//!
//! Each service commits separately, so that state is visible, and no invariant forbids it.

use std::collections::BTreeMap;

use super::phrases::field;
use crate::journal::event::{Effect, Entry, Event, Text};
use crate::spec::names::{PARCELS, PAYMENTS, RESERVATIONS, TAKEN};

/// The tables of the services that have a part in an order.
const SERVICES: [&str; 3] = [RESERVATIONS, PAYMENTS, PARCELS];

/// Follows those who look at orders without having a part in them, until there is an example.
#[derive(Debug, Default)]
pub(super) struct Glimpse {
    /// By who looked and by order: what was there already, and then what was not.
    looks: BTreeMap<(Text, Text), Vec<Entry>>,
    /// Both looks, and the step that came after them.
    pub found: Vec<Entry>,
}

impl Glimpse {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        let (Event::Looked { row, .. } | Event::Stored { row, .. }) = &entry.event else { return };
        if !self.found.is_empty() || !SERVICES.contains(&row.table.as_str()) {
            return;
        }
        match &entry.event {
            Event::Looked { found, .. } => {
                let Some(reader) = entry.actor.clone().filter(|_| entry.operation.is_none()) else { return };
                let is_taken =
                    found.as_ref().and_then(|found| field(found, "state")).as_deref() == Some(TAKEN);
                let looks = self.looks.entry((reader, row.key.clone())).or_default();
                if looks.is_empty() == is_taken && looks.len() < 2 {
                    looks.push(entry.clone());
                }
            }
            Event::Stored { effect, .. } if *effect != Effect::Unchanged => {
                let is_of_it = |((_, order), looks): &(&(Text, Text), &Vec<Entry>)| {
                    *order == row.key && looks.len() == 2
                };
                if let Some((_, looks)) = self.looks.iter().find(is_of_it) {
                    self.found = looks.iter().chain([entry]).cloned().collect();
                }
            }
            _ => {}
        }
    }
}
