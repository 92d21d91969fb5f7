//! Lays out a run as transactions, and lists what each step read, wrote and locked.

mod keys;

use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use sql_check::external::Role;
use typed_index_collections::TiVec;

use super::effects::{AdvisoryAction, Event, Mode};
use super::filter::{Cell, Filter, hash};
use super::query::LockedRows;
use super::schema::{Schema, Written};
use super::statement::{Command, Part, Statements};
use crate::step::ids::{ColumnId, DatabaseId, StepId, TableId, TransactionIndex};
use crate::step::tokens;
use crate::step::{Fault, Statement, Step, StepBody, Steps, TransactionEnd};

pub(super) struct Run<'a> {
    pub schema: &'a Schema,
    pub steps: &'a Steps,
    /// The analysis of each step.
    pub facts: TiVec<StepId, StepFacts>,
    pub transactions: TiVec<TransactionIndex, Transaction>,
    /// Each table's row writes, in step order.
    pub writes: TiVec<TableId, Vec<Write>>,
    pub reads: Vec<Read<'a>>,
    pub locks: HashMap<Resource, Vec<Lock>>,
}

#[derive(Default)]
pub(super) struct StepFacts {
    pub transaction: Option<TransactionIndex>,
    pub parts: Vec<Part>,
    /// The later steps during which this statement may have resumed after a lock wait.
    pub resumptions: Vec<StepId>,
    pub is_opaque: bool,
    /// The tables that the step read, wrote or locked.
    pub tables: BTreeSet<TableId>,
}

/// The steps of one database transaction. A fault that changes rows counts as a transaction of its own.
#[derive(Default)]
pub(super) struct Transaction {
    pub steps: Vec<StepId>,
    /// The steps that may have taken the transaction's snapshot; empty at READ COMMITTED.
    pub snapshot_steps: Vec<StepId>,
    pub may_be_serializable: bool,
    pub commit: Option<StepId>,
    /// The steps that released some or all of the transaction's locks.
    pub releases: Vec<StepId>,
    pub written: BTreeSet<(TableId, Event)>,
}

pub(super) struct Write {
    pub step: StepId,
    pub transaction: TransactionIndex,
    pub written: Written,
}

pub(super) struct Read<'a> {
    /// The step that made the read.
    pub step: StepId,
    pub table: TableId,
    pub filter: Filter,
    pub view: View,
    /// The key's columns, if the read is a foreign key check. Updates of other columns cannot affect it.
    pub key: Option<&'a [ColumnId]>,
}

/// The commits that are visible to a read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum View {
    /// The read sees the commits made before the snapshot of its transaction or statement.
    Snapshot,
    /// The read also sees commits after its snapshot, as locking reads and constraint checks do.
    Latest,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Resource {
    Rows(TableId),
    /// The entries of a table's unique index or exclusion constraint.
    Key(TableId, usize),
    Table(TableId),
    /// The advisory locks of a database.
    Advisory(DatabaseId),
    LargeObjects,
}

pub(super) struct Lock {
    pub step: StepId,
    pub mode: Mode,
    pub target: Target,
    pub duration: Duration,
    /// The lock is known to be requested, rather than assumed for safety.
    pub is_certain: bool,
}

pub(super) enum Target {
    /// A row, with the hash of the cells that identify it.
    Row(Rc<TiVec<ColumnId, Cell>>, u64),
    Matching(Filter),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Duration {
    /// The step holds no lock, but may wait for or skip the locks of others.
    None,
    Transaction,
    Session,
    /// The step releases a session-level advisory lock.
    Released,
}

impl Target {
    pub(crate) fn may_overlap(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Row(_, own), Self::Row(_, other)) => own == other,
            (Self::Row(row, _), Self::Matching(filter)) | (Self::Matching(filter), Self::Row(row, _)) => {
                filter.may_match(row)
            }
            (Self::Matching(own), Self::Matching(other)) => own.may_overlap(other),
        }
    }
}

impl<'a> Run<'a> {
    pub(super) fn new(schema: &'a Schema, statements: &mut Statements, steps: &'a Steps) -> Self {
        let mut run = Self {
            schema,
            steps,
            facts: steps.iter().map(|_| StepFacts::default()).collect(),
            transactions: TiVec::new(),
            writes: schema.tables.iter().map(|_| Vec::new()).collect(),
            reads: Vec::new(),
            locks: HashMap::new(),
        };
        statements.start_run();
        run.find_transactions(statements);
        run.find_resumptions();
        for step in steps.keys() {
            run.add_changes(step, statements);
        }
        for transaction in run.transactions.next_key().earlier() {
            run.add_deferred_triggers(transaction, statements);
        }
        for (step, statement) in
            steps.iter_enumerated().filter_map(|(index, step)| Some((index, step.statement()?)))
        {
            for part in run.facts[step].parts.clone() {
                run.add_part(step, statement, &part);
            }
        }
        run.add_weak_table_locks();
        run
    }

