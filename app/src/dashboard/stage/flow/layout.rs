//! Gives the place and the delay of each station of the flow.
//!
//! `along` runs from 0 to 1,000 in the orders' direction, and `across` from 0 to 100. A phone swaps the two axes.

use model::shop::REGULAR_PRODUCTS;

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Point {
    pub along: f64,
    pub across: f64,
}

pub const fn at(along: f64, across: f64) -> Point {
    Point { along, across }
}

/// A place that all marks reach this long after their real step. Its gate, cut, level or rows have the same delay.
#[derive(Debug, Clone, Copy)]
pub struct Station {
    pub along: f64,
    pub delay_ms: f64,
}

pub const ORDERS: Station = Station { along: 0.0, delay_ms: 0.0 };
pub const KEYS: Station = Station { along: 50.0, delay_ms: 200.0 };
pub const STOCK: Station = Station { along: 178.0, delay_ms: 800.0 };
pub const OUTBOX: Station = Station { along: 300.0, delay_ms: 1_400.0 };
pub const BROKER_ENTRY: Station = Station { along: 505.0, delay_ms: 1_800.0 };
pub const BROKER_EXIT: Station = Station { along: 635.0, delay_ms: 2_400.0 };
pub const CONSUMER: Station = Station { along: 755.0, delay_ms: 2_800.0 };
pub const INBOX: Station = Station { along: 845.0, delay_ms: 3_000.0 };
pub const VERSION_CHECK: Station = Station { along: 930.0, delay_ms: 3_200.0 };
pub const TABLES: Station = Station { along: 1_000.0, delay_ms: 3_400.0 };

/// A mark that stops at a station keeps this distance from it.
pub const GAP: f64 = 11.0;
pub const STOCK_LENGTH: f64 = 62.0;
pub const TANK_LENGTH: f64 = 105.0;
pub const CONSUMER_LENGTH: f64 = 70.0;
/// The rim of the outbox, which stands for the top of its scale.
pub const TANK_RIM: f64 = 6.0;
/// The regular products have a row each, and all others share the last.
pub const STOCK_ROWS: usize = REGULAR_PRODUCTS.len() + 1;
pub const SERVICE_EXIT: Point = at(STOCK.along + STOCK_LENGTH + GAP, 50.0);
pub const TANK_INLET: Point = at(OUTBOX.along - 6.0, 0.0);
pub const TANK_OUTLET: Point = at(OUTBOX.along + TANK_LENGTH - GAP, 94.0);
pub const RELAY: Point = at(452.0, TANK_OUTLET.across);
/// Without an outbox, the service's own publishes fan out from here.
pub const FAN_OUT: Point = at(OUTBOX.along + TANK_LENGTH, SERVICE_EXIT.across);
/// A delayed event waits here, beside its lane's wire.
pub const DETOUR: f64 = 678.0;

/// The middle of one of `count` equal rows.
pub fn middle_of(index: usize, count: usize) -> f64 {
    (index as f64 + 0.5) * 100.0 / count as f64
}

pub fn stock_row(product: Option<&str>) -> usize {
    REGULAR_PRODUCTS.iter().position(|name| Some(*name) == product).unwrap_or(STOCK_ROWS - 1)
}

/// The middle of a partition's lane. Without `partitions`, there is one shared queue.
pub fn lane(partition: u8, partitions: Option<u8>) -> f64 {
    partitions.map_or(50.0, |count| middle_of(partition.min(count - 1).into(), count.into()))
}

/// The middle of a consumer's row. One that has just left shares the last.
pub fn consumer(index: u8, consumers: u8) -> f64 {
    middle_of(index.min(consumers - 1).into(), consumers.into())
}

/// The surface of the outbox's pile. The scale is linear.
pub fn level(depth: u64, scale: u64) -> f64 {
    100.0 - (100.0 - TANK_RIM) * (depth as f64 / scale as f64).min(1.0)
}

/// The style that puts an element at `corner`, with a length along the flow and a width across it.
pub fn style(corner: Point, length: f64, width: f64) -> String {
    format!("--along:{};--across:{};--length:{length};--width:{width}", corner.along, corner.across)
}
