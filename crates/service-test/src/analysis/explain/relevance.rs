//! Scores tables and cells by their relevance to the violation, to filter out noise such as log tables.

use std::collections::{HashMap, HashSet};
use std::rc::Rc;

use super::Evidence;
use crate::report::{EXIT_INVARIANT, STATUS_INVARIANT};
use crate::step::Steps;
use crate::step::ids::ColumnId;
use crate::step::rows::{Row, RowChange, TableDifference, TableInfo};

/// The relevance score of a table or column that is named in the description of the violation.
const NAMED: u32 = 4;
/// The relevance score of data whose final value differs from that in the serial run.
const DIFFERS: u32 = 2;
/// The score of weak evidence: a word in a broken invariant's name, or a differing text, which may be random.
const HINTED: u32 = 1;

/// The type ids of `date`, `time`, `timestamp`, `timestamptz` and `timetz`.
const TIME_TYPES: [u32; 5] = [1082, 1083, 1114, 1184, 1266];
/// The type ids of `int8`, `int2`, `int4`, `float4`, `float8` and `numeric`.
const NUMBER_TYPES: [u32; 6] = [20, 21, 23, 700, 701, 1700];
const BOOLEAN_TYPE: u32 = 16;
/// Numbers that are probably seconds or milliseconds since 1970.
const EPOCH_RANGES: [std::ops::Range<f64>; 2] = [1.5e9..4e9, 1.5e12..4e12];
/// The most row changes of one statement that are scored.
const CHANGES_MAX: usize = 100;

/// A row's net change from the saved state to the end of the run.
pub(super) struct FinalRow {
    pub change: RowChange,
    /// The row as the serial run left it, if it existed before and neither run deleted it.
    pub serial: Option<Row>,
}

/// A table in which the run and the serial run end with different numbers of rows.
pub(super) struct Growth {
    pub table: Rc<TableInfo>,
    pub rows: isize,
    pub serial_rows: isize,
}

#[derive(Default)]
pub(super) struct Relevance {
    pub rows: Vec<FinalRow>,
    pub growths: Vec<Growth>,
    /// Whether the violation is a failed request or a process exit.
    pub is_about_a_failure: bool,
    named: HashSet<String>,
    hinted: HashSet<String>,
    /// The score of each column that differs from the serial run, by table oid and column.
    differing: HashMap<(u32, ColumnId), u32>,
    calls_differ: bool,
    /// Whether we know what the violation is about: a failed request, a process exit, or specific data.
    has_subject: bool,
}

impl Relevance {
    pub(super) fn new(evidence: &Evidence) -> Self {
        let found = evidence.values.iter().map(|value| &value.found);
        let mut relevance = Self {
            named: found.chain(evidence.cells).flat_map(|text| words(text)).collect(),
            hinted: evidence.ending.broken().iter().flat_map(|name| words(name)).collect(),
            ..Self::default()
        };
        let has_serial_run = evidence.serial_differences.is_some();
        let serial_differences = evidence.serial_differences.unwrap_or_default();
        relevance.calls_differ = has_serial_run && calls(evidence.steps) != calls(evidence.serial_steps);
        let mut seen = HashSet::new();
        for difference in evidence.differences.iter().chain(serial_differences) {
            let table = &difference.table;
            if seen.insert(table.oid) {
                let find = |all: &[TableDifference]| all.iter().position(|one| one.table.oid == table.oid);
                let own = find(evidence.differences).map(|index| &evidence.differences[index]);
                let serial = find(serial_differences).map(|index| &serial_differences[index]);
                let is_comparable = has_serial_run && own.iter().chain(&serial).all(|one| !one.is_truncated);
                let (own, serial) =
                    (own.map(paired).unwrap_or_default(), serial.map(paired).unwrap_or_default());
                if is_comparable {
                    relevance.compare(table, own, &serial)
                } else {
                    relevance.rows.extend(own.into_iter().map(|change| FinalRow { change, serial: None }))
                }
            }
        }
        let is_failure = |name: &String| [STATUS_INVARIANT, EXIT_INVARIANT].contains(&name.as_str());
        relevance.is_about_a_failure = evidence.ending.broken().iter().any(is_failure);
        relevance.has_subject = relevance.is_about_a_failure
            || relevance.of_name("calls").max(relevance.of_name("published")) >= NAMED
            || relevance.rows.iter().any(|row| relevance.is_named(&row.change));
        relevance
    }

