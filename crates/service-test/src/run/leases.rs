//! Tracks the rows that a run commits, to identify leases and to simulate their expiry.
//!
//! No system clock is changed. Time is simulated by moving stored timestamps into the past, and the original
//! values are restored before the run is judged.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;
use std::time::Duration;

use crate::file::FaultKind;
use crate::limits::CACHED_MAX;
use crate::step::edits::{Cells, Edit};
use crate::step::ids::{ActorId, ColumnId, TransactionId};
use crate::step::queues::reaper_of;
use crate::step::rows::{ColumnInfo, ColumnKind, Row, RowChange, TableColumn, TableInfo};
use crate::step::times::{self, Found};
use crate::step::{Step, TransactionEnd};

/// The maximum number of rows tracked per run.
const ROWS_MAX: usize = 2_000;
/// Timestamps more than this far from now are treated as "never".
pub(crate) const FAR: Duration = Duration::from_secs(2 * 366 * 24 * 60 * 60);
/// The minimum simulated time that a client waits for the lease of its failed request to expire.
const CLIENT_LEASE: Duration = Duration::from_secs(16 * 60);
const CLIENT_LEASE_MAX: Duration = Duration::from_secs(2 * 60 * 60);
/// The offset of every time zone is a multiple of this.
const ZONE_STEP_SECONDS: f64 = 15.0 * 60.0;

/// Selects rows and keys by the request or job that last wrote them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Holder {
    /// The actor's current request or job.
    AtWork(ActorId),
    /// A request or job of this actor that a fault interrupted.
    Struck(ActorId),
    /// Any request or job that a fault interrupted.
    AnyStruck,
    /// Any request or job that finished normally.
    Finished,
}

/// A jump in simulated time, applied by moving stored timestamps into the past.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Aging {
    pub by: Duration,
    /// The requests or jobs whose leases this time jump ends.
    pub holder: Holder,
    /// Whether time passes for all data, rather than only for one lease holder's rows and keys.
    pub is_shared: bool,
}

/// The last committed version of a tracked row, with its writer and its timestamp columns.
#[derive(Default)]
pub(crate) struct Written {
    pub table: Rc<TableInfo>,
    row: Row,
    /// The columns in which the run has written a time near the present.
    times: BTreeSet<ColumnId>,
    /// The columns in which the run has written a timestamp in the distant future.
    far_times: BTreeSet<ColumnId>,
    /// The columns in which the setup has written a time near the present.
    seeded_times: BTreeSet<ColumnId>,
    /// The actor that wrote the row last. None if only the setup has written the row.
    actor: Option<ActorId>,
    /// A hash of the statement that wrote the row, ignoring its values.
    pub shape: u64,
    /// Whether the request or job that wrote the row is still the actor's current one.
    is_held: bool,
    /// Whether the last write set a future timestamp, which suggests a lease that is still held.
    has_new_deadline: bool,
    /// The columns that the last write set to a time beyond the simulated time limit.
    long_deadlines: Vec<ColumnId>,
    is_finished: bool,
    /// A fault ended the request or job that wrote the row.
    is_abandoned: bool,
    /// A client has retried the request that wrote the row.
    pub was_retried: bool,
}

/// A row committed by a job that a fault then interrupted, tracked to see if another job takes over.
#[derive(Clone)]
pub(crate) struct Claim {
    pub table: Rc<TableInfo>,
    /// A hash of the statement that wrote the row, ignoring its values.
    pub shape: u64,
    pub fault: FaultKind,
    pub worker: ActorId,
    /// Another job has written the row since, or a poll would find it.
    pub is_taken_over: bool,
    identity: Row,
    /// The owning worker and job number, whose own writes are not takeovers. `None` after a crash.
    job: Option<(ActorId, u32)>,
}

#[derive(Default)]
pub(crate) struct Leases {
    horizon: Duration,
    /// How far from now a value may be and still count as a timestamp to backdate.
    reach: Duration,
    /// The columns that must never be backdated.
    fixed: BTreeSet<TableColumn>,
    /// The real time since the setup's rows were read. Time jumps backdate them by that much less.
    head_start: Duration,
    /// Each open transaction's uncommitted changes, with the hash of the statement that made them.
    open: HashMap<TransactionId, Vec<(RowChange, u64)>>,
    /// The tracked rows, keyed by table OID and row key.
    rows: BTreeMap<(u32, Row), Written>,
    /// The (table OID, statement hash) of each write that was later overwritten or deleted.
    rewritten: BTreeSet<(u32, u64)>,
    /// A table that seems to hold a lease longer than the simulated time limit.
    long_lease: Option<Rc<TableInfo>>,
    claims: Vec<Claim>,
    /// The clients that have already waited for their abandoned lease to expire.
    have_waited: BTreeSet<ActorId>,
    /// The undo log of backdated rows, oldest change first.
    aged: Vec<RowChange>,
}