    pub(super) fn transaction(&self, step: StepId) -> Option<&Transaction> {
        self.facts[step].transaction.map(|index| &self.transactions[index])
    }

    /// The steps during which a statement may have executed: its own, and any that ended its lock waits.
    pub(super) fn moments(&self, step: StepId) -> impl Iterator<Item = StepId> {
        std::iter::once(step).chain(self.facts[step].resumptions.iter().copied())
    }

    fn find_transactions(&mut self, statements: &mut Statements) {
        let mut indexes = HashMap::new();
        for (index, step) in self.steps.iter_enumerated() {
            if let StepBody::Fault(Fault::Expire(_) | Fault::TimePasses(..)) = step.body {
                self.facts[index].transaction = Some(self.transactions.next_key());
                let own = Transaction { steps: vec![index], commit: Some(index), ..Transaction::default() };
                self.transactions.push(own);
            }
            let Some(statement) = step.statement() else { continue };
            let number = *indexes.entry(statement.transaction).or_insert_with(|| {
                self.transactions.push(Transaction::default());
                self.transactions.next_key() - 1
            });
            self.facts[index].transaction = Some(number);
            // Skip an implicit commit or rollback, whose `source` may repeat the previous statement's SQL.
            if !(statement.is_implicit && matches!(statement.role, Role::Commit | Role::Rollback)) {
                self.facts[index].parts = statements.parts(
                    &self.schema.of(statement.database),
                    statement.connection,
                    &statement.source,
                    &statement.parameters,
                );
            }
            let transaction = &mut self.transactions[number];
            if statement.has_snapshot {
                let takes_none = |step: &StepId| {
                    self.facts[*step].parts.iter().all(|part| matches!(part.access.command, Command::Control))
                };
                if transaction.snapshot_steps.is_empty() {
                    transaction.may_be_serializable = !asks_for_repeatable_read(statement);
                }
                if transaction.snapshot_steps.iter().all(takes_none) {
                    transaction.snapshot_steps.push(index);
                }
            }
            transaction.steps.push(index);
            let is_committing = statement.role == Role::Commit && statement.end.is_none();
            // CALL and DO may commit without a step that says so.
            let may_commit = statement.role == Role::Procedure && !statement.changes.is_empty();
            self.facts[index].is_opaque |= may_commit && statement.end.is_none();
            if is_committing || statement.end == Some(TransactionEnd::Committed) {
                transaction.commit = Some(index);
            }
            // An error aborts the transaction, or its savepoint, at once.
            if statement.end.is_some() || statement.error.is_some() || statement.role == Role::RollbackTo {
                transaction.releases.push(index);
            }
        }
        let steps = self.steps;
        let crashes: Vec<StepId> = steps.keys().filter(|index| is_crash(&steps[*index])).collect();
        let ends = |step: &StepId| steps[*step].statement().is_none_or(|statement| statement.end.is_some());
        for transaction in
            self.transactions.iter_mut().filter(|transaction| !transaction.steps.iter().any(ends))
        {
            transaction
                .releases
                .extend(crashes.iter().filter(|crash| transaction.steps.last() < Some(crash)));
        }
    }

    /// Records when each blocked statement may have resumed: at any lock release until it finished.
    fn find_resumptions(&mut self) {
        for (index, step) in self.steps.iter_enumerated() {
            let Some(statement) = step.statement().filter(|statement| statement.waits_for.is_some()) else {
                continue;
            };
            let last = statement.resumed_after.unwrap_or(self.steps.next_key());
            let others = self.transactions.iter().filter(|transaction| transaction.steps.len() > 1);
            let releases = others.flat_map(|transaction| &transaction.releases).copied();
            let earlier = releases.filter(|release| (index + 1..last).contains(release));
            self.facts[index].resumptions = earlier.collect();
            if last < self.steps.next_key() {
                self.facts[index].resumptions.push(last);
            }
        }
    }

