//! Decides whether processes that reserve ids in blocks (hi/lo) can be reused between runs without a restart.
//!
//! Their ids then differ in each run, and the search does not control which process has the lower ones. That
//! is harmless unless the test hard-codes an id, a query sorts by it, or a saved row already has it.

use std::collections::{BTreeMap, BTreeSet};

use text::clip;

use crate::analysis::access::NamedColumn;
use crate::run::record::Record;
use crate::step::ids::{ColumnId, ProcessId};
use crate::step::rows::{RowChange, TableInfo};
use crate::step::tokens::literals;
use crate::world::World;

struct WrittenInteger {
    value: i64,
    process: ProcessId,
    /// Whether the value equals the id of a row inserted in this run, and so may be a primary or foreign key.
    may_be_id: bool,
}

#[derive(Default)]
pub(crate) struct HeldIds {
    /// The columns in which two serial runs differ only by new ids: keys, and references to them.
    columns: BTreeSet<NamedColumn>,
    /// The columns with the same values in both serial runs, which therefore come from the requests.
    given_keys: BTreeSet<NamedColumn>,
    /// The reason why ids must be the same in each run, which forces a restart before each.
    pub need_to_repeat: Option<String>,
}

impl HeldIds {
    pub(crate) fn learn(world: &mut World, first: &Record, second: &Record) -> Self {
        let mut held = Self::default();
        if !keeps_blocks(world) {
            return held;
        }
        let (before, after) = (integers(world, first), integers(world, second));
        let lookups = world.testbed.analysis.lookups(second.steps());
        for (column, old) in &before {
            let Some(new) = after.get(column) else { continue };
            let (lost, gained) = (surplus(old, new), surplus(new, old));
            if lost.is_empty() && gained.is_empty() {
                held.given_keys.insert(column.clone());
            } else if lost.iter().chain(&gained).all(|written| written.may_be_id) {
                held.columns.insert(column.clone());
                let is_gone = |id: &i64| new.iter().all(|written| written.value != *id);
                let is_named = |id: &i64| lookups.values.contains(&(column.clone(), id.cast_unsigned()));
                if let Some(id) = lost.iter().map(|written| written.value).filter(is_gone).find(is_named) {
                    let name = name_of(world, column);
                    held.need_to_repeat = Some(format!(
                        "the test names the new id {id} of {name}, and they take ids in blocks; capture the id instead"
                    ));
                }
            }
        }
        let named = held.need_to_repeat.take().or_else(|| named_text(world, first, second));
        held.need_to_repeat = named.or_else(|| held.check(world, second));
        held
    }

    pub(crate) fn has_any(&self) -> bool {
        !self.columns.is_empty()
    }

    pub(crate) fn has(&self, table: &TableInfo, column: ColumnId) -> bool {
        self.columns.contains(&(table.oid, table.columns[column].name.clone()))
    }

    /// Returns a reason to restart the processes before each run, if the ids that they reserve in blocks
    /// (hi/lo) may collide with the setup's rows, or if a query depends on their order.
    pub(crate) fn check(&self, world: &mut World, record: &Record) -> Option<String> {
        if !keeps_blocks(world) {
            return None;
        }
        let ranked = world.testbed.analysis.lookups(record.steps()).ranked;
        let mut saved = BTreeMap::new();
        for (_, change) in changes(record) {
            let Some((column, id, highest)) = new_id(change) else { continue };
            let is_below = saved.entry((change.table.oid, column.to_owned())).or_insert(false);
            *is_below |= id < highest;
        }
        integers(world, record).iter().find_map(|(column, written)| {
            let is_key = saved.contains_key(column) && !self.given_keys.contains(column);
            let writers = written.iter().filter(|written| written.may_be_id).map(|written| written.process);
            let has_several_writers = writers.collect::<BTreeSet<_>>().len() > 1;
            let name = name_of(world, column);
            if is_key && saved[column] {
                Some(format!(
                    "they take ids in blocks, which would reach those that the setup left in {name}"
                ))
            } else if (is_key || self.columns.contains(column))
                && has_several_writers
                && ranked.contains(column)
            {
                Some(format!("they take ids in blocks, and a query depends on the order of those in {name}"))
            } else {
                None
            }
        })
    }
}