/// Identifies transient row states: writes, by table and statement, that fault-free runs always overwrite.
#[derive(Default)]
pub(crate) struct PassingStates(HashMap<(u32, u64), bool>);

impl PassingStates {
    /// Learns transient states from a fault-free run. Returns false if the cache is full.
    pub(crate) fn learn(&mut self, run: &Leases) -> bool {
        if self.0.len() >= CACHED_MAX {
            return false;
        }
        for key in &run.rewritten {
            self.0.entry(*key).or_insert(true);
        }
        self.0.extend(run.rows().map(|row| ((row.table.oid, row.shape), false)));
        true
    }

    /// Whether the SQL with hash `shape` leaves rows of `table` in a transient state, such as "pending".
    pub(crate) fn contains(&self, table: u32, shape: u64) -> bool {
        self.0.get(&(table, shape)) == Some(&true)
    }
}

impl Written {
    pub(crate) fn can_expire(&self) -> bool {
        self.has_times() || reaper_of(&self.table).is_some()
    }

    pub(crate) fn has_long_deadline(&self) -> bool {
        !self.long_deadlines.is_empty()
    }

    pub(crate) fn has_times(&self) -> bool {
        !self.times.is_empty()
    }

    pub(crate) fn can_get_older(&self) -> bool {
        self.has_times() || !self.far_times.is_empty() || !self.seeded_times.is_empty()
    }

    /// The time until each future timestamp in the row. One without a time zone may appear twice: as read,
    /// and corrected for a possible zone offset.
    pub(crate) fn deadlines(&self) -> Vec<Duration> {
        let mut deadlines = Vec::new();
        for column in &self.times {
            for time in self.table.times_in(&self.row, *column) {
                let ahead = time.seconds_ahead();
                deadlines.extend(Duration::try_from_secs_f64(ahead));
                if self.table.columns[*column].type_oid == ColumnInfo::TIMESTAMP {
                    let in_any_zone = ahead.rem_euclid(ZONE_STEP_SECONDS);
                    let is_ahead = in_any_zone < ZONE_STEP_SECONDS / 2.0;
                    if is_ahead {
                        deadlines.push(Duration::from_secs_f64(in_any_zone));
                    }
                }
            }
        }
        deadlines
    }

    fn is_of(&self, holder: Holder) -> bool {
        match holder {
            Holder::AtWork(actor) => self.actor == Some(actor) && self.is_held,
            Holder::Struck(actor) => self.actor == Some(actor) && self.is_abandoned,
            Holder::AnyStruck => self.is_abandoned,
            Holder::Finished => self.is_finished && !self.is_abandoned,
        }
    }
}

impl Leases {
    pub(crate) fn new(horizon: Duration, reach: Duration, fixed: BTreeSet<TableColumn>) -> Self {
        Self { horizon, reach, fixed, ..Self::default() }
    }

    /// Starts tracking rows created by the setup, which were read `age` ago.
    pub(crate) fn seed(&mut self, rows: &[(Rc<TableInfo>, Row)], age: Duration) {
        self.head_start = Duration::from_secs(age.as_secs());
        for (table, row) in rows {
            let is_near = |column: &ColumnId| {
                table.times_in(row, *column).iter().any(|time| time.is_within(self.reach))
            };
            let seeded = Written {
                table: Rc::clone(table),
                row: row.clone(),
                seeded_times: row.keys().filter(is_near).collect(),
                ..Written::default()
            };
            self.rows.insert((table.oid, table.identity(row)), seeded);
        }
    }

