//! Detects concurrent operations on one row, which shows whether a run tested its writes at all.
//!
//! Every lost update needs an overlap: one actor reads a row, a second writes it, and then the first tries to
//! write. An actor that never read the row counts as having read it when its operation began. A rolled-back
//! write was never visible, so it is not part of an overlap.

use std::collections::{BTreeMap, HashMap};

use super::Counted;
use super::phrases::step;
use crate::journal::event::{Entry, Event, FenceRaised, OutageTarget, Refusal, RowRef, Text};
use crate::spec::names::{ACCOUNTS, COMMIT};

/// Tracks each actor's reads. Its size is bounded by the actors and the rows of their current operations.
#[derive(Debug, Default)]
pub(super) struct Overlap {
    operations: BTreeMap<Text, OpenOperation>,
    /// The entry that began each actor's open operation.
    open: BTreeMap<Text, Entry>,
    /// The product of each row that is one unit of it.
    products: HashMap<RowRef, RowRef>,
    has_overlap: bool,
    /// The actor whose write ended the first overlap, until that write commits.
    unsettled: Option<Text>,
    /// The entry that rolled that write back, if any.
    pub undone: Option<Entry>,
}

/// An actor's current operation.
#[derive(Debug, Default)]
struct OpenOperation {
    operation: Option<Text>,
    reads: BTreeMap<RowRef, RowRead>,
}

/// A read of a row.
#[derive(Debug)]
struct RowRead {
    /// The entry; kept only until there is an example.
    entry: Option<Entry>,
    locking: bool,
    /// Other actors' writes to the row since then. None is added after a committed one.
    between: Vec<InterveningWrite>,
}

/// Another actor's write to a row after it was read.
#[derive(Debug)]
struct InterveningWrite {
    actor: Text,
    /// The entry; kept only until there is an example.
    write: Option<Entry>,
    /// Whether it is uncommitted, and so may still be rolled back.
    is_open: bool,
}

/// An occurrence, with the entries that show it.
pub(super) type Finding = (Counted, Vec<Entry>);

