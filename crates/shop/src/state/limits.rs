//! Names the limits of a shop and of its server.

use std::time::Duration;

/// The most shops on one server. One place is reserved for the teacher.
pub const SHOPS_MAX: usize = 64;
/// The most orders of one shop that wait for their response: more than the guests of a full class.
pub const ORDERS_IN_FLIGHT_MAX: usize = 256;
/// Beyond this many unsent outbox rows, orders are refused.
pub const OUTBOX_DEPTH_MAX: u64 = 100_000;
/// Settled orders beyond this many are pruned.
pub(crate) const ORDERS_KEPT: usize = 50_000;
/// A shop without a watcher or a request for this long is stopped.
pub const UNWATCHED_MAX: Duration = Duration::from_mins(10);
/// A lease outlasts the longest payment check.
pub(crate) const LEASE_MS: u64 = 5_000;

/// The limits that tests lower.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// See [`SHOPS_MAX`].
    pub shops: usize,
    /// See [`ORDERS_IN_FLIGHT_MAX`].
    pub orders_in_flight: usize,
    /// See [`OUTBOX_DEPTH_MAX`].
    pub outbox_depth: u64,
    /// See `ORDERS_KEPT`.
    pub orders_kept: usize,
    /// See [`UNWATCHED_MAX`].
    pub unwatched: Duration,
}

impl Limits {
    /// The traffic of a page's shop pauses this long after its last viewer or request: by default 10 seconds.
    pub(crate) fn pause_after(self) -> Duration {
        self.unwatched / 60
    }

    /// A page's shop may be replaced this long after its last watcher or request: by default a minute.
    pub(crate) fn abandoned_after(self) -> Duration {
        self.unwatched / 10
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            shops: SHOPS_MAX,
            orders_in_flight: ORDERS_IN_FLIGHT_MAX,
            outbox_depth: OUTBOX_DEPTH_MAX,
            orders_kept: ORDERS_KEPT,
            unwatched: UNWATCHED_MAX,
        }
    }
}
