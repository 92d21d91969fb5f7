//! Defines the metrics of a run: counts, throughput and latency.

use serde::{Deserialize, Serialize};

/// The metrics of a run. Times are run time: real in live runs, virtual in scheduled ones.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Price"))]
pub struct Metrics {
    /// Operations begun.
    pub operations: u64,
    /// Operations that completed, including those recovered after a crash. With customers: requests whose order was
    /// committed, whether or not the customer got the response.
    pub done: u64,
    /// Repeated customer requests that got a stored response and were not carried out again.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub replayed: u64,
    /// Operations refused as sold out or for insufficient funds.
    pub sold_out: u64,
    /// Operations that ran out of attempts, were declined, or were aborted by the database.
    pub gave_up: u64,
    /// Conditional writes that found the row changed.
    pub conflicts: u64,
    /// Statements that the database refused with an error.
    pub refusals: u64,
    /// Attempts after the first, repeated customer requests, and attempts of a relay or publisher that did not reach
    /// the broker.
    pub retries: u64,
    /// Statements whose work was discarded: all that an attempt had sent since it began or last committed, when it
    /// ended in a conflict, a database error, a crash, a lost connection or the rollback of a write. `begin`,
    /// `rollback` and the refused statement count. A read that finds too little and rolls back is not waste.
    #[serde(default)]
    pub wasted: u64,
    /// Steps that waited for a lock, and attempts that waited for a lease. Live runs record only a sample.
    pub waits: u64,
    /// Messages that the broker accepted, including redrives.
    #[serde(default)]
    pub published: u64,
    /// Messages that the broker delivered.
    #[serde(default)]
    pub deliveries: u64,
    /// Redeliveries among these.
    #[serde(default)]
    pub redeliveries: u64,
    /// The most messages in one partition at once, waiting or unacknowledged.
    #[serde(default)]
    pub partition_peak: u64,
    /// The most unpublished rows in the outbox at once.
    #[serde(default)]
    pub outbox_peak: u64,
    /// The longest wait of an outbox row, in microseconds of run time. An unsent row waits until the end of the run.
    #[serde(default)]
    pub outbox_wait_us: u64,
    /// Outbox rows published per second of run time, from the peak depth until the outbox was empty, not counting
    /// outages; 0 if it is not empty at the end.
    #[serde(default)]
    pub outbox_drain_per_second: f64,
    /// Requests to a service over HTTP.
    #[serde(default)]
    pub calls: u64,
    /// The most ids of handled messages in the inbox at once.
    #[serde(default)]
    pub remembered: u64,
    /// Ids that were deleted from the inbox because they had expired.
    #[serde(default)]
    pub forgotten: u64,
    /// Crashes of actors.
    #[serde(default)]
    pub crashes: u64,
    /// Run time in microseconds from the start of the first operation to the end of the last. Without operations, a
    /// message counts as one, from publication to acknowledgement or dead-lettering. Without messages either, a step
    /// does.
    pub elapsed_us: u64,
    /// Operations or customer requests that got any response, per second of run time.
    pub operations_per_second: f64,
    /// The median latency in microseconds; 0 if no operation got a response. A customer's latency runs from its first
    /// attempt to the response that reached it.
    pub p50_us: u64,
    /// The 95th percentile of latency.
    pub p95_us: u64,
    /// The 99th percentile of latency.
    pub p99_us: u64,
    /// Whether the user lowered the load for some time, so that the rates include idle time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_slowed: bool,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde asks with a reference")]
fn is_zero(count: &u64) -> bool {
    *count == 0
}
