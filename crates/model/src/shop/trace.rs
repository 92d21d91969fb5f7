//! Defines the trace of an order: its journal entries, condensed into the steps that the stage plays.

use serde::{Deserialize, Serialize};

use super::Process;
use crate::journal::event::{Sql, Text};

/// The orders of this many triggers keep their traces.
pub const TRACED_TRIGGERS: usize = 10;

/// The event of one step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemStepKind"))]
#[serde(rename_all = "kebab-case")]
pub enum StepKind {
    /// The request for `product` reached the order service.
    Requested,
    /// The request waits for a lock or a lease on the stock, or for the mutex of `replica`.
    Waited,
    /// The request read `stock`.
    Read,
    /// The request's write matched no row, because of a version check or of `fence`; or the database refused it.
    Conflict,
    /// The request waits for `wait_ms`, and then tries again.
    Retry,
    /// The order committed at `version`.
    Committed,
    /// The request ended without an order, because no unit is left.
    SoldOut,
    /// The request ended without an order, for another reason.
    Failed,
    /// The response did not reach the customer.
    ResponseLost,
    /// The request got the stored response of `other_order`.
    Replayed,
    /// The broker stored the event in `partition`.
    Published,
    /// The event did not reach the broker.
    PublishFailed,
    /// `process` crashed while it had the event.
    Crashed,
    /// The network delays the event.
    Delayed,
    /// The event now exists twice.
    Duplicated,
    /// The event is held until the user delivers it.
    Held,
    /// `consumer` received the event.
    Delivered,
    /// The consumer stalled before it handled the event. The step is recorded when the stall ends.
    Stalled,
    /// The consumer committed the event's effects: `view`, `shipment` or both.
    Applied,
    /// The inbox knew the event's id, so nothing was written.
    DuplicateDropped,
    /// The version check kept a late event out of the view.
    LateIgnored,
    /// The version check kept an event out of the view that had been handled before.
    RepeatIgnored,
    /// The consumer could not read the event, and gave it back.
    Rejected,
    /// The event became a dead letter.
    DeadLettered,
    /// The request got a lease with `token`, or the mutex of `replica`.
    Locked,
    /// The holder of the lease with `token` pauses.
    Paused,
    /// The holder goes on after `wait_ms`, unaware that its lease has expired.
    Resumed,
    /// The request joined the queue of `writer`, behind `ahead` others.
    Queued,
    /// The order's payment was declined.
    Declined,
    /// The consumer committed `view`, and returned the order's unit to `stock`.
    Compensated,
    /// The topic got `partition`, to which the order's key moves from `from_partition`.
    PartitionAdded,
    /// The event came before the version `missing`, and waits in the buffer.
    Buffered,
    /// A replay of the order's events began.
    ReplayBegan,
    /// A read found no row in the view, and waits for its version.
    ViewAwaited,
    /// A read found no row in the view, and answered so.
    ViewMissed,
    /// A read found the order in the view after `wait_ms`.
    ViewFound,
    /// A read gave up after `wait_ms`.
    ViewTimedOut,
    /// The request repeats one whose customer had no response within `wait_ms`.
    Resent,
    /// The carrier refused the shipment, and the consumer rolled back. With `wait_ms`, it tries again after that.
    CarrierRefused,
}

/// A stock row as a statement returned it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemStockRow"))]
pub struct StockRow {
    /// The units left.
    pub amount: i64,
    /// The row's version.
    pub version: i64,
}

/// A write to an order's row in `order_view`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemViewChange"))]
pub struct ViewChange {
    /// The row's version before; 0 if there was no row.
    pub from: u8,
    /// The view's version after.
    pub to: u8,
}

/// One step of an order. Fields that do not apply to its kind are left out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemStep"))]
pub struct TraceStep {
    /// The number of its journal entry, which orders the steps of all orders.
    pub seq: u64,
    /// The step's event.
    pub kind: StepKind,
    /// The event's version: 1 for placed, 2 for paid, and 3 for shipped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u8>,
    /// The product that was ordered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub product: Option<Text>,
    /// The stock row that was read or committed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stock: Option<StockRow>,
    /// The wait before a retry, or the length of a pause, in milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait_ms: Option<u32>,
    /// Whether the commit put the event into the outbox.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_outbox: bool,
    /// Whether the delivered event had been held.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_held: bool,
    /// The order whose stock write this commit replaced without having read it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub overwrote: Option<u64>,
    /// An earlier order with the same request key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub other_order: Option<u64>,
    /// The partition, from 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partition: Option<u8>,
    /// The consumer, from 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub consumer: Option<u8>,
    /// The process that crashed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub process: Option<Process>,
    /// The write to `order_view`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub view: Option<ViewChange>,
    /// The id of the new row in `shipments`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shipment: Option<u64>,
    /// The replica that serves the request, from 0, if there are two or if it has a mutex.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replica: Option<u8>,
    /// The fencing token of the request's lease.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token: Option<i64>,
    /// The higher token that the stock row has seen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fence: Option<i64>,
    /// The writer, from 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub writer: Option<u8>,
    /// The orders that were at the writer before this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ahead: Option<u32>,
    /// The partition that the order's key had before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from_partition: Option<u8>,
    /// The hash of the order's key, scaled to 0 to 99. The partitions divide that range evenly.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_hash: Option<u8>,
    /// The version that the view needs next.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing: Option<u8>,
    /// Whether the event is "cancelled", which takes the place of "paid" as version 2.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cancelled: bool,
    /// Whether the event came out of the buffer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub from_buffer: bool,
    /// The statements that led to the step. The feed leaves them out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sql: Vec<Sql>,
}

impl TraceStep {
    /// A step without details.
    pub const fn new(seq: u64, kind: StepKind, version: Option<u8>) -> Self {
        Self {
            seq,
            kind,
            version,
            product: None,
            stock: None,
            wait_ms: None,
            in_outbox: false,
            was_held: false,
            overwrote: None,
            other_order: None,
            partition: None,
            consumer: None,
            process: None,
            view: None,
            shipment: None,
            replica: None,
            token: None,
            fence: None,
            writer: None,
            ahead: None,
            from_partition: None,
            key_hash: None,
            missing: None,
            cancelled: false,
            from_buffer: false,
            sql: Vec::new(),
        }
    }
}

/// The steps of one order so far.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemTrace"))]
pub struct Trace {
    /// The order.
    pub order_id: u64,
    /// The order's steps, oldest first.
    pub steps: Vec<TraceStep>,
}

/// A feed's message of the type `trace`: new steps of one order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemTraceFrame"))]
#[serde(tag = "type", rename = "trace")]
pub struct TraceFrame {
    /// The number of the order's trigger; null for an order of the background traffic.
    pub action: Option<u64>,
    /// The kind of that trigger.
    pub trigger: Option<String>,
    /// The position of the first of `steps` in the whole trace. At 0, they replace all earlier steps.
    pub from: usize,
    /// The order and the steps.
    #[serde(flatten)]
    pub trace: Trace,
}

impl TraceFrame {
    /// A frame that starts the trace of a background order.
    pub const fn new(trace: Trace) -> Self {
        Self { action: None, trigger: None, from: 0, trace }
    }
}
