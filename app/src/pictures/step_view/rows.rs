//! Shows the tables beside the steps, with the cells that changed, and at the end the invariants.

use check_report::{Ending, Explanation, InvariantResult, Table};
use leptos::prelude::*;

use super::headline::with_code;
use super::trace::value;
use crate::pictures::share::WrongRows;
use crate::platform::reactive::Each;

/// Rows of a table that are shown.
const ROWS_SHOWN: usize = 20;

/// The pane of the rows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Rows {
    /// The pane's test id.
    pub testid: &'static str,
    /// The moment that the tables show.
    pub title: String,
    /// The tables.
    pub grids: Vec<Grid>,
    /// Sentences below them.
    pub notes: Vec<String>,
    /// Sentences on rows that should exist.
    pub missing: Vec<String>,
    /// The tables after a serial order, if none gives these.
    serial: Vec<Grid>,
    /// Each with the values that it compared, if they are known.
    invariants: Vec<(InvariantResult, Option<String>)>,
}

/// A table, or a part of one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Grid {
    /// The table's name.
    pub name: String,
    /// Its columns.
    pub columns: Vec<String>,
    /// Its rows.
    pub rows: Vec<Vec<Cell>>,
    /// Whether the table has more rows than these.
    pub has_more: bool,
    /// The indexes of the rows that break an invariant.
    pub wrong_rows: Vec<usize>,
}

/// A value, and the one before it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Cell {
    /// None in a row that was inserted.
    pub old: Option<String>,
    /// None in a row that was deleted.
    pub new: Option<String>,
}

impl Cell {
    fn text(&self) -> String {
        match (&self.old, &self.new) {
            (Some(old), Some(new)) if old != new => format!("{old} \u{2192} {new}"),
            (_, Some(new)) => new.clone(),
            (Some(old), None) => format!("{old} (deleted)"),
            (None, None) => String::new(),
        }
    }

    fn view(self) -> AnyView {
        match (self.old, self.new) {
            (Some(old), Some(new)) if old == new => view! { <td>{new}</td> }.into_any(),
            (old, new) => {
                let arrow = (old.is_some() && new.is_some()).then_some(" \u{2192} ");
                let old = old.map(|old| view! { <del>{old}</del> });
                let new = new.map(|new| view! { <ins>{new}</ins> });
                view! { <td data-changed="true">{old}{arrow}{new}</td> }.into_any()
            }
        }
    }
}

impl Grid {
    /// A table, compared with its earlier rows if they are known. The first column identifies a row where its values
    /// are distinct; otherwise a changed row counts as deleted and inserted.
    pub fn of(table: &Table, before: Option<&Table>) -> Self {
        let is_comparable = |before: &&Table| {
            let has_same_columns = before.columns == table.columns || before.rows.is_empty();
            has_same_columns && !before.truncated && !table.truncated
        };
        let texts = |table: &Table| -> Vec<Vec<String>> {
            table.rows.iter().map(|row| row.iter().map(|cell| value(cell.as_deref())).collect()).collect()
        };
        let new_rows = texts(table);
        let mut old_rows = texts(before.filter(is_comparable).unwrap_or(table));
        let has_key = has_distinct_first_column(&new_rows) && has_distinct_first_column(&old_rows);
        let mut rows: Vec<Vec<Cell>> = Vec::new();
        for new in new_rows {
            let is_same_row =
                |old: &Vec<String>| if has_key { old.first() == new.first() } else { *old == new };
            let old = old_rows.iter().position(is_same_row).map(|index| old_rows.remove(index));
            let mut old = old.into_iter().flatten();
            rows.push(new.into_iter().map(|new| Cell { old: old.next(), new: Some(new) }).collect());
        }
        let deleted =
            |old: Vec<String>| old.into_iter().map(|old| Cell { old: Some(old), new: None }).collect();
        rows.extend(old_rows.into_iter().map(deleted));
        let has_more = table.truncated || rows.len() > ROWS_SHOWN;
        if has_more {
            rows.sort_by_key(|row| row.iter().all(|cell| cell.old == cell.new));
            rows.truncate(ROWS_SHOWN);
        }
        Self {
            name: table.name.clone(),
            columns: table.columns.clone(),
            rows,
            has_more,
            wrong_rows: Vec::new(),
        }
    }

    fn view(self) -> AnyView {
        let more = self.has_more.then(|| quiet(more_rows(self.rows.len())));
        let heads = self.columns.into_iter().map(|column| view! { <th scope="col">{column}</th> }).each();
        let row = |(index, row): (usize, Vec<Cell>)| {
            let wrong = self.wrong_rows.contains(&index).then_some("true");
            view! { <tr data-wrong=wrong>{row.into_iter().map(Cell::view).each()}</tr> }
        };
        let (name, rows) = (self.name, self.rows.into_iter().enumerate().map(row).each());
        view! {
            <div>
                <table><caption>{name}</caption><thead><tr>{heads}</tr></thead><tbody>{rows}</tbody></table>
                {more}
            </div>
        }
        .into_any()
    }
}

impl From<&Grid> for WrongRows {
    fn from(grid: &Grid) -> Self {
        let rows = grid.rows.iter().map(|row| row.iter().map(Cell::text).collect()).collect();
        Self { table: grid.name.clone(), columns: grid.columns.clone(), rows }
    }
}

fn has_distinct_first_column(rows: &[Vec<String>]) -> bool {
    rows.iter().enumerate().all(|(index, row)| rows[..index].iter().all(|other| other.first() != row.first()))
}

impl Rows {
    /// A pane with these tables.
    pub fn new(testid: &'static str, title: String, grids: Vec<Grid>) -> Self {
        Self { testid, title, grids, ..Self::default() }
    }

