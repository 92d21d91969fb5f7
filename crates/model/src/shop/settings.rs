//! Defines the protections and engines of a shop, and the bodies that set them.

use serde::{Deserialize, Serialize};

use super::TrafficPatch;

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

/// A switch's label.
pub const fn switch_name(protection: Protection) -> &'static str {
    match protection {
        Protection::Stock => "Stock protection",
        Protection::Requests => "Idempotency key",
        Protection::Publishing => "Outbox",
        Protection::Routing => "Partition by key",
        Protection::Dedup => "Inbox",
        Protection::Ordering => "Version check",
        Protection::Compensation => "Compensation",
    }
}

/// The label of a way to protect the stock.
pub const fn stock_name(stock: Stock) -> &'static str {
    match stock {
        Stock::None => "Stock unprotected",
        Stock::Optimistic => "Optimistic locking",
        Stock::RowLock => "Row lock",
        Stock::AtomicUpdate => "Atomic update",
        Stock::DistributedLock => "Distributed lock",
        Stock::Mutex => "Mutex in memory",
        Stock::UnfencedLock => "Unfenced lock",
        Stock::SingleWriter => "Single writer",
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
