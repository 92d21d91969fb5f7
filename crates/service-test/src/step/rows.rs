//! The rows that statements wrote.

use std::rc::Rc;

use typed_index_collections::TiVec;

use super::times::{self, Found};
use crate::step::ids::{ColumnId, DatabaseId};

/// The cells of a row as PostgreSQL prints them, in the order of [`TableInfo::columns`].
pub(crate) type Row = TiVec<ColumnId, Option<String>>;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct TableInfo {
    pub oid: u32,
    pub database: DatabaseId,
    /// The name used in reports and in `ignore`. It includes the database if the test file declares one, and
    /// the schema only if that is not on the search path.
    pub name: String,
    /// The table's quoted, schema-qualified name, for use in SQL.
    pub sql: String,
    pub columns: TiVec<ColumnId, ColumnInfo>,
    /// The primary key's columns; empty if there is none.
    pub key: Vec<ColumnId>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ColumnInfo {
    pub name: String,
    /// The oid of the column's type, or of the base type if that is a domain.
    pub type_oid: u32,
    /// The column holds generated ids: by identity, by `nextval`, or from blocks that a process reserves.
    pub is_sequence: bool,
    /// The highest id in the saved state, if processes may reserve this column's ids in blocks (hi/lo).
    pub highest_saved_id: Option<i64>,
    /// The column is computed from other columns (GENERATED ALWAYS AS).
    pub is_generated: bool,
}

/// A row before and after a write. An insert has no old row, and a delete no new one. A change with neither
/// stands for unknown rows, as after TRUNCATE or beyond a limit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RowChange {
    pub table: Rc<TableInfo>,
    pub old: Option<Row>,
    pub new: Option<Row>,
}

/// How a table differs from the saved state. An updated row is in both lists.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TableDifference {
    pub table: Rc<TableInfo>,
    pub removed: Vec<Row>,
    pub added: Vec<Row>,
    /// More rows differ than `removed` and `added` list.
    pub is_truncated: bool,
}

/// Identifies a column across scratch databases, by its table's [`TableInfo::id`] and its index.
pub(crate) type TableColumn = (String, ColumnId);

/// Classifies a column's type by how it may store points in time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ColumnKind {
    Timestamp,
    /// A numeric type, which may hold a Unix timestamp.
    Number,
    /// A text type, which may hold a date and time, or JSON.
    Text,
    Json,
    Other,
}

impl ColumnInfo {
    pub(crate) const TIMESTAMP: u32 = 1114;
    pub(crate) const TIMESTAMP_WITH_ZONE: u32 = 1184;

    pub(crate) fn kind(&self) -> ColumnKind {
        /// The type oids of `int8`, `int4`, `float8` and `numeric`.
        const NUMBERS: [u32; 4] = [20, 23, 701, 1700];
        /// The type oids of `text` and `varchar`.
        const TEXTS: [u32; 2] = [25, 1043];
        /// The type oids of `json` and `jsonb`.
        const JSONS: [u32; 2] = [114, 3802];
        match self.type_oid {
            Self::TIMESTAMP | Self::TIMESTAMP_WITH_ZONE => ColumnKind::Timestamp,
            oid if NUMBERS.contains(&oid) => ColumnKind::Number,
            oid if TEXTS.contains(&oid) => ColumnKind::Text,
            oid if JSONS.contains(&oid) => ColumnKind::Json,
            _ => ColumnKind::Other,
        }
    }
}

impl TableInfo {
    /// An identifier of the table that, unlike its oid, survives recreating the scratch databases.
    pub(crate) fn id(&self) -> String {
        format!("{} {}", self.database, self.sql)
    }

    /// Finds the timestamps in a cell, however old. A primary key column counts only if typed as a timestamp.
    pub(crate) fn times_in(&self, row: &Row, column: ColumnId) -> Vec<Found> {
        let (info, is_key) = (&self.columns[column], self.key.contains(&column));
        let can_change = !info.is_generated && (!is_key || info.kind() == ColumnKind::Timestamp);
        let Some(cell) = row[column].as_deref().filter(|cell| can_change && !is_cut(cell)) else {
            return Vec::new();
        };
        let found = times::find(cell);
        match info.kind() {
            ColumnKind::Timestamp | ColumnKind::Number => found.take(1).filter(Found::is_at_start).collect(),
            ColumnKind::Json => found.collect(),
            ColumnKind::Text if cell.starts_with(['{', '[']) => found.collect(),
            ColumnKind::Text => {
                found.take(1).filter(|time| time.is_at_start() && !time.is_a_count()).collect()
            }
            ColumnKind::Other => Vec::new(),
        }
    }

    /// The columns that identify a row: its primary key, or else all untruncated cells without timestamps.
    pub(crate) fn identifying_columns(&self, row: &Row) -> Vec<ColumnId> {
        if !self.key.is_empty() {
            return self.key.clone();
        }
        let is_steady = |column: &ColumnId| {
            self.times_in(row, *column).is_empty() && !row[*column].as_deref().is_some_and(is_cut)
        };
        row.keys().filter(is_steady).collect()
    }

    /// The cells of the columns that identify a row.
    pub(crate) fn identity(&self, row: &Row) -> Row {
        self.identifying_columns(row).into_iter().map(|column| row[column].clone()).collect()
    }
}

impl RowChange {
    /// The columns whose cells differ; all of an inserted row, and none of a deleted one.
    pub(crate) fn changed_columns(&self) -> impl Iterator<Item = ColumnId> {
        let cells = self.new.iter().flat_map(|row| row.iter_enumerated());
        cells
            .filter(|(column, cell)| self.old.as_ref().is_none_or(|old| old[*column] != **cell))
            .map(|(column, _)| column)
    }
}

fn is_cut(cell: &str) -> bool {
    cell.ends_with('…')
}
