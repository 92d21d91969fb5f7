//! Detects concurrent operations on one row, which shows whether a run tested its writes at all.
//!
//! Every lost update needs an overlap: one actor reads a row, a second writes it, and then the first tries to
//! write. An actor that never read the row counts as having read it when its operation began. A rolled-back
//! write was never visible, so it is not part of an overlap.

use std::collections::{BTreeMap, HashMap};

use super::Counted;
use super::phrases::step;
use crate::journal::event::{Entry, Event, FenceRaised, Port, Refusal, RowRef, Text};
use crate::spec::names::{ACCOUNTS, COMMIT};

/// Follows each actor's reads. Its size is bounded by the actors and the rows of their current operations.
#[derive(Debug, Default)]
pub(super) struct Overlap {
    works: BTreeMap<Text, Work>,
    /// By actor: the entry with which its operation began.
    open: BTreeMap<Text, Entry>,
    /// The product of each row that is one unit of it.
    products: HashMap<RowRef, RowRef>,
    has_overlap: bool,
    /// Whose write the first overlap ended with, for as long as that is not committed.
    unsettled: Option<Text>,
    /// With what that write was taken back, if it was.
    pub undone: Option<Entry>,
}

/// An actor's current operation.
#[derive(Debug, Default)]
struct Work {
    operation: Option<Text>,
    looks: BTreeMap<RowRef, Look>,
}

/// A look at a row.
#[derive(Debug)]
struct Look {
    /// The entry, for as long as an example is wanted.
    entry: Option<Entry>,
    locking: bool,
    /// What others have written there since. One that stands is enough.
    between: Vec<Between>,
}

/// Another actor's write to a row after it was read.
#[derive(Debug)]
struct Between {
    actor: Text,
    /// The entry, for as long as an example is wanted.
    write: Option<Entry>,
    /// Whether it is not committed: it may be taken back.
    is_open: bool,
}

/// Something that counts, with the entries that show it.
pub(super) type Find = (Counted, Vec<Entry>);

