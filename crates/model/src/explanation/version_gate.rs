//! Detects a correction that arrived before its payment and was held back by a version check.

use std::collections::BTreeMap;

use super::Counted;
use super::overlap::Finding;
use super::phrases::{number, stored};
use crate::journal::event::{Effect, Entry, Text};
use crate::spec::names::PAYMENTS;

/// The most payments that are tracked at once; one example is enough.
const TRACKED_MAX: usize = 64;

/// Tracks writes that changed nothing until there is an example.
#[derive(Debug, Default)]
pub(super) struct VersionGate {
    /// For each payment: the first such write, and then the insert of its row.
    early: BTreeMap<Text, Vec<Entry>>,
    was_found: bool,
}

impl VersionGate {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) -> Option<Finding> {
        let write = stored(entry).filter(|write| !self.was_found && write.row.table == PAYMENTS)?;
        let key = &write.row.key;
        let mut example = self.early.remove(key).unwrap_or_default();
        let is_same = example.first().is_some_and(|refused| refused.operation == entry.operation);
        match (example.len(), write.effect) {
            (0, Effect::Unchanged) if self.early.len() < TRACKED_MAX => example.push(entry.clone()),
            (1, Effect::Inserted) if !is_same => example.push(entry.clone()),
            (2, Effect::Updated) if is_same && number(write.now, "version") == Some(2) => {
                self.was_found = true;
                example.push(entry.clone());
                return Some((Counted::Gated, example));
            }
            (1.., Effect::Unchanged) => {}
            _ => return None,
        }
        self.early.insert(key.clone(), example);
        None
    }
}