    fn is_named(&self, change: &RowChange) -> bool {
        let table = &change.table;
        let is_update = change.old.is_some() && change.new.is_some();
        let mut columns = if is_update { changed_columns(change) } else { table.columns.keys().collect() };
        columns.retain(|column| !table.key.contains(column));
        let names = columns.into_iter().map(|column| &table.columns[column].name);
        names.chain([&table.name]).any(|name| self.of_name(name) >= NAMED)
    }

    /// Whether the violation is known to concern other data, so that a race on this row cannot explain it.
    pub(crate) fn is_beside_the_finding(&self, change: &RowChange) -> bool {
        self.has_subject && !self.is_named(change)
    }

    /// Records how a table differs from the serial run. Inserts are only counted, as their ids may vary.
    fn compare(&mut self, table: &Rc<TableInfo>, mut own: Vec<RowChange>, serial: &[RowChange]) {
        let growth = |changes: &[RowChange]| -> isize {
            changes
                .iter()
                .map(|change| isize::from(change.new.is_some()) - isize::from(change.old.is_some()))
                .sum()
        };
        if growth(&own) != growth(serial) {
            self.growths.push(Growth {
                table: table.clone(),
                rows: growth(&own),
                serial_rows: growth(serial),
            });
        }
        let written: HashSet<Row> = own.iter().filter_map(|change| change.old.clone()).collect();
        let only_serial =
            serial.iter().filter(|change| change.new.is_some()).filter_map(|change| change.old.as_ref());
        own.extend(only_serial.filter(|old| !written.contains(*old)).map(|old| RowChange {
            table: table.clone(),
            old: Some(old.clone()),
            new: Some(old.clone()),
        }));
        let serial: HashMap<&Row, &Option<Row>> =
            serial.iter().filter_map(|change| Some((change.old.as_ref()?, &change.new))).collect();
        for change in own {
            let kept = change.old.as_ref().filter(|_| change.new.is_some());
            let serial = kept.and_then(|old| serial.get(old).map_or(Some(old.clone()), |new| (*new).clone()));
            let row = FinalRow { change, serial };
            for column in row.wrong_columns() {
                let is_exact = is_number(table, column) || table.columns[column].type_oid == BOOLEAN_TYPE;
                self.differing.insert((table.oid, column), if is_exact { DIFFERS } else { HINTED });
            }
            self.rows.push(row);
        }
    }

    /// How closely a table or column of this name is tied to the broken invariant.
    pub(crate) fn of_name(&self, name: &str) -> u32 {
        let name = name.rsplit('.').next().unwrap_or_default().to_lowercase();
        let forms = [format!("{name}s"), name.trim_end_matches('s').to_owned(), name.clone()];
        let is_hinted = forms.iter().any(|form| self.hinted.contains(form));
        NAMED * u32::from(self.named.contains(&name)) + HINTED * u32::from(is_hinted)
    }

    /// Scores a column's relevance to the violation. Being named does not count for a primary key column.
    pub(crate) fn of_column(&self, table: &TableInfo, column: ColumnId) -> u32 {
        let info = table.columns.get(column).filter(|_| !table.key.contains(&column));
        info.map_or(0, |info| self.of_name(&info.name))
            + self.differing.get(&(table.oid, column)).unwrap_or(&0)
    }

    /// How closely a row change is tied to the broken invariant.
    pub(crate) fn of_change(&self, change: &RowChange) -> u32 {
        let table = &change.table;
        let own = match (&change.old, &change.new) {
            (Some(old), Some(new)) => {
                let written = table.columns.keys().filter(|column| old.get(*column) != new.get(*column));
                written.map(|column| self.of_column(table, column)).max().unwrap_or(0)
            }
            _ => {
                let has_grown = self.growths.iter().any(|growth| growth.table.oid == table.oid);
                let columns = table.columns.keys().map(|column| self.of_column(table, column));
                DIFFERS * u32::from(has_grown) + columns.max().unwrap_or(0).min(DIFFERS)
            }
        };
        self.of_name(&table.name) + own
    }

    pub(crate) fn of_changes(&self, changes: &[RowChange]) -> u32 {
        changes.iter().take(CHANGES_MAX).map(|change| self.of_change(change)).max().unwrap_or(0)
    }

    /// The relevance of calls and publishes, which invariants read as `interleave.calls` and `.published`.
    pub(crate) fn of_calls(&self) -> u32 {
        self.of_name("calls").max(self.of_name("published")) + DIFFERS * u32::from(self.calls_differ)
    }

