//! Keeps the rows by which running workers are known, which the saved state lacks or has out of date.
//!
//! A worker may insert a row for itself as it starts, and name it in each poll. The row of one that has started again is
//! not in the saved state, so it is put back after each reset.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::step::edits::Edit;
use crate::step::queues::heartbeat_of;
use crate::step::rows::{Row, RowChange, TableInfo};
use crate::step::{Statement, StepBody};

/// Rows that are kept of one start.
const ROWS_MAX: usize = 16;

struct Inserted {
    table: Rc<TableInfo>,
    row: Row,
    /// A poll of the inserting process has named the row's key.
    is_named: bool,
}

#[derive(Default)]
pub struct Registrations {
    /// By process: the rows that it inserted as it started.
    inserted: BTreeMap<usize, Vec<Inserted>>,
}

/// The parameters of a statement and the words and numbers that are written into it, each with how often it occurs.
#[derive(Debug, Default, Clone)]
pub struct Values(BTreeMap<String, usize>);

impl Values {
    pub fn of(statement: &Statement) -> Self {
        let words =
            statement.source.split(|letter: char| !letter.is_alphanumeric() && !"-_.:@".contains(letter));
        let mut counts = BTreeMap::new();
        for value in words.map(str::to_owned).chain(statement.parameters.iter().flatten().cloned()) {
            *counts.entry(value).or_default() += 1;
        }
        Self(counts)
    }

    /// The values that occur more often than in `usual`. A worker's id may equal a constant of its poll, as in `limit 2`.
    pub fn beyond(&self, usual: &Self) -> BTreeSet<String> {
        let added = self.0.iter().filter(|(value, count)| usual.0.get(*value) < Some(*count));
        added.map(|(value, _)| value.clone()).collect()
    }
}

impl Registrations {
    /// Takes in a step of a process that starts.
    pub fn note_start(&mut self, process: usize, step: &StepBody) {
        let StepBody::Statement(statement) = step else { return };
        for change in &statement.changes {
            let RowChange { table, old: None, new: Some(row) } = change else { continue };
            let rows = self.inserted.entry(process).or_default();
            if rows.len() < ROWS_MAX {
                rows.push(Inserted { table: Rc::clone(table), row: row.clone(), is_named: false });
            }
        }
    }

    /// `values` are those of the process's poll, without those that the poll has always had.
    pub fn note_poll(&mut self, process: usize, values: &BTreeSet<String>) {
        for inserted in self.inserted.get_mut(&process).into_iter().flatten() {
            let mut key = inserted.table.key.iter().flat_map(|column| &inserted.row[*column]);
            inserted.is_named |= key.any(|cell| values.contains(cell));
        }
    }

    pub fn forget(&mut self, process: usize) {
        self.inserted.remove(&process);
    }

    /// The edits that must follow the restoring of the saved state.
    pub fn edits(&self, tables: &[Rc<TableInfo>]) -> Vec<Edit> {
        let named = self.inserted.values().flatten().filter(|inserted| inserted.is_named);
        let rows = named.map(|inserted| Edit::Insert(Rc::clone(&inserted.table), inserted.row.clone()));
        // A worker that starts removes those whose heartbeat is old.
        let refresh = |table: &Rc<TableInfo>| {
            let sql = format!("update {} set {} = now()", table.sql, heartbeat_of(table)?);
            Some(Edit::Sql(table.database, sql))
        };
        rows.chain(tables.iter().filter_map(refresh)).collect()
    }
}
