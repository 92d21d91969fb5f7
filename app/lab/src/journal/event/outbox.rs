//! Defines the event that marks several outbox rows at once.

use serde::{Deserialize, Serialize};

use super::Text;

/// Rows of the outbox got the same mark, in one statement.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Marked {
    /// What their column `state` says now.
    pub state: Text,
    /// Their ids, in the order in which they were sent.
    pub rows: Vec<Text>,
}
