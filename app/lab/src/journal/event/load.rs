//! Defines the event that sets the load of a live run.

use serde::{Deserialize, Serialize};

use super::Text;

/// For what share of their time all actors of one kind are at work. They rest between two pieces of work.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Load {
    /// Their name without a number: `buyer`, `relay`.
    pub actors: Text,
    /// How many they are.
    pub count: u64,
    /// The share, in per cent; at 100 they never rest.
    pub percent: u64,
}
