//! Holds the texts of the timeline. A step's label has two or three words, and follows its actor's name.

use super::units::count;

pub(crate) const TIMELINE: &str = "Timeline";
pub(crate) const HINT: &str = "Select a step, or use \u{2190} \u{2192}";
pub(crate) const SAME_MESSAGE: &str = "the same message";
pub(crate) const UNCOMMITTED: &str = "not committed yet";
pub(crate) const NO_ROW: &str = "no row";

pub(crate) const BEGINS: &str = "begins";
pub(crate) const COMMITS: &str = "commits";
pub(crate) const ROLLS_BACK: &str = "rolls back";
/// A process is killed.
pub const CRASHES: &str = "crashes";
/// A message is sent.
pub const PUBLISHES: &str = "publishes";
/// A message arrives.
pub const RECEIVES: &str = "receives";
/// A message arrives once more.
pub const RECEIVES_AGAIN: &str = "gets it again";
/// A consumer of Kafka commits.
pub const COMMITS_OFFSET: &str = "commits offset";
/// A rebalance takes its partition.
pub const LOSES_PARTITION: &str = "loses partition";
/// It is back in its group after that.
pub const REJOINS: &str = "rejoins group";
/// It leaves a partition to a consumer that has rejoined.
pub const GIVES_UP_PARTITION: &str = "gives up partition";
/// A rebalance assigns a partition to it.
pub const GETS_PARTITION: &str = "gets partition";
/// SQS takes a message back.
pub const VISIBLE_AGAIN: &str = "visible again";
/// RabbitMQ takes a message back.
pub const REQUEUED: &str = "message requeued";
/// The answer to a request or a call never arrives.
pub const ANSWER_LOST: &str = "answer lost";
/// A lease ends while its holder works.
pub const LEASE_EXPIRES: &str = "lease expires";
/// Leases and delays run out.
pub const TIME_PASSES: &str = "time passes";
/// A listener gets a notification.
pub const IS_NOTIFIED: &str = "is notified";
/// What a level counts.
pub const ROWS: &str = "rows";
/// What it counts if the earlier rows are not known.
pub const NEW_ROWS: &str = "new rows";
/// Stands for an anomaly without a name.
pub const WRONG: &str = "wrong";

/// New rows.
pub fn inserts(table: &str, rows: u64) -> String {
    format!("{table} +{rows}")
}

/// Deleted rows.
pub fn deletes(table: &str, rows: u64) -> String {
    format!("{table} \u{2212}{rows}")
}

/// Changed rows.
pub fn updates(table: &str) -> String {
    format!("updates {table}")
}

/// A changed cell: the difference of whole numbers, or else the new value.
pub fn sets(column: &str, old: Option<&str>, new: &str) -> String {
    let difference = || new.parse::<i64>().ok()?.checked_sub(old?.parse().ok()?);
    match difference() {
        Some(more @ 1..) => format!("{column} +{more}"),
        Some(less @ ..=-1) => format!("{column} \u{2212}{}", less.unsigned_abs()),
        _ => format!("{column} = {new}"),
    }
}

/// A publish or a delivery in a run with several messages.
pub fn numbered(verb: &str, number: usize) -> String {
    if verb == RECEIVES_AGAIN { format!("gets #{number} again") } else { format!("{verb} #{number}") }
}

/// An acknowledgement of a message that the broker has taken back.
pub fn too_late(verb: &str) -> String {
    format!("{verb} too late")
}

pub(crate) fn unchanged(table: &str) -> String {
    format!("{table} unchanged")
}

pub(crate) fn reads(table: &str) -> String {
    format!("reads {table}")
}

pub(crate) fn locks(table: &str) -> String {
    format!("locks {table}")
}

pub(crate) fn waits(holders: &[String]) -> String {
    match holders {
        [holder] => format!("waits for {holder}"),
        _ => "waits for a lock".to_owned(),
    }
}

pub(crate) fn fails(code: &str) -> String {
    format!("fails: {code}")
}

pub(crate) fn folded(steps: usize) -> String {
    count(steps as u64, "step", "steps")
}

/// The name of a chip for screen readers.
pub(crate) fn chip(actor: &str, label: &str, is_cause: bool) -> String {
    format!("{actor}: {label}{}", if is_cause { " (cause)" } else { "" })
}

/// The title of a chip's details.
pub(crate) fn steps(actor: Option<&str>, first: Option<&str>, last: Option<&str>) -> String {
    let numbers = first.zip(last).map(|(first, last)| match first == last {
        true => format!("step {first}"),
        false => format!("steps {first} to {last}"),
    });
    Vec::from_iter(actor.map(str::to_owned).into_iter().chain(numbers)).join(", ")
}

/// A lab's actor in a picture, where a buyer has the same name as in a scene.
pub(crate) fn lab_actor(actor: &str) -> String {
    actor.strip_prefix("buyer-").map_or_else(|| actor.to_owned(), |number| format!("Buyer {number}"))
}
