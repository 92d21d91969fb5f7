//! Checks that a journal's final read agrees with its other entries, since a file may have been edited.

use std::collections::{HashMap, HashSet};

use model::checks::history::request_of;
use model::journal::event::{CounterRow, Entry, Event, RowRef, Sale, Text};

/// Tracks the recorded writes and operations.
#[derive(Debug, Default)]
pub(super) struct Soundness {
    /// The rows that were set up and that the final read has not shown yet.
    unread: Vec<RowRef>,
    /// The amounts that each operation wrote to each row.
    amounts: HashMap<(RowRef, Text), Vec<i64>>,
    operations: HashSet<Text>,
    was_set_up: bool,
    /// The first contradiction, in a sentence.
    pub contradiction: Option<String>,
}

impl Soundness {
    /// Updates the state with the next entry.
    pub(super) fn see(&mut self, entry: &Entry) {
        self.operations.extend(entry.operation.clone());
        match &entry.event {
            Event::Setup { rows } => {
                self.was_set_up = true;
                for CounterRow { row, counter, .. } in rows {
                    self.unread.push(row.clone());
                    self.amounts
                        .entry((row.clone(), counter.last_op.clone()))
                        .or_default()
                        .push(counter.amount);
                }
            }
            Event::Wrote { row, now, .. } => {
                self.amounts.entry((row.clone(), now.last_op.clone())).or_default().push(now.amount);
            }
            Event::FinalRead { rows, sales, .. } if self.contradiction.is_none() => {
                let found = self.find_contradiction(rows, sales);
                self.contradiction =
                    found.map(|words| format!("its final read, entry {}, {words}", entry.seq));
            }
            _ => {}
        }
    }

    fn find_contradiction(&mut self, rows: &[CounterRow], sales: &[Sale]) -> Option<String> {
        if !self.was_set_up {
            return Some("comes without a setup".into());
        }
        let read: HashSet<&RowRef> = rows.iter().map(|found| &found.row).collect();
        if let Some(row) = std::mem::take(&mut self.unread).iter().find(|row| !read.contains(row)) {
            return Some(format!("lacks {row}, which was set up"));
        }
        // A write whose response was lost has no entry with its amount.
        let contradicts_writes = |CounterRow { row, counter, .. }: &&CounterRow| {
            let written = self.amounts.get(&(row.clone(), counter.last_op.clone()));
            let is_unknown = || !self.operations.contains(request_of(&counter.last_op));
            written.map_or_else(is_unknown, |amounts| !amounts.contains(&counter.amount))
        };
        if let Some(CounterRow { row, counter, .. }) = rows.iter().find(contradicts_writes) {
            return Some(format!(
                "has {} in {row}, which is not what {} wrote",
                counter.amount, counter.last_op
            ));
        }
        let has_started = |sale: &&Sale| self.operations.contains(request_of(&sale.operation));
        let unexplained = sales.iter().find(|sale| !has_started(sale))?;
        Some(format!("has a sale by {}, an operation that never started", unexplained.operation))
    }
}