    /// Tracks a completed step's row changes. If it commits, returns the OIDs of the changed tables.
    pub(crate) fn record(&mut self, step: &Step, shape: u64) -> BTreeSet<u32> {
        let Some(statement) = step.statement() else { return BTreeSet::new() };
        let open = self.open.entry(statement.transaction).or_default();
        let room = ROWS_MAX.saturating_sub(open.len());
        open.extend(statement.changes.iter().take(room).map(|change| (change.clone(), shape)));
        let ended = statement.end.and_then(|_| self.open.remove(&statement.transaction));
        let changes = ended.filter(|_| statement.end == Some(TransactionEnd::Committed)).unwrap_or_default();
        for (change, shape) in &changes {
            self.note_takeover(change, (step.actor, step.attempt));
            self.apply(change, step.actor, *shape);
        }
        changes.iter().map(|(change, _)| change.table.oid).collect()
    }

    /// Tracks rows written outside the schedule, such as heartbeats, as part of the actor's current job.
    pub(crate) fn adopt(&mut self, rows: &[RowChange], actor: ActorId) {
        for change in rows.iter() {
            self.apply(change, actor, 0);
        }
    }

    fn apply(&mut self, change: &RowChange, actor: ActorId, shape: u64) {
        let RowChange { table, old, new } = change;
        let before = old.as_ref().and_then(|old| self.rows.remove(&(table.oid, table.identity(old))));
        let of_run = before.iter().filter(|before| before.actor.is_some());
        self.rewritten.extend(of_run.map(|before| (table.oid, before.shape)));
        let is_released = |before: &Written| {
            let is_removed = |column: &ColumnId| {
                new.as_ref().is_none_or(|new| !self.is_long_deadline(table, new, *column))
            };
            before.is_of(Holder::AtWork(actor)) && before.long_deadlines.iter().any(is_removed)
        };
        if before.as_ref().is_some_and(is_released) {
            self.long_lease = Some(Rc::clone(table));
        }
        let Some(row) = new.as_ref().filter(|_| self.rows.len() < ROWS_MAX) else { return };
        let changed: BTreeSet<_> = change.changed_columns().collect();
        let (mut times, mut far_times, mut seeded_times) =
            before.map(|before| (before.times, before.far_times, before.seeded_times)).unwrap_or_default();
        let (mut has_new_deadline, mut long_deadlines) = (false, Vec::new());
        for column in changed {
            let found = table.times_in(row, column);
            let near: Vec<_> = found.iter().filter(|time| time.is_within(self.reach)).collect();
            let is_long = self.is_long_deadline(table, row, column);
            seeded_times.remove(&column);
            times.remove(&column);
            far_times.remove(&column);
            if !near.is_empty() {
                times.insert(column);
            }
            if is_long && near.is_empty() {
                far_times.insert(column);
            }
            has_new_deadline |= near.iter().any(|time| time.seconds_ahead() > 0.0);
            if is_long {
                long_deadlines.push(column);
            }
        }
        let written = Written {
            table: Rc::clone(table),
            row: row.clone(),
            times,
            far_times,
            seeded_times,
            actor: Some(actor),
            shape,
            is_held: true,
            has_new_deadline,
            long_deadlines,
            ..Written::default()
        };
        self.rows.insert((table.oid, table.identity(row)), written);
    }

    /// Whether a column holds a time after the simulated time limit, such as the end of a week-long lease.
    fn is_long_deadline(&self, table: &TableInfo, row: &Row, column: ColumnId) -> bool {
        let is_timestamp = table.columns[column].kind() == ColumnKind::Timestamp;
        let is_long = |time: &Found| {
            (is_timestamp || time.is_within(self.reach)) && time.seconds_ahead() > self.horizon.as_secs_f64()
        };
        table.times_in(row, column).iter().any(is_long)
    }

    /// The rows that the run has written.
    pub(crate) fn rows(&self) -> impl Iterator<Item = &Written> {
        self.rows.values().filter(|row| row.actor.is_some())
    }

    /// The rows with timestamps that can be backdated, including rows created by the setup.
    pub(crate) fn timed_rows(&self) -> impl Iterator<Item = &Written> {
        self.rows.values().filter(|row| row.can_get_older())
    }

    /// Marks the actor's rows as written by a request or job that has finished.
    pub(crate) fn finish(&mut self, actor: ActorId) {
        for row in self.rows.values_mut().filter(|row| row.actor == Some(actor)) {
            row.is_finished = true;
        }
    }

    /// The written rows that `holder` holds.
    pub(crate) fn of(&self, holder: Holder) -> impl Iterator<Item = &Written> {
        self.rows().filter(move |row| row.is_of(holder))
    }

