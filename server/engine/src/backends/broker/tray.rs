//! Defines the interface for manual actions on in-flight messages.

use lab::event::Text;
use lab::hand::{Card, TrayMove};

use super::{DeadLetter, Delivery, Place};

/// The in-flight messages between a broker and its consumers, which the user can manipulate. Times are run times in
/// microseconds.
pub trait Tray: Send + Sync {
    /// The messages that are not done, in the order in which they are handed out, and behind them the dead letters.
    fn cards(&self, now_us: u64) -> Vec<Card>;
    /// Whether the user is holding a message back.
    fn holds(&self) -> bool;
    /// Applies the user's action to an in-flight message.
    ///
    /// # Errors
    /// When no such message is in flight, or the broker's ordering forbids the action.
    fn interfere(&self, asked: &TrayMove, now_us: u64) -> Result<TrayDone, TrayRefused>;
    /// The dead letter with this name, for the broker to redrive.
    ///
    /// # Errors
    /// When there is none, or the broker has no room for it.
    fn letter_on(&self, card: &str) -> Result<DeadLetter, TrayRefused>;
    /// Whether the user dropped this delivery's ack. Called once for each delivery.
    fn loses_ack(&self, delivery: &Delivery) -> bool;
}

/// An action that was applied to an in-flight message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TrayDone {
    /// The message that it was about.
    pub message: Text,
    /// When a lost delivery comes again, in run time, if it does.
    pub again_at_us: Option<u64>,
    /// Where the message lies of which the broker's own delivery was lost.
    pub lost: Option<Place>,
}

/// Why an action on an in-flight message was refused: one sentence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TrayRefused {
    /// Nothing of this name is on its way.
    NoSuchCard(String),
    /// Not this, or not now.
    NotNow(String),
}

impl TrayRefused {
    /// The sentence.
    pub fn sentence(self) -> String {
        match self {
            Self::NoSuchCard(sentence) | Self::NotNow(sentence) => sentence,
        }
    }
}
