//! Texts for a run's metrics.

use lab::price::Price;
use lab::spec::Pace;

use super::units::{count, duration};

/// Over it.
pub const TITLE: &str = "Price";
/// While the run goes on.
pub const EMPTY: &str = "Counted when the run is over.";

/// A figure: what was asked.
pub const OPERATIONS: &str = "Operations";
/// A figure: what was carried out.
pub const DONE: &str = "Carried out";
/// A figure: requests that were known already.
pub const REPLAYED: &str = "Known, and only answered again";
/// A figure: what was turned away because there was not enough.
pub const SOLD_OUT: &str = "Too little left";
/// A figure: whose attempts ran out.
pub const GAVE_UP: &str = "Gave up, or declined";
/// A figure: whose asker was told nothing.
pub const UNKNOWN: &str = "Answer unknown";
/// A figure: what was published.
pub const PUBLISHED: &str = "Messages published";
/// A figure: what was handed to a consumer.
pub const DELIVERIES: &str = "Deliveries";
/// A figure: how much of that not for the first time.
pub const REDELIVERIES: &str = "Of these, received before";
/// A figure: the most messages that lay in one partition.
pub const PARTITION_PEAK: &str = "Partition, deepest";
/// A figure: the most rows that waited.
pub const OUTBOX_PEAK: &str = "Outbox, deepest";
/// A figure: the longest wait of a row.
pub const OUTBOX_WAIT: &str = "Oldest unsent row";
/// A figure: how often the provider was called.
pub const CALLS: &str = "Calls";
/// A figure: the most ids that somebody remembered.
pub const REMEMBERED: &str = "Ids remembered, at most";
/// A figure: the ids that were removed again.
pub const FORGOTTEN: &str = "Ids removed for their age";
/// A figure: what the engine refused.
pub const REFUSALS: &str = "Refusals by the engine";
/// A figure: how much of the throughput was carried out.
pub const DONE_RATE: &str = "Of that, done";
/// A figure: within which time half of them were answered.
pub const P50: &str = "Answered within, p50";
/// A figure: the same for nineteen of twenty.
pub const P95: &str = "p95";
/// A figure: the same for ninety-nine of a hundred.
pub const P99: &str = "p99";

/// A figure: what is carried out in a second.
pub fn throughput(is_scheduled: bool) -> &'static str {
    if is_scheduled { "Throughput, virtual" } else { "Throughput" }
}

/// A figure: what leaves the outbox in a second.
pub fn drain(is_scheduled: bool) -> &'static str {
    if is_scheduled { "Drain rate, virtual" } else { "Drain rate" }
}

/// A number of messages.
pub fn messages(messages: u64) -> String {
    count(messages, "message", "messages")
}

/// A number of rows.
pub fn rows(rows: u64) -> String {
    count(rows, "row", "rows")
}

/// How many operations in a second. In virtual time it compares strategies on one schedule; it is no speed of the engine.
pub fn operations_per_second(rate: f64) -> String {
    if rate < 0.05 { "under 0.1 operations/s".to_owned() } else { format!("{rate:.1} operations/s") }
}

/// How many were carried out in a second: the throughput counts those who gave up, too.
pub fn done_rate(price: &Price) -> String {
    operations_per_second(price.done as f64 * 1e6 / price.elapsed_us.max(1) as f64)
}

/// How many rows in a second.
pub fn rows_per_second(rate: f64) -> String {
    format!("{rate:.1} rows/s")
}

/// Of a live run only some waits are known.
pub const WAITS_SEEN: &str = "Lock waits that were seen";
/// Below the figures of a live run.
pub const SAMPLED: &str = "In a live run the lab only looks now and then who waits for a lock: most short waits are not counted, though the durations hold them.";

/// Below them where a hand set the load.
pub const SLOWED: &str =
    "The load was turned down by hand in this run: its rates are no speed of the strategy.";

/// Below the figures, where somebody gave up a message.
pub const GAVE_UP_LATE: &str = "Who gave up may have committed before: unless that was taken back it stays, though it is not counted as carried out.";

/// What the durations are.
pub fn time(is_scheduled: bool, pace: Pace) -> &'static str {
    match (is_scheduled, pace) {
        (true, _) => "Durations are in virtual time: the schedule let one actor move at a time.",
        (false, Pace::Instant) => "Durations are real time.",
        (false, _) => {
            "Durations and rates are no speed of the engine: at this pace every wait is made longer, so that it can be seen. Run at the pace \u{201c}instant\u{201d} to measure."
        }
    }
}

/// How long the oldest row of the outbox waited; a dash where nothing ever lay in one.
pub fn outbox_wait(price: &Price) -> String {
    if price.outbox_peak == 0 { "\u{2013}".to_owned() } else { duration(price.outbox_wait_us) }
}
