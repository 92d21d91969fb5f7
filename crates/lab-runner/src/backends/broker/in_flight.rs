//! Defines the interface for manual actions on in-flight messages.

use model::journal::event::Text;
use model::journal::manual::{InFlightMessage, InFlightMove};

use super::{DeadLetter, Delivery, MessagePosition};

/// The in-flight messages between a broker and its consumers, which the user can manipulate. Times are run times in
/// microseconds.
pub trait InFlightMessages: Send + Sync {
    /// Returns the unfinished messages in delivery order, followed by the dead letters.
    fn cards(&self, now_us: u64) -> Vec<InFlightMessage>;
    /// Whether the user is holding a message back.
    fn holds(&self) -> bool;
    /// Applies the user's action to an in-flight message.
    ///
    /// # Errors
    /// When no such message is in flight, or the broker's ordering forbids the action.
    fn interfere(&self, asked: &InFlightMove, now_us: u64)
    -> Result<MessageActionDone, MessageActionRefused>;
    /// Returns the dead letter with this name, for the broker to redrive.
    ///
    /// # Errors
    /// When there is none, or the broker has no room for it.
    fn letter_on(&self, card: &str) -> Result<DeadLetter, MessageActionRefused>;
    /// Whether the user dropped this delivery's ack. Called once for each delivery.
    fn loses_ack(&self, delivery: &Delivery) -> bool;
}

/// An action that was applied to an in-flight message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MessageActionDone {
    /// The id of the affected message.
    pub message: Text,
    /// The run time at which a dropped delivery is repeated, if it is.
    pub again_at_us: Option<u64>,
    /// The message's position, if the dropped delivery was the broker's own and not a copy.
    pub lost: Option<MessagePosition>,
}

/// The reason why an action on an in-flight message was refused, as one sentence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MessageActionRefused {
    /// No message with this name is in flight.
    NoSuchCard(String),
    /// The action is not possible for this message now.
    NotNow(String),
}

impl MessageActionRefused {
    /// Returns the reason.
    pub fn sentence(self) -> String {
        match self {
            Self::NoSuchCard(sentence) | Self::NotNow(sentence) => sentence,
        }
    }
}
