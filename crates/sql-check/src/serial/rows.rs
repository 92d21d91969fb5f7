//! Compares final rows, without the values that clocks, sequences and random sources gave them.

use std::collections::{BTreeSet, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use crate::Table;

/// Tells which final states count as equal.
#[derive(Default)]
pub(crate) struct RowComparison {
    /// The tables and columns whose new values are left out.
    pub(super) ignored: BTreeSet<(String, String)>,
    /// The rows after the setup. A key that was already there still tells rows apart.
    pub(super) initial: Vec<Table>,
    /// Random numbers may be equal by chance; numbers that come from sequences are equal only if they are copies.
    pub(super) counts_distinct_numbers: bool,
}

impl RowComparison {
    /// The columns that are left out, as `table.column`.
    pub(crate) fn ignored_columns(&self) -> Vec<String> {
        self.ignored.iter().map(|(table, column)| format!("{table}.{column}")).collect()
    }

    /// Leaves out the columns that differ between two runs of one serial order, the second with its sequences advanced.
    /// Tells whether there are new ones.
    pub(super) fn ignore_differences(&mut self, first: &[Table], second: &[Table]) -> bool {
        let known = self.ignored.len();
        for (first, second) in
            first.iter().zip(second).filter(|(first, second)| first.rows.len() == second.rows.len())
        {
            for (index, column) in first.columns.iter().enumerate() {
                if values(first, index) != values(second, index) {
                    self.ignored.insert((first.name.clone(), column.clone()));
                }
            }
        }
        self.ignored.len() > known
    }

    /// A hash of the tables without the new values of ignored columns. Of new whole numbers it keeps how many differ, so
    /// that a number that was given out twice shows.
    pub(crate) fn state(&self, tables: &[Table]) -> String {
        let mut hasher = DefaultHasher::new();
        for table in tables {
            let initial = self.initial.iter().find(|initial| initial.name == table.name);
            let mut rows: Vec<Vec<Option<&str>>> =
                table.rows.iter().map(|row| row.iter().map(Option::as_deref).collect()).collect();
            for (index, column) in table.columns.iter().enumerate() {
                let column = (table.name.clone(), column.clone());
                if self.ignored.contains(&column) {
                    let old: HashSet<_> = initial.iter().flat_map(|initial| values(initial, index)).collect();
                    // Setup rows may have new values in each run too; only whole numbers are taken for stable keys.
                    let is_number = |cell: &str| cell.len() < 10 && cell.parse::<i64>().is_ok();
                    let is_key = |cell: &str| old.contains(&Some(cell)) && is_number(cell);
                    if self.counts_distinct_numbers {
                        let numbers =
                            values(table, index).into_iter().flatten().filter(|cell| is_number(cell));
                        numbers.collect::<HashSet<_>>().len().hash(&mut hasher);
                    }
                    for cell in rows.iter_mut().filter_map(|row| row.get_mut(index)) {
                        *cell = cell.map(|text| if is_key(text) { text } else { "" });
                    }
                }
            }
            rows.sort_unstable();
            (&table.name, rows).hash(&mut hasher);
        }
        format!("{:016x}", hasher.finish())
    }
}

/// The sorted values of a column.
fn values(table: &Table, index: usize) -> Vec<Option<&str>> {
    let mut values: Vec<_> = table.rows.iter().filter_map(|row| Some(row.get(index)?.as_deref())).collect();
    values.sort_unstable();
    values
}
