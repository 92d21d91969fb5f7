//! Tracks what each actor has read of each row.
//!
//! Lost updates are detected by the rows' stamps, because the entries of a live run are not in the database's
//! order.

use std::collections::HashMap;

use crate::journal::event::{Counter, Entry, Event, RowRef, Text};

/// The latest read of each row by each lane: the entry, and the operation that had written the row.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct LatestReads(HashMap<(usize, RowRef), (u64, Text)>);

impl LatestReads {
    /// Records the entry if it is a read.
    pub(super) fn note(&mut self, lane: usize, entry: &Entry) {
        let mut keep = |row: &RowRef, counter: &Counter| {
            self.0.insert((lane, row.clone()), (entry.seq, counter.last_op.clone()));
        };
        match &entry.event {
            Event::Read { row, found: Some(counter), .. } => keep(row, counter),
            Event::Found { rows, .. } => rows.iter().for_each(|row| keep(&row.row, &row.counter)),
            _ => {}
        }
    }

    /// Returns the operation that had last written the row when this lane read it in entry `read`.
    pub(super) fn stamp(&self, lane: usize, row: &RowRef, read: u64) -> Option<&str> {
        let (seq, stamp) = self.0.get(&(lane, row.clone()))?;
        (*seq == read).then_some(stamp)
    }
}
