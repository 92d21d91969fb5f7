//! Defines the event that marks several outbox rows at once.

use serde::{Deserialize, Serialize};

use super::Text;

/// One statement set the state of several outbox rows.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Marked {
    /// The new value of their `state` column.
    pub state: Text,
    /// Their ids, in the order in which they were sent.
    pub rows: Vec<Text>,
}
