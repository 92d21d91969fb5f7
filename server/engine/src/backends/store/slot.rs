//! Defines the operations on a replication slot.
//!
//! A slot is a position in the database's log. The database keeps every later commit until the slot's reader confirms it.

use lab::event::Text;

use super::Table;

/// What can be asked of the run's slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OfSlot {
    /// Make it. It keeps what is committed from now on, and nothing that was committed before.
    Make,
    /// Drop it, and give up the changes that were not read.
    Drop,
    /// Read on from the slot without moving it: whole transactions, in the order of their commits.
    Peek {
        /// The table whose new rows are wanted.
        table: &'static Table,
        /// The read ends at the first commit at or behind so many lines of the log.
        lines: u64,
    },
    /// Move the slot behind the transaction that inserted this row, which this connection has peeked at. A slot that
    /// stands farther already stays there.
    Advance {
        /// The row's key.
        behind: Text,
    },
}

/// What is read of a database's log.
#[derive(Debug, Clone, Copy)]
pub struct Logged {
    /// The table whose new rows are read; the log's readers see no other.
    pub table: &'static Table,
    /// Whether the slot exists before the first step.
    pub has_slot: bool,
}
