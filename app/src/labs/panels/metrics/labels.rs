//! Texts for a run's metrics.

use crate::ui::units::count;

/// The heading.
pub const TITLE: &str = "Metrics";

/// The number of requested operations.
pub const OPERATIONS: &str = "Operations";
/// The number of completed operations.
pub const DONE: &str = "Completed";
/// The number of requests that got a stored response.
pub const REPLAYED: &str = "Replayed responses";
/// The number of operations rejected for lack of stock or money.
pub const SOLD_OUT: &str = "Rejected: not enough left";
/// The number of operations that ran out of attempts or were declined.
pub const GAVE_UP: &str = "Gave up or declined";
/// The number of published messages.
pub const PUBLISHED: &str = "Messages published";
/// The number of deliveries to consumers.
pub const DELIVERIES: &str = "Deliveries";
/// The number of repeated deliveries.
pub const REDELIVERIES: &str = "Redeliveries";
/// The most messages in one partition.
pub const PARTITION_PEAK: &str = "Peak partition depth";
/// The longest time that a row was unsent.
pub const OUTBOX_WAIT: &str = "Longest outbox wait";
/// The number of calls to other services.
pub const CALLS: &str = "Calls";
/// The number of statements that the database refused.
pub const REFUSALS: &str = "Refused by the database";

/// A number of messages.
pub fn messages(messages: u64) -> String {
    count(messages, "message", "messages")
}

/// The note below the metrics of a live run.
pub const SAMPLED: &str =
    "Lock waits are sampled in a live run: most short waits are not counted, but the latencies include them.";
