//! Preserves the workers' registration rows across database resets.
//!
//! A worker may insert a row for itself at startup, and refer to it in each poll. The saved state lacks the
//! row of a restarted worker, so that row is inserted again after each reset.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::step::edits::Edit;
use crate::step::ids::ProcessId;
use crate::step::queues::heartbeat_of;
use crate::step::rows::{Row, RowChange, TableInfo};
use crate::step::{Statement, StepBody};

/// The most rows that are remembered from one process's startup.
const ROWS_MAX: usize = 16;

struct Inserted {
    table: Rc<TableInfo>,
    row: Row,
    /// Whether the process's polls use the row's primary key, which marks it as the worker's registration.
    is_registration: bool,
}

#[derive(Default)]
pub(super) struct Registrations {
    /// The rows that each process inserted during its startup.
    inserted: BTreeMap<ProcessId, Vec<Inserted>>,
}

/// Counts how often each parameter value, word and number occurs in a statement.
#[derive(Debug, Default, Clone)]
pub(crate) struct Values(BTreeMap<String, usize>);

impl Values {
    pub(crate) fn of(statement: &Statement) -> Self {
        let words =
            statement.source.split(|letter: char| !letter.is_alphanumeric() && !"-_.:@".contains(letter));
        let mut counts = BTreeMap::new();
        for value in words.map(str::to_owned).chain(statement.parameters.iter().flatten().cloned()) {
            *counts.entry(value).or_default() += 1;
        }
        Self(counts)
    }

    /// The values that occur more often than in `usual`. Counts matter: an id may equal the 2 in `limit 2`.
    pub(crate) fn beyond(&self, usual: &Self) -> BTreeSet<String> {
        let added = self.0.iter().filter(|(value, count)| usual.0.get(*value) < Some(*count));
        added.map(|(value, _)| value.clone()).collect()
    }
}

impl Registrations {
    /// Remembers the rows that a starting process inserted in this step.
    pub(crate) fn note_start(&mut self, process: ProcessId, step: &StepBody) {
        let StepBody::Statement(statement) = step else { return };
        for change in &statement.changes {
            let RowChange { table, old: None, new: Some(row) } = change else { continue };
            let rows = self.inserted.entry(process).or_default();
            if rows.len() < ROWS_MAX {
                rows.push(Inserted { table: Rc::clone(table), row: row.clone(), is_registration: false });
            }
        }
    }

    /// Marks a row that the worker inserted at startup as its registration if a poll's `values` have its key.
    pub(crate) fn note_poll(&mut self, process: ProcessId, values: &BTreeSet<String>) {
        for inserted in self.inserted.get_mut(&process).into_iter().flatten() {
            let mut key = inserted.table.key.iter().flat_map(|column| &inserted.row[*column]);
            inserted.is_registration |= key.any(|cell| values.contains(cell));
        }
    }

    pub(super) fn forget(&mut self, process: ProcessId) {
        self.inserted.remove(&process);
    }

    /// The edits that bring back the workers' registration rows after a database reset.
    pub(crate) fn edits(&self, tables: &[Rc<TableInfo>]) -> Vec<Edit> {
        let named = self.inserted.values().flatten().filter(|inserted| inserted.is_registration);
        let rows = named.map(|inserted| Edit::Insert(Rc::clone(&inserted.table), inserted.row.clone()));
        // Refresh the heartbeats, or a starting worker would delete the other workers' rows as stale.
        let refresh = |table: &Rc<TableInfo>| {
            let sql = format!("update {} set {} = now()", table.sql, heartbeat_of(table)?);
            Some(Edit::Sql(table.database, sql))
        };
        rows.chain(tables.iter().filter_map(refresh)).collect()
    }
}