impl Overlap {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) -> Vec<Find> {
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
                self.looked(actor, entry, row, *locking).into_iter().collect()
            }
            Event::FenceRaised(FenceRaised { row, found: Some(_), .. }) => {
                self.looked(actor, entry, row, false).into_iter().collect()
            }
            Event::Found { rows, .. } => {
                let looks = rows.iter().flat_map(|row| self.looked(actor, entry, &row.row, false));
                looks.collect()
            }
            Event::Conflict { row, .. } | Event::Fenced { row, .. } | Event::Insufficient { row, .. } => {
                self.tried(actor, entry, Some(row))
            }
            Event::EngineRefused { refusal, .. } => {
                // A deadlock or a lock timeout does not depend on earlier writes.
                let is_for_a_row = !matches!(refusal, Refusal::Deadlock | Refusal::LockTimeout);
                let found = if is_for_a_row { self.tried(actor, entry, None) } else { Vec::new() };
                self.take_back(actor, entry);
                found
            }
            Event::Wrote { row, committed, .. } => self.wrote(actor, entry, row, *committed),
            Event::Committed => {
                self.committed(actor);
                Vec::new()
            }
            Event::OperationEnded { .. } => {
                self.open.remove(actor);
                self.works.remove(actor);
                Vec::new()
            }
            Event::RolledBack | Event::Crashed | Event::CutOff(_) => {
                self.works.remove(actor);
                if is_rolled_back(entry) {
                    self.take_back(actor, entry);
                }
                Vec::new()
            }
            _ => Vec::new(),
        }
    }

    fn began(&mut self, actor: &str, entry: &Entry, row: &RowRef, to: Option<&RowRef>) -> Vec<Find> {
        let others = self.open.values().filter(|open| open.actor != entry.actor);
        let meets = |open: &&Entry| about(open).any(|other| Some(other) == to || other == row);
        let other = others.rev().find(meets);
        let found = other.map(|other| (Counted::AtOnce, vec![other.clone(), entry.clone()]));

        self.open.insert(actor.into(), entry.clone());
        self.works.remove(actor);
        for row in std::iter::once(row).chain(to) {
            self.looked(actor, entry, row, false);
        }
        found.into_iter().collect()
    }

    fn looked(&mut self, actor: &str, entry: &Entry, row: &RowRef, locking: bool) -> Option<Find> {
        let passed = self.passed_over(actor, row).filter(|_| locking);
        let found = passed.map(|held| (Counted::PassedOver, vec![held, entry.clone()]));
        let kept = (!self.has_overlap).then(|| entry.clone());
        let look = Look { entry: kept, locking, between: Vec::new() };
        self.work(actor, entry).looks.insert(row.clone(), look);
        found
    }

    /// The state of this entry's operation.
    fn work(&mut self, actor: &str, entry: &Entry) -> &mut Work {
        let work = self.works.entry(actor.into()).or_default();
        if work.operation != entry.operation {
            *work = Work { operation: entry.operation.clone(), ..Work::default() };
        }
        work
    }

    /// The entry with which another actor locked another unit of the same product, and still holds it.
    fn passed_over(&self, actor: &str, row: &RowRef) -> Option<Entry> {
        let product = self.products.get(row)?;
        let works = self.works.iter().filter(|(other, _)| *other != actor);
        let mut looks = works.flat_map(|(_, work)| &work.looks);
        let held = looks.find(|(other, look)| {
            look.locking && *other != row && self.products.get(*other) == Some(product)
        });
        held.and_then(|(_, look)| look.entry.clone())
    }

    /// An attempted write is an overlap if another actor wrote the row since the read.
    fn tried(&mut self, actor: &str, entry: &Entry, row: Option<&RowRef>) -> Vec<Find> {
        let Some(work) = self.works.get_mut(actor) else { return Vec::new() };
        let is_meant = |of: &RowRef| row.is_none_or(|row| row == of);
        let looks = work.looks.iter_mut().filter(|(of, _)| is_meant(of)).map(|(_, look)| look);
        let mut met = looks.filter_map(|look| {
            let between = std::mem::take(&mut look.between).into_iter().next()?;
            Some((look.entry.take(), between.write))
        });
        let Some((look, between)) = met.next() else { return Vec::new() };
        let is_open = matches!(entry.event, Event::Wrote { committed: false, .. });
        if !std::mem::replace(&mut self.has_overlap, true) && is_open {
            self.unsettled = Some(actor.into());
        }
        vec![(Counted::Overlaps, look.into_iter().chain(between).chain([entry.clone()]).collect())]
    }

    fn wrote(&mut self, actor: &str, entry: &Entry, row: &RowRef, is_committed: bool) -> Vec<Find> {
        let found = self.tried(actor, entry, Some(row));
        if let Some(work) = self.works.get_mut(actor) {
            work.looks.remove(row);
        }
        let is_wanted = !self.has_overlap;
        for (_, work) in self.works.iter_mut().filter(|(other, _)| *other != actor) {
            let look = work.looks.get_mut(row);
            if let Some(look) = look.filter(|look| look.between.iter().all(|write| write.is_open)) {
                let write = is_wanted.then(|| entry.clone());
                look.between.push(Between { actor: actor.into(), write, is_open: !is_committed });
            }
        }
        found
    }

    /// What an actor has written stands.
    fn committed(&mut self, actor: &str) {
        self.unsettled.take_if(|writer| *writer == actor);
        for look in self.works.values_mut().flat_map(|work| work.looks.values_mut()) {
            look.between
                .iter_mut()
                .filter(|write| write.actor == actor)
                .for_each(|write| write.is_open = false);
        }
    }

    /// What an actor had written and not committed was never there.
    fn take_back(&mut self, actor: &str, end: &Entry) {
        if self.unsettled.take_if(|writer| *writer == actor).is_some() {
            self.undone = Some(end.clone());
        }
        for look in self.works.values_mut().flat_map(|work| work.looks.values_mut()) {
            look.between.retain(|write| !(write.is_open && write.actor == actor));
        }
    }
}

/// Whether the database rolls back this actor's open transaction. After a lost connection at the commit the outcome
/// is unknown, and a lost broker connection has no effect on it.
fn is_rolled_back(entry: &Entry) -> bool {
    match &entry.event {
        Event::CutOff(cut) => cut.port == Port::Database && step(entry) != COMMIT,
        _ => true,
    }
}

/// The rows that an operation is about.
fn about(began: &Entry) -> impl Iterator<Item = &RowRef> {
    let rows = match &began.event {
        Event::OperationBegan { row, to, .. } => [Some(row), to.as_ref()],
        _ => [None, None],
    };
    rows.into_iter().flatten()
}
