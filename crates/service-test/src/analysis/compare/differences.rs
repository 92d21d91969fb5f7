//! Pairs the rows of two runs, and lists the cells and rows in which they differ.

use std::collections::BTreeSet;
use std::fmt;

use text::one_line;

use super::Ended;
use super::renaming::{Renamed, RenamedRow};
use super::tokens::surplus;
use crate::limits::{PAIRED_ROWS_MAX, REFERENCE_DEPTH_MAX};
use crate::step::ids::ColumnId;
use crate::step::rows::{Row, TableDifference};

/// One way in which a run's rows differ from those of a serial order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CellDifference {
    pub table: String,
    /// The row's primary key, such as `id 1`. Empty if the table has none.
    pub key: String,
    pub mismatch: Mismatch,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Mismatch {
    /// One cell differs between the runs. A NULL value is None, and `saved` is None if the row is new.
    Cell { column: String, saved: Option<Option<String>>, found: Option<String>, expected: Option<String> },
    /// A row that the run has and the serial order lacks.
    ExtraRow(Row),
    /// A row that the serial order has and the run lacks.
    MissingRow(Row),
}

impl fmt::Display for CellDifference {
    /// Writes the difference with untruncated values, so that secrets in them can be masked later.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let cell = |cell: &Option<String>| cell.as_deref().map_or("NULL".into(), one_line);
        let row = |row: &Row| row.iter().map(cell).collect::<Vec<_>>().join(", ");
        let place =
            if self.key.is_empty() { self.table.clone() } else { format!("{}, {}", self.table, self.key) };
        match &self.mismatch {
            Mismatch::Cell { column, found, expected, .. } => {
                write!(
                    formatter,
                    "{place}: {column} is {}; a serial order gives {}",
                    cell(found),
                    cell(expected)
                )
            }
            Mismatch::ExtraRow(extra) => {
                write!(formatter, "{place}: a serial order does not have the row ({})", row(extra))
            }
            Mismatch::MissingRow(missing) => {
                write!(formatter, "{place}: the row ({}) of a serial order is missing", row(missing))
            }
        }
    }
}

/// A row with the hash of each cell.
type Coloured<'a> = (&'a RenamedRow<'a>, Vec<u64>);

/// Adds the saved rows that only `other` changed, as if `run` had written them unchanged.
pub(crate) fn with_untouched_rows(run: &Ended, other: &Ended) -> Ended {
    let mut run = run.clone();
    for theirs in &other.differences {
        let known = run.differences.iter().position(|own| own.table.name == theirs.table.name);
        let index = known.unwrap_or_else(|| {
            run.differences.push(TableDifference {
                removed: Vec::new(),
                added: Vec::new(),
                ..theirs.clone()
            });
            run.differences.len() - 1
        });
        let own = &mut run.differences[index];
        let untouched: Vec<_> = surplus(&theirs.removed, &own.removed).cloned().collect();
        own.added.extend(untouched.clone());
        own.removed.extend(untouched);
    }
    run
}

/// Lists the differences between two final states. References are followed only until a difference shows,
/// since one difference changes the hash of every row that refers to it.
pub(super) fn between(mut found: Renamed, mut expected: Renamed) -> Vec<CellDifference> {
    let tables: BTreeSet<_> =
        found.ended.differences.iter().map(|difference| &difference.table.name).collect();
    for _ in 0..=REFERENCE_DEPTH_MAX {
        let in_table = |table: &&String| in_table(coloured(&found, table), coloured(&expected, table));
        let differences: Vec<_> = tables.iter().flat_map(in_table).collect();
        if !differences.is_empty() {
            return differences;
        }
        found.refine();
        expected.refine();
    }
    Vec::new()
}

fn coloured<'a>(renamed: &'a Renamed, table: &str) -> Vec<Coloured<'a>> {
    let rows = renamed.rows.iter().filter(|row| row.difference.table.name == table);
    rows.map(|row| (row, renamed.cell_colours(row))).collect()
}

/// The rows for which `others` has no equal.
fn unmatched<'a>(rows: &[Coloured<'a>], others: &[Coloured]) -> Vec<Coloured<'a>> {
    let colours = |rows: &[Coloured]| rows.iter().map(|(_, colours)| colours.clone()).collect::<Vec<_>>();
    let own = colours(rows);
    let theirs = colours(others);
    let mut left: Vec<_> = surplus(&own, &theirs).take(PAIRED_ROWS_MAX).collect();
    let mut is_left =
        |colours| left.iter().position(|one| *one == colours).map(|at| left.swap_remove(at)).is_some();
    rows.iter().rev().filter(|(_, colours)| is_left(colours)).cloned().collect()
}

fn in_table(found: Vec<Coloured>, expected: Vec<Coloured>) -> Vec<CellDifference> {
    let mut missing = unmatched(&expected, &found);
    let mut differences = Vec::new();
    for (row, colours) in unmatched(&found, &expected).into_iter().rev() {
        let table = &row.difference.table;
        let differing = |other: &[u64]| {
            ColumnId::up_to(colours.len())
                .filter(|at| other.get(at.get()) != colours.get(at.get()))
                .collect::<Vec<_>>()
        };
        let has_same_key = |(other, _): &Coloured| {
            let is_new_in_both = |index: ColumnId| row.is_renamed(index) && other.is_renamed(index);
            table.key.iter().all(|index| row.text[*index] == other.text[*index] || is_new_in_both(*index))
        };
        let partners = (0..missing.len()).filter(|index| has_same_key(&missing[*index]));
        let Some(nearest) = partners.min_by_key(|index| differing(&missing[*index].1).len()) else {
            differences.push(difference(row, Mismatch::ExtraRow(row.text.clone())));
            continue;
        };
        let (partner, partner_colours) = missing.remove(nearest);
        let mut columns = differing(&partner_colours);
        // Prefer non-key columns: a new id's hash differs only because of the rows that use it.
        if columns.iter().any(|index| !table.key.contains(index)) {
            columns.retain(|index| !table.key.contains(index));
        }
        differences.extend(columns.into_iter().map(|index| {
            let mismatch = Mismatch::Cell {
                column: table.columns[index].name.clone(),
                saved: row.saved().map(|saved| saved[index].clone()),
                found: row.text[index].clone(),
                expected: partner.text[index].clone(),
            };
            difference(row, mismatch)
        }));
    }
    differences
        .extend(missing.iter().rev().map(|(row, _)| difference(row, Mismatch::MissingRow(row.text.clone()))));
    // Drop cells whose text is the same in both runs, unless no other difference is left.
    let reads_alike = |one: &CellDifference| matches!(&one.mismatch, Mismatch::Cell { found, expected, .. } if found == expected);
    if !differences.iter().all(reads_alike) {
        differences.retain(|one| !reads_alike(one));
    }
    differences
}

fn difference(row: &RenamedRow, mismatch: Mismatch) -> CellDifference {
    let table = &row.difference.table;
    let part = |index: &ColumnId| {
        format!("{} {}", table.columns[*index].name, row.text[*index].as_deref().unwrap_or("NULL"))
    };
    CellDifference {
        table: table.name.clone(),
        key: table.key.iter().map(part).collect::<Vec<_>>().join(", "),
        mismatch,
    }
}
