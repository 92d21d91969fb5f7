//! Holds the labels that a run's diagram shares with its legend and its exports.

pub(crate) use crate::ui::labels::{END_PRESENTATION as LEAVE, PRESENT};

/// Shown before the first run.
pub const EMPTY: &str = "Press Run. Each actor gets a lane, with the database rows below.";
/// The note below a scheduled run.
pub const TIME_VIRTUAL: &str = "Scheduled run: one actor runs at a time, and time is virtual.";
/// The note below a live run.
pub const TIME_REAL: &str = "Live run: real concurrency on real connections, without a scheduler.";
/// The accessible name of the legend.
pub const LEGEND: &str = "What the marks mean";

/// The label above the mark of a read or a write.
pub fn amount(is_read: bool, amount: &str) -> String {
    format!("{} {amount}", if is_read { "reads" } else { "writes" })
}

/// The legend of the columns: two kinds above the line and three below. A live run only samples its waits.
pub fn counted(has_messages: bool) -> [&'static str; 5] {
    let (turned_away, overwritten) = if has_messages {
        ("refused, nacked, unchanged", "writes over newer versions")
    } else {
        ("conflicts, refusals", "lost updates")
    };
    ["writes", "publications, calls", "waits seen", turned_away, overwritten]
}

/// Replaces that unit, and labels the map, if all consumers share one queue.
pub const SHARED_QUEUE: &str = "shared queue";
/// The unit of a row with a plain value.
pub const VALUE: &str = "value";

/// Labels the path of a message that was never published.
pub const NEVER_SENT: &str = "never sent";

/// The label of a lease's bar.
pub fn lease(number: u64) -> String {
    format!("lease {number}")
}

/// A lease's label on a short bar; a bare number would look like an amount.
pub fn short_lease(number: u64) -> String {
    format!("L{number}")
}

/// Shortens `waits for the row lock of stock sku-1, behind buyer-1` to the blocking actor.
pub fn short_wait(label: &str) -> String {
    let whom = label.split_once("behind ");
    match whom.and_then(|(_, rest)| rest.split(" for ").next()) {
        Some(whom) if !whom.is_empty() => format!("waits for {whom}"),
        _ => "waits".to_owned(),
    }
}
