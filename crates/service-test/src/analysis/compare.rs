//! Compares the final rows of runs, up to the names of generated values and the order of rows.
//!
//! - A cell is split into words, numbers and times, so a value inside text, an array or JSON counts like a column.
//! - A value is generated if its place gave other values in two runs of one serial order, or if a sequence fills it.
//! - Generated values are renamed, so equal values stay equal. What the saved rows had keeps its name.
//! - Two times are equal if they are the same instant, or at the same distance from the clocks of their runs.

mod differences;
mod generated;
mod renaming;
#[cfg(test)]
mod tests;
mod times;
mod tokens;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::time::SystemTime;

pub(crate) use differences::CellDifference;
use generated::{Generated, Value};
use renaming::Renamed;
use times::Times;

use crate::step::ids::ColumnId;
use crate::step::rows::{Row, TableDifference, TableInfo};

/// The final state of a run as differences from the saved rows, with its start and end times.
#[derive(Debug, Clone)]
pub(crate) struct Ended {
    pub differences: Vec<TableDifference>,
    pub started: SystemTime,
    pub ended: SystemTime,
}

/// Compares the final database states of runs, allowing for generated ids, timestamps and ignored columns.
#[derive(Debug, Default)]
pub(crate) struct Comparison {
    ignored: BTreeSet<String>,
    generated: Generated,
    /// Equivalence classes of timestamps, assigned on first sight, since approximate equality has no hash.
    times: RefCell<Times>,
}

impl Comparison {
    /// Creates a comparison that skips the entries of `ignore`, each `table` or `table.column`.
    pub(crate) fn new(ignore: &[String]) -> Self {
        Self { ignored: ignore.iter().cloned().collect(), ..Self::default() }
    }

    /// Learns which values are generated, such as ids and tokens, by diffing two runs of the same serial
    /// order. The second must have its sequences advanced by at least 100, ideally each by a different
    /// amount. Returns whether it learned anything, which invalidates earlier results of [`Self::state`].
    pub(crate) fn learn(&mut self, first: &Ended, second: &Ended) -> bool {
        let first = self.without_ignored(first);
        let second = self.without_ignored(second);
        self.generated.learn(&first, &second, self.times.get_mut())
    }

    /// Hashes a run's final rows, up to generated values. Only hashes of one `Comparison` are comparable.
    pub(crate) fn state(&self, ended: &Ended) -> String {
        format!("{:016x}", self.rename(&self.without_ignored(ended)).hash())
    }

    /// Where the rows of a run differ from those of a serial order. Empty if their states are equal.
    pub(crate) fn differences(&self, run: &Ended, serial: &Ended) -> Vec<CellDifference> {
        if self.state(run) == self.state(serial) {
            return Vec::new();
        }
        let run = self.without_ignored(run);
        let serial = self.without_ignored(serial);
        let found = differences::with_untouched_rows(&run, &serial);
        let expected = differences::with_untouched_rows(&serial, &run);
        differences::between(self.rename(&found), self.rename(&expected))
    }

    /// The columns that hold generated values or current timestamps, as `table.column`.
    pub(crate) fn renamed_columns(&self) -> Vec<String> {
        self.generated.columns()
    }

    /// A message with a remedy, if this run's rows cannot be compared reliably with a serial order's.
    pub(crate) fn doubt(&self, ended: &Ended) -> Option<String> {
        let ended = self.without_ignored(ended);
        if let Some(difference) = ended.differences.iter().find(|difference| difference.is_truncated) {
            let table = &difference.table.name;
            return Some(format!("too many rows of {table} changed to compare them; write an [[invariant]]"));
        }
        let renamed = self.rename(&ended);
        if let Some(column) = unresolved_references(&renamed) {
            return Some(format!(
                "{column} holds new ids, and it is not clear of which table; write an [[invariant]]"
            ));
        }
        let column = hidden_update(&renamed)?;
        Some(format!(
            "the requests update {column} with values that differ from run to run, so a lost update there would not \
             show; write an [[invariant]]"
        ))
    }

    fn rename<'a>(&self, ended: &'a Ended) -> Renamed<'a> {
        Renamed::new(ended, &self.generated, &mut self.times.borrow_mut())
    }

    /// Empties the ignored cells, and drops the updates that changed nothing else.
    fn without_ignored(&self, ended: &Ended) -> Ended {
        let compared =
            ended.differences.iter().filter(|difference| !self.ignored.contains(&difference.table.name));
        let clear = |difference: &TableDifference| {
            let table = &difference.table;
            let is_ignored = |index: &ColumnId| self.ignored.contains(&column_name(table, *index));
            let ignored: Vec<_> = table.columns.keys().filter(is_ignored).collect();
            let clear_row = |row: &Row| -> Row {
                let cell = |index| row.get(index).filter(|_| !ignored.contains(&index)).cloned().flatten();
                table.columns.keys().map(cell).collect()
            };
            let removed: Vec<_> = difference.removed.iter().map(clear_row).collect();
            let added: Vec<_> = difference.added.iter().map(clear_row).collect();
            TableDifference {
                table: table.clone(),
                removed: tokens::surplus(&removed, &added).cloned().collect(),
                added: tokens::surplus(&added, &removed).cloned().collect(),
                is_truncated: difference.is_truncated,
            }
        };
        Ended { differences: compared.map(clear).collect(), started: ended.started, ended: ended.ended }
    }
}

fn column_name(table: &TableInfo, column: ColumnId) -> String {
    format!("{}.{}", table.name, table.columns[column].name)
}

/// Finds a column with several new ids whose table is unknown, so that a mix-up of them would not show.
fn unresolved_references(renamed: &Renamed) -> Option<String> {
    let mut seen = BTreeSet::new();
    for row in &renamed.rows {
        for (index, cell) in row.cells.iter_enumerated() {
            for _ in cell.iter().flatten().filter(|value| **value == Value::UnknownReference) {
                let column = column_name(&row.difference.table, index);
                if !seen.insert(column.clone()) {
                    return Some(column);
                }
            }
        }
    }
    None
}

/// Finds a column in which ignoring random values could hide a lost update: a number became a random one, or
/// the run changed nothing but random values.
fn hidden_update(renamed: &Renamed) -> Option<String> {
    let removed: usize = renamed.ended.differences.iter().map(|difference| difference.removed.len()).sum();
    let mut has_visible_change = removed != renamed.rows.len();
    let mut hidden = None;
    for row in &renamed.rows {
        let Some(saved) = row.saved() else {
            has_visible_change = true;
            continue;
        };
        for index in saved.keys().filter(|index| saved[*index] != row.text[*index]) {
            let is_number =
                |cell: &Option<String>| cell.as_ref().is_some_and(|text| text.parse::<f64>().is_ok());
            let column = || column_name(&row.difference.table, index);
            if !row.cells[index].as_ref().is_some_and(|cell| Value::is_only_random(cell)) {
                has_visible_change = true;
            } else if is_number(&saved[index]) && is_number(&row.text[index]) {
                return Some(column());
            } else {
                hidden.get_or_insert_with(column);
            }
        }
    }
    hidden.filter(|_| !has_visible_change)
}
