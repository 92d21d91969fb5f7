//! Texts for the outbox panel.

use lab::event::Record;
use lab::fold::Standing;

use super::units::{count, duration};

/// Over it.
pub const TITLE: &str = "Outbox";

/// How many of all rows wait, and for how long the oldest of them.
pub fn told(depth: usize, oldest_us: Option<u64>, all: usize) -> String {
    match oldest_us {
        None => format!("The broker has got every row: {all} of {all}."),
        Some(oldest_us) => format!(
            "{} to be sent, the oldest for {}. The broker has got {} of {all}.",
            count(depth as u64, "row waits", "rows wait"),
            duration(oldest_us),
            all.saturating_sub(depth)
        ),
    }
}

/// What the slot of whoever reads the database's log costs the disk, if there is one.
pub fn slot(kept_bytes: Option<u64>) -> String {
    kept_bytes.map_or_else(String::new, |kept| {
        format!(" For the relay's slot the database keeps {kept} bytes of its log. If nobody read on from there, the log would grow until the disk is full.")
    })
}

/// Rows that are not shown, before the others.
pub fn before(rows: usize) -> String {
    format!("{} before these.", count(rows as u64, "sent row", "sent rows"))
}

/// Rows that are not shown, after the others.
pub fn after(rows: usize) -> String {
    format!("{} after these.", count(rows as u64, "row", "rows"))
}

/// That somebody was given rows, and whether it has claimed them for a time; to follow its name.
pub fn given(rows: &[Record], is_claim: bool) -> String {
    let keys: Vec<&str> = rows.iter().map(|row| row.row.key.as_str()).collect();
    let (many, keys) = (count(rows.len() as u64, "row", "rows"), keys.join(", "));
    match rows.first().filter(|_| is_claim).map(|row| row.number("until_us").unsigned_abs()) {
        Some(until_us) => format!("claims {many} until the run time is {}: {keys}.", duration(until_us)),
        None => format!("finds {many} waiting: {keys}."),
    }
}

/// Where a row stands.
pub fn standing(standing: &Standing) -> String {
    match standing {
        Standing::Waits => "waits".to_owned(),
        Standing::Claimed(by) => format!("claimed by {by}"),
        Standing::Locked(by) => format!("locked by {by}"),
        Standing::Parked => "parked: cannot be read".to_owned(),
        Standing::Held(front) => format!("held behind {front}"),
        Standing::Unmarked => "sent, not marked".to_owned(),
        Standing::Sent => "sent".to_owned(),
    }
}

/// Behind what is said of a row that was sent: other relays pass it over.
pub fn and_locked(by: &str) -> String {
    format!("; locked by {by}")
}
