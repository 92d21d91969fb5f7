//! Keeps the released status, samples, evidence and frames.

use serde::{Deserialize, Serialize};

use super::{Protection, Protections, Traffic};
use crate::journal::event::Entry;
use crate::shop::{DEAD_LETTERS, Down, EngineNames, Engines, Latency, Notice, Sale, State, named};

/// The tables that can be read. The dead letters are read like one.
pub const TABLES: &[&str] =
    &["stock", "orders", "requests", "outbox", "inbox", "order_view", "shipments", DEAD_LETTERS];

named! {
    /// A kind of anomaly that the audit of the tables can find.
    AnomalyKind as "SystemAnomalyKind" {
        /// More orders than units taken from the stock.
        LostUpdates = "lost_updates",
        /// More orders than units ever supplied.
        Oversold = "oversold",
        /// Several orders with one request key.
        DuplicateOrders = "duplicate_orders",
        /// A committed event that never reached the broker.
        LostEvents = "lost_events",
        /// Several shipments for one order.
        DoubleShipments = "double_shipments",
        /// A view that is behind an event that was handled.
        StaleViews = "stale_views",
    }
}

impl AnomalyKind {
    /// The protection that prevents it.
    pub const fn protection(self) -> Protection {
        match self {
            Self::LostUpdates | Self::Oversold => Protection::Stock,
            Self::DuplicateOrders => Protection::Requests,
            Self::LostEvents => Protection::Publishing,
            Self::DoubleShipments => Protection::Dedup,
            Self::StaleViews => Protection::Ordering,
        }
    }
}

/// Totals since the start or the last reset. `orders` is counted in the table, the others in the journal.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemCounters"))]
pub struct Counters {
    /// Orders committed.
    pub orders: u64,
    /// Events that the broker accepted.
    pub published: u64,
    /// Writes refused by a version, a fence or the database.
    pub conflicts: u64,
    /// Attempts after the first.
    pub retries: u64,
    /// Waits for a lease, and waits for a database lock that lasted at least 25 ms.
    pub lock_waits: u64,
    /// Repeated requests that got the stored response.
    pub requests_replayed: u64,
    /// Deliveries that the inbox dropped.
    pub duplicates_dropped: u64,
    /// Late events that the version check kept out of the view. A second delivery of an event is not counted.
    pub stale_events_ignored: u64,
    /// Deliveries that consumers acknowledged.
    pub handled: u64,
    /// Orders refused: sold out, not on sale, out of retries, or failed in an outage or an overload.
    pub refused: u64,
}

/// The sizes of the backlogs at one moment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemGauges"))]
pub struct Gauges {
    /// Unsent rows in the outbox.
    pub outbox_depth: u64,
    /// The age of the oldest unsent row.
    pub outbox_oldest_ms: u64,
    /// Messages in the broker that are not acknowledged.
    pub consumer_lag: u64,
    /// Messages that wait for a redrive.
    pub dead_letters: u64,
    /// The lag of each partition.
    pub partition_lag: Vec<u64>,
    /// The relay's speed limit in force, in events a second; 0 for none.
    pub relay_limit_per_s: u64,
}

/// The totals of the anomalies that the audit has found.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemAnomalies"))]
pub struct Anomalies {
    /// Over all products: orders - (supplied - amount).
    pub lost_updates: u64,
    /// Over all products: orders beyond the units supplied at the time. A restock does not lower it.
    pub oversold: u64,
    /// Surplus orders per request key.
    pub duplicate_orders: u64,
    /// Committed events that never reached the broker.
    pub lost_events: u64,
    /// Surplus shipments per order.
    pub double_shipments: u64,
    /// Views behind an event that was handled.
    pub stale_views: u64,
}

impl Anomalies {
    /// The total of one kind.
    pub const fn of(&self, kind: AnomalyKind) -> u64 {
        match kind {
            AnomalyKind::LostUpdates => self.lost_updates,
            AnomalyKind::Oversold => self.oversold,
            AnomalyKind::DuplicateOrders => self.duplicate_orders,
            AnomalyKind::LostEvents => self.lost_events,
            AnomalyKind::DoubleShipments => self.double_shipments,
            AnomalyKind::StaleViews => self.stale_views,
        }
    }

    /// The total of all kinds.
    pub fn total(&self) -> u64 {
        AnomalyKind::ALL.iter().map(|kind| self.of(*kind)).sum()
    }
}

/// The numbers at one moment. A rate is the difference of two samples' counters over their times.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemSample"))]
pub struct Sample {
    /// Milliseconds since the system was created.
    pub at_ms: u64,
    /// The totals since the start or the last reset.
    pub counters: Counters,
    /// The sizes of the backlogs.
    pub gauges: Gauges,
    /// The audit's totals.
    pub anomalies: Anomalies,
    /// Order latency over the last five seconds.
    pub latency: Latency,
}

/// Everything about a system at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemStatus"))]
pub struct Status {
    /// The system's id.
    pub id: String,
    /// Whether it is running, degraded or stopped.
    pub state: State,
    /// True when nothing is in flight, queued or unaudited.
    pub idle: bool,
    /// The switches.
    pub protections: Protections,
    /// The load.
    pub traffic: Traffic,
    /// The engines that were asked for.
    pub engine: Engines,
    /// Their names and versions.
    pub versions: EngineNames,
    /// The parts that are down at the moment.
    pub down: Down,
    /// The flash sale, if one is on.
    pub sale: Option<Sale>,
    /// The counters, gauges, anomalies and latency.
    #[serde(flatten)]
    pub sample: Sample,
}

/// The evidence for one anomaly. The newest 100 are kept.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemEvidence"))]
pub struct Evidence {
    /// The id of its notice.
    pub id: u64,
    /// The kind of anomaly.
    pub kind: AnomalyKind,
    /// The anomaly in a sentence, with the numbers from the tables.
    pub text: String,
    /// The protections that were off, each of which would have prevented it.
    pub protections: Vec<Protection>,
    /// The orders involved.
    pub orders: Vec<u64>,
    /// Their journal entries that bear on it, with the SQL that ran, numbered from 1 and timed from 0. Empty if a
    /// long backlog has pushed them out of memory.
    pub entries: Vec<Entry>,
}

/// One message of a system's websocket feed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemFrame"))]
#[serde(tag = "type", rename_all = "kebab-case")]
pub enum Frame {
    /// Replaces all that the client knows. It comes first, after a reset, and when the client has fallen behind.
    Snapshot {
        /// The current status.
        status: Box<Status>,
        /// The last five minutes, oldest first; beyond the last minute, one a second.
        samples: Vec<Sample>,
        /// Recent notices, oldest first.
        events: Vec<Notice>,
    },
    /// The current status: five times a second, and at once after a trigger or a switch.
    Sample(Box<Status>),
    /// A notice.
    Event(Notice),
    /// The system has stopped; nothing follows.
    Stopped {
        /// The reason, as a sentence.
        reason: String,
    },
}
