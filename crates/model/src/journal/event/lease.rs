//! Defines the events that release a lease or raise a fence.

use serde::{Deserialize, Serialize};

use super::{Counter, RowRef, Text};

/// The holder released its lease.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct LeaseReleased {
    /// The lease's name.
    pub lease: Text,
    /// Its token.
    pub token: i64,
    /// Whether the service released the holder's own lease. If not, it had expired or the release did not arrive, and
    /// nothing changed unless `freed` is set.
    pub was_held: bool,
    /// The node that received the release, if it has no majority and so could not pass it on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub no_majority: Option<u64>,
    /// A later holder's lease, if a release without an owner check ended that one instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub freed: Option<FreedLease>,
}

/// A lease that was ended by an earlier holder's release, as the lease table returned it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct FreedLease {
    /// The actor that held it.
    pub holder: Text,
    /// Its token.
    pub token: i64,
}

/// A row's fence was raised to a lease's token, and the row read in the same statement.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct FenceRaised {
    /// The row.
    pub row: RowRef,
    /// The token.
    pub token: i64,
    /// The row's value; null if its fence was already higher, in which case nothing changed.
    pub found: Option<Counter>,
}
