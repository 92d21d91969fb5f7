//! Finds the rows that a broken invariant is about, as the run left them.

use std::collections::{BTreeMap, BTreeSet};

use model::journal::event::{Entry, Event, Fields, RowRef, Value};
use model::journal::verdict::{Ruling, Verdict};
use model::view::tables::{Tables, key_of};
use serde::{Deserialize, Serialize};

use super::verdict::ruled;
use crate::pictures::share::WrongRows;

/// The wrong rows of one table.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Table {
    name: String,
    columns: Vec<String>,
    rows: Vec<Vec<String>>,
}

impl Table {
    fn of(name: &str, rows: &[(&RowRef, &Fields)]) -> Self {
        let key = key_of(name);
        let fields: BTreeSet<&str> =
            rows.iter().flat_map(|(_, fields)| fields.keys()).map(|name| name.as_str()).collect();
        let fields: Vec<&str> = fields.into_iter().filter(|name| Some(*name) != key).collect();
        let cells = |(row, values): &(&RowRef, &Fields)| {
            let values = fields.iter().map(|name| values.get(*name).map(cell).unwrap_or_default());
            key.map(|_| row.key.to_string()).into_iter().chain(values).collect()
        };
        Self {
            name: name.to_owned(),
            columns: key.iter().chain(&fields).map(|name| (*name).to_owned()).collect(),
            rows: rows.iter().map(cells).collect(),
        }
    }

    pub fn shared(&self) -> WrongRows {
        WrongRows { table: self.name.clone(), columns: self.columns.clone(), rows: self.rows.clone() }
    }
}

/// A value as a table shows it: a text has no quotes there.
fn cell(value: &Value) -> String {
    match value {
        Value::Text(text) => text.to_string(),
        other => other.to_string(),
    }
}

/// Returns the rows that the evidence of the broken invariants wrote.
///
/// Only evidence that includes the final read counts. Any other violation, such as a dirty read or a view that went
/// back for a moment, may have left every row right.
pub(super) fn of(entries: &[Entry], verdict: &Verdict) -> Vec<Table> {
    let entry = |seq: u64| entries.get(usize::try_from(seq).ok()?.checked_sub(1)?);
    let mut cited: Vec<&Entry> = Vec::new();
    for judgement in ruled(verdict, Ruling::Broken) {
        let evidence: Vec<&Entry> = judgement.evidence.iter().filter_map(|piece| entry(piece.seq)).collect();
        if evidence.iter().any(|entry| matches!(entry.event, Event::FinalRead { .. })) {
            cited.extend(evidence);
        }
    }
    if cited.is_empty() {
        return Vec::new();
    }
    let tables = Tables::after(entries);
    let written: BTreeSet<RowRef> = cited.into_iter().flat_map(|entry| tables.written_by(entry)).collect();
    let mut by_table: BTreeMap<&str, Vec<(&RowRef, &Fields)>> = BTreeMap::new();
    for (row, fields) in written.iter().filter_map(|row| tables.rows.get_key_value(row)) {
        by_table.entry(row.table.as_str()).or_default().push((row, fields));
    }
    by_table.into_iter().map(|(name, rows)| Table::of(name, &rows)).collect()
}
