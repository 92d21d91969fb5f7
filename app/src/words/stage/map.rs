//! Texts for the map's legend and boxes.

use super::lease;

/// Under a map.
pub const MAP_KEY: &str = "The rings and the bold arrow show the step that is told.";
/// After it, where boxes are too small for words.
pub const CROWD_KEY: &str =
    " A tinted box is at work, a hatched one waits or stands still, and a plain one does nothing.";
/// What the signs of messages in a partition's box mean.
pub const MESSAGE_SIGNS: [&str; 2] = ["message that waits", "message in a consumer's hand, not acknowledged"];
/// What the signs of rows in the outbox's box mean.
pub const ROW_SIGNS: [&str; 4] = [
    "row to be sent",
    "row that was sent, and may be sent again",
    "row that the relay has done with",
    "row that cannot be sent, or is held up by one",
];

/// The map: over those who ask.
pub const ASKS: &str = "asks";
/// The map: over those who carry out what is asked for.
pub const SERVES: &str = "serves";
/// The map: over what is stored.
pub const DATABASE: &str = "database";
/// Over the payment provider.
pub const ELSEWHERE: &str = "outside";
/// The map: over those who send.
pub const SENDS: &str = "sends";
/// The map: over where messages lie.
pub const BROKER: &str = "broker";
/// The map: over those who get them.
pub const HANDLES: &str = "handles";
/// The map: of an actor that has nothing to do.
pub const IDLE: &str = "idle";

/// In the box of somebody who works on an operation or a message, if it has a name. A line has room for so many letters.
pub fn at_work(about: &str, is_in_transaction: bool, letters: usize) -> String {
    const INSIDE: &str = "in a transaction";
    match (about.is_empty(), is_in_transaction) {
        (true, false) => String::new(),
        (true, true) => INSIDE.to_owned(),
        (false, false) => format!("at work on {about}"),
        (false, true) if letters < INSIDE.len() => format!("{about}, uncommitted"),
        (false, true) => format!("{about}, {INSIDE}"),
    }
}

/// In the box of a row that is not there.
pub const NO_ROW: &str = "no row";

/// In the box of a row: what is committed, if anything, and what is not.
pub fn uncommitted(committed: Option<i64>, written: i64) -> String {
    let committed = committed.map_or_else(|| NO_ROW.to_owned(), |amount| amount.to_string());
    format!("{committed}; {written} not committed")
}

/// Over the lock service.
pub const LOCK_SERVICE: &str = "lock service";

/// Its name, from that in a spec.
pub fn lock_service(name: &str) -> &'static str {
    match name {
        "raft" => "Raft",
        "zookeeper" => "ZooKeeper",
        _ => "lease table",
    }
}

/// In its box: who has which token, whether that is in doubt, and the nodes that are cut off.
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

/// On the box of somebody who has not noticed that.
pub fn lease_gone(number: u64) -> String {
    format!("lease {number} is gone")
}

/// The same on a narrow box.
pub fn short_lease_gone(number: u64) -> String {
    format!("L{number} gone")
}

/// The map: what an actor goes by, and what is true by now if that is old.
pub fn has_read(amount: &str, now: Option<i64>) -> String {
    let version = if amount.starts_with('v') { "v" } else { "" };
    let now = now.map(|now| format!(", now {version}{now}")).unwrap_or_default();
    match amount {
        "there" | "known" => "has found it".to_owned(),
        "not there" | "not known" => "has found nothing".to_owned(),
        _ => format!("has read {amount}{now}"),
    }
}

/// The map: what a row holds, by whom.
pub fn row(amount: i64, version: i64, by: &str) -> String {
    format!("{amount}, version {version}, by {by}")
}

/// The map: how often a row was written.
pub fn version(version: i64) -> String {
    format!("version {version}")
}

/// The map: how much is in a table.
pub fn in_it(counted: &str, amount: i64) -> String {
    format!("{counted}: {amount}")
}

/// The map: the messages of a partition.
pub fn partition(waiting: usize, handed_out: usize) -> String {
    match (waiting, handed_out) {
        (0, 0) => "none waiting".to_owned(),
        (_, 0) => format!("{waiting} waiting"),
        (0, _) => format!("{handed_out} handed out"),
        _ => format!("{waiting} wait, {handed_out} out"),
    }
}

/// The map: for how long the oldest row of the outbox has waited.
pub fn oldest(us: u64) -> String {
    format!("oldest {}", crate::words::units::duration(us))
}

/// The map: the rows of the outbox that the relay has not done with, as its lane counts them.
pub fn outbox(waiting: i64) -> String {
    format!("{waiting} waiting")
}
