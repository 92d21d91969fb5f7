//! Defines the triggers and orders that callers send to a shop.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use super::settings::{Engines, Protections, named};
use super::trigger::{Description, Need, Trigger};
use super::{AnomalyKind, ReplayTarget, Traffic};

/// Concurrent orders in a burst.
pub const BURST_CLIENTS: RangeInclusive<u64> = 2..=64;
/// The clients of a burst when the caller names no number.
pub const BURST_CLIENTS_DEFAULT: u64 = 16;
/// The orders that `hot-key` places for its one product.
pub const HOT_KEY_ORDERS: u64 = 24;
/// The customers of a `spike`.
pub const SPIKE_CUSTOMERS: u64 = 16;
/// The length of a `carrier-down`, in seconds.
pub const CARRIER_DOWN_S: u64 = 3;
/// The partitions of a new topic.
pub const PARTITIONS: u64 = 4;
/// `add-partition` adds one partition at a time, up to this many.
pub const PARTITIONS_MAX: u64 = 6;
/// Units added by one restock.
pub const RESTOCK_AMOUNT: RangeInclusive<u64> = 1..=1_000_000;
/// Tickets in a flash sale.
pub const TICKETS: RangeInclusive<u64> = 1..=100;
/// Seconds until a flash sale opens.
pub const COUNTDOWN_S: RangeInclusive<u64> = 0..=60;
/// A flash sale's wait between read and write: long enough for human presses to overlap.
pub const SALE_PAYMENT_CHECK_MS_DEFAULT: u64 = 500;
/// The longest nickname, in characters.
pub const CUSTOMER_CHARS_MAX: usize = 24;
/// The longest idempotency key.
pub const IDEMPOTENCY_KEY_BYTES_MAX: usize = 255;

named! {
    /// A process of the shop that can crash.
    Process as "SystemProcess" {
        /// The order service, between the commit and the publish of an order's last event.
        Service = "service",
        /// The relay, between publishing an event and marking it as sent.
        Relay = "relay",
        /// A consumer, between its commit and its acknowledgement.
        Consumer = "consumer",
    }
}