    fn add_changes(&mut self, step: StepId, statements: &mut Statements) {
        let Some(transaction) = self.facts[step].transaction else { return };
        let changes = match &self.steps[step].body {
            StepBody::Statement(statement) => &statement.changes,
            StepBody::Fault(Fault::Expire(changes) | Fault::TimePasses(changes, _)) => changes,
            _ => return,
        };
        let mut events = BTreeSet::new();
        for change in changes {
            let Some(written) = self.schema.written(change) else {
                self.facts[step].is_opaque = true;
                continue;
            };
            events.extend(written.events().iter().map(|event| (written.table, *event)));
            self.lock_changed_row(step, &written);
            self.claim_keys(step, change, &written);
            self.check_foreign_keys(step, &written);
            self.writes[written.table].push(Write { step, transaction, written });
        }
        // A cascade fires the triggers of tables that the statement does not name.
        let parts = &mut self.facts[step].parts;
        let is_foreseen =
            |write: &&(TableId, Event)| parts.iter().any(|part| part.access.effects.writes.contains(write));
        let unforeseen = events.iter().filter(|write| !is_foreseen(write)).flat_map(|(table, event)| {
            let table = &self.schema.tables[*table];
            table.triggers_on(*event).map(|trigger| trigger.body).chain(table.expressions.iter().copied())
        });
        let bodies: Vec<_> = unforeseen.collect();
        if !bodies.is_empty() {
            parts.push(statements.triggers(self.schema, bodies));
        }
        self.transactions[transaction].written.extend(events);
    }

    fn add_deferred_triggers(&mut self, transaction: TransactionIndex, statements: &mut Statements) {
        let written = self.transactions[transaction].written.iter();
        let triggers = written.flat_map(|(table, event)| self.schema.tables[*table].triggers_on(*event));
        let bodies: Vec<_> =
            triggers.filter(|trigger| trigger.is_deferrable).map(|trigger| trigger.body).collect();
        if let Some(last) = self.transactions[transaction].steps.last().filter(|_| !bodies.is_empty()) {
            self.facts[*last].parts.push(statements.triggers(self.schema, bodies));
        }
    }

    fn lock_changed_row(&mut self, step: StepId, written: &Written) {
        let table = &self.schema.tables[written.table];
        let resource = Resource::Rows(written.table);
        self.facts[step].tables.insert(written.table);
        if written.is_unknown() {
            self.guess_lock(step, resource, Duration::Transaction);
        }
        // An inserted row needs no row lock, since no other transaction sees it before the commit.
        let Some(old) = &written.old else { return };
        let keeps_keys =
            written.is_update() && !written.changed.iter().any(|column| table.is_in_key(*column));
        let mode = if keeps_keys { Mode::NoKeyUpdate } else { Mode::Update };
        for row in std::iter::once(old).chain(written.new.as_ref().filter(|new| *new != old)) {
            let identity = hash(written.identity.iter().map(|column| row[*column]).collect::<Vec<_>>());
            let target = Target::Row(row.clone(), identity);
            self.push_lock(
                resource,
                Lock { step, mode, target, duration: Duration::Transaction, is_certain: true },
            );
        }
    }

