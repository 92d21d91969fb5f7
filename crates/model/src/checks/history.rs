//! Collects the facts that all checks need, in one pass over the journal.
//!
//! A write counts as committed if it ran in autocommit mode or the database confirmed its transaction's
//! commit. An actor's read counts until the actor begins its next operation.

use hashbrown::{HashMap, HashSet};

use super::add;
use super::dependencies::Dependencies;
use super::mail::MessageHistory;
use crate::journal::event::{Basis, Counter, Entry, Event, FenceRaised, Outcome, Record, RowRef, Sale, Text};
pub use crate::spec::names::request_of;

/// The history of a run.
#[derive(Debug, Default)]
pub struct History {
    /// The initial rows, each with the entry that set it up.
    pub setup: HashMap<RowRef, (u64, Counter)>,
    /// The operations, in the order in which they began.
    pub operations: Vec<Operation>,
    /// The committed writes, in the order of their commit entries.
    pub writes: Vec<Write>,
    /// The sales of the final read, each with the entry that read it.
    pub sales: Vec<(u64, Sale)>,
    /// The rows of the final read.
    pub final_rows: HashMap<RowRef, (u64, Counter)>,
    /// The last entry of the final read, once it is complete.
    pub final_seq: Option<u64>,
    /// Messages, and records of other tables.
    pub mail: MessageHistory,
    /// The dependencies between transactions on the anomaly table.
    pub dependencies: Dependencies,
    /// Whether the order of entries is the order in the engine: true for scheduled runs only.
    pub ordered: bool,
    operation_indexes: HashMap<Text, usize>,
    /// Each actor's reads in its current operation.
    reads: HashMap<Text, HashMap<RowRef, SeenRead>>,
    /// For each actor, the step and the entry of its latest wait inside the database.
    waits: HashMap<Text, (Option<Text>, u64)>,
    open_writes: HashMap<Text, Vec<Write>>,
    /// Units committed, by product.
    units: HashMap<RowRef, i64>,
    /// The product of each row that is one unit.
    products: HashMap<RowRef, RowRef>,
    sold_units: HashSet<RowRef>,
}

/// An operation, from its request to its response if there is one.
#[derive(Debug, Clone)]
pub struct Operation {
    /// Its id.
    pub id: Text,
    /// The actor that carried it out.
    pub actor: Text,
    /// The row it is about.
    pub row: RowRef,
    /// Units asked for.
    pub quantity: i64,
    /// The entry with which it began.
    pub began_seq: u64,
    /// The entry with which it ended, and how.
    pub ended: Option<(u64, Outcome)>,
    /// Units of the product committed before it ended, in entry order.
    pub committed_before: i64,
}

/// A write, with the read that it was computed from.
#[derive(Debug, Clone)]
pub struct Write {
    /// The entry.
    pub seq: u64,
    /// The writer.
    pub actor: Text,
    /// The operation's id.
    pub operation: Text,
    /// The written row.
    pub row: RowRef,
    /// The units that it sold: one if the row is a unit, otherwise the operation's quantity.
    pub units: i64,
    /// The operation whose write was replaced, as the engine returned it.
    pub overwrote: Text,
    /// The row's new value.
    pub now: Counter,
    /// Where the value came from.
    pub basis: Basis,
    /// The latest read of the row by this actor in this operation, if any.
    pub read: Option<SeenRead>,
}

/// The result of a read.
#[derive(Debug, Clone)]
pub struct SeenRead {
    /// The entry.
    pub seq: u64,
    /// The row's value.
    pub counter: Counter,
    /// The entry that records the statement's wait for a lock; 0 if it did not wait.
    pub waited: u64,
}

impl Write {
    /// The operation whose write this write had seen: what its read returned, or what the statement itself found.
    pub fn had_seen(&self) -> &str {
        match (&self.basis, &self.read) {
            (Basis::EarlierRead, Some(read)) => &read.counter.last_op,
            _ => &self.overwrote,
        }
    }
}

