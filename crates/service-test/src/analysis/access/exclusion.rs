//! Finds the steps that cannot race, because the transactions of both hold one exclusive lock.
//!
//! Two such steps are never next to each other: the first transaction's release and the second one's request for the lock
//! lie between them. Those two still conflict, so the search still tries both orders of the transactions.
//!
//! A lock counts only if the run shows that it was granted, and two transactions exclude each other only if the run shows
//! that one got it after the other had held it. Steps that a run lets overlap therefore conflict as without a lock.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Range;

use sql_check::external::Role;

use super::effects::Mode;
use super::filter::{Cell, Filter};
use super::query::LockedRows;
use super::run::{Run, Transaction};
use super::schema::Key;
use super::statement::{Command, Part};
use crate::step::Statement;
use crate::step::ids::{ColumnId, DatabaseId, StepId, TransactionIndex};

/// A row or an advisory key that a transaction can lock exclusively.
#[derive(PartialEq, Eq, Hash)]
enum Lockable {
    /// The oid of a table, and a row's values in the columns of a unique key.
    Row(u32, BTreeMap<ColumnId, u64>),
    /// An advisory lock: its database, and its key.
    Advisory(DatabaseId, Filter),
}

/// The steps that began while a transaction held a lock.
type HeldDuring = Range<StepId>;

pub(super) struct Exclusions<'a> {
    run: &'a Run<'a>,
    /// For two transactions that took the same lock (earlier, later), the step ranges in which each held it.
    turns: HashMap<(TransactionIndex, TransactionIndex), Vec<(HeldDuring, HeldDuring)>>,
}

impl<'a> Exclusions<'a> {
    pub(super) fn new(run: &'a Run<'a>) -> Self {
        let mut holders: HashMap<Lockable, Vec<(TransactionIndex, HeldDuring)>> = HashMap::new();
        for (number, transaction) in run.transactions.iter_enumerated() {
            for (lock, held) in locks_of(run, transaction) {
                holders.entry(lock).or_default().push((number, held));
            }
        }
        let mut turns: HashMap<_, Vec<_>> = HashMap::new();
        for holders in holders.values() {
            for (first, earlier) in holders {
                for (second, later) in holders.iter().filter(|(_, later)| earlier.end <= later.start) {
                    let (known, turn) =
                        (turns.entry((*first, *second)).or_default(), (earlier.clone(), later.clone()));
                    // Deduplicate, since one statement may lock a thousand rows for the same steps.
                    if !known.contains(&turn) {
                        known.push(turn);
                    }
                }
            }
        }
        Self { run, turns }
    }

    /// Whether both steps ran under the same exclusive lock, and so cannot race.
    pub(crate) fn separate(&self, earlier: StepId, later: StepId) -> bool {
        let transactions = self.run.facts[earlier].transaction.zip(self.run.facts[later].transaction);
        let mut turns = transactions.and_then(|both| self.turns.get(&both)).into_iter().flatten();
        turns.any(|(first, second)| first.contains(&earlier) && second.contains(&later))
    }
}

/// A transaction's exclusive locks, each with the steps for which it was certainly held.
fn locks_of(run: &Run, transaction: &Transaction) -> Vec<(Lockable, HeldDuring)> {
    let mut locks = Vec::new();
    let mut open: HashMap<Lockable, StepId> = HashMap::new();
    let mut end_all = |open: &mut HashMap<Lockable, StepId>, end: StepId| {
        locks.extend(open.drain().filter(|(_, start)| *start < end).map(|(lock, start)| (lock, start..end)));
    };
    for &step in &transaction.steps {
        let Some(statement) = run.steps[step].statement() else { continue };
        if may_release_early(run, step, statement) {
            end_all(&mut open, step);
        } else if transaction.releases.contains(&step) || transaction.commit == Some(step) {
            end_all(&mut open, step + 1);
        } else if statement.is_finished {
            let start = statement.resumed_after.unwrap_or(step) + 1;
            for lock in granted(run, step, statement) {
                open.entry(lock).or_insert(start);
            }
        }
    }
    end_all(&mut open, transaction.steps.last().map_or(StepId::FIRST, |last| *last + 1));
    locks
}

