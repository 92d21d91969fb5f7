//! Keeps the released settings, which have six switches and one replica.

use serde::{Deserialize, Serialize};

use crate::shop::{Dedup, Engines, Publishing, Requests, Routing, named, present};

named! {
    /// One of the six switches.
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
    }
}

named! {
    /// The handling of a late event in the view.
    Ordering as "SystemOrdering" {
        /// It overwrites the view.
        LastWriteWins = "last-write-wins",
        /// It is ignored unless its version is higher.
        VersionCheck = "version-check",
    }
}

/// The position of all six switches.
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
    };
    /// Everything off.
    pub const OFF: Self = Self {
        stock: Stock::None,
        requests: Requests::None,
        publishing: Publishing::AfterCommit,
        routing: Routing::SharedQueue,
        dedup: Dedup::None,
        ordering: Ordering::LastWriteWins,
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
        }
    }

    /// Whether a switch is on.
    pub fn is_on(self, protection: Protection) -> bool {
        self.value(protection) != Self::OFF.value(protection)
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
        }
    }
}

/// The load on the shop.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemTraffic"))]
pub struct Traffic {
    /// Background orders a second. Each order makes three events.
    pub orders_per_s: u64,
    /// A simulated wait between reading the stock and writing it, in milliseconds.
    pub payment_check_ms: u64,
    /// The relay's speed limit in events a second: 0 for none, null for three times the event rate.
    pub relay_limit_per_s: Option<u64>,
}

impl Traffic {
    /// The load of a new system.
    pub const DEFAULT: Self = Self { orders_per_s: 20, payment_check_ms: 5, relay_limit_per_s: None };

    /// This load with a patch applied.
    pub fn with(self, patch: TrafficPatch) -> Self {
        Self {
            orders_per_s: patch.orders_per_s.unwrap_or(self.orders_per_s),
            payment_check_ms: patch.payment_check_ms.unwrap_or(self.payment_check_ms),
            relay_limit_per_s: patch.relay_limit_per_s.unwrap_or(self.relay_limit_per_s),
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
    /// A simulated wait between reading the stock and writing it, in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(range(max = 2_000)))]
    pub payment_check_ms: Option<u64>,
    /// The relay's speed limit in events a second: 0 for none, null for three times the event rate.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[cfg_attr(feature = "schema", schemars(with = "Option<u64>", range(max = 100_000)))]
    pub relay_limit_per_s: Option<Option<u64>>,
}

/// The body that creates a system. Everything is optional.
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

/// The body that changes a running system.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemPatch"))]
#[serde(default, deny_unknown_fields)]
pub struct Patch {
    /// Switches to change.
    pub protections: ProtectionsPatch,
    /// Load settings to change.
    pub traffic: TrafficPatch,
}
