//! Tracks what a transaction read after a concurrent write, in the anomaly scenarios only.

use std::collections::BTreeMap;

use super::Counted;
use super::overlap::Find;
use super::phrases::operation;
use crate::journal::event::{Entry, Event};
use crate::spec::names::TEST;

/// Follows the transactions until there is an example.
#[derive(Debug, Default)]
pub(super) struct Snapshot {
    open: BTreeMap<String, Glance>,
    /// By actor: how its latest transaction was opened.
    modes: BTreeMap<String, Entry>,
    /// Writes of transactions that are open.
    pending: Vec<Entry>,
    is_found: bool,
}

/// A transaction's first read, and the other transactions' writes that were not committed by then.
#[derive(Debug)]
struct Glance {
    look: Entry,
    writes: Vec<Write>,
}

/// A write that was not rolled back so far.
#[derive(Debug, Clone)]
struct Write {
    entry: Entry,
    /// The entry of its commit; none yet, or none because the statement was its own transaction.
    commit: Option<Entry>,
}

impl Write {
    /// Whether the statement was its own transaction.
    fn is_alone(&self) -> bool {
        matches!(self.entry.event, Event::Wrote { committed: true, .. })
    }
}

impl Snapshot {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) -> Option<Find> {
        if self.is_found {
            return None;
        }
        let actor = entry.actor.as_deref()?;
        match &entry.event {
            Event::TransactionBegan { .. } => drop(self.modes.insert(actor.to_owned(), entry.clone())),
            Event::Read { row, .. } if row.table == TEST => return self.looked(actor, entry),
            Event::Found { .. } => return self.looked(actor, entry),
            Event::Wrote { row, committed, .. } if row.table == TEST => {
                self.pending.extend((!committed).then(|| entry.clone()));
                for (_, glance) in self.open.iter_mut().filter(|(other, _)| *other != actor) {
                    glance.writes.push(Write { entry: entry.clone(), commit: None });
                }
            }
            Event::Committed => {
                self.open.remove(actor);
                self.pending.retain(|write| write.actor != entry.actor);
                for write in self.open.values_mut().flat_map(|glance| &mut glance.writes) {
                    if write.entry.actor == entry.actor && !write.is_alone() {
                        write.commit.get_or_insert_with(|| entry.clone());
                    }
                }
            }
            Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
                self.open.remove(actor);
                self.pending.retain(|write| write.actor != entry.actor);
                for glance in self.open.values_mut() {
                    glance.writes.retain(|write| {
                        write.entry.actor != entry.actor || write.commit.is_some() || write.is_alone()
                    });
                }
            }
            _ => {}
        }
        None
    }

    fn looked(&mut self, actor: &str, entry: &Entry) -> Option<Find> {
        let Some(glance) = self.open.get_mut(actor) else {
            // What is written and hidden from it is as new to it as what is written later.
            let others =
                self.pending.iter().filter(|write| write.actor != entry.actor && !shows(entry, write));
            let writes = others.map(|write| Write { entry: write.clone(), commit: None }).collect();
            self.open.insert(actor.to_owned(), Glance { look: entry.clone(), writes });
            return self.spared(entry);
        };
        // A read of one row says nothing about writes to other rows.
        let write = glance.writes.iter().rev().find(|write| match (&entry.event, &write.entry.event) {
            (Event::Read { row, .. }, Event::Wrote { row: written, .. }) => row == written,
            _ => true,
        })?;
        // How the transaction was opened decides what it is shown.
        let began = self.modes.get(actor).cloned();
        self.is_found = true;
        let (look, written, commit) = (glance.look.clone(), write.entry.clone(), write.commit.clone());
        let example = began.into_iter().chain([look, written]).chain(commit).chain([entry.clone()]);
        Some((Counted::Glances, example.collect()))
    }

    /// Whether a first read of a row missed another transaction's uncommitted write.
    fn spared(&mut self, look: &Entry) -> Option<Find> {
        let Event::Read { row, found: Some(found), .. } = &look.event else { return None };
        let is_hidden = |write: &&Entry| {
            let is_here = matches!(&write.event, Event::Wrote { row: written, .. } if written == row);
            is_here && write.actor != look.actor && write.operation.as_deref() != Some(&found.last_op)
        };
        let write = self.pending.iter().rev().find(is_hidden)?.clone();
        self.is_found = true;
        Some((Counted::Glances, vec![write, look.clone()]))
    }
}

/// Whether a look showed what a transaction had written.
pub(super) fn shows(look: &Entry, write: &Entry) -> bool {
    match &look.event {
        Event::Read { found, .. } => found.iter().any(|found| found.last_op == operation(write)),
        Event::Found { rows, .. } => rows.iter().any(|row| row.counter.last_op == operation(write)),
        _ => false,
    }
}
