//! Defines the event that records a manual action on an in-flight message.

use serde::{Deserialize, Serialize};

use super::Text;
use crate::journal::manual::InFlightActionKind;

/// An action on an in-flight message, taken by the simulated network and not by the broker.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Tray"))]
pub struct InFlightAction {
    /// The action.
    pub act: InFlightActionKind,
    /// The copy's name: the message's id, with a number from the second copy on.
    pub card: Text,
    /// The message's id.
    pub message: Text,
    /// The copy that it was moved ahead of; absent if it was moved to the back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Text>,
    /// When the broker redelivers a dropped message, in microseconds of run time, if it does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub again_at_us: Option<u64>,
}

impl InFlightAction {
    /// Returns the id of the message that this move overtook, without the number of its copy.
    pub fn passed(&self) -> Option<&str> {
        let card = self.before.as_deref().filter(|_| self.act == InFlightActionKind::Put)?;
        let second = card.rsplit_once('~').filter(|(_, number)| number.parse::<u64>().is_ok());
        Some(second.map_or(card, |(message, _)| message))
    }
}
