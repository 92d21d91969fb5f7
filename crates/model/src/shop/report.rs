//! Defines a shop's reports: its status, samples, notices, evidence and the frames of its feed.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::load::Throttle;
use super::settings::{Engines, Protection, Protections, named};
use super::{Action, DEAD_LETTERS, FrameDetails, Link, Patch, Process, ProtectionsPatch, Setting, Traffic};
use crate::journal::event::{Entry, Value};

/// The tables that can be read. The dead letters are read like one.
pub const TABLES: &[&str] = &[
    "stock",
    "orders",
    "requests",
    "outbox",
    "inbox",
    "order_view",
    "shipments",
    BUFFER,
    COMPENSATIONS,
    DEAD_LETTERS,
];
/// The table of leases. It can be read too, but its rows belong to no order.
pub const LEASES: &str = "leases";
/// The table of events that wait for an earlier version.
pub const BUFFER: &str = "buffer";
/// The table with a row for each unit that was returned to the stock.
pub const COMPENSATIONS: &str = "compensations";
/// The most rows in one page of a table.
pub const TABLE_ROWS_MAX: u64 = 1_000;
/// The name of the notice that the carrier takes shipments again.
pub const CARRIER: &str = "carrier";
/// The name of a full disk among the engines that are down, and of its notices.
pub const DISK: &str = "disk";
/// The name of the notice that random faults were switched.
pub const RANDOM_FAULTS: &str = "random_faults";
/// The name of the notice that a random fault has cut the link to the broker.
pub const RANDOM_CUT: &str = "random-cut";
/// The name of the notice that a random cut has ended.
pub const RANDOM_RESTORE: &str = "random-restore";

named! {
    /// The state of a shop.
    State as "SystemState" {
        /// The shop runs, and all its engines answer.
        Running = "running",
        /// The shop runs, but an engine is cut off or does not answer.
        Degraded = "degraded",
        /// The shop was stopped, and its tables are gone.
        Stopped = "stopped",
    }
}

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
        /// A cancelled order whose unit was not returned.
        StrandedUnits = "stranded_units",
        /// A cancelled order whose unit was returned more than once.
        DoubleCompensations = "double_compensations",
    }
}

impl AnomalyKind {
    /// The words after a count of one, and after any other count.
    pub const fn nouns(self) -> (&'static str, &'static str) {
        match self {
            Self::LostUpdates => ("lost update", "lost updates"),
            Self::Oversold => ("unit oversold", "units oversold"),
            Self::DuplicateOrders => ("duplicate order", "duplicate orders"),
            Self::LostEvents => ("lost event", "lost events"),
            Self::DoubleShipments => ("double shipment", "double shipments"),
            Self::StaleViews => ("stale view", "stale views"),
            Self::StrandedUnits => ("stranded unit", "stranded units"),
            Self::DoubleCompensations => ("unit returned twice", "units returned twice"),
        }
    }

    /// The protection that prevents it.
    pub const fn protection(self) -> Protection {
        match self {
            Self::LostUpdates | Self::Oversold => Protection::Stock,
            Self::DuplicateOrders => Protection::Requests,
            Self::LostEvents => Protection::Publishing,
            Self::DoubleShipments | Self::DoubleCompensations => Protection::Dedup,
            Self::StaleViews => Protection::Ordering,
            Self::StrandedUnits => Protection::Compensation,
        }
    }
}

named! {
    /// The subject of a notice.
    NoticeKind as "SystemNoticeKind" {
        /// A trigger was accepted; `name` is its kind.
        Trigger = "trigger",
        /// A protection was switched, or a setting was changed; `name` is its key.
        Switch = "switch",
        /// The audit found a problem; `name` is the anomaly's kind.
        Anomaly = "anomaly",
        /// A protection did its job; `name` is the counter that rose. At high rates these are a sample.
        Prevented = "prevented",
        /// A fault struck, or an engine went down or came back.
        Fault = "fault",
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
    /// Waits for a lease or a mutex, and waits for a database lock that lasted at least 25 ms.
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
    /// Writes that a fence rejected. They also count as conflicts.
    pub writes_fenced: u64,
    /// Units that a compensation returned to the stock.
    pub compensations: u64,
    /// Events that came early and were put into the buffer.
    pub events_buffered: u64,
    /// Orders that used up their attempts. They also count as refused.
    pub gave_up: u64,
    /// Background customers who stayed away, because 64 orders or 30,000 events were waiting.
    pub skipped_orders: u64,
    /// Requests that background customers sent again after their timeout.
    pub resends: u64,
    /// Background customers whose order was confirmed within their timeout.
    pub answered_in_time: u64,
    /// Background customers who left without a response. Their orders may have been placed.
    pub timed_out: u64,
    /// The relay's reads of the outbox. Those that only guard against a missed commit in an idle shop are left out.
    pub relay_queries: u64,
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
    /// The events that wait in the buffer.
    pub buffer_depth: u64,
    /// The orders at each writer, including the one that it works on.
    pub writer_backlog: Vec<u64>,
    /// The ids in the inbox, counted once a second.
    pub inbox_rows: u64,
}

/// The totals of the anomalies that the audit has found.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemAnomalies"))]
pub struct Anomalies {
    /// Over all products: orders - (supplied + returned - amount).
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
    /// Cancelled orders whose unit was not returned.
    pub stranded_units: u64,
    /// Surplus compensations per order.
    pub double_compensations: u64,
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
            AnomalyKind::StrandedUnits => self.stranded_units,
            AnomalyKind::DoubleCompensations => self.double_compensations,
        }
    }

    /// The total of one kind, to change it.
    pub const fn of_mut(&mut self, kind: AnomalyKind) -> &mut u64 {
        match kind {
            AnomalyKind::LostUpdates => &mut self.lost_updates,
            AnomalyKind::Oversold => &mut self.oversold,
            AnomalyKind::DuplicateOrders => &mut self.duplicate_orders,
            AnomalyKind::LostEvents => &mut self.lost_events,
            AnomalyKind::DoubleShipments => &mut self.double_shipments,
            AnomalyKind::StaleViews => &mut self.stale_views,
            AnomalyKind::StrandedUnits => &mut self.stranded_units,
            AnomalyKind::DoubleCompensations => &mut self.double_compensations,
        }
    }

    /// The total of all kinds.
    pub fn total(&self) -> u64 {
        AnomalyKind::ALL.iter().map(|kind| self.of(*kind)).sum()
    }
}

