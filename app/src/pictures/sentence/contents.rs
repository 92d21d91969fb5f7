//! Describes the final contents of the tables.
//!
//! A long final read comes in pages, and only the first page has the counters.

use model::journal::event::{CounterRow, Record, Sale};
use model::spec::names::TEST;

use super::{accounts, tables};
use crate::ui::units::count;

/// The contents of one page.
pub(super) fn describe(rows: &[CounterRow], sales: &[Sale], records: &[Record]) -> String {
    let held: Vec<String> =
        rows.iter().map(|row| format!("{} holds {}", row.row, row.counter.amount)).collect();
    let held = held.join(", ");
    match rows.first() {
        None if !sales.is_empty() => {
            format!("{} recorded", count(sales.len() as u64, "more is", "more are"))
        }
        None if records.is_empty() => "the database is empty".to_owned(),
        None => tables(records),
        Some(first) if first.row.table == TEST => held,
        Some(_) => {
            let [one, many] =
                if accounts(rows) { ["posting is", "postings are"] } else { ["sale is", "sales are"] };
            format!("{held}, and {} recorded", count(sales.len() as u64, one, many))
        }
    }
}
