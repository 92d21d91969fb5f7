//! Defines a trigger's result, the audit's summary, and table pages with their wrong rows marked.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{
    Action, Anomalies, AnomalyKind, BrokerState, Counters, Protection, Protections, Race, ReadOutcome,
    Repair, Rows, ScenePlay, Status,
};
use crate::journal::event::Value;

/// The results of this many triggers are kept.
pub const RESULTS_KEPT: usize = 100;
/// The journal entries of this many triggers are kept.
pub const EXCERPTS_KEPT: usize = 4;
/// The most orders that one result follows. Only an outage or a sale can reach more.
pub const RESULT_ORDERS_MAX: usize = 2_000;
/// The dead letters are read like a table under this name.
pub const DEAD_LETTERS: &str = "dead_letters";

/// A table's row, by column.
pub type TableRow = BTreeMap<String, Value>;

/// The order that a row belongs to. A row of `stock` has none.
pub fn order_of_row(table: &str, row: &TableRow) -> Option<u64> {
    match row.get("order_id").or_else(|| row.get("id"))? {
        Value::Integer(id) => u64::try_from(*id).ok(),
        Value::Text(event) if table == "outbox" || table == "inbox" => {
            event.strip_prefix("order-")?.split('.').next()?.parse().ok()
        }
        _ => None,
    }
}

/// The response to a trigger.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemAccepted"))]
pub struct Accepted {
    /// The number of the trigger's result. Its notice on the feed has the same id.
    pub action: u64,
    /// The shop's status.
    #[serde(flatten)]
    pub status: Status,
}

/// Marks a row that is part of an anomaly.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemWrongRow"))]
pub struct WrongRow {
    /// The row's position among the rows, from 0.
    pub index: usize,
    /// The anomaly.
    pub kind: AnomalyKind,
}

/// Selects rows of a table. A row must match every condition.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RowFilter {
    /// The rows of this order; in `stock`, its product.
    pub order_id: Option<u64>,
    /// The rows of this product and of its orders.
    pub product: Option<String>,
    /// Only rows that are part of an anomaly.
    pub is_wrong: bool,
    /// Only the rows of the orders or products that this kind of anomaly has left wrong.
    pub anomaly: Option<AnomalyKind>,
}

impl RowFilter {
    /// Selects the rows of one order.
    pub fn of_order(id: u64) -> Self {
        Self { order_id: Some(id), ..Self::default() }
    }

    /// Selects the rows of one product.
    pub fn of_product(name: &str) -> Self {
        Self { product: Some(name.to_owned()), ..Self::default() }
    }
}

/// One page of a table, newest first, with its wrong rows marked.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemMarkedRows"))]
pub struct MarkedRows {
    /// The page.
    #[serde(flatten)]
    pub page: Rows,
    /// The rows in which the audit has found an anomaly.
    pub wrong: Vec<WrongRow>,
}

/// The effect of one trigger on the orders that it placed or struck.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemActionResult"))]
pub struct ActionResult {
    /// The trigger's number.
    pub action: u64,
    /// The trigger's kind.
    pub kind: String,
    /// The trigger as it was sent.
    pub trigger: Action,
    /// True once the audit has judged all its orders. An order with a dead letter counts as judged.
    pub settled: bool,
    /// True while its outage or its sale lasts, or its events or writes are held. More orders can then join, and `settled` can turn false again.
    pub ongoing: bool,
    /// The switches when it struck.
    pub protections: Protections,
    /// The replicas of the order service when it struck.
    pub replicas: u64,
    /// How long the inbox kept its ids, in seconds, if it forgot them while the result was open.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inbox_keeps_s: Option<u64>,
    /// The protections that were switched after it struck and before it settled.
    pub switched: Vec<Protection>,
    /// The ids of its orders, oldest first: at most 2,000. Refused orders have no row and are not listed.
    pub orders: Vec<u64>,
    /// True if it struck more orders than are followed, or if a replay has reached its limit.
    pub truncated: bool,
    /// The audit's totals among those orders. Lost updates and oversold units are counted for a burst, a hot key, a
    /// paused holder and a sale: as the rise on their product.
    pub anomalies: Anomalies,
    /// If events were lost, the orders that this has left incomplete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub orders_missing_events: Option<u64>,
    /// The counters among those orders and the refused ones.
    pub counters: Counters,
    /// By product, the longest time from request to response among its orders, in milliseconds.
    pub slowest_ms: BTreeMap<String, u64>,
    /// By table, the rows of at most 64 of its orders when it settled, oldest first. Wrong orders are preferred.
    pub rows: BTreeMap<String, Vec<TableRow>>,
    /// By table, the wrong ones among `rows`.
    pub wrong: BTreeMap<String, Vec<WrongRow>>,
    /// The evidence for the first anomaly of each kind, as ids for `/anomalies/{n}`.
    pub evidence: Vec<u64>,
    /// The reason why it did not strike.
    pub error: Option<String>,
    /// The statements and rows of a `repair`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repair: Option<Repair>,
    /// The answer to the read of a `read-back`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub read: Option<ReadOutcome>,
}