/// The times that recent orders or events took: those of the 1.5 s before the newest.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemLatency"))]
pub struct Latency {
    /// The median, in microseconds.
    pub p50_us: u64,
    /// The 95th percentile, in microseconds.
    pub p95_us: u64,
}

/// The numbers at one moment. A rate is the difference of two samples' counters over their times.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemSample"))]
pub struct Sample {
    /// Milliseconds since the shop was created.
    pub at_ms: u64,
    /// The totals since the start or the last reset.
    pub counters: Counters,
    /// The sizes of the backlogs.
    pub gauges: Gauges,
    /// The audit's totals.
    pub anomalies: Anomalies,
    /// The time from a request to its response; 0 if there was none in the last five seconds.
    pub latency: Latency,
    /// The time from an event's commit to its first handling; null if nothing was handled lately.
    pub handling: Option<Latency>,
}

/// The parts of a shop that are down at the moment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemDown"))]
pub struct Down {
    /// Links that a trigger or a random fault has cut.
    pub cut: Vec<Link>,
    /// Engines that do not answer although no trigger cut them: `database`, `broker` or `locks`, with the error.
    /// `disk` is among them while the database's disk refuses writes.
    pub unreachable: BTreeMap<String, String>,
    /// Processes that have crashed and not yet restarted.
    pub crashed: Vec<Process>,
    /// Consumers that stall, from 0.
    pub stalled: Vec<u64>,
    /// Whether the carrier refuses shipments.
    pub carrier: bool,
}

/// A flash sale.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemSale"))]
pub struct Sale {
    /// The product to order.
    pub product: String,
    /// Tickets on sale.
    pub tickets: u64,
    /// When it opens, on the clock of `at_ms`.
    pub opens_at_ms: u64,
    /// The simulated wait between read and write.
    pub payment_check_ms: u64,
    /// The orders for it, including pruned ones.
    pub sold: u64,
    /// The nicknames on the first 200 of those orders, oldest first; empty where none was given.
    pub holders: Vec<String>,
}

/// The engines' own names and versions.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemEngineNames"))]
pub struct EngineNames {
    /// For instance `SQLite 3.51.3`.
    pub store: String,
    /// For instance `NATS 2.9.10`.
    pub broker: String,
    /// For instance `lease table`.
    pub locks: String,
}

/// Everything about a shop at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemStatus"))]
pub struct Status {
    /// The shop's id.
    pub id: String,
    /// Whether it is running, degraded or stopped.
    pub state: State,
    /// True when nothing is in flight, queued or unaudited.
    pub idle: bool,
    /// The switches.
    pub protections: Protections,
    /// The load.
    pub traffic: Traffic,
    /// Why the background traffic is below `traffic.orders_per_s`, if the server has lowered it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub throttle: Option<Throttle>,
    /// Whether the server has almost no processor time left.
    #[serde(default)]
    pub overloaded: bool,
    /// The engines that were asked for.
    pub engine: Engines,
    /// The engines' names and versions.
    pub versions: EngineNames,
    /// The parts that are down at the moment.
    pub down: Down,
    /// Whether the broker's link in `down.cut` was cut by a random fault.
    #[serde(default)]
    pub random_cut: bool,
    /// Why no random fault strikes although they are switched on, as a sentence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub random_faults_note: Option<String>,
    /// The flash sale, if one is on.
    pub sale: Option<Sale>,
    /// The anomalies that repairs and replays have removed since the start or the last reset.
    #[serde(default)]
    pub repaired: Anomalies,
    /// The part of `anomalies` that has no wrong row now: lost events that a later event made up for, oversold units
    /// that a restock covered, and the anomalies of pruned orders.
    #[serde(default)]
    pub harmless: Anomalies,
    /// The orders that lack their shipment, their compensation or their latest view because events were lost.
    #[serde(default)]
    pub orders_missing_events: u64,
    /// The counters, gauges, anomalies and latency.
    #[serde(flatten)]
    pub sample: Sample,
}