/// Returns a reason to restart for each run if the test hard-codes a text made from an id, such as `ORD-1`.
fn named_text(world: &World, first: &Record, second: &Record) -> Option<String> {
    let texts = |record| {
        let rows = changes(record).flat_map(|(_, change)| change.new.iter().flatten().flatten());
        rows.filter(|cell| cell.contains(|letter: char| letter.is_ascii_digit())).collect::<BTreeSet<_>>()
    };
    let statements = second.steps().iter().filter_map(|step| Some(&step.statement()?.sql));
    let invariants = world.file.invariants.iter().map(|invariant| &invariant.sql.text);
    let named: BTreeSet<String> = statements.chain(invariants).flat_map(|sql| literals(sql)).collect();
    let (before, after) = (texts(first), texts(second));
    let text = before.difference(&after).find(|text| named.contains(**text))?;
    Some(format!(
        "the test names {}, which seems to contain a new id, and they take ids in blocks",
        clip(text)
    ))
}

fn keeps_blocks(world: &World) -> bool {
    world.testbed.restarts.cause().is_none() && world.has_id_blocks()
}

fn name_of(world: &World, (oid, column): &NamedColumn) -> String {
    let tables = world.testbed.database.tables();
    format!("{}.{column}", tables.get(*oid).map_or("", |table| &table.name))
}

fn changes(record: &Record) -> impl Iterator<Item = (ProcessId, &RowChange)> {
    record.steps().iter().flat_map(|step| {
        let changes = step.statement().into_iter().flat_map(|statement| &statement.changes);
        changes.map(|change| (step.process, change))
    })
}

/// For an inserted row whose id may be preallocated (hi/lo): (key column, id, highest id after the setup).
fn new_id(change: &RowChange) -> Option<(&str, i64, i64)> {
    let key = *change.table.key.first()?;
    let (column, row) = (&change.table.columns[key], change.new.as_ref().filter(|_| change.old.is_none())?);
    Some((&column.name, row.get(key)?.as_ref()?.parse().ok()?, column.highest_saved_id?))
}

fn integers(world: &World, record: &Record) -> BTreeMap<NamedColumn, Vec<WrittenInteger>> {
    let mut owners: BTreeMap<i64, BTreeSet<ProcessId>> = BTreeMap::new();
    for (process, change) in changes(record) {
        if let Some((_, id, _)) = new_id(change) {
            owners.entry(id).or_default().insert(process);
        }
    }
    let mut integers: BTreeMap<NamedColumn, Vec<WrittenInteger>> = BTreeMap::new();
    for (process, change) in changes(record) {
        for (cell, column) in change.new.iter().flatten().zip(&change.table.columns) {
            let Some(value) = cell.as_ref().and_then(|cell| cell.parse().ok()) else { continue };
            // A match with another replica's id may be a coincidence: an in-memory counter can run in step.
            let may_know = |owner: &ProcessId| {
                *owner == process || world.cast.first_twin(*owner) != world.cast.first_twin(process)
            };
            let may_be_id = owners.get(&value).is_some_and(|owners| owners.iter().any(may_know));
            let written = WrittenInteger { value, process, may_be_id };
            integers.entry((change.table.oid, column.name.clone())).or_default().push(written);
        }
    }
    integers
}

/// The multiset difference of `all` minus `others`, by value.
fn surplus<'a>(all: &'a [WrittenInteger], others: &[WrittenInteger]) -> Vec<&'a WrittenInteger> {
    let mut counts: BTreeMap<i64, isize> = BTreeMap::new();
    for written in others.iter() {
        *counts.entry(written.value).or_default() += 1;
    }
    let mut is_left = |written: &&WrittenInteger| {
        let count = counts.entry(written.value).or_default();
        *count -= 1;
        *count < 0
    };
    all.iter().filter(&mut is_left).collect()
}
