//! Defines the event that sets the load of a live run.

use serde::{Deserialize, Serialize};

use super::Text;

/// The share of their time for which all actors of one kind work. They rest between operations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Load {
    /// Their name without a number: `buyer`, `relay`.
    pub actors: Text,
    /// The number of these actors.
    pub count: u64,
    /// The share, in per cent; at 100 they never rest.
    pub percent: u64,
}
