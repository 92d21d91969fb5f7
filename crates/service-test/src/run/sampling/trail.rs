//! Tracks the state in which a sampled run leaves each row and Redis key. No I/O.
//!
//! A *state* is a table or key pattern plus the statement that last wrote it. States that were transient in
//! the first run, such as a claimed job, indicate unfinished work, whichever queue library is used.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use crate::limits::waits::Moment;
use crate::limits::waits::sampling::SHORTEST_LEASE;
use crate::step::commands::{Key, KeyChange, Lifetime};
use crate::step::ids::{ColumnId, ProcessId};
use crate::step::rows::{Row, RowChange, TableInfo};
use crate::step::{hash, times};
use crate::transport::is_steady;

/// The maximum number of rows and keys tracked per run.
const MARKS_MAX: usize = 5_000;

type State = u64;
/// Occurrence counts, keyed by operation hash.
pub(super) type Counts = BTreeMap<u64, usize>;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Place {
    /// A row, identified by table OID and row key.
    Row(u32, Row),
    Key(Key),
}

/// One incarnation of a process: its id, and how often it has been started.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Writer {
    pub process: ProcessId,
    pub start: u32,
}

/// The last write of a row or a key.
#[derive(Default)]
pub(super) struct Mark {
    state: State,
    /// The states that the row has had in this run, each a hash of the table and the statement that wrote it.
    visited: BTreeSet<State>,
    /// The write has set a time in the future.
    has_deadline: bool,
    pub writer: Writer,
    at: Moment,
    /// The table, the row, and the columns that this writer set to about now. `None` for a Redis key.
    pub row: Option<(Rc<TableInfo>, Row, BTreeSet<ColumnId>)>,
    pub has_times: bool,
    is_insert: bool,
    /// Whether the row was inserted along with a write that invariants read, like a deduplication record.
    pub is_receipt: bool,
    /// Whether unfinished work entered a state not seen in the first run, such as awaiting a retry.
    is_detour: bool,
    /// Whether the work is in an unusual state and scheduled for later, like a retry in backoff.
    pub is_delayed: bool,
    /// Whether we backdated this row or key to make its delayed job due.
    pub was_hastened: bool,
}

/// The row and key states, and their transitions, seen in the first, fault-free run.
#[derive(Default)]
pub(super) struct Usual {
    states: BTreeSet<State>,
    passing: BTreeSet<State>,
    transitions: BTreeSet<(State, State)>,
    key_names: BTreeSet<u64>,
}

#[derive(Clone, Copy)]
pub(super) struct Write {
    pub shape: u64,
    pub writer: Writer,
}

#[derive(Default)]
pub(super) struct Trail {
    pub marks: BTreeMap<Place, Mark>,
    seen: Usual,
    /// The processes hit by an injected fault, whose leases are expected to expire.
    pub struck: Vec<Writer>,
    /// The process whose step the run has delayed.
    pub held: Option<ProcessId>,
    /// The table or key in which a live process's lease expired without an injected fault.
    pub lapsed_lease: Option<String>,
}

/// Whether a row change is a heartbeat: it only advances timestamps, and starts no new lease.
pub(crate) fn is_renewal(change: &RowChange) -> bool {
    let (Some(old), Some(new)) = (&change.old, &change.new) else { return false };
    change.changed_columns().all(|column| {
        let ahead = |row: &Row| {
            let first = change.table.times_in(row, column).into_iter().next();
            first.filter(|time| time.is_within(times::NEAR)).map(|time| time.seconds_ahead())
        };
        let is_running = |ahead: f64| ahead > SHORTEST_LEASE.as_secs_f64();
        ahead(old).zip(ahead(new)).is_some_and(|(old, new)| new >= old && (old > 0.0 || !is_running(new)))
    })
}

/// Whether a change sets a new deadline together with something else, such as the owner of a leader's lease.
fn takes_over(change: &RowChange) -> bool {
    let Some(row) = &change.new else { return false };
    let times: Vec<_> = change.changed_columns().map(|column| change.table.times_in(row, column)).collect();
    times.iter().any(Vec::is_empty) && times.iter().flatten().any(|time| time.seconds_ahead() > 0.0)
}

fn name_without_ids(key: &Key) -> u64 {
    hash(key.to_string().split(':').filter(|part| is_steady(part)).collect::<Vec<_>>())
}

impl Mark {
    fn new(state: State, writer: Writer) -> Self {
        Self { state, visited: BTreeSet::from([state]), writer, ..Self::default() }
    }

    /// The time until the row's latest future timestamp.
    pub(super) fn deadline(&self) -> Option<Duration> {
        let (table, row, columns) = self.row.as_ref()?;
        let times = columns.iter().flat_map(|column| table.times_in(row, *column));
        times.filter_map(|time| Duration::try_from_secs_f64(time.seconds_ahead()).ok()).max()
    }

    pub(super) fn is_unfinished(&self, usual: &Usual) -> bool {
        self.is_detour || usual.passing.contains(&self.state)
    }

    pub(super) fn name(&self, place: &Place) -> String {
        match (place, &self.row) {
            (Place::Key(key), _) => format!("the key {key}"),
            (_, row) => format!("the table {}", row.as_ref().map_or("", |(table, ..)| &table.name)),
        }
    }
}

