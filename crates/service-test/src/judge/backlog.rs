//! Notices an outbox or a job table that runs fill, and that nothing takes up.
//!
//! Its poller may be slower than the grace period, or run in a process that the test file does not name. No wait shows
//! either of those, so this guesses from names. The guess can only turn `holds` into `undecided`.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::untested::Changes;
use crate::report::doubt::{Doubt, Reason};
use crate::run::record::Record;
use crate::step::queues::is_library_table;
use crate::step::rows::{RowChange, TableInfo};
use crate::step::times;
use crate::world::World;

/// Parts of a table name that suggest a queue with a poller.
const QUEUE_NAMES: [&str; 3] = ["outbox", "job", "queue"];
/// Words in a column name that suggest that the table is a queue with a poller.
const QUEUE_COLUMNS: [&str; 6] = ["sent", "published", "processed", "dispatched", "relayed", "attempts"];

#[derive(Default)]
pub(super) struct Backlog {
    /// The queue-like tables into which rows were inserted, by oid.
    filled: BTreeMap<u32, Rc<TableInfo>>,
    /// The tables in which a row was updated or deleted.
    taken_up: BTreeSet<u32>,
}

/// Whether an inserted row seems to wait for a poller. An inbox row, inserted as processed, does not.
fn is_queued(RowChange { table, new, .. }: &RowChange) -> bool {
    let is_now = |cell: &str| times::find(cell).any(|time| time.is_within(times::NEAR));
    let cells = table.columns.iter().zip(new.iter().flatten());
    let open = cells
        .filter(|(column, cell)| !(column.name.contains("processed") && cell.as_deref().is_some_and(is_now)));
    let mut words = open.flat_map(|(column, _)| column.name.split('_'));
    QUEUE_NAMES.iter().any(|name| table.sql.to_lowercase().contains(name))
        || words.any(|word| QUEUE_COLUMNS.contains(&word.strip_suffix("At").unwrap_or(word)))
}

impl Backlog {
    pub(super) fn add(&mut self, record: &Record) {
        for change in record.steps().iter().filter_map(|step| step.statement()).flat_map(|own| &own.changes) {
            let table = &change.table;
            if change.old.is_some() {
                self.taken_up.insert(table.oid);
            } else if is_queued(change) && !is_library_table(table) {
                self.filled.insert(table.oid, Rc::clone(table));
            }
        }
    }

    /// The name of a queue-like table that was filled and never consumed. None if the file sets `settle_ms`.
    pub(super) fn table(&self, world: &World) -> Option<&str> {
        let is_polled = |oid: u32| world.testbed.background().is_polled(oid);
        let mut filled = self.filled.iter().filter(|_| world.file.settle.is_none());
        let is_captured = |table: &TableInfo| world.file.cdc.iter().any(|cdc| cdc.may_name(table));
        filled
            .find(|(oid, table)| !self.taken_up.contains(oid) && !is_polled(**oid) && !is_captured(table))
            .map(|(_, table)| table.name.as_str())
    }

    /// Reports an invariant that is probably untested, because nothing consumed an outbox or job table.
    pub(super) fn doubt(&self, world: &World, changes: &Changes) -> Option<Doubt> {
        let table = self.table(world)?;
        world.file.invariants.iter().find_map(|invariant| {
            let subject = changes.first_unchanged(world, invariant)?.to_string();
            let reason =
                Reason::QueueNotTakenUp { table: table.into(), invariant: invariant.name.clone(), subject };
            Some(reason.at(invariant.sql.line))
        })
    }
}
