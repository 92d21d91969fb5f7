//! Defines the flow: the steps of all orders as small marks, and the newest rows of the tables.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{AnomalyKind, StepKind};
use crate::journal::event::Text;

/// The products that background traffic orders.
pub const REGULAR_PRODUCTS: [&str; 16] = [
    "backpack", "bottle", "cable", "camera", "chair", "charger", "desk", "headset", "keyboard", "lamp",
    "monitor", "mouse", "mug", "notebook", "speaker", "webcam",
];

/// The place among them of the product that `hot_share` favours.
pub const HOT_PRODUCT: usize = 6;

/// The kind of a trace's step, or `damage`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemMarkKind"))]
#[serde(rename_all = "kebab-case")]
pub enum MarkKind {
    /// The audit has found one more `anomaly`. Lost events count once for each order that they leave incomplete.
    Damage,
    /// An order took this step.
    #[serde(untagged)]
    Step(StepKind),
}

/// One step of an order, or one anomaly. Fields that do not apply to its kind are left out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemFlowMark"))]
pub struct FlowMark {
    /// The kind of step that this mark records.
    pub kind: MarkKind,
    /// Milliseconds since the shop was created.
    pub at_ms: u64,
    /// The order. For an anomaly of the stock, it is the last that overwrote the row, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order_id: Option<u64>,
    /// The product of a request, or of a wrong stock row.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub product: Option<Text>,
    /// The event's version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u8>,
    /// The partition, from 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partition: Option<u8>,
    /// The consumer, from 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub consumer: Option<u8>,
    /// Whether the service publishes the event itself.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub no_outbox: bool,
    /// Whether the event was published or delivered before.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub copy: bool,
    /// Whether the event was delayed or overtaken.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub late: bool,
    /// The wait before the next try, in milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait_ms: Option<u32>,
    /// The anomaly of a `damage`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub anomaly: Option<AnomalyKind>,
}

impl FlowMark {
    /// A mark without details.
    pub const fn new(kind: MarkKind, at_ms: u64, order_id: Option<u64>) -> Self {
        Self {
            kind,
            at_ms,
            order_id,
            product: None,
            version: None,
            partition: None,
            consumer: None,
            no_outbox: false,
            copy: false,
            late: false,
            wait_ms: None,
            anomaly: None,
        }
    }
}

/// An order's rows in one table, or a product's row.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemFlowRow"))]
pub struct FlowRow {
    /// The order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order_id: Option<u64>,
    /// The product of a stock row.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub product: Option<Text>,
    /// The order's status in the view.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<Text>,
    /// The number of the order's shipments.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shipments: Option<u64>,
    /// The anomaly, if the row is wrong.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub anomaly: Option<AnomalyKind>,
    /// The anomaly's id for `/anomalies/{n}`, if its evidence is kept.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub evidence: Option<u64>,
}

/// A few rows of the tables, newest first, with the wrong ones after the others.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemFlowTables"))]
pub struct FlowTables {
    /// The newest views, and the newest stale ones.
    pub order_view: Vec<FlowRow>,
    /// The newest shipped orders, and the newest that shipped twice.
    pub shipments: Vec<FlowRow>,
    /// The newest orders with another anomaly.
    pub orders: Vec<FlowRow>,
    /// The products with lost updates or oversold units.
    pub stock: Vec<FlowRow>,
}

/// A feed's message of the type `flow`: what all orders did since the last such message.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemFlowFrame"))]
#[serde(tag = "type", rename = "flow")]
pub struct FlowFrame {
    /// The marks, oldest first.
    pub marks: Vec<FlowMark>,
    /// By kind, the marks that were left out.
    #[cfg_attr(feature = "schema", schemars(with = "BTreeMap<String, u64>"))]
    pub skipped: BTreeMap<MarkKind, u64>,
    /// One in this many orders has marks for its ordinary steps.
    pub one_in: u64,
    /// The tables, if they have changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tables: Option<FlowTables>,
}

impl FlowFrame {
    /// The marks of one kind, including the skipped ones.
    pub fn count(&self, kind: MarkKind) -> u64 {
        let sent = self.marks.iter().filter(|mark| mark.kind == kind).count() as u64;
        sent + self.skipped.get(&kind).copied().unwrap_or(0)
    }
}
