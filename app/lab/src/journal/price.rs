//! Defines the metrics of a run: counts, throughput and latency.

use serde::{Deserialize, Serialize};

/// The metrics of a run. Times are run time: real in live runs, virtual in scheduled ones.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Price {
    /// Operations begun.
    pub operations: u64,
    /// Operations that completed, including those recovered after a crash. With customers: requests whose order was
    /// committed, whether or not the customer got the response.
    pub done: u64,
    /// Requests of customers that were known already, and answered without being carried out again.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub replayed: u64,
    /// Operations refused as sold out or for insufficient funds.
    pub sold_out: u64,
    /// Operations that gave up, were declined, or were turned away because the engine refused.
    pub gave_up: u64,
    /// Conditional writes that found the row changed.
    pub conflicts: u64,
    /// Times that the engine refused instead of doing wrong.
    pub refusals: u64,
    /// Attempts after the first, requests of customers that were sent again, and the tries of a relay or a publisher that did not
    /// reach the broker.
    pub retries: u64,
    /// Statements whose work was discarded: all that an attempt had sent since it began or last committed, when it
    /// ended in a conflict, a database error, a crash, a lost connection or the rollback of a write. `begin`,
    /// `rollback` and the refused statement count. A read that finds too little and rolls back is not waste.
    #[serde(default)]
    pub wasted: u64,
    /// Steps that had to wait for a lock, and attempts that had to wait for a lease. In live runs a sample.
    pub waits: u64,
    /// Messages that the broker took, from the dead letters too.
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
    /// The most rows of the outbox that waited at once for the broker to have their event.
    #[serde(default)]
    pub outbox_peak: u64,
    /// The longest that a row of the outbox waited, in microseconds of run time, to the end of the run if need be.
    #[serde(default)]
    pub outbox_wait_us: u64,
    /// Rows that left the outbox in a second of run time, from its deepest to the moment when it was empty again; 0 if
    /// it never was, or is not in the end. The time for which an outage held it up does not count.
    #[serde(default)]
    pub outbox_drain_per_second: f64,
    /// Requests to a service over HTTP.
    #[serde(default)]
    pub calls: u64,
    /// The most ids of handled messages that a table remembered at the same time.
    #[serde(default)]
    pub remembered: u64,
    /// Of these, ids that were removed for their age.
    #[serde(default)]
    pub forgotten: u64,
    /// Times that an actor's process died.
    #[serde(default)]
    pub crashes: u64,
    /// Run time in microseconds from the start of the first operation to the end of the last. Without operations, a
    /// message counts as one, from publication to acknowledgement or dead-lettering. Without messages either, a step
    /// does.
    pub elapsed_us: u64,
    /// Operations answered in a second of run time, with whatever answer, or what customers asked for and were answered.
    pub operations_per_second: f64,
    /// Half of the operations that were answered were so within this, in microseconds; 0 where none was. Where customers ask services, it counts from the
    /// first time that a customer asked to the answer that reached it.
    pub p50_us: u64,
    /// 95 of 100 were.
    pub p95_us: u64,
    /// 99 of 100 were.
    pub p99_us: u64,
    /// Whether the user lowered the load for some time, so that the rates include idle time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_slowed: bool,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde asks with a reference")]
fn is_zero(count: &u64) -> bool {
    *count == 0
}
