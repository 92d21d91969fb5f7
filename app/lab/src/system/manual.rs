//! Defines the actions with which a user holds an order's events and delivers them one by one.

use serde::{Deserialize, Serialize};

use super::{Action, GroupAction, Process};

/// The most orders whose events are held at once.
pub const HELD_ORDERS_MAX: usize = 8;

/// An action on held events.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemManualAction"))]
#[serde(tag = "kind", rename_all = "kebab-case", deny_unknown_fields)]
#[non_exhaustive]
pub enum ManualAction {
    /// Places an order, and holds its events in front of the consumers. Other orders flow on.
    Hold {},
    /// Delivers one held event. The call returns when a consumer has handled it.
    Deliver {
        /// The event's id.
        event: String,
        /// Whether it also stays held, so that it can be delivered again.
        #[serde(default)]
        keep: bool,
    },
    /// Delivers all held events, each order's in the order of their versions.
    Release {},
}

/// Anything that a shop takes as an action.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
#[non_exhaustive]
pub enum AnyAction {
    /// A trigger that runs by itself.
    Trigger(Action),
    /// An action on held events.
    Manual(ManualAction),
    /// A trigger that acts on the group of consumers.
    Group(GroupAction),
}

impl AnyAction {
    /// Its `kind` in JSON.
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Trigger(action) => action.kind(),
            Self::Manual(ManualAction::Hold {}) => "hold",
            Self::Manual(ManualAction::Deliver { .. }) => "deliver",
            Self::Manual(ManualAction::Release {}) => "release",
            Self::Group(GroupAction::Rebalance {}) => "rebalance",
        }
    }

    /// The trigger itself, or the one whose effect is the most similar.
    pub(super) fn as_trigger(&self) -> Action {
        match self {
            Self::Trigger(action) => action.clone(),
            Self::Manual(_) => Action::Reorder {},
            Self::Group(_) => Action::Crash { target: Process::Consumer },
        }
    }
}

impl From<Action> for AnyAction {
    fn from(action: Action) -> Self {
        Self::Trigger(action)
    }
}

impl From<ManualAction> for AnyAction {
    fn from(action: ManualAction) -> Self {
        Self::Manual(action)
    }
}

impl From<GroupAction> for AnyAction {
    fn from(action: GroupAction) -> Self {
        Self::Group(action)
    }
}

/// An event that waits for a `deliver` or a `release`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemHeldEvent"))]
#[non_exhaustive]
pub struct HeldEvent {
    /// The event's id.
    pub event: String,
    /// Its order.
    pub order_id: u64,
    /// 1 for placed, 2 for paid, and 3 for shipped.
    pub version: u64,
}

impl HeldEvent {
    /// The event of an order's version.
    pub fn new(order_id: u64, version: u64) -> Self {
        Self { event: format!("order-{order_id}.{version}"), order_id, version }
    }
}

/// All held events of a shop.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemHeld"))]
#[non_exhaustive]
pub struct Held {
    /// The events, by order and version.
    pub events: Vec<HeldEvent>,
}