named! {
    /// A connection that can be cut.
    Link as "SystemLink" {
        /// To the broker, which keeps running. On Kafka and RabbitMQ the shop's connections close; elsewhere the outage is
        /// simulated in the network.
        Broker = "broker",
        /// To PostgreSQL, whose TCP connections are really closed.
        Database = "database",
    }
}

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
    /// An order's last event cannot be read and becomes a dead letter. With the buffer, the event before it does.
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
    /// A consumer stalls until another has taken over its event, and then handles it too.
    Rebalance {},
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
    /// Lets held buyers finish, and delivers all held events, each order's in the order of their versions.
    Release {},
    /// A lock's holder pauses until its lease or session has expired, and another order has taken the lock.
    PauseHolder {},
    /// An order takes its unit, and is then cancelled because its payment is declined.
    DeclinePayment {},
    /// Many orders for one product, and one order for another product of each writer.
    HotKey {},
    /// The topic gets one more partition while an order's event waits, and the order's key moves there.
    AddPartition {},
    /// Two buyers order one product, and each stops before its first step.
    HoldWrites {},
    /// A held buyer takes one step. The call returns when each buyer is stopped, done, or seen waiting.
    Step {
        /// The buyer's number.
        #[cfg_attr(feature = "schema", schemars(range(min = 1, max = 2)))]
        buyer: u64,
    },
    /// A `hold` of an order whose payment is declined, so that its events are "placed" and "cancelled".
    HoldDeclined {},
    /// Repairs the rows that the check for an anomaly finds. It is safe under traffic, and safe to repeat.
    Repair {
        /// `lost_updates`, `stale_views`, `lost_events` or `stranded_units`. SQL cannot repair the others.
        anomaly: AnomalyKind,
    },
    /// Delivers the events that the outbox has retained again, for at most 500 orders.
    Replay {
        /// The receiver of the events.
        into: ReplayTarget,
        /// Only this order; the orders with a stale view if left out.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        order_id: Option<u64>,
    },
    /// Places an order, and reads it from the view before a consumer has handled its event.
    ReadBack {
        /// Whether the read waits for the order's version.
        #[serde(default)]
        wait: bool,
        /// Whether the link to the broker is cut until the read has ended.
        #[serde(default)]
        outage: bool,
    },
    /// Sixteen more background customers arrive at once.
    Spike {},
    /// The simulated carrier refuses every shipment for 3 s.
    CarrierDown {},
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
        "rebalance",
        "hold",
        "deliver",
        "release",
        "pause-holder",
        "decline-payment",
        "hot-key",
        "add-partition",
        "hold-declined",
        "hold-writes",
        "step",
        "repair",
        "replay",
        "read-back",
        "spike",
        "carrier-down",
    ];

    /// The action's `kind` in JSON.
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Crash { .. } => "crash",
            Self::Cut { .. } => "cut",
            Self::Restore { .. } => "restore",
            without_target => without_target.trigger().name(),
        }
    }

    /// The trigger that this action presses.
    pub const fn trigger(&self) -> Trigger {
        match self {
            Self::Burst { .. } => Trigger::Burst,
            Self::LoseResponse {} => Trigger::LoseResponse,
            Self::HotKey {} => Trigger::HotKey,
            Self::PauseHolder {} => Trigger::PauseHolder,
            Self::DeclinePayment {} => Trigger::DeclinePayment,
            Self::Crash { target: Process::Service } => Trigger::CrashService,
            Self::Cut { target: Link::Broker } => Trigger::CutBroker,
            Self::Restore { target: Link::Broker } => Trigger::RestoreBroker,
            Self::SlowConsumer {} => Trigger::SlowConsumer,
            Self::AddPartition {} => Trigger::AddPartition,
            Self::Duplicate {} => Trigger::Duplicate,
            Self::Reorder {} => Trigger::Reorder,
            Self::Rebalance {} => Trigger::Rebalance,
            Self::Crash { target: Process::Relay } => Trigger::CrashRelay,
            Self::Crash { target: Process::Consumer } => Trigger::CrashConsumer,
            Self::Cut { target: Link::Database } => Trigger::CutDatabase,
            Self::Restore { target: Link::Database } => Trigger::RestoreDatabase,
            Self::Poison {} => Trigger::Poison,
            Self::Redrive {} => Trigger::Redrive,
            Self::Repair { .. } => Trigger::Repair,
            Self::Replay { .. } => Trigger::Replay,
            Self::ReadBack { .. } => Trigger::ReadBack,
            Self::Restock { .. } => Trigger::Restock,
            Self::FlashSale { .. } => Trigger::FlashSale,
            Self::EndSale {} => Trigger::EndSale,
            Self::Reset {} => Trigger::Reset,
            Self::HoldWrites {} => Trigger::HoldWrites,
            Self::Step { .. } => Trigger::Step,
            Self::HoldDeclined {} => Trigger::HoldDeclined,
            Self::Hold {} => Trigger::Hold,
            Self::Deliver { .. } => Trigger::Deliver,
            Self::Release {} => Trigger::Release,
            Self::Spike {} => Trigger::Spike,
            Self::CarrierDown {} => Trigger::CarrierDown,
        }
    }

    /// The description of this action's trigger.
    pub const fn description(&self) -> Description {
        self.trigger().description()
    }

    /// The link that this action cuts, if any.
    pub const fn cut_link(&self) -> Option<Link> {
        match self {
            Self::Cut { target } => Some(*target),
            Self::ReadBack { outage: true, .. } => Some(Link::Broker),
            _ => None,
        }
    }

    /// The setting that this trigger lacks, if any.
    pub fn needs(&self, protections: Protections, traffic: &Traffic, engines: &Engines) -> Option<Need> {
        self.description().needs.iter().copied().find(|need| !(need.is_met)(protections, traffic, engines))
    }
}

/// A request for one unit.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(default, deny_unknown_fields)]
pub struct OrderRequest {
    /// A product of the `stock` table. If left out, the shop picks one and keeps it in stock.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub product: Option<String>,
    /// A nickname.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(length(max = 24)))]
    pub customer: Option<String>,
}

/// The response to an order that was placed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct OrderPlaced {
    /// The row's `id` in `orders`.
    pub id: u64,
    /// The product.
    pub product: String,
    /// Whether this is the stored response to an earlier request with the same key. It travels as the header
    /// `Idempotent-Replayed`, so that the body is the same both times.
    #[serde(skip)]
    pub replayed: bool,
}
