//! Tracks an actor's reads of rows, and provides the plain row steps that the anomalies use.

use hashbrown::HashMap;
use model::journal::event::{CounterRow, Event, RowRef};
use model::spec::names::TEST;

use super::{CausalOrder, Halt, Purchase, Tools};
use crate::backends::store::{Guard, Statement, StatementResult};

/// What an actor knows about the reads and writes of rows, to name the causes of its entries.
pub(super) struct Rows {
    /// The writes and locks that the journal has recorded, shared by all actors.
    pub causal_order: CausalOrder,
    /// Whether the open transaction can see uncommitted writes.
    pub sees_uncommitted: bool,
    /// The entry of the latest read of each row in this attempt.
    reads: HashMap<RowRef, u64>,
}

impl Rows {
    pub(super) fn new(told: CausalOrder) -> Self {
        Self { causal_order: told, sees_uncommitted: false, reads: HashMap::new() }
    }

    pub(crate) fn note_read(&mut self, row: &RowRef, seq: u64) {
        self.reads.insert(row.clone(), seq);
    }

    /// Returns the entry of the latest read of a row in this attempt.
    pub(crate) fn latest_read(&self, row: &RowRef) -> Option<u64> {
        self.reads.get(row).copied()
    }

    pub(crate) fn forget_reads(&mut self) {
        self.reads.clear();
    }
}

impl Tools {
    /// Reads rows in one statement: all, or those whose amount is a multiple of a number.
    ///
    /// # Errors
    /// When the database refuses, or the connection is lost.
    pub async fn select(&mut self, multiple_of: Option<i64>) -> Result<Vec<CounterRow>, Halt> {
        let event = |_: &Self, answer: &StatementResult| {
            (Event::Found { multiple_of, rows: answer.rows.clone() }, Vec::new())
        };
        let statement = Statement::Select { table: TEST, multiple_of };
        Ok(self.step("read", &statement, event).await?.0.rows)
    }

    /// Sets a row's amount unconditionally.
    ///
    /// # Errors
    /// When the database refuses, or the connection is lost.
    pub async fn set(&mut self, row: &RowRef, amount: i64) -> Result<(), Halt> {
        let change = Purchase { row: row.clone(), quantity: 0 };
        self.write_guarded(&change, amount, Guard::Nothing).await.map(drop)
    }

    /// Inserts a row.
    ///
    /// # Errors
    /// When the database refuses, or the connection is lost.
    pub async fn insert(&mut self, row: &RowRef, amount: i64) -> Result<(), Halt> {
        let (row, operation) = (row.clone(), self.operation.id.clone());
        let change = Purchase { row: row.clone(), quantity: 0 };
        self.put_counter(&change, Statement::Insert { row, amount, operation }).await.map(drop)
    }
}