/// Whether the step may go on after it has released a lock, as a query string with a COMMIT inside does.
fn may_release_early(run: &Run, step: StepId, statement: &Statement) -> bool {
    let facts = &run.facts[step];
    let has_control = facts.parts.iter().any(|part| matches!(part.access.command, Command::Control));
    facts.is_opaque || statement.role == Role::Procedure || has_control && facts.parts.len() > 1
}

/// The exclusive locks that a statement has certainly got.
fn granted(run: &Run, step: StepId, statement: &Statement) -> Vec<Lockable> {
    let parts = &run.facts[step].parts;
    // In a function, an exception handler may have undone a change and released its lock.
    let runs_code = parts.iter().any(|part| !part.access.effects.calls.is_empty());
    let scans = parts.iter().flat_map(|part| &part.access.scans);
    let targets = scans.filter(|scan| scan.lock.is_some_and(|lock| lock.rows == LockedRows::Changed));
    let targets: BTreeSet<_> = targets.map(|scan| scan.table).collect();
    let mut locks = Vec::new();
    for change in statement.changes.iter().filter(|change| !change.table.key.is_empty()) {
        let Some(written) = run.schema.written(change) else { continue };
        let Some(old) = written.old.filter(|_| !runs_code || targets.contains(&written.table)) else {
            continue;
        };
        let key = written.identity.iter().map(|column| match old[*column] {
            Cell::Known(value) => Some((*column, value)),
            _ => None,
        });
        locks.extend(key.collect::<Option<_>>().map(|key| Lockable::Row(change.table.oid, key)));
    }
    if let ([part], Some(count)) = (&parts[..], statement.row_count)
        && part.is_counted
        && !runs_code
    {
        locks.extend(selected_rows(run, part, count).unwrap_or_default());
        if let ([advisory], 1) = (&part.access.effects.advisory[..], count) {
            let key = advisory.exclusive_key(&part.parameters);
            locks.extend(key.map(|key| Lockable::Advisory(statement.database, key)));
        }
    }
    locks
}

/// The rows of a SELECT FOR UPDATE that names them by a unique key, and has returned them all.
fn selected_rows(run: &Run, part: &Part, count: u64) -> Option<Vec<Lockable>> {
    let [scan] = &part.access.scans[..] else { return None };
    scan.lock.filter(|lock| lock.rows == LockedRows::Returned && lock.mode >= Mode::NoKeyUpdate)?;
    let table = &run.schema.tables[scan.table];
    let &[oid] = &table.oids[..] else { return None };
    let filter = scan.condition.bind(table, &part.parameters);
    let rows_named_by = |key: &Key| {
        let mut rows = vec![BTreeMap::new()];
        for column in key.parts.iter().map(|part| part.column) {
            let values = demanded_values(&filter, column)?;
            if rows.len() * values.len() > count as usize {
                return None;
            }
            let with =
                |row: &BTreeMap<ColumnId, u64>, value| row.clone().into_iter().chain([(column, value)]);
            rows =
                rows.iter().flat_map(|row| values.iter().map(|value| with(row, *value).collect())).collect();
        }
        (rows.len() as u64 == count).then_some(rows)
    };
    let keys = table.keys.iter().filter(|key| key.is_exact && !key.is_deferrable);
    Some(keys.filter_map(rows_named_by).flatten().map(|key| Lockable::Row(oid, key)).collect())
}

/// The values to which `filter` restricts `column`. None if no restriction is known.
fn demanded_values(filter: &Filter, column: ColumnId) -> Option<BTreeSet<u64>> {
    match filter {
        Filter::In(own, values) if *own == column => Some(values.iter().copied().collect()),
        Filter::And(parts) => parts.iter().find_map(|part| demanded_values(part, column)),
        _ => None,
    }
}
