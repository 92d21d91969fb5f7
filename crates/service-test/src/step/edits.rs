//! The row changes that the tester itself makes to simulate passing time, a job reaper or a heartbeat.

use std::rc::Rc;

use postgres_protocol::escape::{escape_identifier, escape_literal};

use super::queues::Reaper;
use super::rows::{ColumnKind, Row, TableInfo};
use crate::step::ids::{ColumnId, DatabaseId};

#[derive(Clone)]
pub(crate) enum Edit {
    /// Updates cells of a row, unless they have changed since the row was read (compare-and-set).
    Replace(Cells),
    /// Updates cells of a row unconditionally.
    Overwrite(Cells),
    /// Inserts a row unless it exists, and advances the table's sequences past the row's ids.
    Insert(Rc<TableInfo>, Row),
    /// Deletes a row. Only the cells of its key are needed.
    Delete(Rc<TableInfo>, Row),
    /// Releases a claimed job in a queue library's table, so that another worker can take it.
    Free(Rc<TableInfo>, Row, &'static Reaper),
    /// Runs arbitrary SQL in a database.
    Sql(DatabaseId, String),
}

#[derive(Clone)]
pub(crate) struct Cells {
    pub table: Rc<TableInfo>,
    pub row: Row,
    /// The new values, each with its column.
    pub values: Vec<(ColumnId, String)>,
    /// The edit is undone if a trigger writes other rows because of it.
    pub is_optional: bool,
}

impl Edit {
    /// The table that the edit changes. None for arbitrary SQL, which may change any table.
    pub(crate) fn table(&self) -> Option<&TableInfo> {
        match self {
            Self::Replace(Cells { table, .. })
            | Self::Overwrite(Cells { table, .. })
            | Self::Insert(table, _)
            | Self::Delete(table, _)
            | Self::Free(table, ..) => Some(table),
            Self::Sql(..) => None,
        }
    }

    pub(crate) fn database(&self) -> DatabaseId {
        match self {
            Self::Sql(database, _) => *database,
            _ => self.table().map_or(DatabaseId::FIRST, |table| table.database),
        }
    }

    pub(crate) fn is_optional(&self) -> bool {
        matches!(self, Self::Replace(cells) if cells.is_optional)
    }

    pub(crate) fn sql(&self) -> String {
        match self {
            Self::Replace(cells) => {
                let unchanged =
                    cells.values.iter().map(|(column, _)| equality(&cells.table, &cells.row, *column));
                format!("{} and {}", cells.update(), unchanged.collect::<Vec<_>>().join(" and "))
            }
            Self::Overwrite(cells) => cells.update(),
            Self::Insert(table, row) => insert(table, row),
            Self::Delete(table, row) => format!("delete from {} where {}", table.sql, condition(table, row)),
            Self::Free(table, row, reaper) => {
                let (table, this_row) = (&table.sql, condition(table, row));
                format!("update {table} set {} where {} and {this_row}", reaper.frees, reaper.is_held)
            }
            Self::Sql(_, sql) => sql.clone(),
        }
    }
}

impl Cells {
    fn update(&self) -> String {
        let assignment = |(column, value): &(ColumnId, String)| {
            format!("{} = {}", escape_identifier(&self.table.columns[*column].name), escape_literal(value))
        };
        let assignments = self.values.iter().map(assignment).collect::<Vec<_>>().join(", ");
        format!("update {} set {assignments} where {}", self.table.sql, condition(&self.table, &self.row))
    }
}

fn insert(table: &TableInfo, row: &Row) -> String {
    let literal = |cell: &Option<String>| cell.as_deref().map_or("null".into(), escape_literal);
    let values = row.iter().map(literal).collect::<Vec<_>>().join(", ");
    let mut sql =
        format!("insert into {} overriding system value values ({values}) on conflict do nothing", table.sql);
    for column in table.columns.iter().filter(|column| column.is_sequence) {
        sql += &format!(
            "; select setval(pg_get_serial_sequence({}, {}), max({})) from {}",
            escape_literal(&table.sql),
            escape_literal(&column.name),
            escape_identifier(&column.name),
            table.sql
        );
    }
    sql
}

/// Builds a WHERE condition that identifies `row`.
pub(crate) fn condition(table: &TableInfo, row: &Row) -> String {
    let equalities = table.identifying_columns(row).into_iter().map(|column| equality(table, row, column));
    let equalities: Vec<_> = equalities.collect();
    if equalities.is_empty() { "true".into() } else { equalities.join(" and ") }
}

/// Builds the SQL test that a column has the value in `row`. Cells are compared as text, since some types
/// lack `=`. Keys and timestamps are compared by value: a timestamp's text depends on the session.
fn equality(table: &TableInfo, row: &Row, column: ColumnId) -> String {
    let name = escape_identifier(&table.columns[column].name);
    let is_typed = table.key.contains(&column) || table.columns[column].kind() == ColumnKind::Timestamp;
    match &row[column] {
        None => format!("{name} is null"),
        Some(cell) if is_typed => format!("{name} = {}", escape_literal(cell)),
        Some(cell) => format!("format('%s', {name}) = {}", escape_literal(cell)),
    }
}
