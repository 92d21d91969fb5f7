//! Defines tables of records and the ways to write a record.
//!
//! A scenario names its tables, and an adapter creates them.

use model::journal::event::{Fields, RowRef, Text, Value};
pub(crate) use model::spec::names::PLACE;

/// The name of every table's key column, which holds text.
pub(crate) const KEY: &str = "id";

/// The name of a table's [`Column::TransactionId`].
pub(crate) const XID: &str = "xid";

/// A table. Its key is the text column `id`.
#[derive(Debug, PartialEq, Eq)]
pub struct Table {
    /// The table's name.
    pub name: &'static str,
    /// The other columns.
    pub columns: &'static [(&'static str, Column)],
    /// Whether the database numbers the rows as they are inserted, in the column `place`.
    pub numbered: bool,
}

/// The type of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Column {
    /// An integer.
    Integer,
    /// A text.
    Text,
    /// The ID of the transaction that inserted the row, set by the database. PostgreSQL only. Records leave it out,
    /// because it differs from run to run.
    TransactionId,
}

/// A filter on a table's records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RecordFilter {
    /// The records whose column `state` has this value.
    State(&'static str),
    /// The records in a state, optionally only those of one key, and only those that no earlier row of their key
    /// blocks.
    Free {
        /// The value of the column `state`.
        state: &'static str,
        /// The value of the column `key`, or `None` for any.
        key: Option<Text>,
        /// The state in which a row blocks all later rows of its key.
        not_behind: Option<&'static str>,
    },
    /// The records with a higher number than this.
    After(i64),
    /// The records whose column holds this text.
    Holding(&'static str, Text),
}

/// A write of one record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Put {
    /// The row to write.
    pub row: RowRef,
    /// The values to write. Other columns keep their values, or are not set.
    pub fields: Fields,
    /// The action if the row already exists.
    pub when_there: OnExisting,
}

/// The action of a write on a row that already exists.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OnExisting {
    /// Insert only: the database refuses a duplicate key.
    Refuse,
    /// Insert, and leave an existing row unchanged.
    Leave,
    /// Insert, or overwrite an existing row.
    Overwrite(Overwrite),
    /// Update the row; a missing row is not inserted.
    Change,
    /// Update the row as `Overwrite` says, ignoring its conditions; a missing row is not inserted.
    Revise(Overwrite),
    /// Update the row only if this column holds this value.
    ChangeIf(&'static str, Value),
    /// Like `ChangeIf`, but also adds to some columns and keeps the old values of others.
    Advance(&'static str, i64, Overwrite),
    /// Update the row only if this column holds a higher number.
    ChangeIfAbove(&'static str, i64),
}

/// A claim on pending records, which sets their columns `claimed_by` and `until_us`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Claim {
    /// The actor that claims them.
    pub by: Text,
    /// The current run time in microseconds. Only records whose earlier claim has expired by then are claimed.
    pub now_us: i64,
    /// The run time at which the new claim expires.
    pub until_us: i64,
}

/// Sets the column `state` of several records. Missing records are ignored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mark {
    /// The table to update.
    pub table: &'static str,
    /// The new state.
    pub state: &'static str,
    /// The records' keys.
    pub keys: Vec<Text>,
}

/// How a row is overwritten.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Overwrite {
    /// Only if the new value of this column is higher.
    pub if_higher: Option<&'static str>,
    /// Only if the old value of the first column is not above the new value of the second.
    pub if_passed: Option<(&'static str, &'static str)>,
    /// Columns to which the new value is added.
    pub add: &'static [&'static str],
    /// Columns whose old value is kept in another one: `(from, to)`.
    pub keep: &'static [(&'static str, &'static str)],
}

impl Overwrite {
    /// Whether this column receives another column's old value.
    pub(crate) fn keeps_in(&self, column: &str) -> bool {
        self.keep.iter().any(|(_, to)| *to == column)
    }
}