    /// The committed rows after this many steps. `before` has those of one step earlier.
    pub fn after_step(steps: usize, tables: &[Table], before: Option<&[Table]>) -> Self {
        let grid = |table: &Table| Grid::of(table, before.and_then(|before| namesake(before, table)));
        Self::new("step-rows", rows_after(steps), tables.iter().map(grid).collect())
    }

    /// The invariants, and the tables that the run wrote, compared with their first rows.
    pub fn of_ending(testid: &'static str, ending: &Ending, explanation: &Explanation) -> Self {
        let grids = |tables: &[Table]| {
            let written = &explanation.written_tables;
            let tables = tables.iter().filter(|table| written.is_empty() || written.contains(&table.name));
            tables.map(|table| Grid::of(table, namesake(&explanation.initial_tables, table))).collect()
        };
        let invariant = |result: &InvariantResult| {
            (result.clone(), explanation.value_of(&result.name).map(str::to_owned))
        };
        Self {
            serial: ending.serial.as_ref().map(|serial| grids(&serial.expected)).unwrap_or_default(),
            invariants: ending.invariants.iter().map(invariant).collect(),
            ..Self::new(testid, super::FINAL_ROWS.to_owned(), grids(&ending.tables))
        }
    }

    pub(crate) fn view(self) -> AnyView {
        let invariants = self.invariants.into_iter().map(invariant).each();
        let invariants = (!invariants.is_empty())
            .then(|| view! { <h3>"Invariants"</h3><ul class="sql-invariants">{invariants}</ul> }.into_any());
        let (rows, serial) =
            (tables(self.title, self.grids), tables("Rows after a serial order".to_owned(), self.serial));
        let notes = self.notes.into_iter().map(quiet).each();
        let missing = self.missing.into_iter().map(|text| view! { <p data-wrong="true">{text}</p> }).each();
        view! { <div class="step-rows" data-testid=self.testid>{rows}{missing}{notes}{serial}{invariants}</div> }
            .into_any()
    }
}

fn namesake<'a>(tables: &'a [Table], table: &Table) -> Option<&'a Table> {
    tables.iter().find(|other| other.name == table.name)
}

fn invariant((result, found): (InvariantResult, Option<String>)) -> AnyView {
    let tone = if result.holds() { "good" } else { "bad" };
    let returned = returned_text(&result.returned);
    let found = found.map(|found| with_code(&format!(": {found}")));
    view! { <li data-tone=tone><span>{result.name}</span>" "<b>{returned}</b>{found}</li> }.into_any()
}

/// Empty tables share one line.
fn tables(title: String, grids: Vec<Grid>) -> Option<AnyView> {
    if grids.is_empty() {
        return None;
    }
    let (empty, filled): (Vec<Grid>, Vec<Grid>) = grids.into_iter().partition(|grid| grid.rows.is_empty());
    let names: Vec<&str> = empty.iter().map(|grid| grid.name.as_str()).collect();
    let empty = (!names.is_empty()).then(|| quiet(empty_tables(&names)));
    let label = title.clone();
    let filled = (!filled.is_empty()).then(|| {
        let filled = filled.into_iter().map(Grid::view).each();
        view! { <div class="sql-tables" role="group" tabindex="0" aria-label=label>{filled}</div> }
    });
    Some(view! { <h3>{title}</h3>{filled}{empty} }.into_any())
}

fn quiet(sentence: String) -> AnyView {
    view! { <p class="quiet">{sentence}</p> }.into_any()
}

/// The tables without rows.
fn empty_tables(names: &[&str]) -> String {
    format!("Empty: {}", names.join(", "))
}

/// What an invariant's query returned.
fn returned_text(value: &str) -> String {
    format!("returned {value}")
}

/// The title of the rows.
fn rows_after(steps: usize) -> String {
    if steps == 0 { "Rows at the start".to_owned() } else { format!("Committed after step {steps}") }
}

/// Below a table that is cut off.
fn more_rows(shown: usize) -> String {
    format!("Only {shown} rows are shown.")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(rows: &[[&str; 2]]) -> Table {
        let rows = rows.iter().map(|row| row.iter().map(|cell| Some((*cell).to_owned())).collect()).collect();
        Table { name: "t".into(), columns: vec!["id".into(), "n".into()], rows, truncated: false }
    }

    /// The old and the new value of the second column.
    fn changes(grid: &Grid) -> Vec<(Option<&str>, Option<&str>)> {
        grid.rows.iter().map(|row| (row[1].old.as_deref(), row[1].new.as_deref())).collect()
    }

    #[test]
    fn rows_are_matched_by_their_first_column() {
        let grid = Grid::of(&table(&[["1", "110"], ["3", "7"]]), Some(&table(&[["1", "100"], ["2", "5"]])));
        assert_eq!(changes(&grid), [(Some("100"), Some("110")), (None, Some("7")), (Some("5"), None)]);
    }

    #[test]
    fn duplicate_of_a_row_is_inserted() {
        let grid = Grid::of(&table(&[["1", "5"], ["1", "5"]]), Some(&table(&[["1", "5"]])));
        assert_eq!(changes(&grid), [(Some("5"), Some("5")), (None, Some("5"))]);
    }

    #[test]
    fn table_that_is_cut_off_shows_no_change() {
        let cut = Table { truncated: true, ..table(&[["1", "6"]]) };
        assert_eq!(
            changes(&Grid::of(&cut, Some(&table(&[["1", "5"], ["2", "5"]])))),
            [(Some("6"), Some("6"))]
        );
    }
}
