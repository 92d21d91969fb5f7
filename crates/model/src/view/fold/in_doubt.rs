//! Draws the writes of a commit with a lost response once a read confirms them.

use std::collections::HashMap;

use super::FoldedRun;
use super::locks::is_commit;
use super::row_values::Change;
use crate::journal::event::{Effect, Entry, Event, Record, RowRef};
use crate::spec::names::{CANCELLED, DECLINED, OUTBOX, RESERVATIONS, SAGAS, VIEW};

/// The most commits with unknown outcome that are tracked at once; the final read settles the rest.
const OPEN_MAX: usize = 64;

/// Tracks the commits whose outcome is unknown.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct UnknownCommits {
    /// Whether any connection was cut.
    was_cut_off: bool,
    /// The rows that each actor lane's open transaction has inserted.
    inserted: HashMap<usize, Vec<RowRef>>,
    open: Vec<UnknownCommit>,
    /// For each table lane, the number of rows in the pages of the final read so far.
    counted: HashMap<usize, i64>,
}

/// A commit that got no response.
#[derive(Debug, Clone, PartialEq)]
struct UnknownCommit {
    /// The rows that it would have inserted. Finding one proves that it committed.
    rows: Vec<RowRef>,
    changes: Vec<(usize, Change)>,
}

impl FoldedRun {
    /// Observes an actor's entry. Call this before the transaction's pending changes are dropped.
    pub(super) fn see_doubts(&mut self, lane: usize, entry: &Entry) {
        let doubts = &mut self.doubts;
        match &entry.event {
            Event::Stored { row, effect: Effect::Inserted, committed, .. } => {
                // The insert succeeded, so the earlier commit did not happen.
                doubts.open.retain(|doubt| !doubt.rows.contains(row));
                if !committed {
                    doubts.inserted.entry(lane).or_default().push(row.clone());
                }
            }
            Event::Stored { row, .. } | Event::Looked { row, found: Some(_) } => self.found(row, entry),
            Event::Claimed { rows, .. } => rows.iter().for_each(|record| self.found(&record.row, entry)),
            Event::CutOff(_) => {
                doubts.was_cut_off = true;
                let rows = doubts
                    .inserted
                    .remove(&lane)
                    .filter(|_| is_commit(entry) && doubts.open.len() < OPEN_MAX);
                let changes = self.waiting.remove(&lane).unwrap_or_default();
                doubts.open.extend(rows.map(|rows| UnknownCommit { rows, changes }));
            }
            Event::Committed | Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed => {
                doubts.inserted.remove(&lane);
            }
            _ => {}
        }
    }

    fn found(&mut self, row: &RowRef, entry: &Entry) {
        let Some(index) = self.doubts.open.iter().position(|doubt| doubt.rows.contains(row)) else { return };
        // A view may have changed since; its next write gives its value.
        let changes = self.doubts.open.remove(index).changes.into_iter();
        for (table, change) in changes.filter(|(_, change)| matches!(change, Change::Add(_))) {
            self.change(table, entry, change);
        }
    }

    /// Applies a page of the final read. Skips the outbox, whose lane counts unsent events, which its rows do not
    /// always show.
    pub(super) fn settle_doubts(&mut self, entry: &Entry, records: &[Record]) {
        if !self.doubts.was_cut_off {
            return;
        }
        let has_services = self.lane(RESERVATIONS).is_some();
        for record in records.iter().filter(|record| record.row.table != OUTBOX) {
            let table = record.row.table.as_str();
            if table == VIEW {
                let view = self.lane_of(&record.row.to_string());
                self.level(view, entry, record.number("version"));
            } else if let Some(lane) = self.lane(table) {
                let holds_nothing =
                    has_services && table != SAGAS && [DECLINED, CANCELLED].contains(&record.text("state"));
                let count = self.doubts.counted.entry(lane).or_default();
                *count += i64::from(!holds_nothing);
                let count = *count;
                self.level(lane, entry, count);
            }
        }
    }
}
