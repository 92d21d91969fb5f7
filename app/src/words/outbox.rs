//! Texts for the outbox panel.

use model::journal::event::Record;
use model::view::fold::OutboxRowStatus;

use super::units::{count, duration};

/// The heading.
pub const TITLE: &str = "Outbox";

/// The number of unsent rows and the age of the oldest.
pub fn summary(depth: usize, oldest_us: Option<u64>, all: usize) -> String {
    match oldest_us {
        None => format!("All rows are published: {all} of {all}."),
        Some(oldest_us) => format!(
            "{} to be sent, the oldest for {}. Published: {} of {all}.",
            count(depth as u64, "row waits", "rows wait"),
            duration(oldest_us),
            all.saturating_sub(depth)
        ),
    }
}

/// The disk space that the relay's replication slot retains, if it has one.
pub fn slot(kept_bytes: Option<u64>) -> String {
    kept_bytes.map_or_else(String::new, |kept| {
        format!(" The relay's replication slot retains {kept} bytes of WAL. If the relay stops reading, the WAL grows until the disk is full.")
    })
}

/// The number of hidden rows before the list.
pub fn before(rows: usize) -> String {
    format!("{} before these.", count(rows as u64, "sent row", "sent rows"))
}

/// The number of hidden rows after the list.
pub fn after(rows: usize) -> String {
    format!("{} after these.", count(rows as u64, "row", "rows"))
}

/// The rows that a relay fetched or claimed; follows the relay's name.
pub fn given(rows: &[Record], is_claim: bool) -> String {
    let keys: Vec<&str> = rows.iter().map(|row| row.row.key.as_str()).collect();
    let (many, keys) = (count(rows.len() as u64, "row", "rows"), keys.join(", "));
    match rows.first().filter(|_| is_claim).map(|row| row.number("until_us").unsigned_abs()) {
        Some(until_us) => format!("claims {many} until run time {}: {keys}.", duration(until_us)),
        None => format!("finds {many} waiting: {keys}."),
    }
}

/// A row's status.
pub fn standing(standing: &OutboxRowStatus) -> String {
    match standing {
        OutboxRowStatus::Waits => "waits".to_owned(),
        OutboxRowStatus::Claimed(by) => format!("claimed by {by}"),
        OutboxRowStatus::Locked(by) => format!("locked by {by}"),
        OutboxRowStatus::Parked => "parked: cannot be read".to_owned(),
        OutboxRowStatus::Held(front) => format!("held behind {front}"),
        OutboxRowStatus::Unmarked => "sent, not marked".to_owned(),
        OutboxRowStatus::Sent => "sent".to_owned(),
    }
}

/// Follows the status of a sent row that other relays skip.
pub fn and_locked(by: &str) -> String {
    format!("; locked by {by}")
}