impl ActionResult {
    /// The result of a trigger that has just been accepted.
    pub fn new(action: u64, trigger: Action, protections: Protections) -> Self {
        Self {
            action,
            kind: trigger.kind().to_owned(),
            trigger,
            replicas: 1,
            inbox_keeps_s: None,
            settled: false,
            ongoing: false,
            protections,
            switched: Vec::new(),
            orders: Vec::new(),
            truncated: false,
            anomalies: Anomalies::default(),
            orders_missing_events: None,
            counters: Counters::default(),
            slowest_ms: BTreeMap::new(),
            rows: BTreeMap::new(),
            wrong: BTreeMap::new(),
            evidence: Vec::new(),
            error: None,
            repair: None,
            read: None,
        }
    }

    /// Whether the data is damaged, or a buyer has missed their own order, which is no anomaly.
    pub fn went_wrong(&self) -> bool {
        self.anomalies.total() > 0 || self.read == Some(ReadOutcome::Missed)
    }

    /// Whether it can still change.
    pub const fn is_open(&self) -> bool {
        !self.settled || self.ongoing
    }

    /// The result's rows of one table.
    pub fn rows_of(&self, table: &str) -> &[TableRow] {
        self.rows.get(table).map_or(&[], Vec::as_slice)
    }

    /// The anomaly that one of its rows is part of.
    pub fn mark(&self, table: &str, index: usize) -> Option<AnomalyKind> {
        self.wrong.get(table)?.iter().find(|mark| mark.index == index).map(|mark| mark.kind)
    }
}

/// The last time that protections were switched on.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemFix"))]
pub struct Fix {
    /// The protections that were switched on.
    pub protections: Vec<Protection>,
    /// The counter `orders` at that time.
    pub orders_before: u64,
}

/// One line of the audit: an anomaly of an order, or all those of a product.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemFinding"))]
pub struct Finding {
    /// The id of its evidence.
    pub id: u64,
    /// The anomaly.
    pub kind: AnomalyKind,
    /// One sentence.
    pub text: String,
    /// False if it is from before the fix.
    pub is_new: bool,
    /// True for lost events that a later event has made up for.
    #[serde(default)]
    pub is_harmless: bool,
    /// True for lost updates whose product is oversold too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_oversold: bool,
}

impl Finding {
    /// Creates the line.
    pub const fn new(id: u64, kind: AnomalyKind, text: String, is_new: bool) -> Self {
        Self { id, kind, text, is_new, is_harmless: false, is_oversold: false }
    }

    /// Whether it tells of wrong rows of this kind.
    pub fn is_about(&self, kind: AnomalyKind) -> bool {
        !self.is_harmless && (self.kind == kind || self.is_oversold && kind == AnomalyKind::Oversold)
    }
}

/// The audit's totals, split at the last fix. A fix does not repair data, so earlier anomalies stay in the tables.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemAudit"))]
pub struct AuditSummary {
    /// The last fix; null if no protection was switched on since the start or the last reset.
    pub fix: Option<Fix>,
    /// The anomalies of orders from before the fix, even if they were found after it.
    pub earlier: Anomalies,
    /// The other anomalies.
    pub new: Anomalies,
    /// The part of the status's `orders_missing_events` that is from before the fix, if there is any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub earlier_orders_missing_events: Option<u64>,
    /// The latest findings, newest first. The newest of each kind stays, however many others follow.
    pub findings: Vec<Finding>,
}

/// The further fields of a feed's `snapshot` and `sample`. A sample has only what has changed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemFrameDetails"))]
#[serde(default)]
pub struct FrameDetails {
    /// Results of triggers, oldest first. `orders` and `rows` are cut down to one or two orders, wrong ones first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub results: Vec<ActionResult>,
    /// The audit's summary.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audit: Option<AuditSummary>,
    /// During a flash sale, the tickets that its stock row shows. After a lost update, these and the sold ones exceed the supply.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tickets_left: Option<u64>,
    /// The broker's partitions or queues.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub broker: Option<BrokerState>,
    /// The race by hand. Every sample has it, until another trigger follows it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub race: Option<Race>,
    /// The scene that the shop has open.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scene: Option<ScenePlay>,
}
