//! Defines what a caller does once the data is wrong or late: checks, repairs, replays and reads of the view.

mod sql;

use serde::{Deserialize, Serialize};

use super::settings::named;
use super::{AnomalyKind, Rows, TableRow};

pub use sql::{Query, Remedy, RepairSql};

/// The most orders whose events one replay delivers.
pub const REPLAY_ORDERS_MAX: usize = 500;
/// How long a read waits for the version that it names, in milliseconds.
pub const READ_WAIT_MS_MAX: u64 = 2_000;
/// The most checks and reads of the view that one shop serves at once.
pub const READS_MAX: usize = 64;

named! {
    /// The receiver of replayed events.
    ReplayTarget as "SystemReplayTarget" {
        /// The consumers, with all their effects and the shop's switches.
        Consumers = "consumers",
        /// A handler that only writes `order_view`.
        View = "view",
    }
}

/// A query for one kind of anomaly, and the rows that it returns.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemCheck"))]
pub struct Check {
    /// The query, which reads only the shop's tables.
    pub sql: String,
    /// The columns in the query's order.
    pub columns: Vec<String>,
    /// The first 1,000 rows.
    pub rows: Vec<TableRow>,
    /// Whether more rows match.
    pub truncated: bool,
}

/// The work of one repair.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemRepair"))]
pub struct Repair {
    /// The statements of the first transaction, with their values.
    pub statements: Vec<String>,
    /// The first few products or orders, before the repair.
    pub before: Rows,
    /// The repaired rows, as they are after the repair.
    pub after: Rows,
    /// The stock rows recounted, views rebuilt, events queued or units returned.
    pub changed: u64,
    /// The orders that were left alone, because their events are on their way, held, buffered or dead letters.
    pub skipped: u64,
    /// Whether the cause is still switched on, so that the damage will return.
    pub will_return: bool,
}

/// An order's row of `order_view`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemOrderView"))]
pub struct OrderView {
    /// The order.
    pub order_id: u64,
    /// The status that the view shows.
    pub status: String,
    /// The version that the view shows: 1 for placed, 2 for paid or cancelled, and 3 for shipped.
    pub version: u64,
}

named! {
    /// The answer that a buyer gets who reads the view right after ordering.
    ReadOutcome as "SystemReadOutcome" {
        /// The view had no row for the order.
        Missed = "missed",
        /// The view had the order, perhaps after a wait.
        Found = "found",
        /// The order did not reach the view within the time limit.
        TimedOut = "timed-out",
    }
}

impl AnomalyKind {
    /// The query that finds this kind of damage.
    pub const fn check(self) -> Query {
        match self {
            Self::LostUpdates => sql::LOST_UPDATES,
            Self::Oversold => sql::OVERSOLD,
            Self::DuplicateOrders => sql::DUPLICATE_ORDERS,
            Self::LostEvents => sql::LOST_EVENTS,
            Self::DoubleShipments => sql::DOUBLE_SHIPMENTS,
            Self::StaleViews => sql::STALE_VIEWS,
            Self::StrandedUnits => sql::STRANDED_UNITS,
            Self::DoubleCompensations => sql::DOUBLE_COMPENSATIONS,
        }
    }

    /// The way in which this kind of damage is put right.
    pub const fn remedy(self) -> Remedy {
        match self {
            Self::LostUpdates => Ok(&sql::RECOUNT),
            Self::StaleViews => Ok(&sql::REBUILD),
            Self::LostEvents => Ok(&sql::PUBLISH_AGAIN),
            Self::StrandedUnits => Ok(&sql::RETURN_UNIT),
            Self::Oversold => Err(
                "SQL cannot make the units that customers were promised. Buy more, or cancel and refund the last orders.",
            ),
            Self::DuplicateOrders => Err(
                "SQL cannot undo the second payment or its parcel. Refund the second order, and keep both rows as evidence.",
            ),
            Self::DoubleShipments => Err(
                "SQL cannot call back a parcel that has left. Ask for its return or write it off, and keep both rows as evidence.",
            ),
            Self::DoubleCompensations => Err(
                "The unit that was returned twice does not exist, and may have been sold since. Count the shelf, book a correction, and keep both rows as evidence.",
            ),
        }
    }
}
