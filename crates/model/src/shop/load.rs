//! Defines how a shop reports that it has reached a limit, and how a page reports whether it is visible.

use serde::{Deserialize, Serialize};

/// While this many events wait in the buffer, an early event skips its gap, as with the version check.
pub const BUFFER_DEPTH_MAX: u64 = 1_000;
/// The message with which a page tells the feed that it is on the screen.
pub const PAGE_VISIBLE: &str = "visible";
/// The message with which a page tells the feed that it is hidden.
pub const PAGE_HIDDEN: &str = "hidden";

/// The reason why a shop places fewer background orders than its traffic asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemThrottle"))]
#[serde(rename_all = "kebab-case", tag = "cause")]
pub enum Throttle {
    /// The server is busy, and the traffic is automatic.
    Busy {
        /// The shop's share of the background orders, in orders a minute.
        orders_per_min: u64,
    },
    /// Every page of the shop is closed or hidden, and no program uses it. The traffic is paused.
    Unwatched,
    /// A comparison of the shop runs, and needs the processor. The traffic is paused.
    Comparing,
}

impl Throttle {
    /// The rate in force, in orders a minute.
    pub const fn orders_per_min(self) -> u64 {
        match self {
            Self::Busy { orders_per_min } => orders_per_min,
            Self::Unwatched | Self::Comparing => 0,
        }
    }
}