impl Overlap {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) -> Vec<Finding> {
        let actor = entry.actor.as_deref().unwrap_or_default();
        match &entry.event {
            Event::Setup { rows } => {
                // Accounts also have an owner, but they are never skipped like units.
                let units = rows.iter().filter(|row| row.row.table != ACCOUNTS);
                let units = units.filter_map(|row| Some((row.row.clone(), row.unit_of.clone()?)));
                self.products = units.collect();
                Vec::new()
            }
            Event::OperationBegan { row, to, .. } => self.began(actor, entry, row, to.as_ref()),
            Event::Read { row, found: Some(_), locking } => {
                self.track_read(actor, entry, row, *locking).into_iter().collect()
            }
            Event::FenceRaised(FenceRaised { row, found: Some(_), .. }) => {
                self.track_read(actor, entry, row, false).into_iter().collect()
            }
            Event::Found { rows, .. } => {
                let reads = rows.iter().flat_map(|row| self.track_read(actor, entry, &row.row, false));
                reads.collect()
            }
            Event::Conflict { row, .. } | Event::Fenced { row, .. } | Event::Insufficient { row, .. } => {
                self.attempted_write(actor, entry, Some(row))
            }
            Event::EngineRefused { refusal, .. } => {
                // A deadlock or a lock timeout does not depend on earlier writes.
                let is_for_a_row = !matches!(refusal, Refusal::Deadlock | Refusal::LockTimeout);
                let found = if is_for_a_row { self.attempted_write(actor, entry, None) } else { Vec::new() };
                self.roll_back(actor, entry);
                found
            }
            Event::Wrote { row, committed, .. } => self.wrote(actor, entry, row, *committed),
            Event::Committed => {
                self.committed(actor);
                Vec::new()
            }
            Event::OperationEnded { .. } => {
                self.open.remove(actor);
                self.operations.remove(actor);
                Vec::new()
            }
            Event::RolledBack | Event::Crashed | Event::CutOff(_) => {
                self.operations.remove(actor);
                if is_rolled_back(entry) {
                    self.roll_back(actor, entry);
                }
                Vec::new()
            }
            _ => Vec::new(),
        }
    }

    fn began(&mut self, actor: &str, entry: &Entry, row: &RowRef, to: Option<&RowRef>) -> Vec<Finding> {
        let others = self.open.values().filter(|open| open.actor != entry.actor);
        let meets = |open: &&Entry| rows_of(open).any(|other| Some(other) == to || other == row);
        let other = others.rev().find(meets);
        let found = other.map(|other| (Counted::AtOnce, vec![other.clone(), entry.clone()]));

        self.open.insert(actor.into(), entry.clone());
        self.operations.remove(actor);
        for row in std::iter::once(row).chain(to) {
            self.track_read(actor, entry, row, false);
        }
        found.into_iter().collect()
    }

    fn track_read(&mut self, actor: &str, entry: &Entry, row: &RowRef, locking: bool) -> Option<Finding> {
        let passed = self.passed_over(actor, row).filter(|_| locking);
        let found = passed.map(|held| (Counted::PassedOver, vec![held, entry.clone()]));
        let kept = (!self.has_overlap).then(|| entry.clone());
        let row_read = RowRead { entry: kept, locking, between: Vec::new() };
        self.work(actor, entry).reads.insert(row.clone(), row_read);
        found
    }

    /// Returns the state of this entry's operation.
    fn work(&mut self, actor: &str, entry: &Entry) -> &mut OpenOperation {
        let work = self.operations.entry(actor.into()).or_default();
        if work.operation != entry.operation {
            *work = OpenOperation { operation: entry.operation.clone(), ..OpenOperation::default() };
        }
        work
    }

    /// Returns the entry in which another actor locked another unit of the same product, if it still holds the lock.
    fn passed_over(&self, actor: &str, row: &RowRef) -> Option<Entry> {
        let product = self.products.get(row)?;
        let operations = self.operations.iter().filter(|(other, _)| *other != actor);
        let mut reads = operations.flat_map(|(_, work)| &work.reads);
        let held = reads.find(|(other, row_read)| {
            row_read.locking && *other != row && self.products.get(*other) == Some(product)
        });
        held.and_then(|(_, row_read)| row_read.entry.clone())
    }

    /// An attempted write is an overlap if another actor wrote the row since the read.
    fn attempted_write(&mut self, actor: &str, entry: &Entry, row: Option<&RowRef>) -> Vec<Finding> {
        let Some(work) = self.operations.get_mut(actor) else { return Vec::new() };
        let is_meant = |of: &RowRef| row.is_none_or(|row| row == of);
        let reads = work.reads.iter_mut().filter(|(of, _)| is_meant(of)).map(|(_, row_read)| row_read);
        let mut met = reads.filter_map(|row_read| {
            let between = std::mem::take(&mut row_read.between).into_iter().next()?;
            Some((row_read.entry.take(), between.write))
        });
        let Some((row_read, between)) = met.next() else { return Vec::new() };
        let is_open = matches!(entry.event, Event::Wrote { committed: false, .. });
        if !std::mem::replace(&mut self.has_overlap, true) && is_open {
            self.unsettled = Some(actor.into());
        }
        vec![(Counted::Overlaps, row_read.into_iter().chain(between).chain([entry.clone()]).collect())]
    }

    fn wrote(&mut self, actor: &str, entry: &Entry, row: &RowRef, is_committed: bool) -> Vec<Finding> {
        let found = self.attempted_write(actor, entry, Some(row));
        if let Some(work) = self.operations.get_mut(actor) {
            work.reads.remove(row);
        }
        let is_wanted = !self.has_overlap;
        for (_, work) in self.operations.iter_mut().filter(|(other, _)| *other != actor) {
            let row_read = work.reads.get_mut(row);
            if let Some(row_read) =
                row_read.filter(|row_read| row_read.between.iter().all(|write| write.is_open))
            {
                let write = is_wanted.then(|| entry.clone());
                row_read.between.push(InterveningWrite {
                    actor: actor.into(),
                    write,
                    is_open: !is_committed,
                });
            }
        }
        found
    }

    /// Marks an actor's writes as committed.
    fn committed(&mut self, actor: &str) {
        self.unsettled.take_if(|writer| *writer == actor);
        for row_read in self.operations.values_mut().flat_map(|work| work.reads.values_mut()) {
            row_read
                .between
                .iter_mut()
                .filter(|write| write.actor == actor)
                .for_each(|write| write.is_open = false);
        }
    }

    /// Forgets an actor's uncommitted writes.
    fn roll_back(&mut self, actor: &str, end: &Entry) {
        if self.unsettled.take_if(|writer| *writer == actor).is_some() {
            self.undone = Some(end.clone());
        }
        for row_read in self.operations.values_mut().flat_map(|work| work.reads.values_mut()) {
            row_read.between.retain(|write| !(write.is_open && write.actor == actor));
        }
    }
}

/// Whether the database rolls back this actor's open transaction. After a lost connection at the commit the outcome
/// is unknown, and a lost broker connection has no effect on it.
fn is_rolled_back(entry: &Entry) -> bool {
    match &entry.event {
        Event::CutOff(cut) => cut.port == OutageTarget::Database && step(entry) != COMMIT,
        _ => true,
    }
}

/// Returns the rows of an operation.
fn rows_of(began: &Entry) -> impl Iterator<Item = &RowRef> {
    let rows = match &began.event {
        Event::OperationBegan { row, to, .. } => [Some(row), to.as_ref()],
        _ => [None, None],
    };
    rows.into_iter().flatten()
}
