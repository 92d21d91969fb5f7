//! Knows which tables a challenge's invariant is about, and which rows show that it broke.

use model::journal::event::{Entry, Event, RowRef, Value};
use model::spec::names::{
    ACCOUNTS, CHARGES, LEDGER, ORDERS, PARCELS, PAYMENTS, RESERVATIONS, SHIPMENTS, STOCK, VIEW,
};

use super::board::Board;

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

fn written_row(entry: &Entry) -> Option<&RowRef> {
    match &entry.event {
        Event::Wrote { row, .. } | Event::Stored { row, .. } => Some(row),
        _ => None,
    }
}

/// A value without the quotes of SQL.
pub fn text(value: &Value) -> String {
    match value {
        Value::Text(text) => text.to_string(),
        other => other.to_string(),
    }
}
