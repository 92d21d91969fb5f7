//! Detects a random choice among a few values, such as a seat. The search cannot try the other values.
//!
//! After the same schedule, a statement must write the same cells. Ids, tokens and times may differ. They are
//! distinguished from a choice by being long and by never repeating.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use crate::file::Parts;
use crate::limits::CACHED_MAX;
use crate::report::doubt::{Doubt, Reason};
use crate::run::Variation;
use crate::run::record::Record;
use crate::step::ids::{ColumnId, LineNumber};
use crate::step::queues::is_library_table;
use crate::step::rows::{RowChange, TableInfo};
use crate::step::tokens::words;
use crate::step::{StepBody, hash};

/// A value up to this length is assumed to come from a small set, like a seat number, and not to be an id.
const SHORT_CHARACTERS_MAX: usize = 2;
const WORD_CHARACTERS_MAX: usize = 10;
/// The most values remembered per written cell, to detect one that varies randomly between runs.
const VALUES_MAX: usize = 8;
const ROWS_MAX: usize = 20;
/// Parts of column names that suggest a timing or a PID. Such values may differ between identical runs.
const MEASUREMENTS: [&str; 10] =
    ["duration", "elapsed", "latency", "took", "time", "second", "milli", "_ms", "delay", "pid"];

#[derive(Default)]
pub(super) struct Chance {
    /// The hashed values of each cell, latest last, keyed by a hash of the schedule and the cell's position.
    values: HashMap<u64, Vec<u64>>,
    /// Maps each (table, column) that gets a randomly picked value to the test file line of its writer.
    choices: BTreeMap<(String, String), LineNumber>,
}

impl Chance {
    pub(super) fn add(&mut self, record: &Record) {
        if record.is_burst() || record.was_contended() || *record.variation() != Variation::default() {
            return;
        }
        // Ignore new ids: they can differ because the tester's trial polls consume sequence values.
        let changes = record.steps().iter().filter_map(|step| step.statement()).flat_map(|own| &own.changes);
        let ids: BTreeSet<_> = changes.flat_map(new_ids).collect();
        let mut history = 0;
        let steps = record.steps().iter().zip(record.move_of_step());
        for (step, made_by) in steps.take_while(|(step, _)| !matches!(step.body, StepBody::Fault(_))) {
            let choice = record.moves().get(*made_by).map(|choice| (choice.offered.shape, choice.rank));
            history = hash((history, step.actor, choice));
            // Skip a statement that waited for a lock, since its writes depend on later scheduling choices.
            let Some(statement) = step.statement().filter(|own| own.waits_for.is_none()) else { continue };
            for (row, RowChange { table, new, .. }) in statement.changes.iter().take(ROWS_MAX).enumerate() {
                for (column, cell) in new.iter().flat_map(|row| row.iter_enumerated()) {
                    let Some(cell) = cell.as_deref().filter(|cell| !ids.contains(cell)) else { continue };
                    if self.is_choice(hash((history, row, table.oid, column)), cell) && matters(table, column)
                    {
                        let name = table.columns[column].name.clone();
                        self.choices.entry((table.name.clone(), name)).or_insert(step.line);
                    }
                }
            }
        }
    }

    /// Records the value written to a cell. Returns whether it seems randomly picked from a few options: it
    /// differs from the last run with the same schedule, and is short or has been seen before.
    fn is_choice(&mut self, place: u64, cell: &str) -> bool {
        if self.values.len() >= CACHED_MAX && !self.values.contains_key(&place) {
            return false;
        }
        let (known, value) = (self.values.entry(place).or_default(), hash(cell));
        if known.last() == Some(&value) {
            return false;
        }
        let is_choice = known.contains(&value) || !known.is_empty() && is_one_of_few(cell);
        if known.len() == VALUES_MAX {
            known.remove(0);
        }
        known.push(value);
        is_choice
    }

    /// Reports a column that affects the verdict and gets a random value, whose alternatives we cannot try.
    pub(super) fn doubt(&self, file: &Parts) -> Option<Doubt> {
        let names: BTreeSet<_> =
            file.invariants.iter().flat_map(|invariant| words(&invariant.sql.text)).collect();
        self.choices.iter().find_map(|((table, column), line)| {
            let column = format!("{table}.{column}");
            let is_ignored = file.ignore.iter().any(|entry| [table, &column].contains(&&entry.text));
            let is_judged = file.invariants.is_empty()
                || table.rsplit('.').next().is_some_and(|name| names.contains(name));
            (is_judged && !is_ignored).then(|| Reason::ChosenByChance { column }.at(*line))
        })
    }
}

fn new_ids(change: &RowChange) -> impl Iterator<Item = &str> {
    let cells = change.new.iter().filter(|_| change.old.is_none()).flatten().zip(&change.table.columns);
    cells.filter(|(_, column)| column.is_sequence).filter_map(|(cell, _)| cell.as_deref())
}

fn is_one_of_few(cell: &str) -> bool {
    let is_word = cell.len() <= WORD_CHARACTERS_MAX && cell.bytes().all(|byte| byte.is_ascii_lowercase());
    is_word || cell.len() <= SHORT_CHARACTERS_MAX
}

fn matters(table: &TableInfo, column: ColumnId) -> bool {
    let name = table.columns[column].name.to_lowercase();
    !is_library_table(table) && !MEASUREMENTS.iter().any(|part| name.contains(part))
}
