//! Defines a comparison: one question, measured with several values of a setting or a protection.

mod conclusion;
mod locks;
mod plan;
mod questions;

use serde::{Deserialize, Serialize};

pub use self::conclusion::{Conclusion, Statement};
pub use self::locks::{NO_ROW_LOCKS, Reason};
pub use self::plan::{Key, ORDERS_PER_S_MAX, Plan, Request, VALUES};
pub use self::questions::{Load, Measure, Press, QUESTIONS, Question, Source};
use super::{Anomalies, Counters, Stock};
use crate::journal::event::Value;

/// The clients of a closed loop, and the orders of a burst.
pub const CLIENTS: u64 = 16;
/// The products of the spread workload: one for each client.
pub const SPREAD: u64 = CLIENTS;
/// The products of the contended workload.
pub const CONTENDED: u64 = 1;
/// The time between two points of a curve, in milliseconds.
pub const CURVE_STEP_MS: u64 = 250;
/// A shop keeps this many of its comparisons.
pub const KEPT: usize = 10;

/// A comparison, as far as it has come.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemComparison"))]
pub struct Comparison {
    /// The comparison's number in its shop, from 1.
    pub id: u64,
    /// The question, and all settings.
    #[serde(flatten)]
    pub plan: Plan,
    /// Whether the comparison has ended, with all rows or with an error.
    pub finished: bool,
    /// One row for each value; for `locks`, one for each value and workload. Until the end, the last row may still change.
    pub rows: Vec<Measurement>,
    /// Why the comparison ended early.
    pub error: Option<String>,
    /// What the rows show, once all are measured. An overloaded measurement has none.
    pub conclusion: Option<Conclusion>,
    /// Whether a busy machine or a slow database has limited the shop more than its settings did.
    pub overloaded: bool,
    /// `sqlite` or `postgres`.
    pub store: String,
    /// The order service's connections to the database.
    pub connections: u64,
    /// The writers of `single-writer`.
    pub writers: u64,
}

/// One value under the question's load. Every number comes from the journal or the tables of its own shop.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemMeasurement"))]
pub struct Measurement {
    /// The value of the key that is varied.
    pub value: Value,
    /// The question's measure; null if nothing could be measured.
    pub result: Option<f64>,
    /// The standard error of `result`: from slices of the time, from the bursts, or the square root of a count.
    pub noise: f64,
    /// The question's cost.
    pub cost: Option<f64>,
    /// The anomalies that have a wrong row at the end.
    pub wrong_rows: u64,
    /// The same by kind.
    pub anomalies: Anomalies,
    /// The measure over the whole run, with four points a second.
    pub curve: Vec<Option<f64>>,
    /// The shop's counters at the end.
    pub counters: Counters,
    /// The events that still wait in the outbox or the broker at the end.
    pub waiting: u64,
    /// The 95th percentile of the time from an event's commit to its handling, in milliseconds.
    pub handling_p95_ms: Option<f64>,
    /// The mean time by which a timer with one query after it was late, in milliseconds. It shows a busy machine.
    pub late_ms: f64,
    /// The stock's protection.
    pub stock: Stock,
    /// The products that are ordered: 16 or 1.
    pub products: u64,
    /// The orders that were placed.
    pub orders: u64,
    /// Orders placed in a second of the measured time.
    pub orders_per_s: u64,
    /// The 95th percentile of the response time, with retries and refused orders, in milliseconds.
    pub p95_ms: u64,
    /// The most payment checks that ran at the same time.
    pub checks_at_once: u64,
}

impl Comparison {
    /// The row of a protection of the stock and a workload, once its measurement has begun.
    pub fn row(&self, stock: Stock, products: u64) -> Option<&Measurement> {
        self.rows.iter().find(|row| row.stock == stock && row.products == products)
    }
}
