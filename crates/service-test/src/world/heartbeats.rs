//! Simulates the workers' liveness heartbeats. Only computes row edits, which the caller applies.
//!
//! A heartbeat is a periodic write that changes only timestamps. The proxy holds the real one, and we keep
//! its row fresh instead. A crash or the fault `expire` stops that, and the row then ages like a lease.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::{Duration, SystemTime};

use tokio::time::Instant;

use crate::step::edits::{Cells, Edit};
use crate::step::ids::{ColumnId, ProcessId};
use crate::step::rows::{Row, RowChange, TableInfo};
use crate::step::{StepBody, times};

/// The most rows per process that are tracked because they may hold its heartbeat.
const ROWS_MAX: usize = 16;

/// A row that a process wrote at startup or in a heartbeat, and that we may have to keep fresh.
struct Written {
    table: Rc<TableInfo>,
    row: Row,
    /// When the timestamps in `row` were written or last refreshed.
    at: SystemTime,
}

#[derive(Default)]
pub(crate) struct Heartbeats {
    /// The columns that heartbeats update, keyed by table id.
    columns: BTreeMap<String, BTreeSet<ColumnId>>,
    rows: BTreeMap<ProcessId, Vec<Written>>,
    /// The processes whose heartbeats are suspended, to simulate an expired lease.
    paused: BTreeSet<ProcessId>,
    /// When the heartbeat rows were last refreshed. `None` forces the next refresh.
    refreshed: Option<Instant>,
}

/// Whether a row change looks like a heartbeat: an update that only sets timestamps to about now.
pub(crate) fn is_beat(change: &RowChange) -> bool {
    let (Some(_), Some(row)) = (&change.old, &change.new) else { return false };
    let is_time =
        |column: ColumnId| change.table.times_in(row, column).iter().any(|time| time.is_within(times::NEAR));
    !change.table.key.is_empty() && change.changed_columns().all(is_time)
}

impl Written {
    /// Advances the timestamps in `columns` by the time since they were written, and returns that UPDATE.
    fn refresh(&mut self, columns: &BTreeSet<ColumnId>) -> Edit {
        let seconds = times::since(self.at).as_secs();
        self.at += Duration::from_secs(seconds);
        let mut values = Vec::new();
        for column in columns {
            if let Some(cell) = &mut self.row[*column] {
                *cell = times::shift(cell, seconds.cast_signed(), |_| true).unwrap_or_else(|| cell.clone());
                values.push((*column, cell.clone()));
            }
        }
        let (table, row) = (Rc::clone(&self.table), self.row.clone());
        Edit::Overwrite(Cells { table, row, values, is_optional: false })
    }
}

impl Heartbeats {
    /// Remembers the columns that a heartbeat writes.
    pub(crate) fn learn(&mut self, beat: &RowChange) {
        self.columns.entry(beat.table.id()).or_default().extend(beat.changed_columns());
    }

    pub(crate) fn has_table(&self, table: &TableInfo) -> bool {
        self.columns.contains_key(&table.id())
    }

    /// Remembers the rows that a process wrote in a startup statement or a heartbeat.
    pub(crate) fn note(&mut self, process: ProcessId, step: &StepBody) {
        let StepBody::Statement(statement) = step else { return };
        let rows = self.rows.entry(process).or_default();
        for RowChange { table, new, .. } in &statement.changes {
            let Some(row) = new else { continue };
            rows.retain(|known| {
                known.table.oid != table.oid || table.identity(&known.row) != table.identity(row)
            });
            if rows.len() < ROWS_MAX {
                rows.push(Written { table: Rc::clone(table), row: row.clone(), at: times::now() });
            }
        }
    }

    pub(crate) fn forget(&mut self, process: ProcessId) {
        self.rows.remove(&process);
        self.paused.remove(&process);
    }

    fn rows_of(&self, process: ProcessId) -> impl Iterator<Item = &Written> {
        let has_times = |written: &&Written| {
            let columns = self.columns.get(&written.table.id());
            columns.is_some_and(|all| all.iter().any(|column| written.row[*column].is_some()))
        };
        self.rows.get(&process).into_iter().flatten().filter(has_times)
    }

    /// Whether we know a process's heartbeat row, and so can refresh it on the process's behalf.
    pub(crate) fn stands_in_for(&self, process: ProcessId) -> bool {
        self.rows_of(process).next().is_some()
    }

    /// Stops refreshing a process's heartbeat rows, so that they can expire. Returns those rows as inserts.
    pub(crate) fn pause(&mut self, process: ProcessId) -> Vec<RowChange> {
        self.paused.insert(process);
        let inserted = |written: &Written| RowChange {
            table: Rc::clone(&written.table),
            old: None,
            new: Some(written.row.clone()),
        };
        self.rows_of(process).map(inserted).collect()
    }

    pub(crate) fn resume(&mut self, process: ProcessId) {
        if self.paused.remove(&process) {
            self.refreshed = None;
        }
    }

    pub(crate) fn resume_all(&mut self) {
        self.paused.clear();
        self.refreshed = None;
    }

    /// The inserts that bring back the running processes' heartbeat rows after a database reset.
    pub(crate) fn restore(&mut self) -> Vec<Edit> {
        self.refreshed = None;
        let rows = self.rows.keys().flat_map(|process| self.rows_of(*process));
        rows.map(|written| Edit::Insert(Rc::clone(&written.table), written.row.clone())).collect()
    }

    /// The updates that refresh the heartbeat rows. Empty if the last refresh was less than `interval` ago.
    pub(crate) fn refresh_every(&mut self, interval: Duration) -> Vec<Edit> {
        if self.refreshed.is_some_and(|last| last.elapsed() < interval) {
            return Vec::new();
        }
        self.refreshed = Some(Instant::now());
        self.refresh()
    }

    /// The updates that move the heartbeat timestamps of all unpaused processes to the current time.
    pub(crate) fn refresh(&mut self) -> Vec<Edit> {
        let mut edits = Vec::new();
        for (_, rows) in self.rows.iter_mut().filter(|(process, _)| !self.paused.contains(process)) {
            for written in rows {
                edits.extend(self.columns.get(&written.table.id()).map(|columns| written.refresh(columns)));
            }
        }
        edits.retain(|edit| !matches!(edit, Edit::Overwrite(cells) if cells.values.is_empty()));
        edits
    }
}
