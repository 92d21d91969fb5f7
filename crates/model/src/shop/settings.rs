//! The settings of a standing shop: protections, traffic and engines.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

/// Background orders a second. The upper end also limits the sum over all shops.
pub const ORDERS_PER_S: RangeInclusive<u64> = 0..=2_000;
/// The wait between reading the stock and writing it, in milliseconds.
pub const PAYMENT_CHECK_MS: RangeInclusive<u64> = 0..=2_000;
/// The relay's speed limit in events a second; 0 switches it off.
pub const RELAY_LIMIT_PER_S: RangeInclusive<u64> = 0..=100_000;

/// The replicas of the order service.
pub const REPLICAS: RangeInclusive<u64> = 1..=2;
/// The writers among which `single-writer` divides the products.
pub const WRITERS: u8 = 4;

/// The writer that owns a product, from 0.
pub fn writer_of(product: &str) -> u8 {
    u8::try_from(xxhash_rust::xxh3::xxh3_64(product.as_bytes()) % u64::from(WRITERS)).unwrap_or(0)
}

/// Declares an enum whose variants have names in JSON and in addresses.
macro_rules! named {
    ($(#[$doc:meta])* $name:ident as $schema:literal { $($(#[$about:meta])* $variant:ident = $text:literal,)+ }) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
        #[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = $schema))]
        pub enum $name { $($(#[$about])* #[serde(rename = $text)] $variant,)+ }

        impl $name {
            /// Every value.
            pub const ALL: &[Self] = &[$(Self::$variant),+];

            /// The name in JSON and in addresses.
            pub const fn name(self) -> &'static str {
                match self { $(Self::$variant => $text),+ }
            }

            /// The value with this name.
            pub fn named(name: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|value| value.name() == name)
            }
        }
    };
}
pub(crate) use named;

named! {
    /// One of the switches.
    Protection as "SystemProtection" {
        /// Concurrency control on the stock row.
        Stock = "stock",
        /// Deduplication of requests.
        Requests = "requests",
        /// The way in which events reach the broker.
        Publishing = "publishing",
        /// The assignment of events to consumers.
        Routing = "routing",
        /// Deduplication of events.
        Dedup = "dedup",
        /// The handling of a late event in the view.
        Ordering = "ordering",
        /// The handling of a cancelled order's unit.
        Compensation = "compensation",
    }
}

named! {
    /// Concurrency control on the stock row.
    Stock as "SystemStock" {
        /// Read, wait, write.
        None = "none",
        /// The write checks the version that was read, and a conflict is retried.
        Optimistic = "optimistic",
        /// `SELECT ... FOR UPDATE`; on SQLite `BEGIN IMMEDIATE`, which locks the whole database.
        RowLock = "row-lock",
        /// One conditional `UPDATE`.
        AtomicUpdate = "atomic-update",
        /// A lease with a fencing token.
        DistributedLock = "distributed-lock",
        /// A mutex in the memory of each replica of the order service.
        Mutex = "mutex",
        /// A lease whose token the write does not check.
        UnfencedLock = "unfenced-lock",
        /// Orders are routed by product to four writers, each of which runs one order at a time.
        SingleWriter = "single-writer",
    }
}

impl Stock {
    /// Whether no trigger can make this protection lose an update, with this many replicas.
    pub const fn is_safe(self, replicas: u64) -> bool {
        match self {
            Self::None | Self::UnfencedLock => false,
            Self::Mutex => replicas == 1,
            Self::Optimistic
            | Self::RowLock
            | Self::AtomicUpdate
            | Self::DistributedLock
            | Self::SingleWriter => true,
        }
    }

    /// Whether an order takes a lease from the lock service.
    pub const fn takes_lease(self) -> bool {
        matches!(self, Self::DistributedLock | Self::UnfencedLock)
    }
}

named! {
    /// Deduplication of requests.
    Requests as "SystemRequests" {
        /// Every request places an order.
        None = "none",
        /// A repeated key gets the stored response.
        IdempotencyKey = "idempotency-key",
    }
}

named! {
    /// The way in which events reach the broker.
    Publishing as "SystemPublishing" {
        /// The service commits, then publishes once.
        AfterCommit = "after-commit",
        /// The event commits with the order, and a relay publishes it.
        Outbox = "outbox",
    }
}

named! {
    /// The assignment of events to consumers.
    Routing as "SystemRouting" {
        /// Any consumer takes the next event.
        SharedQueue = "shared-queue",
        /// One consumer gets all events of an order, one at a time.
        PartitionByKey = "partition-by-key",
    }
}

named! {
    /// Deduplication of events.
    Dedup as "SystemDedup" {
        /// Every delivery is handled.
        None = "none",
        /// The event's id commits with its effects.
        Inbox = "inbox",
    }
}

named! {
    /// The handling of a late event in the view.
    Ordering as "SystemOrdering" {
        /// A late event overwrites the view.
        LastWriteWins = "last-write-wins",
        /// An event is ignored unless its version is higher.
        VersionCheck = "version-check",
        /// An early event waits in the table `buffer` until the versions before it have been applied.
        Buffer = "buffer",
    }
}

named! {
    /// The handling of a cancelled order's unit.
    Compensation as "SystemCompensation" {
        /// The unit stays taken.
        None = "none",
        /// A consumer of the event "cancelled" returns the unit to the stock.
        Saga = "saga",
    }
}

/// The position of all switches.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemProtections"))]
pub struct Protections {
    /// Concurrency control on the stock row.
    pub stock: Stock,
    /// Deduplication of requests.
    pub requests: Requests,
    /// The way in which events reach the broker.
    pub publishing: Publishing,
    /// The assignment of events to consumers.
    pub routing: Routing,
    /// Deduplication of events.
    pub dedup: Dedup,
    /// The handling of a late event in the view.
    pub ordering: Ordering,
    /// The handling of a cancelled order's unit.
    pub compensation: Compensation,
}

impl Protections {
    /// Everything on: the default.
    pub const ON: Self = Self {
        stock: Stock::Optimistic,
        requests: Requests::IdempotencyKey,
        publishing: Publishing::Outbox,
        routing: Routing::PartitionByKey,
        dedup: Dedup::Inbox,
        ordering: Ordering::VersionCheck,
        compensation: Compensation::Saga,
    };
    /// Everything off.
    pub const OFF: Self = Self {
        stock: Stock::None,
        requests: Requests::None,
        publishing: Publishing::AfterCommit,
        routing: Routing::SharedQueue,
        dedup: Dedup::None,
        ordering: Ordering::LastWriteWins,
        compensation: Compensation::None,
    };

    /// The name of a switch's position.
    pub const fn value(self, protection: Protection) -> &'static str {
        match protection {
            Protection::Stock => self.stock.name(),
            Protection::Requests => self.requests.name(),
            Protection::Publishing => self.publishing.name(),
            Protection::Routing => self.routing.name(),
            Protection::Dedup => self.dedup.name(),
            Protection::Ordering => self.ordering.name(),
            Protection::Compensation => self.compensation.name(),
        }
    }

    /// Whether a switch is on.
    pub fn is_on(self, protection: Protection) -> bool {
        self.value(protection) != Self::OFF.value(protection)
    }

    /// Whether a switch is on, and in a position that is safe with this many replicas.
    pub fn is_safe(self, protection: Protection, replicas: u64) -> bool {
        if protection == Protection::Stock { self.stock.is_safe(replicas) } else { self.is_on(protection) }
    }

    /// These positions with every unsafe switch at its default. A safe choice, such as a distributed lock, stays.
    pub fn all_on(self, replicas: u64) -> Self {
        let stock = match self.stock {
            Stock::UnfencedLock => Stock::DistributedLock,
            chosen if chosen.is_safe(replicas) => chosen,
            _ => Self::ON.stock,
        };
        let ordering = if self.is_on(Protection::Ordering) { self.ordering } else { Self::ON.ordering };
        Self { stock, ordering, ..Self::ON }
    }

    /// These positions with one switch off.
    pub fn without(self, protection: Protection) -> Self {
        self.with(ProtectionsPatch::of(protection, Self::OFF.value(protection)).unwrap_or_default())
    }

    /// These positions with another protection of the stock.
    pub const fn with_stock(self, stock: Stock) -> Self {
        Self { stock, ..self }
    }

    /// These positions with a patch applied.
    pub fn with(self, patch: ProtectionsPatch) -> Self {
        Self {
            stock: patch.stock.unwrap_or(self.stock),
            requests: patch.requests.unwrap_or(self.requests),
            publishing: patch.publishing.unwrap_or(self.publishing),
            routing: patch.routing.unwrap_or(self.routing),
            dedup: patch.dedup.unwrap_or(self.dedup),
            ordering: patch.ordering.unwrap_or(self.ordering),
            compensation: patch.compensation.unwrap_or(self.compensation),
        }
    }
}

/// New positions for some switches.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemProtectionsPatch"))]
#[serde(default, deny_unknown_fields)]
pub struct ProtectionsPatch {
    /// Concurrency control on the stock row.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stock: Option<Stock>,
    /// Deduplication of requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub requests: Option<Requests>,
    /// The way in which events reach the broker.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub publishing: Option<Publishing>,
    /// The assignment of events to consumers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub routing: Option<Routing>,
    /// Deduplication of events.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dedup: Option<Dedup>,
    /// The handling of a late event in the view.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ordering: Option<Ordering>,
    /// The handling of a cancelled order's unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub compensation: Option<Compensation>,
}

impl ProtectionsPatch {
    /// A patch that sets one switch by the name of a position; `None` if it has no such position.
    pub fn of(protection: Protection, value: &str) -> Option<Self> {
        let mut patch = Self::default();
        match protection {
            Protection::Stock => patch.stock = Some(Stock::named(value)?),
            Protection::Requests => patch.requests = Some(Requests::named(value)?),
            Protection::Publishing => patch.publishing = Some(Publishing::named(value)?),
            Protection::Routing => patch.routing = Some(Routing::named(value)?),
            Protection::Dedup => patch.dedup = Some(Dedup::named(value)?),
            Protection::Ordering => patch.ordering = Some(Ordering::named(value)?),
            Protection::Compensation => patch.compensation = Some(Compensation::named(value)?),
        }
        Some(patch)
    }
}

impl From<Protections> for ProtectionsPatch {
    fn from(all: Protections) -> Self {
        Self {
            stock: Some(all.stock),
            requests: Some(all.requests),
            publishing: Some(all.publishing),
            routing: Some(all.routing),
            dedup: Some(all.dedup),
            ordering: Some(all.ordering),
            compensation: Some(all.compensation),
        }
    }
}

/// The load on the shop.
#[derive(Debug, Clone, Copy, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemTraffic"))]
pub struct Traffic {
    /// Background orders a second. Each order makes three events.
    pub orders_per_s: u64,
    /// Whether the rate is the default, which a busy server may lower. Setting `orders_per_s` ends that.
    #[serde(default)]
    pub automatic: bool,
    /// A simulated wait between reading the stock and writing it, in milliseconds.
    pub payment_check_ms: u64,
    /// The relay's speed limit in events a second: 0 for none, null for three times the event rate.
    pub relay_limit_per_s: Option<u64>,
    /// The simulated replicas of the order service. They share everything but their mutexes.
    pub replicas: u64,
    /// Whether random faults strike the background orders: contention, duplicates, reorderings, lost responses, and
    /// short outages of the broker.
    #[serde(default)]
    pub random_faults: bool,
}

/// `automatic` counts only at the default rate, so that a caller may change just the rate of [`Traffic::DEFAULT`].
impl PartialEq for Traffic {
    fn eq(&self, other: &Self) -> bool {
        let Self { orders_per_s, automatic, payment_check_ms, relay_limit_per_s, replicas, random_faults } =
            *self;
        orders_per_s == other.orders_per_s
            && (automatic == other.automatic || orders_per_s != Self::DEFAULT.orders_per_s)
            && payment_check_ms == other.payment_check_ms
            && relay_limit_per_s == other.relay_limit_per_s
            && replicas == other.replicas
            && random_faults == other.random_faults
    }
}

impl Traffic {
    /// The load of a new shop.
    pub const DEFAULT: Self = Self {
        orders_per_s: 20,
        automatic: true,
        payment_check_ms: 5,
        relay_limit_per_s: None,
        replicas: 1,
        random_faults: false,
    };

    /// This load with a patch applied.
    pub fn with(self, patch: TrafficPatch) -> Self {
        let automatic = patch.automatic.unwrap_or(self.automatic && patch.orders_per_s.is_none());
        let default = Self::DEFAULT.orders_per_s;
        let orders_per_s = patch.orders_per_s.unwrap_or(if automatic { default } else { self.orders_per_s });
        Self {
            orders_per_s,
            // A client may send back the traffic that it has read, with another rate.
            automatic: automatic && orders_per_s == default,
            payment_check_ms: patch.payment_check_ms.unwrap_or(self.payment_check_ms),
            relay_limit_per_s: patch.relay_limit_per_s.unwrap_or(self.relay_limit_per_s),
            replicas: patch.replicas.unwrap_or(self.replicas),
            random_faults: patch.random_faults.unwrap_or(self.random_faults),
        }
    }
}

/// New values for some of the load's settings.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemTrafficPatch"))]
#[serde(default, deny_unknown_fields)]
pub struct TrafficPatch {
    /// Background orders a second.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(range(max = 2_000)))]
    pub orders_per_s: Option<u64>,
    /// True returns to the default rate, which a busy server may lower. Another `orders_per_s` overrides it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub automatic: Option<bool>,
    /// A simulated wait between reading the stock and writing it, in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(range(max = 2_000)))]
    pub payment_check_ms: Option<u64>,
    /// The relay's speed limit in events a second: 0 for none, null for three times the event rate.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[cfg_attr(feature = "schema", schemars(with = "Option<u64>", range(max = 100_000)))]
    pub relay_limit_per_s: Option<Option<u64>>,
    /// The simulated replicas of the order service.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(range(min = 1, max = 2)))]
    pub replicas: Option<u64>,
    /// Whether random faults strike the background orders. They need `orders_per_s` above 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub random_faults: Option<bool>,
}

/// Distinguishes a null from a missing field.
fn present<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<Option<u64>>, D::Error> {
    Option::deserialize(deserializer).map(Some)
}

/// The engines that a shop runs on, named as in a spec.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemEngines"))]
#[serde(default, deny_unknown_fields)]
pub struct Engines {
    /// `sqlite` or `postgres`.
    pub store: String,
    /// `embedded`, `nats`, `kafka` or `rabbitmq`.
    pub broker: String,
    /// `lease-table`, `raft` or `zookeeper`.
    pub locks: String,
}

impl Default for Engines {
    fn default() -> Self {
        Self { store: "sqlite".into(), broker: "embedded".into(), locks: "lease-table".into() }
    }
}

/// The body that creates a shop. Everything is optional.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemSettings"))]
#[serde(default, deny_unknown_fields)]
pub struct Settings {
    /// Switches that are not named are on.
    pub protections: ProtectionsPatch,
    /// The load.
    pub traffic: TrafficPatch,
    /// The engines.
    pub engine: Engines,
}

/// The body that changes a running shop.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemPatch"))]
#[serde(default, deny_unknown_fields)]
pub struct Patch {
    /// Switches to change.
    pub protections: ProtectionsPatch,
    /// Load settings to change.
    pub traffic: TrafficPatch,
}

impl From<ProtectionsPatch> for Patch {
    fn from(protections: ProtectionsPatch) -> Self {
        Self { protections, ..Self::default() }
    }
}

impl From<Protections> for Patch {
    fn from(all: Protections) -> Self {
        ProtectionsPatch::from(all).into()
    }
}

impl From<TrafficPatch> for Patch {
    fn from(traffic: TrafficPatch) -> Self {
        Self { traffic, ..Self::default() }
    }
}
