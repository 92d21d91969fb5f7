//! Keeps the three released enums of actions, and their union.

use serde::{Deserialize, Serialize};

use crate::shop::{Link, Process};

/// A trigger. Each one places the orders that it needs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemAction"))]
#[serde(tag = "kind", rename_all = "kebab-case", deny_unknown_fields)]
pub enum Action {
    /// Concurrent orders for one product.
    Burst {
        /// The number of orders; 16 if left out.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(feature = "schema", schemars(range(min = 2, max = 64)))]
        clients: Option<u64>,
    },
    /// A response is lost, and the customer retries with the same key.
    LoseResponse {},
    /// A process dies at the worst moment and restarts.
    Crash {
        /// The process that crashes.
        target: Process,
    },
    /// An outage begins, and lasts until `restore`.
    Cut {
        /// The link to cut.
        target: Link,
    },
    /// An outage ends.
    Restore {
        /// The link to restore.
        target: Link,
    },
    /// The network delivers an order's last event twice.
    Duplicate {},
    /// The network lets an order's last event overtake the one before.
    Reorder {},
    /// One consumer stalls before it handles an event that it has received.
    SlowConsumer {},
    /// An order's last event cannot be read and becomes a dead letter.
    Poison {},
    /// The dead letters are published again, and can be read now.
    Redrive {},
    /// Units are added to the stock.
    Restock {
        /// The units for each product; 100 if left out.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(feature = "schema", schemars(range(min = 1, max = 1_000_000)))]
        amount: Option<u64>,
        /// Only this product; all but tickets if left out.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        product: Option<String>,
    },
    /// A new product with few tickets goes on sale after a countdown.
    FlashSale {
        /// The number of tickets; 5 if left out.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(feature = "schema", schemars(range(min = 1, max = 100)))]
        tickets: Option<u64>,
        /// Seconds until it opens; 3 if left out.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(feature = "schema", schemars(range(max = 60)))]
        countdown_s: Option<u64>,
        /// The simulated wait between read and write; 500 if left out.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(feature = "schema", schemars(range(max = 2_000)))]
        payment_check_ms: Option<u64>,
    },
    /// The flash sale ends.
    EndSale {},
    /// Tables, counters and anomalies are emptied. The settings stay.
    Reset {},
}

impl Action {
    /// Every `kind`.
    pub const KINDS: &[&str] = &[
        "burst",
        "lose-response",
        "crash",
        "cut",
        "restore",
        "duplicate",
        "reorder",
        "slow-consumer",
        "poison",
        "redrive",
        "restock",
        "flash-sale",
        "end-sale",
        "reset",
    ];

    /// Its `kind` in JSON.
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Burst { .. } => "burst",
            Self::LoseResponse {} => "lose-response",
            Self::Crash { .. } => "crash",
            Self::Cut { .. } => "cut",
            Self::Restore { .. } => "restore",
            Self::Duplicate {} => "duplicate",
            Self::Reorder {} => "reorder",
            Self::SlowConsumer {} => "slow-consumer",
            Self::Poison {} => "poison",
            Self::Redrive {} => "redrive",
            Self::Restock { .. } => "restock",
            Self::FlashSale { .. } => "flash-sale",
            Self::EndSale {} => "end-sale",
            Self::Reset {} => "reset",
        }
    }
}

/// A trigger that acts on the group of consumers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemGroupAction"))]
#[serde(tag = "kind", rename_all = "kebab-case", deny_unknown_fields)]
#[non_exhaustive]
pub enum GroupAction {
    /// A consumer stalls until another has taken over its event, and then handles it too.
    Rebalance {},
}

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
