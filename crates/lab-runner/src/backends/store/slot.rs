//! Defines the operations on a replication slot.
//!
//! A slot is a position in the database's log. The database keeps every later commit until the slot's reader confirms it.

use model::journal::event::Text;

use super::Table;

/// An operation on the run's replication slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SlotOp {
    /// Create the slot. It retains all later commits, and no earlier ones.
    Make,
    /// Drop the slot, and discard the changes that were not read.
    Drop,
    /// Read from the slot without advancing it: whole transactions, in commit order.
    Peek {
        /// The table whose new rows are wanted.
        table: &'static Table,
        /// The read ends at the first commit at or after this many lines of the log.
        lines: u64,
    },
    /// Advance the slot past the transaction that inserted this row, which this connection has peeked at. A slot that
    /// is already further on stays there.
    Advance {
        /// The row's key.
        behind: Text,
    },
}

/// The changes that a run reads from the database's log.
#[derive(Debug, Clone, Copy)]
pub struct ChangeCapture {
    /// The table whose new rows are read; the log's readers see no other.
    pub table: &'static Table,
    /// Whether the slot exists before the first step.
    pub has_slot: bool,
}