impl Status {
    /// The status of a shop with the default settings, in which nothing has happened.
    pub fn new(id: String) -> Self {
        Self {
            id,
            state: State::Running,
            idle: true,
            protections: Protections::ON,
            traffic: Traffic::DEFAULT,
            throttle: None,
            overloaded: false,
            engine: Engines::default(),
            versions: EngineNames::default(),
            down: Down::default(),
            random_cut: false,
            random_faults_note: None,
            sale: None,
            repaired: Anomalies::default(),
            harmless: Anomalies::default(),
            orders_missing_events: 0,
            sample: Sample::default(),
        }
    }

    /// The anomalies that still have wrong rows. Repaired ones have already left the totals.
    pub fn open_damage(&self) -> Anomalies {
        let mut open = self.sample.anomalies;
        for &kind in AnomalyKind::ALL {
            *open.of_mut(kind) = open.of(kind).saturating_sub(self.harmless.of(kind));
        }
        open
    }
}

/// One line of the integrity feed, or a marker on the chart.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemNotice"))]
pub struct Notice {
    /// The notice's number, from 1. An anomaly's evidence has the same.
    pub id: u64,
    /// Milliseconds since the shop was created.
    pub at_ms: u64,
    /// The notice's subject.
    pub kind: NoticeKind,
    /// The name of the trigger, protection, anomaly or counter.
    pub name: String,
    /// One sentence.
    pub text: String,
}

/// The evidence for one anomaly. The newest 100 are kept, and so is that of each of the audit's `findings`.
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
    /// The setting that let it happen, if one did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub setting: Option<Setting>,
    /// The trigger that lets the same kind of fault strike a new order, if there is one. A `cut` needs its `restore`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trigger: Option<Action>,
    /// The `duplicate_delay_s` that this trigger needs, if the copy came after the inbox had forgotten its id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duplicate_delay_s: Option<u64>,
    /// The product, for an anomaly of the stock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub product: Option<String>,
    /// The orders involved.
    pub orders: Vec<u64>,
    /// The journal entries behind the anomaly, with the SQL that ran, numbered from 1 and timed from 0. Empty if a
    /// long backlog has pushed them out of memory.
    pub entries: Vec<Entry>,
}

impl Evidence {
    /// Evidence that has no notice yet, and names the usual protection against its kind.
    pub fn new(kind: AnomalyKind, text: String, orders: Vec<u64>, entries: Vec<Entry>) -> Self {
        let protections = vec![kind.protection()];
        let (setting, trigger, duplicate_delay_s, product) = Default::default();
        Self { id: 0, kind, text, protections, setting, trigger, duplicate_delay_s, product, orders, entries }
    }

    /// The change that keeps this anomaly from happening again in a shop with these settings.
    pub fn fix(&self, now: Protections, replicas: u64) -> Patch {
        let protection = self.kind.protection();
        let protections = ProtectionsPatch::of(protection, now.all_on(replicas).value(protection));
        let mut patch = Patch::from(protections.unwrap_or_default());
        if protection == Protection::Dedup {
            patch.traffic.inbox_keeps_s = Some(None);
        }
        patch
    }
}

/// The journal entries in which a trigger's orders met one kind of fault.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemExcerpt"))]
pub struct Excerpt {
    /// One order, or two that met.
    pub orders: Vec<u64>,
    /// The entries, with the SQL that ran, numbered from 1 and timed from 0.
    pub entries: Vec<Entry>,
}

/// One page of a table, newest first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemRows"))]
pub struct Rows {
    /// The columns in the table's order.
    pub columns: Vec<String>,
    /// The rows.
    pub rows: Vec<BTreeMap<String, Value>>,
    /// The value of `before` for the next page; null on the last one.
    pub next: Option<u64>,
}

/// One message of a shop's websocket feed.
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
        /// The results, the audit and the other parts that a status lacks.
        #[serde(flatten)]
        details: Box<FrameDetails>,
    },
    /// The current status: five times a second, and at once after a trigger or a switch.
    Sample {
        /// The current status.
        #[serde(flatten)]
        status: Box<Status>,
        /// The parts that have changed.
        #[serde(flatten)]
        details: Box<FrameDetails>,
    },
    /// A notice.
    Event(Notice),
    /// The shop has stopped; nothing follows.
    Stopped {
        /// The reason, as a sentence.
        reason: String,
    },
}
