//! Names the values below the lanes of a lab's run.

use model::journal::event::{Fields, RowRef};
use model::spec::names::{ACCOUNTS, PAYMENTS, RESERVATIONS, SHIPMENTS, STAMP, STEPS, TAKEN};

use super::{Run, number, text};
use crate::ui::units::count;

pub(crate) const STATUS: &str = "status";
pub(crate) const NONE: &str = "none";

pub(crate) fn table(table: &str) -> &str {
    match table {
        RESERVATIONS => "goods",
        PAYMENTS => "payment",
        SHIPMENTS => "shipped",
        other => other,
    }
}

pub(crate) fn counter(run: &Run<'_>, row: &RowRef) -> String {
    match run.row_name(row) {
        Some(name) if row.table == ACCOUNTS => format!("account {name}"),
        // The chips use the letter, and the explanation uses the key.
        Some(name) if name != row.key.as_str() => format!("row {} ({name})", row.key),
        Some(name) => format!("row {name}"),
        None if row.table == model::spec::names::TEST => "committed".to_owned(),
        None => row.table.to_string(),
    }
}

pub(crate) fn view(run: &Run<'_>, row: &RowRef) -> String {
    if run.has_one_key { "view".to_owned() } else { row.key.to_string() }
}

pub(crate) fn partition(number: usize) -> String {
    format!("partition {number}")
}

pub(crate) fn amount(amount: i64, version: Option<i64>, token: Option<i64>) -> String {
    match (version, token) {
        (_, Some(token)) => format!("{amount}, token\u{a0}{token}"),
        (Some(version), _) => format!("{amount}, version\u{a0}{version}"),
        _ => amount.to_string(),
    }
}

/// An order as the view has it.
pub(crate) fn order(run: &Run<'_>, fields: Option<&Fields>) -> String {
    let Some(fields) = fields else { return "empty".to_owned() };
    let value = if run.has_deltas() {
        count(number(fields, STEPS).unsigned_abs(), "step", "steps")
    } else {
        text(fields, STATUS).to_owned()
    };
    run.versioned(&value, number(fields, "version"), number(fields, STAMP))
}

/// The state of a saga's step in its service's table.
pub(crate) fn service(table: &str, state: &str, was_undone: bool) -> String {
    let state = match (table, state) {
        (_, "") => NONE,
        (RESERVATIONS, TAKEN) => "reserved",
        (PAYMENTS, TAKEN) => "charged",
        (RESERVATIONS, _) if was_undone => "released",
        (PAYMENTS, _) if was_undone => "refunded",
        _ => state,
    };
    state.to_owned()
}
