//! Shows the cells that changed: at each step, and from the saved state to the end of the run.

use std::cmp::Reverse;

use text::{clip_to, one_line};

use super::Mask;
use super::relevance::{FinalRow, Relevance, cell, is_time};
use crate::report::{ChangeKind, ChangedCell, ChangedRow};
use crate::step::ids::ColumnId;
use crate::step::rows::{Row, RowChange};
use crate::step::{Fault, Step, StepBody, Steps};

/// The most changed rows that are shown for one step.
const STEP_ROWS_MAX: usize = 5;
/// The most cells that are shown for a row that a step changed.
const STEP_CELLS_MAX: usize = 8;
/// The most cells that are shown for a row in the short report.
const SUMMARY_CELLS_MAX: usize = 3;
/// The length to which a cell's value is truncated for display.
const VALUE_CHARACTERS_MAX: usize = 40;

/// Lists the first rows that each step changed, whether or not they were committed.
pub(crate) fn changed_cells(steps: &Steps, mask: &dyn Fn(&mut String)) -> Vec<Vec<ChangedRow>> {
    let relevance = Relevance::default();
    let rows_of = |step: &Step| {
        let changes = match &step.body {
            StepBody::Statement(statement) => &statement.changes[..],
            StepBody::Fault(Fault::Expire(changes) | Fault::TimePasses(changes, _)) => changes,
            _ => &[],
        };
        let rest = changes.get(STEP_ROWS_MAX).map(|next| RowChange {
            table: next.table.clone(),
            old: None,
            new: None,
        });
        let shown = changes.iter().take(STEP_ROWS_MAX).cloned().chain(rest);
        shown
            .map(|change| row(&FinalRow { change, serial: None }, &relevance, STEP_CELLS_MAX, mask))
            .collect()
    };
    steps.iter().map(rows_of).collect()
}

pub(crate) fn final_row(changed: &FinalRow, relevance: &Relevance, mask: Mask) -> ChangedRow {
    let mut shown = row(changed, relevance, SUMMARY_CELLS_MAX, mask);
    // If some cells differ from the serial run, show only those.
    if shown.cells.iter().any(|cell| cell.serial.is_some()) {
        shown.cells.retain(|cell| cell.serial.is_some());
        shown.more_cells = changed.wrong_columns().len().saturating_sub(shown.cells.len());
    }
    shown
}

/// A user's text, masked and then shortened to one line.
pub(super) fn short(text: &str, characters_max: usize, mask: Mask) -> String {
    let mut text = text.to_owned();
    mask(&mut text);
    clip_to(&one_line(&text), characters_max)
}

pub(super) fn value(cell: Option<&str>, mask: Mask) -> String {
    match cell {
        None => "NULL".to_owned(),
        Some("") => "''".to_owned(),
        Some(text) => short(text, VALUE_CHARACTERS_MAX, mask),
    }
}

fn row(changed: &FinalRow, relevance: &Relevance, cells_max: usize, mask: Mask) -> ChangedRow {
    let RowChange { table, old, new } = &changed.change;
    let kind = match (old, new) {
        (None, Some(_)) => ChangeKind::Inserted,
        (Some(_), Some(_)) => ChangeKind::Updated,
        (Some(_), None) => ChangeKind::Deleted,
        (None, None) => ChangeKind::Others,
    };
    let at = |row: &Option<Row>, column: ColumnId| row.as_ref().map(|row| value(cell(row, column), mask));
    let name =
        |column: ColumnId| table.columns.get(column).map(|info| one_line(&info.name)).unwrap_or_default();
    let latest = new.as_ref().or(old.as_ref());
    let key = latest.filter(|_| !table.key.is_empty()).map(|row| {
        let parts =
            table.key.iter().map(|column| format!("{} {}", name(*column), value(cell(row, *column), mask)));
        parts.collect::<Vec<_>>().join(", ")
    });
    let wrong = changed.wrong_columns();
    let is_shown = |column: &ColumnId| match (old, new) {
        (Some(old), Some(new)) => cell(old, *column) != cell(new, *column) || wrong.contains(column),
        (Some(_), None) if key.is_some() => false,
        _ => !table.key.contains(column) && latest.is_some_and(|row| cell(row, *column).is_some()),
    };
    let mut columns: Vec<ColumnId> = table.columns.keys().filter(is_shown).collect();
    columns.sort_by_cached_key(|column| {
        let is_time = is_time(table, *column, latest.and_then(|row| cell(row, *column)));
        (Reverse(relevance.of_column(table, *column)), is_time)
    });
    let cells = columns.iter().take(cells_max).map(|&column| ChangedCell {
        column: name(column),
        old: at(old, column),
        new: at(new, column),
        serial: at(&changed.serial, column).filter(|_| wrong.contains(&column)),
    });
    let more_cells = columns.len().saturating_sub(cells_max);
    ChangedRow { table: one_line(&table.name), key, kind, cells: cells.collect(), more_cells }
}
