//! Tracks what a transaction read after a concurrent write, in the anomaly scenarios only.

use std::collections::BTreeMap;

use super::Counted;
use super::overlap::Finding;
use super::phrases::operation;
use crate::journal::event::{Entry, Event};
use crate::spec::names::TEST;

/// Tracks the transactions until there is an example.
#[derive(Debug, Default)]
pub(super) struct Snapshot {
    open: BTreeMap<String, FirstRead>,
    /// The entry that began each actor's latest transaction.
    modes: BTreeMap<String, Entry>,
    /// Writes of transactions that are open.
    pending: Vec<Entry>,
    is_found: bool,
}

/// A transaction's first read, and the other transactions' writes that were not committed by then.
#[derive(Debug)]
struct FirstRead {
    entry: Entry,
    writes: Vec<Write>,
}

/// A write that was not rolled back so far.
#[derive(Debug, Clone)]
struct Write {
    entry: Entry,
    /// The entry of its commit; `None` before the commit, and for an autocommit statement.
    commit: Option<Entry>,
}

impl Write {
    /// Whether the statement was its own transaction.
    fn is_autocommit(&self) -> bool {
        matches!(self.entry.event, Event::Wrote { committed: true, .. })
    }
}

impl Snapshot {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) -> Option<Finding> {
        if self.is_found {
            return None;
        }
        let actor = entry.actor.as_deref()?;
        match &entry.event {
            Event::TransactionBegan { .. } => drop(self.modes.insert(actor.to_owned(), entry.clone())),
            Event::Read { row, .. } if row.table == TEST => return self.track_read(actor, entry),
            Event::Found { .. } => return self.track_read(actor, entry),
            Event::Wrote { row, committed, .. } if row.table == TEST => {
                self.pending.extend((!committed).then(|| entry.clone()));
                for (_, first_read) in self.open.iter_mut().filter(|(other, _)| *other != actor) {
                    first_read.writes.push(Write { entry: entry.clone(), commit: None });
                }
            }
            Event::Committed => {
                self.open.remove(actor);
                self.pending.retain(|write| write.actor != entry.actor);
                for write in self.open.values_mut().flat_map(|first_read| &mut first_read.writes) {
                    if write.entry.actor == entry.actor && !write.is_autocommit() {
                        write.commit.get_or_insert_with(|| entry.clone());
                    }
                }
            }
            Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
                self.open.remove(actor);
                self.pending.retain(|write| write.actor != entry.actor);
                for first_read in self.open.values_mut() {
                    first_read.writes.retain(|write| {
                        write.entry.actor != entry.actor || write.commit.is_some() || write.is_autocommit()
                    });
                }
            }
            _ => {}
        }
        None
    }

    fn track_read(&mut self, actor: &str, entry: &Entry) -> Option<Finding> {
        let Some(first_read) = self.open.get_mut(actor) else {
            // A hidden uncommitted write is as new to this transaction as a later write.
            let others =
                self.pending.iter().filter(|write| write.actor != entry.actor && !shows(entry, write));
            let writes = others.map(|write| Write { entry: write.clone(), commit: None }).collect();
            self.open.insert(actor.to_owned(), FirstRead { entry: entry.clone(), writes });
            return self.missed_uncommitted(entry);
        };
        // A read of one row says nothing about writes to other rows.
        let write =
            first_read.writes.iter().rev().find(|write| match (&entry.event, &write.entry.event) {
                (Event::Read { row, .. }, Event::Wrote { row: written, .. }) => row == written,
                _ => true,
            })?;
        // The isolation level decides what the transaction sees, so cite its begin.
        let began = self.modes.get(actor).cloned();
        self.is_found = true;
        let (row_read, written, commit) =
            (first_read.entry.clone(), write.entry.clone(), write.commit.clone());
        let example = began.into_iter().chain([row_read, written]).chain(commit).chain([entry.clone()]);
        Some((Counted::Glances, example.collect()))
    }

    /// Whether a first read of a row missed another transaction's uncommitted write.
    fn missed_uncommitted(&mut self, row_read: &Entry) -> Option<Finding> {
        let Event::Read { row, found: Some(found), .. } = &row_read.event else { return None };
        let is_hidden = |write: &&Entry| {
            let is_here = matches!(&write.event, Event::Wrote { row: written, .. } if written == row);
            is_here && write.actor != row_read.actor && write.operation.as_deref() != Some(&found.last_op)
        };
        let write = self.pending.iter().rev().find(is_hidden)?.clone();
        self.is_found = true;
        Some((Counted::Glances, vec![write, row_read.clone()]))
    }
}

/// Whether a read returned the value of a write.
pub(super) fn shows(row_read: &Entry, write: &Entry) -> bool {
    match &row_read.event {
        Event::Read { found, .. } => found.iter().any(|found| found.last_op == operation(write)),
        Event::Found { rows, .. } => rows.iter().any(|row| row.counter.last_op == operation(write)),
        _ => false,
    }
}
