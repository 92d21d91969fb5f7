//! Texts for a run's metrics.

use model::journal::metrics::Metrics;
use model::spec::Pace;

use super::units::{count, duration};

/// The heading.
pub const TITLE: &str = "Metrics";
/// Shown until the run has ended.
pub const EMPTY: &str = "The totals appear when the run ends.";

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
/// The number of operations whose caller got no response.
pub const UNKNOWN: &str = "Outcome unknown";
/// The number of published messages.
pub const PUBLISHED: &str = "Messages published";
/// The number of deliveries to consumers.
pub const DELIVERIES: &str = "Deliveries";
/// The number of repeated deliveries.
pub const REDELIVERIES: &str = "Redeliveries";
/// The most messages in one partition.
pub const PARTITION_PEAK: &str = "Peak partition depth";
/// The most unsent rows.
pub const OUTBOX_PEAK: &str = "Peak outbox backlog";
/// The longest time that a row was unsent.
pub const OUTBOX_WAIT: &str = "Longest outbox wait";
/// The number of calls to other services.
pub const CALLS: &str = "Calls";
/// The most ids stored for deduplication.
pub const REMEMBERED: &str = "Peak deduplication ids";
/// The number of ids that expired.
pub const FORGOTTEN: &str = "Expired ids";
/// The number of statements that the database refused.
pub const REFUSALS: &str = "Refused by the database";
/// The throughput of completed operations.
pub const DONE_RATE: &str = "Completed only";
/// The median latency.
pub const P50: &str = "p50 latency";
/// The 95th percentile of the latency.
pub const P95: &str = "p95 latency";
/// The 99th percentile of the latency.
pub const P99: &str = "p99 latency";

/// The label of the throughput.
pub fn throughput(is_scheduled: bool) -> &'static str {
    if is_scheduled { "Throughput (virtual time)" } else { "Throughput" }
}

/// The label of the rate at which the outbox drains.
pub fn drain(is_scheduled: bool) -> &'static str {
    if is_scheduled { "Drain rate (virtual time)" } else { "Drain rate" }
}

/// A number of messages.
pub fn messages(messages: u64) -> String {
    count(messages, "message", "messages")
}

/// A number of rows.
pub fn rows(rows: u64) -> String {
    count(rows, "row", "rows")
}

/// A rate of operations. In virtual time it compares strategies and does not measure the database.
pub fn operations_per_second(rate: f64) -> String {
    if rate < 0.05 { "under 0.1 operations/s".to_owned() } else { format!("{rate:.1} operations/s") }
}

/// The rate of completed operations; the throughput also counts those that gave up.
pub fn done_rate(metrics: &Metrics) -> String {
    operations_per_second(metrics.done as f64 * 1e6 / metrics.elapsed_us.max(1) as f64)
}

/// A rate of rows.
pub fn rows_per_second(rate: f64) -> String {
    format!("{rate:.1} rows/s")
}

/// The label of lock waits in a live run, where they are sampled.
pub const WAITS_SEEN: &str = "Lock waits (sampled)";
/// The note below the metrics of a live run.
pub const SAMPLED: &str =
    "Lock waits are sampled in a live run: most short waits are not counted, but the latencies include them.";

/// The note if the user reduced the load.
pub const SLOWED: &str =
    "The load was reduced manually in this run, so its rates do not measure the strategy.";

/// The note if an operation with messages gave up.
pub const GAVE_UP_LATE: &str = "An operation that gave up may already have committed. Unless it was undone, its \
    effect remains, but it does not count as completed.";

/// Says which clock the durations use.
pub fn time(is_scheduled: bool, pace: Pace) -> &'static str {
    match (is_scheduled, pace) {
        (true, _) => "Durations are in virtual time: the scheduler ran one actor at a time.",
        (false, Pace::Instant) => "Durations are real time.",
        (false, _) => {
            "At this speed every wait is lengthened so that you can watch it. To measure the database, run at the speed \u{201c}Instant\u{201d}."
        }
    }
}

/// The longest wait of an outbox row, or a dash if the outbox was never used.
pub fn outbox_wait(metrics: &Metrics) -> String {
    if metrics.outbox_peak == 0 { "\u{2013}".to_owned() } else { duration(metrics.outbox_wait_us) }
}
/// The accessible name of a live run's tiles.
pub const LIVE: &str = "Live metrics";
/// The number of rows that wait in the outbox.
pub const BACKLOG: &str = "Outbox backlog";

/// The current rate on a tile.
pub fn per_second(rate: f64) -> String {
    if rate < 10.0 { format!("{rate:.1}/s") } else { format!("{rate:.0}/s") }
}

/// The highest backlog so far, on its tile.
pub fn peak(rows: i64) -> String {
    format!("peak {rows}")
}