    fn add_part(&mut self, step: StepId, statement: &Statement, part: &Part) {
        let access = &part.access;
        self.facts[step].is_opaque |= part.is_opaque;
        let went_through = statement.is_finished && statement.error.is_none();
        let count =
            statement.row_count.filter(|_| part.is_counted && went_through && statement.waits_for.is_none());
        for scan in &access.scans {
            let table = &self.schema.tables[scan.table];
            let filter = scan.condition.bind(table, &part.parameters);
            if let Some(lock) = scan.lock {
                let changed = self.writes_of(step, scan.table).len() as u64;
                let may_skip_rows = !table.triggers.is_empty();
                let duration = match lock.rows {
                    LockedRows::Changed if count == Some(changed) && !may_skip_rows => None,
                    LockedRows::Returned if count == Some(0) => Some(Duration::None),
                    _ => Some(Duration::Transaction),
                };
                if let Some(duration) = duration {
                    let target = Target::Matching(filter.clone());
                    let is_certain = lock.rows != LockedRows::Guessed;
                    self.push_lock(
                        Resource::Rows(scan.table),
                        Lock { step, mode: lock.mode, target, duration, is_certain },
                    );
                }
            }
            let view = if scan.lock.is_some() { View::Latest } else { View::Snapshot };
            self.push_read(Read { step, table: scan.table, filter, view, key: None });
        }
        for insertion in &access.insertions {
            // An upsert that inserted all its rows acted as a plain insert, so its row changes show its keys.
            let writes = self.writes_of(step, insertion.table);
            let is_inserted = |write: &Write| write.written.old.is_none() && !write.written.is_unknown();
            let has_inserted_all = count == Some(insertion.rows.len() as u64)
                && writes.len() == insertion.rows.len()
                && !access.names.contains("select")
                && writes.iter().all(is_inserted);
            if !went_through || insertion.on_conflict.is_some() && !has_inserted_all {
                self.probe_inserted_keys(step, insertion, &part.parameters);
            }
        }
        for table in access.effects.upserts.iter().chain(access.rekeyed.iter().filter(|_| !went_through)) {
            self.probe_all_keys(step, *table);
        }
        if !went_through || !access.effects.upserts.is_empty() {
            self.guess_foreign_keys(step, statement, &access.effects);
        }
        for (table, mode) in &access.effects.table_locks {
            self.lock(step, Resource::Table(*table), *mode, Filter::Any, Duration::Transaction);
        }
        for advisory in &access.effects.advisory {
            let duration = match advisory.action {
                AdvisoryAction::LockForTransaction => Duration::Transaction,
                AdvisoryAction::LockForSession => Duration::Session,
                AdvisoryAction::Unlock => Duration::Released,
            };
            self.lock(
                step,
                Resource::Advisory(statement.database),
                advisory.mode,
                advisory.filter(&part.parameters),
                duration,
            );
        }
        if let Some(mode) = access.effects.large_objects {
            let snapshot_steps =
                self.transaction(step).map(|own| own.snapshot_steps.clone()).unwrap_or_default();
            for step in snapshot_steps.into_iter().chain([step]) {
                let target = Target::Matching(Filter::Any);
                let duration = if mode == Mode::Share { Duration::None } else { Duration::Transaction };
                self.push_lock(
                    Resource::LargeObjects,
                    Lock { step, mode, target, duration, is_certain: false },
                );
            }
        }
        self.facts[step].tables.extend(access.effects.writes.iter().map(|(table, _)| *table));
    }

    /// Adds the implicit table lock of each read and write, for the tables on which the run uses LOCK TABLE.
    fn add_weak_table_locks(&mut self) {
        for table in self.schema.tables.keys() {
            if !self.locks.contains_key(&Resource::Table(table)) {
                continue;
            }
            let row_locks = self.locks.get(&Resource::Rows(table)).into_iter().flatten();
            let lockers: BTreeSet<StepId> = row_locks.map(|lock| lock.step).collect();
            for step in self.steps.keys() {
                let facts = &self.facts[step];
                let mut writes = facts.parts.iter().flat_map(|part| &part.access.effects.writes);
                let is_plain_read = !lockers.contains(&step)
                    && !writes.any(|(written, _)| *written == table)
                    && self.writes_of(step, table).is_empty();
                if facts.tables.contains(&table) {
                    let mode = if is_plain_read { Mode::KeyShare } else { Mode::Share };
                    self.lock(step, Resource::Table(table), mode, Filter::Any, Duration::Transaction);
                }
            }
        }
    }

    fn writes_of(&self, step: StepId, table: TableId) -> &[Write] {
        let writes = &self.writes[table];
        &writes[writes.partition_point(|write| write.step < step)
            ..writes.partition_point(|write| write.step <= step)]
    }

    fn push_read(&mut self, read: Read<'a>) {
        self.facts[read.step].tables.insert(read.table);
        self.reads.push(read);
    }

    fn push_lock(&mut self, resource: Resource, lock: Lock) {
        self.locks.entry(resource).or_default().push(lock);
    }

    fn lock(&mut self, step: StepId, resource: Resource, mode: Mode, filter: Filter, duration: Duration) {
        self.push_lock(
            resource,
            Lock { step, mode, target: Target::Matching(filter), duration, is_certain: true },
        );
    }

    /// Assumes an exclusive lock on all of `resource`, for a step whose exact target is unknown.
    fn guess_lock(&mut self, step: StepId, resource: Resource, duration: Duration) {
        let target = Target::Matching(Filter::Any);
        self.push_lock(resource, Lock { step, mode: Mode::Update, target, duration, is_certain: false });
    }
}

pub(super) fn is_crash(step: &Step) -> bool {
    matches!(step.body, StepBody::Fault(Fault::Crash { .. }))
}

/// Whether the BEGIN or the settings before a transaction's first step choose REPEATABLE READ.
fn asks_for_repeatable_read(statement: &Statement) -> bool {
    let tokens = tokens::tokenize(&statement.sql).unwrap_or_default();
    tokens::has(&tokens, &["level", "repeatable", "read"]) && !tokens::has(&tokens, &["serializable"])
}