    pub(crate) fn owners(&self, holder: Holder) -> BTreeSet<ActorId> {
        self.of(holder).filter_map(|row| row.actor).collect()
    }

    /// Stops treating the worker's earlier writes as leases when it polls again. Rows with a fresh deadline
    /// remain leases, because the worker may just be rechecking under its lock.
    pub(crate) fn begin_job(&mut self, actor: ActorId) {
        let own = self.rows.values_mut().filter(|row| row.actor == Some(actor));
        for row in own {
            row.is_held &= row.has_new_deadline;
        }
    }

    /// Stops treating rows from the client's earlier requests, such as a login, as leases.
    pub(crate) fn begin_request(&mut self, actor: ActorId) {
        for row in self.rows.values_mut().filter(|row| row.actor == Some(actor)) {
            row.is_held = false;
        }
    }

    /// Marks the rows that an actor holds as left behind. `is_retried` says whether its work is tried again.
    pub(crate) fn abandon(&mut self, actor: ActorId, is_retried: bool) {
        for row in self.rows.values_mut().filter(|row| row.is_of(Holder::AtWork(actor))) {
            row.is_abandoned = true;
            row.was_retried = is_retried;
        }
    }

    /// Remembers the rows of a job that a fault interrupted, to see whether another worker takes it over.
    /// `is_found` means that a poll would now pick the job up.
    pub(crate) fn strike(&mut self, actor: ActorId, job: u32, fault: FaultKind, is_found: bool) {
        let claim = |held: &Written| Claim {
            table: Rc::clone(&held.table),
            shape: held.shape,
            fault,
            worker: actor,
            is_taken_over: is_found,
            identity: held.table.identity(&held.row),
            job: (fault != FaultKind::Crash).then_some((actor, job)),
        };
        self.claims = self.of(Holder::AtWork(actor)).map(claim).collect();
    }

    pub(crate) fn into_claims(self) -> Vec<Claim> {
        self.claims
    }

    /// Records whether the actor holds a lease in a polled table that outlasts the simulated time limit.
    /// `ends_later` means that a poll finds work only after that limit.
    pub(crate) fn note_long_lease(
        &mut self,
        actor: ActorId,
        ends_later: bool,
        is_polled: impl Fn(u32) -> bool,
    ) {
        let is_long = |row: &&Written| row.has_long_deadline() || ends_later && row.has_times();
        let long = self.of(Holder::AtWork(actor)).filter(is_long).find(|row| is_polled(row.table.oid));
        self.long_lease = long.map(|row| Rc::clone(&row.table)).or(self.long_lease.take());
    }

    pub(crate) fn long_lease(&self) -> Option<&TableInfo> {
        self.long_lease.as_deref()
    }

    fn note_takeover(&mut self, change: &RowChange, job: (ActorId, u32)) {
        let Some(old) = change.old.as_ref().filter(|_| !self.claims.is_empty()) else { return };
        let identity = change.table.identity(old);
        for claim in self.claims.iter_mut().filter(|claim| claim.job != Some(job)) {
            claim.is_taken_over |= claim.table.oid == change.table.oid && claim.identity == identity;
        }
    }

    /// Whether the client's interrupted request left a lease whose expiry the client has not yet waited for.
    pub(crate) fn was_left_by(&self, actor: ActorId) -> bool {
        !self.have_waited.contains(&actor) && self.of(Holder::Struck(actor)).any(Written::has_times)
    }

    pub(crate) fn note_wait(&mut self, actor: ActorId) {
        self.have_waited.insert(actor);
    }

    /// How much simulated time must pass for a client's abandoned lease to expire.
    pub(crate) fn client_lease(&self, actor: ActorId) -> Duration {
        let deadlines = self.rows().filter(|row| row.actor == Some(actor)).flat_map(Written::deadlines);
        let longest = deadlines.filter(|ahead| *ahead < CLIENT_LEASE_MAX).max().unwrap_or_default();
        CLIENT_LEASE.max(longest + Duration::from_secs(60))
    }

