//! Describes a run's tables: their initial rows and their current contents.

use model::journal::event::{CounterRow, Record, Sale, Sql};

use super::{ChangeCapture, Counters, Table};

/// The contents of all tables, read on a separate connection.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Contents {
    /// The counter rows, in key order.
    pub rows: Vec<CounterRow>,
    /// The sales, in operation order.
    pub sales: Vec<Sale>,
    /// The records of the other tables, in table and key order.
    pub records: Vec<Record>,
    /// The SQL that read them.
    pub sql: Vec<Sql>,
}

/// The tables and rows of a run's database before the first step.
#[derive(Debug, Clone, Default)]
pub struct Layout {
    /// The counter rows, all of one table. Without any, neither that table nor its table of sales exists.
    pub rows: Vec<CounterRow>,
    /// Whether the counters' table forbids amounts below zero.
    pub never_below_zero: bool,
    /// Whether a numbered table may reuse the number of a deleted row, on a database that can.
    pub numbers_again: bool,
    /// The other tables, empty.
    pub tables: Vec<&'static Table>,
    /// The changes to read from the database's log, if the run uses change data capture.
    pub logged: Option<ChangeCapture>,
}

impl Layout {
    /// Returns the table of the counter rows, or `None` without any.
    pub fn counters(&self) -> Option<&'static Counters> {
        self.rows.first().map(|row| Counters::of(&row.row.table))
    }
}
