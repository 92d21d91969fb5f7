//! Defines a comparison of the stock's safe protections: its workload and its measured rows.

mod conclusion;

use serde::{Deserialize, Serialize};

pub use self::conclusion::{Conclusion, Pace, Reason};
use super::Stock;

/// The protections that are safe with any number of replicas, in the order in which they are measured.
pub const STOCKS: [Stock; 5] =
    [Stock::Optimistic, Stock::RowLock, Stock::DistributedLock, Stock::SingleWriter, Stock::AtomicUpdate];
/// Clients in a closed loop: each sends its next order when the last one is answered.
pub const CLIENTS: u64 = 16;
/// The products of the spread workload: one for each client.
pub const SPREAD: u64 = CLIENTS;
/// The products of the contended workload.
pub const CONTENDED: u64 = 1;
/// Both workloads, in the order in which they are measured.
pub const WORKLOADS: [u64; 2] = [SPREAD, CONTENDED];
/// The simulated payment check, in milliseconds. Orders mostly wait, so the processor's speed matters little.
pub const CHECK_MS: u64 = 80;
/// A shop keeps this many of its comparisons.
pub const KEPT: usize = 10;

/// A comparison, as far as it has come.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemComparison"))]
pub struct Comparison {
    /// The comparison's number in its shop, from 1.
    pub id: u64,
    /// Whether the comparison has ended, with all rows or with an error.
    pub finished: bool,
    /// One row for each protection and workload. Until the end, the last row may still change.
    pub rows: Vec<Measurement>,
    /// Why the comparison ended early.
    pub error: Option<String>,
    /// What the rows show, once all are measured.
    pub conclusion: Option<Conclusion>,
    /// Whether a busy machine or a slow database stalled the orders, or limited them more than the payment check did.
    pub overloaded: bool,
    /// `sqlite` or `postgres`.
    pub store: String,
    /// The order service's connections to the database.
    pub connections: u64,
    /// The writers of `single-writer`.
    pub writers: u64,
}

/// One protection under one workload. Every number is counted from the journal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemMeasurement"))]
pub struct Measurement {
    /// The protection.
    pub stock: Stock,
    /// The products that the clients order: 16 or 1.
    pub products: u64,
    /// The orders that were placed.
    pub orders: u64,
    /// Orders placed in a second, while all clients were ordering.
    pub orders_per_s: u64,
    /// The standard error of `orders_per_s`, from equal slices of the measured time.
    pub noise_per_s: u64,
    /// The 95th percentile of the response time, with retries and refused orders, in milliseconds.
    pub p95_ms: u64,
    /// Attempts that failed and were repeated.
    pub retries: u64,
    /// Orders that failed in every attempt.
    pub refused: u64,
    /// The most payment checks that ran at the same time.
    pub checks_at_once: u64,
}

impl Measurement {
    /// A row in which nothing is counted yet.
    pub const fn new(stock: Stock, products: u64) -> Self {
        Self {
            stock,
            products,
            orders: 0,
            orders_per_s: 0,
            noise_per_s: 0,
            p95_ms: 0,
            retries: 0,
            refused: 0,
            checks_at_once: 0,
        }
    }
}

impl Comparison {
    /// The row of a protection and a workload, once its measurement has begun.
    pub fn row(&self, stock: Stock, products: u64) -> Option<&Measurement> {
        self.rows.iter().find(|row| row.stock == stock && row.products == products)
    }
}