impl History {
    /// Observes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        self.mail.see(entry);
        self.dependencies.see(entry);
        match &entry.event {
            Event::Header(header) => self.ordered = header.spec.is_scheduled(),
            Event::Setup { rows } => {
                self.setup.extend(rows.iter().map(|row| (row.row.clone(), (entry.seq, row.counter.clone()))));
                self.products
                    .extend(rows.iter().filter_map(|row| Some((row.row.clone(), row.unit_of.clone()?))));
            }
            Event::OperationBegan { row, quantity, .. } => self.began(entry, row, *quantity),
            Event::OperationEnded { outcome } => self.ended(entry, outcome),
            Event::Read { row, found: Some(counter), .. }
            | Event::FenceRaised(FenceRaised { row, found: Some(counter), .. }) => {
                self.read(entry, row, counter)
            }
            Event::Blocked { .. } => {
                self.waits.insert(entry.actor.clone().unwrap_or_default(), (entry.step.clone(), entry.seq));
            }
            Event::Wrote { .. } => self.wrote(entry),
            Event::Committed => self.committed(entry),
            Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
                self.open_writes.remove(entry.actor.as_deref().unwrap_or_default());
            }
            Event::FinalRead { rows, sales, more, .. } => {
                sales.iter().for_each(|sale| self.sales.push((entry.seq, sale.clone())));
                self.final_rows
                    .extend(rows.iter().map(|row| (row.row.clone(), (entry.seq, row.counter.clone()))));
                self.final_seq = (!more).then_some(entry.seq);
            }
            _ => {}
        }
    }

    /// The rows that hold the units of a product, as they were set up: the product's own, or one for each unit.
    pub fn rows_of<'a>(
        &'a self,
        product: &'a RowRef,
    ) -> impl Iterator<Item = (&'a RowRef, u64, &'a Counter)> + 'a {
        let rows = self.setup.iter().map(|(row, (seq, counter))| (row, *seq, counter));
        rows.filter(move |(row, ..)| self.product_of(row) == product)
    }

    /// Returns the operation with this id, or the original request of a repeated one.
    pub fn operation(&self, id: &str) -> Option<&Operation> {
        self.operations.get(self.place_of(id)?)
    }

    /// Returns that operation's index in `operations`.
    pub fn place_of(&self, id: &str) -> Option<usize> {
        self.operation_indexes.get(request_of(id)).copied()
    }

    /// Returns the final read's last entry, for evidence; 0 before there is one.
    pub fn final_seq(&self) -> u64 {
        self.final_seq.unwrap_or_default()
    }

    /// Returns the page of the final read that has this row, for evidence; the last page if none has it.
    pub fn seq_of(&self, table: &str, key: &str) -> u64 {
        let has_it = |(_, record): &&(u64, Record)| record.row.table == table && record.row.key == key;
        self.mail.records.iter().find(has_it).map_or_else(|| self.final_seq(), |(seq, _)| *seq)
    }

    fn began(&mut self, entry: &Entry, row: &RowRef, quantity: i64) {
        let (Some(actor), Some(id)) = (entry.actor.clone(), entry.operation.clone()) else {
            return;
        };
        self.reads.remove(&actor);
        self.operation_indexes.insert(id.clone(), self.operations.len());
        let (row, began_seq) = (row.clone(), entry.seq);
        self.operations.push(Operation {
            id,
            actor,
            row,
            quantity,
            began_seq,
            ended: None,
            committed_before: 0,
        });
    }

    fn ended(&mut self, entry: &Entry, outcome: &Outcome) {
        let Some(&place) = entry.operation.as_ref().and_then(|id| self.operation_indexes.get(id)) else {
            return;
        };
        let committed = self.committed_units(&self.operations[place].row.clone());
        let operation = &mut self.operations[place];
        operation.ended = Some((entry.seq, outcome.clone()));
        operation.committed_before = committed;
    }

    fn read(&mut self, entry: &Entry, row: &RowRef, counter: &Counter) {
        let Some(actor) = entry.actor.clone() else { return };
        let waited =
            self.waits.get(&actor).filter(|(step, _)| *step == entry.step).map_or(0, |(_, seq)| *seq);
        let read = SeenRead { seq: entry.seq, counter: counter.clone(), waited };
        self.reads.entry(actor).or_default().insert(row.clone(), read);
    }

    fn wrote(&mut self, entry: &Entry) {
        let Event::Wrote { row, overwrote, now, basis, committed } = &entry.event else {
            return;
        };
        let actor = entry.actor.clone().unwrap_or_default();
        let write = Write {
            seq: entry.seq,
            read: self.reads.get(&actor).and_then(|reads| reads.get(row)).cloned(),
            operation: entry.operation.clone().unwrap_or_default(),
            row: row.clone(),
            units: self.units_of(row, entry.operation.as_deref().unwrap_or_default()),
            overwrote: overwrote.clone(),
            now: now.clone(),
            basis: *basis,
            actor: actor.clone(),
        };
        if *committed {
            self.commit_write(write);
        } else {
            self.open_writes.entry(actor).or_default().push(write);
        }
    }

    fn committed(&mut self, entry: &Entry) {
        let open = self.open_writes.remove(entry.actor.as_deref().unwrap_or_default());
        open.into_iter().flatten().for_each(|write| self.commit_write(write));
    }

    fn commit_write(&mut self, write: Write) {
        let product = self.product_of(&write.row).clone();
        // A unit that is sold twice leaves the stock only once.
        if product == write.row || self.sold_units.insert(write.row.clone()) {
            add(self.units.entry(product).or_default(), write.units);
        }
        self.writes.push(write);
    }

    fn units_of(&self, row: &RowRef, operation: &str) -> i64 {
        if self.products.contains_key(row) {
            return 1;
        }
        self.operation(operation).map_or(0, |operation| operation.quantity)
    }

    /// Returns the product or owner that a row belongs to, or the row itself if it has none.
    pub fn product_of<'a>(&'a self, row: &'a RowRef) -> &'a RowRef {
        self.products.get(row).unwrap_or(row)
    }

    fn committed_units(&self, row: &RowRef) -> i64 {
        self.units.get(row).copied().unwrap_or_default()
    }
}