impl Trail {
    /// Records a row change. `has_effect` means that its transaction wrote a table that invariants read.
    pub(crate) fn add_row(&mut self, usual: &Usual, change: &RowChange, write: Write, has_effect: bool) {
        let RowChange { table, old, new } = change;
        let place = |row: &Row| Place::Row(table.oid, table.identity(row));
        let before = old.as_ref().and_then(|old| self.marks.remove_entry(&place(old)));
        let own = before.as_ref().map(|(_, mark)| mark).filter(|mark| mark.writer == write.writer);
        let mut columns =
            own.and_then(|mark| mark.row.clone()).map(|(.., columns)| columns).unwrap_or_default();
        let mut mark = Mark::new(hash((table.oid, write.shape)), write.writer);
        match before {
            Some((_, before)) if before.writer == write.writer && is_renewal(change) => mark = before,
            Some((place, before)) => {
                self.note_rewrite(usual, &place, &before, mark.state);
                if before.writer != write.writer && self.has_outlasted(&before) && takes_over(change) {
                    self.lapsed_lease.get_or_insert_with(|| before.name(&place));
                }
                mark.is_detour = before.is_unfinished(usual) && !usual.states.contains(&mark.state);
                mark.visited.extend(before.visited);
            }
            None => {
                mark.is_insert = old.is_none();
                mark.is_receipt = mark.is_insert && has_effect;
            }
        }
        self.seen.states.insert(mark.state);
        let Some(row) = new.as_ref().filter(|_| self.marks.len() < MARKS_MAX) else { return };
        columns.extend(change.changed_columns());
        columns.retain(|column| {
            !table.key.contains(column)
                && table.times_in(row, *column).iter().any(|time| time.is_within(times::NEAR))
        });
        mark.has_times = !columns.is_empty();
        mark.row = Some((Rc::clone(table), row.clone(), columns));
        // A delayed job that the first run did not enqueue may be a retry or a repair.
        let is_waiting = mark.deadline().is_some_and(|ahead| ahead > SHORTEST_LEASE);
        mark.is_detour |=
            mark.is_receipt && is_waiting && !usual.states.is_empty() && !usual.states.contains(&mark.state);
        mark.has_deadline = is_waiting;
        mark.is_delayed = mark.is_detour && is_waiting;
        self.marks.insert(place(row), mark);
    }

    /// Records the key changes of one Redis command, ignoring heartbeat renewals.
    pub(crate) fn add_keys(
        &mut self,
        usual: &Usual,
        changes: &[KeyChange],
        write: Write,
        has_times: impl Fn(&Key) -> bool,
    ) {
        let is_unfinished = |key: &Key| {
            self.marks.get(&Place::Key(key.clone())).is_some_and(|mark| mark.is_unfinished(usual))
        };
        let moves_a_job = changes.iter().any(|change| is_unfinished(&change.key));
        for KeyChange { key, lifetime } in changes {
            let (place, name) = (Place::Key(key.clone()), name_without_ids(key));
            let is_renewed =
                |mark: &Mark| mark.writer == write.writer && mark.has_times && changes.len() == 1;
            if *lifetime != Lifetime::Ended && self.marks.get(&place).is_some_and(is_renewed) {
                continue;
            }
            let mut mark = Mark::new(hash((name, write.shape)), write.writer);
            if let Some(before) = self.marks.remove(&place) {
                self.note_rewrite(usual, &place, &before, mark.state);
                mark.is_detour = before.is_unfinished(usual) && !usual.states.contains(&mark.state);
            }
            self.seen.states.insert(mark.state);
            self.seen.key_names.insert(name);
            if *lifetime != Lifetime::Ended && self.marks.len() < MARKS_MAX {
                mark.has_times = has_times(key);
                mark.is_delayed = moves_a_job && mark.has_times && !usual.key_names.contains(&name);
                mark.is_detour |= mark.is_delayed;
                self.marks.insert(place, mark);
            }
        }
    }

    /// Whether the row's lease has expired in real time after we delayed its writer.
    fn has_outlasted(&self, mark: &Mark) -> bool {
        self.held == Some(mark.writer.process)
            && !self.struck.contains(&mark.writer)
            && mark.has_deadline
            && mark.deadline().is_none()
    }

    fn note_rewrite(&mut self, usual: &Usual, place: &Place, before: &Mark, state: State) {
        self.seen.passing.insert(before.state);
        self.seen.transitions.insert((before.state, state));
        let is_claim = usual.passing.contains(&before.state) && before.has_times;
        // Only rows are checked, because one Redis key may hold many jobs' claims in any order.
        let is_taken_again = before.row.is_some()
            && (before.visited.contains(&state) || before.is_insert || before.has_deadline);
        let has_lapsed = is_claim
            && !self.struck.contains(&before.writer)
            && before.at.0.elapsed() > SHORTEST_LEASE
            && !usual.transitions.contains(&(before.state, state))
            && (is_taken_again || !usual.states.contains(&state));
        // If the same statement reclaims a row that we backdated, its "delay" was really a lease.
        if has_lapsed || before.was_hastened && before.state == state {
            self.lapsed_lease.get_or_insert_with(|| before.name(place));
        }
    }

    /// Names a table or key with unfinished work. `only_claims` ignores plain inserts, such as log rows.
    pub(super) fn unfinished(&self, usual: &Usual, only_claims: bool) -> Option<String> {
        let counts =
            |mark: &Mark| mark.is_unfinished(usual) && !(only_claims && mark.is_insert && !mark.is_detour);
        self.marks.iter().find(|(_, mark)| counts(mark)).map(|(place, mark)| mark.name(place))
    }

    pub(crate) fn note_aged(&mut self, changes: &[RowChange]) {
        for (table, new) in changes.iter().filter_map(|change| Some((&change.table, change.new.as_ref()?))) {
            if let Some(Mark { row: Some((_, row, _)), .. }) =
                self.marks.get_mut(&Place::Row(table.oid, table.identity(new)))
            {
                row.clone_from(new);
            }
        }
    }

    pub(crate) fn into_usual(mut self) -> Usual {
        for mark in self.marks.values() {
            self.seen.passing.remove(&mark.state);
        }
        self.seen
    }
}
