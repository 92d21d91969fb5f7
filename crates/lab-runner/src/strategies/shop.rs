//! Lists the strategies for protecting the stages of an order.

use super::order_placed::{EVENT_BESIDE_CHANGE, NOTHING_BESIDE, WRITES_ALONE};
use super::{About, EVERY_STORE, GuaranteeCase, GuaranteeDecl, POSTGRES, Play, SQLITE, Strategy};

/// Faults at every stage.
const TROUBLE: &[&str] = &[
    "customers=2",
    "orders=2",
    "changes=1",
    "services=2",
    "consumers=2",
    "lost_answers=30",
    "lost_confirms=20",
    "held_back=30",
    "doubled=20",
    "lost_messages=10",
    "poisoned=10",
    "deliveries_max=6",
    "lost_acks=30",
    "crashes=4",
    "outage_at_ms=100",
    "outage_ms=200",
];
/// The response is lost, and the customer retries.
const ANSWER_LOST: &[&str] = &["lost-answer customer-1/request#1"];
/// The network delivers the first event twice.
const DELIVERED_TWICE: &[&str] = &["double-message order-1/event#1"];
/// The consumer ships and crashes before the ack.
const DIES_BEFORE_ACK: &[&str] = &["crash consumer-1/ack#1"];

registry! {
    "shop" in "shop", serve:
    no_stage,
    outbox_alone,
    every_stage,
    ; serve_as_chosen:
    stage_by_stage,
}
