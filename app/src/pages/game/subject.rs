//! Knows which value a challenge's invariant is about, and which rows show that it broke.

use lab::event::{Entry, Event, RowRef, Value};
use lab::names::{
    ACCOUNTS, CHARGES, EVENT, LEDGER, ORDERS, PARCELS, PAYMENTS, RESERVATIONS, SHIPMENTS, STEPS, STOCK, VIEW,
};
use lab::tables::Tables;

use super::board::{Board, Move};
use crate::parts::timeline::Level;
use crate::words::{game as words, timeline};

const STATUS: &str = "status";
/// The setting with which events add to the view instead of replacing it.
const DELTAS: &str = "deltas";

/// The tables that the invariant judges.
pub fn tables(board: &Board) -> &'static [&'static str] {
    let calls_provider =
        || board.entries.iter().any(|entry| matches!(entry.event, Event::Called { to: None, .. }));
    match (board.spec.as_ref().map_or("", |spec| &spec.scenario), board.invariant.as_str()) {
        ("stock", _) => &[STOCK, "sales"],
        ("transfer", _) => &[ACCOUNTS],
        ("checkout", _) => &[RESERVATIONS, PAYMENTS, PARCELS],
        ("order-status", _) => &[VIEW],
        ("payments", _) if calls_provider() => &[CHARGES],
        ("payments", _) => &[LEDGER],
        (_, "no-double-order") => &[ORDERS],
        (_, "no-phantom") => &[SHIPMENTS, ORDERS],
        _ => &[SHIPMENTS],
    }
}

/// Whether a row of those tables has a part in the violation: the verdict cites its write, or none of its table.
pub fn is_wrong(board: &Board, row: &RowRef) -> bool {
    let cited = board.moves.iter().filter(|made| made.is_evidence);
    let cited = cited.filter_map(|made| written_row(&board.entries[made.entry]));
    let cited = Vec::from_iter(cited.filter(|cited| cited.table == row.table));
    let is_broken = board.ending.as_ref().is_some_and(|ending| ending.anomaly.is_some());
    is_broken && tables(board).contains(&row.table.as_str()) && (cited.is_empty() || cited.contains(&row))
}

/// A shipment's key begins with its order, as in `order-1.placed-0-1`.
fn order_of(row: &RowRef) -> Option<&str> {
    row.key.split('.').next()
}

fn written_row(entry: &Entry) -> Option<&RowRef> {
    match &entry.event {
        Event::Wrote { row, .. } | Event::Stored { row, .. } => Some(row),
        _ => None,
    }
}

/// The judged value after each move. The provider's charges are known only at the end, so they have no level.
pub fn level(board: &Board) -> Option<Level> {
    let table = *tables(board).first().filter(|table| **table != CHARGES)?;
    let has_deltas = board.spec.as_ref()?.knob(DELTAS) > 0;
    let is_about_order = board.invariant == "order-kept-per-key";
    let (column, start) = match table {
        VIEW if has_deltas => (words::EVENTS_APPLIED, Some("0")),
        VIEW => (STATUS, None),
        _ if is_about_order => (words::LATEST_EVENT, None),
        _ => (timeline::ROWS, Some("0")),
    };
    let mut level = Level::new(table.to_owned(), column.to_owned(), start.map(str::to_owned));
    let is_own_write =
        |made: &&Move| written_row(&board.entries[made.entry]).is_some_and(|row| row.table == table);
    let last_cited =
        board.moves.iter().filter(is_own_write).rfind(|made| made.is_evidence).map(|made| made.entry);
    let cited_order = last_cited.and_then(|entry| order_of(written_row(&board.entries[entry])?));
    let mut known: Vec<RowRef> = Vec::new();
    for (index, made) in board.moves.iter().enumerate() {
        let state = Tables::after(&board.entries[..=made.entry]);
        let rows = Vec::from_iter(state.rows.iter().filter(|(row, _)| row.table == table));
        let newest = rows
            .iter()
            .find(|(row, _)| !known.contains(row) && (cited_order.is_none() || order_of(row) == cited_order));
        let value = match table {
            VIEW => rows
                .first()
                .and_then(|(_, fields)| fields.get(if has_deltas { STEPS } else { STATUS }))
                .map(text),
            _ if is_about_order => newest.and_then(|(_, fields)| fields.get(EVENT)).map(text),
            _ => Some(rows.len().to_string()),
        };
        known = rows.iter().map(|(row, _)| (*row).clone()).collect();
        if let Some(value) = value.filter(|value| Some(value.as_str()) != level.latest()) {
            if last_cited.is_some_and(|cited| cited <= made.entry) {
                level.first_wrong.get_or_insert(level.changes.len());
            }
            level.changes.push((index, value));
        }
    }
    level.anomaly = board.ending.as_ref().and_then(|ending| ending.anomaly.clone());
    Some(level)
}

/// A value without the quotes of SQL.
pub fn text(value: &Value) -> String {
    match value {
        Value::Text(text) => text.to_string(),
        other => other.to_string(),
    }
}
