//! Compares final rows, without the values that clocks, sequences and random sources gave them.

use std::collections::{BTreeSet, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use crate::Table;

/// How far [`super::ADVANCE_SEQUENCES`] moves a sequence that counts in steps of one.
const SEQUENCE_SHIFT: i64 = 100;

/// Tells which final states count as equal.
#[derive(Default)]
pub struct RowComparison {
    /// The tables and columns whose new values are left out.
    pub(super) ignored: BTreeSet<(String, String)>,
    /// The rows after the setup. A key that was already there still tells rows apart.
    pub(super) initial: Vec<Table>,
    /// Random numbers may be equal by chance; numbers that come from sequences are equal only if they are copies.
    pub(super) counts_distinct_numbers: bool,
    /// The columns in which they are counted in any case, because their values moved with the sequences.
    pub(super) counted: BTreeSet<(String, String)>,
    /// UUIDs are equal only if they are copies too.
    pub(super) counts_distinct_uuids: bool,
}

impl RowComparison {
    /// Leaves nothing out yet. `initial` has the rows after the setup.
    pub fn new(initial: Vec<Table>) -> Self {
        Self { initial, counts_distinct_uuids: true, ..Self::default() }
    }

    /// The columns that are left out, as `table.column`.
    pub fn ignored_columns(&self) -> Vec<String> {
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

    /// Leaves out the columns that differ between two runs of one serial order, the second with its sequences advanced, and
    /// notes those that moved with the sequences. Tells whether there are new ones.
    pub fn learn(&mut self, first: &[Table], second: &[Table]) -> bool {
        let numbers = |table: &Table, index: usize| {
            let numbers = values(table, index).into_iter().flatten().map(|cell| cell.parse::<i64>().ok());
            let mut numbers: Vec<i64> = numbers.collect::<Option<_>>()?;
            numbers.sort_unstable();
            Some(numbers)
        };
        let has_new = self.ignore_differences(first, second);
        for (first, second) in first.iter().zip(second).filter(|_| has_new) {
            for (index, column) in first.columns.iter().enumerate() {
                let Some((before, after)) = numbers(first, index).zip(numbers(second, index)) else {
                    continue;
                };
                let has_moved = |(one, other): (&i64, &i64)| {
                    [Some(0), Some(SEQUENCE_SHIFT)].contains(&other.checked_sub(*one))
                };
                if before != after && before.iter().zip(&after).all(has_moved) {
                    self.counted.insert((first.name.clone(), column.clone()));
                }
            }
        }
        has_new
    }

    /// A hash of the tables without the new values of ignored columns. Of new whole numbers it keeps how many differ, so
    /// that a number that was given out twice shows.
    pub fn state(&self, tables: &[Table]) -> String {
        let mut hasher = DefaultHasher::new();
        for table in tables {
            let initial = self.initial.iter().find(|initial| initial.name == table.name);
            let mut rows: Vec<Vec<Option<&str>>> =
                table.rows.iter().map(|row| row.iter().map(Option::as_deref).collect()).collect();
            for (index, column) in table.columns.iter().enumerate() {
                let column = (table.name.clone(), column.clone());
                if self.ignored.contains(&column) {
                    let is_counted = self.counts_distinct_numbers || self.counted.contains(&column);
                    let old: HashSet<_> = initial.iter().flat_map(|initial| values(initial, index)).collect();
                    // Setup rows may have new values in each run too; only whole numbers are taken for stable keys.
                    let is_number = |cell: &str| cell.len() < 10 && cell.parse::<i64>().is_ok();
                    let is_key = |cell: &str| old.contains(&Some(cell)) && is_number(cell);
                    if is_counted {
                        let numbers =
                            values(table, index).into_iter().flatten().filter(|cell| is_number(cell));
                        numbers.collect::<HashSet<_>>().len().hash(&mut hasher);
                    }
                    if self.counts_distinct_uuids {
                        let uuids = values(table, index)
                            .into_iter()
                            .flatten()
                            .filter(|cell| uuid::Uuid::try_parse(cell).is_ok());
                        uuids.collect::<HashSet<_>>().len().hash(&mut hasher);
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