    pub(crate) fn is_about_keys(&self) -> bool {
        self.named.iter().chain(&self.hinted).any(|word| word.starts_with("idempoten"))
            || self.of_name("key") > 0
    }

    pub(crate) fn of_row(&self, row: &FinalRow) -> u32 {
        let wrong = row.wrong_columns().into_iter().map(|column| self.of_column(&row.change.table, column));
        self.of_change(&row.change) + wrong.max().unwrap_or(0)
    }

    /// Whether the cell is known to end as it does in the serial run.
    pub(crate) fn ends_as_in_serial_run(&self, change: &RowChange, column: ColumnId) -> bool {
        let row = self.rows.iter().find(|row| is_same_row(&row.change, change));
        row.is_some_and(|row| row.serial.is_some() && !row.wrong_columns().contains(&column))
    }
}

impl FinalRow {
    /// The columns that differ from the serial run, apart from times.
    pub(crate) fn wrong_columns(&self) -> Vec<ColumnId> {
        differing_columns(&self.change.table, self.change.new.as_ref(), self.serial.as_ref())
    }
}

/// The columns that an update changed, apart from times that only moved.
pub(crate) fn changed_columns(change: &RowChange) -> Vec<ColumnId> {
    differing_columns(&change.table, change.old.as_ref(), change.new.as_ref())
}

fn differing_columns(table: &TableInfo, one: Option<&Row>, other: Option<&Row>) -> Vec<ColumnId> {
    let (Some(one), Some(other)) = (one, other) else { return Vec::new() };
    let differs = |column: &ColumnId| {
        let (one, other) = (cell(one, *column), cell(other, *column));
        one != other && !(is_time(table, *column, one) && is_time(table, *column, other))
    };
    table.columns.keys().filter(differs).collect()
}

pub(super) fn cell(row: &Row, column: ColumnId) -> Option<&str> {
    row.get(column)?.as_deref()
}

pub(super) fn number(row: Option<&Row>, column: ColumnId) -> Option<f64> {
    cell(row?, column)?.parse().ok()
}

pub(super) fn is_number(table: &TableInfo, column: ColumnId) -> bool {
    NUMBER_TYPES.contains(&table.columns[column].type_oid)
}

pub(crate) fn is_time(table: &TableInfo, column: ColumnId, value: Option<&str>) -> bool {
    let Some(value) = value else { return false };
    let is_epoch = |number: f64| EPOCH_RANGES.iter().any(|range| range.contains(&number));
    TIME_TYPES.contains(&table.columns[column].type_oid)
        || is_number(table, column) && value.parse().is_ok_and(is_epoch)
}

/// Whether two changes hit the same row: by primary key, or else if one's new row is the other's old row.
pub(crate) fn is_same_row(one: &RowChange, other: &RowChange) -> bool {
    if one.table.oid != other.table.oid {
        return false;
    }
    if one.table.key.is_empty() {
        return one.new.is_some() && one.new == other.old || other.new.is_some() && other.new == one.old;
    }
    match (one.new.as_ref().or(one.old.as_ref()), other.new.as_ref().or(other.old.as_ref())) {
        (Some(first), Some(second)) => {
            one.table.key.iter().all(|column| first.get(*column) == second.get(*column))
        }
        _ => false,
    }
}

/// Joins the removed and the added rows that have the same key. Without a key, one of each is taken as an
/// update.
fn paired(difference: &TableDifference) -> Vec<RowChange> {
    let TableDifference { table, removed, added, .. } = difference;
    let can_pair = !table.key.is_empty() || removed.len() == 1 && added.len() == 1;
    let key =
        |row: &Row| -> Row { table.key.iter().map(|column| row.get(*column).cloned().flatten()).collect() };
    let mut positions: HashMap<Row, usize> = HashMap::new();
    let mut changes = Vec::new();
    for row in removed {
        positions.insert(key(row), changes.len());
        changes.push(RowChange { table: table.clone(), old: Some(row.clone()), new: None });
    }
    for row in added {
        match positions.remove(&key(row)).filter(|_| can_pair) {
            Some(position) => changes[position].new = Some(row.clone()),
            None => changes.push(RowChange { table: table.clone(), old: None, new: Some(row.clone()) }),
        }
    }
    changes
}

fn words(text: &str) -> Vec<String> {
    let words = text.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
    words.filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

fn calls(steps: &Steps) -> usize {
    steps.iter().filter(|step| step.body.is_outgoing()).count()
}