    /// Returns the row edits for a time jump. `ages_setup` selects the tables whose setup rows age too.
    pub(crate) fn edits(&self, aging: Aging, ages_setup: impl Fn(&TableInfo) -> bool) -> Vec<Edit> {
        let mut edits = Vec::new();
        for written in self.rows.values() {
            let (table, row) = (Rc::clone(&written.table), written.row.clone());
            let is_holders = written.is_of(aging.holder);
            let reaper = reaper_of(&table).filter(|_| is_holders && aging.holder != Holder::Finished);
            let mut values = Vec::new();
            if aging.is_shared || is_holders && reaper.is_none() {
                // Distant timestamps shift only in probing jumps that exceed the simulated time limit.
                let far = written.far_times.iter().filter(|_| aging.by > self.horizon);
                values = self.older_cells(written, written.times.iter().chain(far), aging.by);
            }
            if aging.is_shared && ages_setup(&table) {
                let by = aging.by.saturating_sub(self.head_start);
                let columns = written.seeded_times.iter().filter(|_| !by.is_zero());
                values.extend(self.older_cells(written, columns, by));
            }
            // Leave key columns unchanged while a running actor may still look the row up by its key.
            let is_idle = aging.is_shared && !matches!(aging.holder, Holder::AtWork(_));
            values.retain(|(column, _)| is_idle || !table.key.contains(column));
            edits.extend(reaper.map(|reaper| Edit::Free(Rc::clone(&table), row.clone(), reaper)));
            if !values.is_empty() {
                let is_optional = !is_holders && written.deadlines().is_empty();
                edits.push(Edit::Replace(Cells { table, row, values, is_optional }));
            }
        }
        edits
    }

    fn older_cells<'a>(
        &self,
        written: &Written,
        columns: impl Iterator<Item = &'a ColumnId>,
        by: Duration,
    ) -> Vec<(ColumnId, String)> {
        let reach = if by > self.horizon { FAR } else { self.reach + self.horizon };
        let older = |column: &ColumnId| {
            let is_fixed = self.fixed.contains(&(written.table.id(), *column));
            let cell = written.row[*column].as_deref().filter(|_| !is_fixed)?;
            Some((*column, times::shift(cell, times::older_by(by), |time| time.is_within(reach))?))
        };
        columns.filter_map(older).collect()
    }

    pub(crate) fn note_aged(&mut self, aging: Aging, changes: &[RowChange]) {
        for RowChange { table, old, new } in changes {
            let Some((old, new)) = old.as_ref().zip(new.as_ref()) else { continue };
            if let Some(written) = self.rows.remove(&(table.oid, table.identity(old))) {
                self.rows.insert((table.oid, table.identity(new)), Written { row: new.clone(), ..written });
            }
        }
        if aging.is_shared {
            self.head_start = self.head_start.saturating_sub(aging.by);
        }
        self.aged.extend(changes.iter().filter(|change| reaper_of(&change.table).is_none()).cloned());
    }

    pub(crate) fn has_aged(&self) -> bool {
        !self.aged.is_empty()
    }

    /// Returns the edits that restore backdated timestamps, unless they have been overwritten since.
    pub(crate) fn undo_aging_edits(&self) -> Vec<Edit> {
        let mut edits = Vec::new();
        for change in self.aged.iter().rev() {
            let RowChange { table, old: Some(old), new: Some(new) } = change else { continue };
            let has_time = |column: &ColumnId| !table.times_in(new, *column).is_empty();
            let mut columns: Vec<_> = change.changed_columns().filter(has_time).collect();
            // Restore key columns last, because each edit finds the row by its key.
            columns.sort_by_key(|column| table.key.contains(column));
            let values: Vec<_> =
                columns.into_iter().filter_map(|column| Some((column, old[column].clone()?))).collect();
            // Try all columns at once for multi-column constraints, then singly in case some changed.
            let singly = values.iter().map(|value| vec![value.clone()]);
            for values in (values.len() > 1).then(|| values.clone()).into_iter().chain(singly) {
                let (table, row) = (Rc::clone(table), new.clone());
                edits.push(Edit::Replace(Cells { table, row, values, is_optional: false }));
            }
        }
        edits
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::fixture::*;

    #[test]
    fn only_the_rows_of_struck_work_get_older_alone() {
        with_run("", job_queue(30), async |run| {
            play(run, &[ANN, ANN]).await;
            let aging = Aging { by: CLIENT_LEASE, holder: Holder::AnyStruck, is_shared: false };
            assert!(run.leases.edits(aging, |_| true).is_empty());
            run.leases.abandon(ANN, true);
            assert_eq!(run.leases.edits(aging, |_| true).len(), 1);
            assert!(run.leases.was_left_by(ANN) && !run.leases.was_left_by(BOB));
        });
    }
}
