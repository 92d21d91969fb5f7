//! Texts for the map's legend and boxes.

use super::lease;

/// The note below a map.
pub const MAP_KEY: &str = "The rings and the bold arrow show the current step.";
/// Follows that note if the boxes are too small for labels.
pub const CROWD_KEY: &str =
    " A tinted box is working, a hatched box is blocked or paused, and a plain box is idle.";
/// The legend of the messages in a partition's box.
pub const MESSAGE_SIGNS: [&str; 2] = ["waiting message", "delivered message, not acknowledged"];
/// The legend of the rows in the outbox's box.
pub const ROW_SIGNS: [&str; 4] = [
    "unsent row",
    "published row, not yet marked as sent",
    "row marked as sent",
    "row that cannot be sent, or is blocked by one",
];

/// The heading of the clients.
pub const CLIENTS: &str = "clients";
/// The heading of the services.
pub const SERVICES: &str = "services";
/// The heading of the tables.
pub const DATABASE: &str = "database";
/// The heading of the payment provider.
pub const EXTERNAL: &str = "external";
/// The heading of the publishers.
pub const SENDERS: &str = "senders";
/// The heading of the partitions.
pub const BROKER: &str = "broker";
/// The heading of the consumers.
pub const CONSUMERS: &str = "consumers";
/// The state of an actor without work.
pub const IDLE: &str = "idle";

/// The state of an actor that works on an operation or a message. `letters` is the width of a line.
pub fn at_work(about: &str, is_in_transaction: bool, letters: usize) -> String {
    const INSIDE: &str = "in a transaction";
    match (about.is_empty(), is_in_transaction) {
        (true, false) => String::new(),
        (true, true) => INSIDE.to_owned(),
        (false, false) => format!("working on {about}"),
        (false, true) if letters < INSIDE.len() => format!("{about}, uncommitted"),
        (false, true) => format!("{about}, {INSIDE}"),
    }
}

/// The content of a row that does not exist.
pub const NO_ROW: &str = "no row";

/// A row's committed value, if any, and its uncommitted value.
pub fn uncommitted(committed: Option<i64>, written: i64) -> String {
    let committed = committed.map_or_else(|| NO_ROW.to_owned(), |amount| amount.to_string());
    format!("{committed}; {written} not committed")
}

/// The heading of the lock service.
pub const LOCK_SERVICE: &str = "lock service";

/// The lock service's title, from its name in a spec.
pub fn lock_service(name: &str) -> &'static str {
    match name {
        "raft" => "Raft",
        "zookeeper" => "ZooKeeper",
        _ => "lease table",
    }
}

/// The lock service's state: the holders with their tokens, whether a lease may have expired, and the partitioned
/// nodes.
pub fn leases(holders: &[(&str, u64)], is_in_doubt: bool, cut: &[u64]) -> String {
    let held = match holders {
        [] => "no lease is held".to_owned(),
        [(holder, token)] if is_in_doubt => format!("{holder} may have lost {}", lease(*token)),
        [(holder, token)] => format!("{holder} has {}", lease(*token)),
        _ => format!("{} leases are held", holders.len()),
    };
    match cut {
        [] => held,
        [node] => format!("{held}; node {node} cut off"),
        _ => format!("{held}; {} nodes cut off", cut.len()),
    }
}

/// Labels a holder that has not noticed that its lease expired.
pub fn lease_gone(number: u64) -> String {
    format!("lease {number} is gone")
}

/// The label of an expired lease in a narrow box.
pub fn short_lease_gone(number: u64) -> String {
    format!("L{number} gone")
}

/// The value that an actor has read, and the current value if that differs.
pub fn has_read(amount: &str, now: Option<i64>) -> String {
    let version = if amount.starts_with('v') { "v" } else { "" };
    let now = now.map(|now| format!(", now {version}{now}")).unwrap_or_default();
    match amount {
        "there" | "known" => "has found it".to_owned(),
        "not there" | "not known" => "has found nothing".to_owned(),
        _ => format!("has read {amount}{now}"),
    }
}

/// A row's value, version and writer.
pub fn row(amount: i64, version: i64, by: &str) -> String {
    format!("{amount}, version {version}, by {by}")
}

/// A row's version.
pub fn version(version: i64) -> String {
    format!("version {version}")
}

/// The size of a table.
pub fn in_it(counted: &str, amount: i64) -> String {
    format!("{counted}: {amount}")
}

/// The waiting and the delivered messages of a partition.
pub fn partition(waiting: usize, handed_out: usize) -> String {
    match (waiting, handed_out) {
        (0, 0) => "none waiting".to_owned(),
        (_, 0) => format!("{waiting} waiting"),
        (0, _) => format!("{handed_out} unacked"),
        _ => format!("{waiting} wait, {handed_out} out"),
    }
}

/// The age of the oldest unsent row.
pub fn oldest(us: u64) -> String {
    format!("oldest {}", crate::words::units::duration(us))
}

/// The rows that the relay has not marked as sent.
pub fn outbox(waiting: i64) -> String {
    format!("{waiting} waiting")
}
