//! Defines the event that records a manual action on an in-flight message.

use serde::{Deserialize, Serialize};

use super::Text;
use crate::journal::hand::TrayAct;

/// An action on an in-flight message, taken by the simulated network and not by the broker.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Tray {
    /// What was done.
    pub act: TrayAct,
    /// The card: the message's id, and from its second card on a number.
    pub card: Text,
    /// The message's id.
    pub message: Text,
    /// The card before which it was put; behind all others without.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Text>,
    /// When the broker redelivers a dropped message, in microseconds of run time, if it does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub again_at_us: Option<u64>,
}

impl Tray {
    /// The message that another one was put in front of, which comes later for that. The name of a second card has a number
    /// behind the message's id.
    pub fn passed(&self) -> Option<&str> {
        let card = self.before.as_deref().filter(|_| self.act == TrayAct::Put)?;
        let second = card.rsplit_once('~').filter(|(_, number)| number.parse::<u64>().is_ok());
        Some(second.map_or(card, |(message, _)| message))
    }
}
