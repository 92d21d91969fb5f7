//! Holds the texts of the timeline. A step's label has two or three words, and follows its actor's name.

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
