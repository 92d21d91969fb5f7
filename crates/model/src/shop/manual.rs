//! Defines the events that a user holds and delivers one by one.

use serde::{Deserialize, Serialize};

use super::Buyer;

/// The most orders whose events are held at once.
pub const HELD_ORDERS_MAX: usize = 8;

/// An event that waits for a `deliver` or a `release`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemHeldEvent"))]
pub struct HeldEvent {
    /// The event's id.
    pub event: String,
    /// The event's order.
    pub order_id: u64,
    /// 1 for placed, 2 for paid or cancelled, and 3 for shipped.
    pub version: u64,
}

impl HeldEvent {
    /// The event of an order's version.
    pub fn new(order_id: u64, version: u64) -> Self {
        Self { event: format!("order-{order_id}.{version}"), order_id, version }
    }
}

/// All held events and buyers of a shop.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemHeld"))]
pub struct Held {
    /// The events, by order and version.
    pub events: Vec<HeldEvent>,
    /// The two buyers of the latest `hold-writes`, until another trigger follows it.
    #[serde(default)]
    pub buyers: Vec<Buyer>,
}
