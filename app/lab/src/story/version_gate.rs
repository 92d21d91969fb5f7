//! Detects a correction that arrived before its payment and was held back by a version check.

use std::collections::BTreeMap;

use super::Counted;
use super::overlap::Find;
use super::phrases::{number, stored};
use crate::journal::event::{Effect, Entry, Text};
use crate::spec::names::PAYMENTS;

/// No more payments are followed at a time: one example is enough.
const FOLLOWED_MAX: usize = 64;

/// Follows writes that changed nothing until there is an example.
#[derive(Debug, Default)]
pub(super) struct Gate {
    /// By payment: the first such write, and then the one that made the row.
    early: BTreeMap<Text, Vec<Entry>>,
    was_found: bool,
}

impl Gate {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) -> Option<Find> {
        let write = stored(entry).filter(|write| !self.was_found && write.row.table == PAYMENTS)?;
        let key = &write.row.key;
        let mut example = self.early.remove(key).unwrap_or_default();
        let is_same = example.first().is_some_and(|refused| refused.operation == entry.operation);
        match (example.len(), write.effect) {
            (0, Effect::Unchanged) if self.early.len() < FOLLOWED_MAX => example.push(entry.clone()),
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
