//! Defines the in-flight messages between broker and consumer, which the user may reorder.
//!
//! They are held in the simulated network, not in the broker. Each action on one is an ordinary choice in the
//! recorded schedule, made by the actor [`NETWORK`](super::NETWORK).

use serde::{Deserialize, Serialize};

/// The start of a broker's refusal to reorder messages within a partition.
pub const KEEPS_ORDER: &str = "This broker keeps order inside a partition";

/// A message in flight, or delivered and not yet acknowledged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Card"))]
pub struct InFlightMessage {
    /// The copy's name: the message's id, with a number from the second copy on, as in `order-1.paid~2`.
    pub name: String,
    /// The message's version.
    pub version: u64,
    /// Its partition, if messages are partitioned by key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partition: Option<u64>,
    /// Where it is.
    pub at: InFlightPosition,
    /// Whether its next acknowledgement will be lost.
    pub loses_ack: bool,
}

/// Where an in-flight message is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", schemars(rename = "CardAt"))]
pub enum InFlightPosition {
    /// In the network and ready for the next consumer that asks, in order.
    Ready,
    /// In the network, and kept there until it is released.
    Held,
    /// Delayed, or dropped and awaiting redelivery, until this run time in microseconds.
    Late {
        /// The run time.
        until_us: u64,
    },
    /// Still at the broker, behind another message of its partition.
    Behind {
        /// The name of the message ahead of it.
        card: String,
    },
    /// Delivered and not yet acknowledged.
    InHand {
        /// The consumer.
        by: String,
    },
    /// In the dead-letter queue, until it is redriven.
    Dead {
        /// The reason.
        reason: String,
    },
}

/// An action on an in-flight message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", schemars(rename = "TrayAct"))]
pub enum InFlightActionKind {
    /// Holds it in the network, and suspends its ack timeout, until it is released.
    Hold,
    /// Releases a held message.
    Release,
    /// Moves it ahead of another message, or to the back.
    Put,
    /// Duplicates it.
    Double,
    /// Drops this delivery. The broker redelivers after its ack timeout.
    Drop,
    /// Loses its next acknowledgement.
    LoseAck,
    /// Publishes a dead letter again, behind all others. By then the consumers can read it.
    Redrive,
}

impl InFlightActionKind {
    /// All actions, in the order in which they are offered.
    pub const ALL: [Self; 7] =
        [Self::Hold, Self::Release, Self::Put, Self::Double, Self::Drop, Self::LoseAck, Self::Redrive];

    /// The name in a move and in a choice.
    pub fn name(self) -> &'static str {
        match self {
            Self::Hold => "hold",
            Self::Release => "release",
            Self::Put => "put",
            Self::Double => "double",
            Self::Drop => "drop",
            Self::LoseAck => "lose-ack",
            Self::Redrive => "redrive",
        }
    }

    /// Returns the action with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|act| act.name() == name)
    }
}

/// A move on an in-flight message. As the label of a choice it is written `hold:order-1.paid`,
/// `put:order-1.paid:order-1.placed`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "TrayMove"))]
pub struct InFlightMove {
    /// The action.
    pub act: InFlightActionKind,
    /// The name of the in-flight message.
    pub card: String,
    /// The message to move it ahead of; absent to move it to the back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<String>,
}

impl std::fmt::Display for InFlightMove {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}", self.act.name(), self.card)?;
        self.before.as_ref().map_or(Ok(()), |before| write!(f, ":{before}"))
    }
}

impl InFlightMove {
    /// Parses the label of a choice.
    pub fn of_label(label: &str) -> Option<Self> {
        let mut parts = label.splitn(3, ':').map(str::to_owned);
        let (act, card, before) = (InFlightActionKind::named(&parts.next()?)?, parts.next()?, parts.next());
        Some(Self { act, card, before })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::schedule::NETWORK;

    #[test]
    fn move_round_trips_through_its_label() {
        for act in InFlightActionKind::ALL {
            let before = (act == InFlightActionKind::Put).then(|| "order-1.placed".to_owned());
            let made = InFlightMove { act, card: "order-1.paid~2".into(), before };
            let choice: crate::spec::schedule::Choice =
                format!("{NETWORK}/{made}#1").parse().expect("a choice");
            assert_eq!(InFlightMove::of_label(&choice.label), Some(made));
        }
        assert_eq!(InFlightMove::of_label("wave:order-1.paid"), None);
        assert_eq!(InFlightMove::of_label("hold"), None);
    }
}
