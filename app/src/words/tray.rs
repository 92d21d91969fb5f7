//! Texts for the panel of in-flight messages.

use lab::hand::CardAt;

use super::units::duration;

/// Over it.
pub const TITLE: &str = "Messages on their way";
/// What the tray is, and what it is not.
pub const ABOUT: &str = "They lie in the lab's own network, before the consumers; whoever asks is handed the first one. Hold: \
    it stays here until you release it. Double: it comes twice. Drop: it is lost, and the broker hands it out again after 500 ms \
    of run time, if it has an attempt left. Lose its ack: whoever handles it says so in vain, and it comes again.";

/// Where a card of the tray is.
pub fn card(at: &CardAt, partition: Option<u64>, loses_ack: bool) -> String {
    let mut words = match at {
        CardAt::Ready => "may be received".to_owned(),
        CardAt::Held => "held".to_owned(),
        CardAt::Late { until_us } => format!("due at {}", duration(*until_us)),
        CardAt::Behind { card } => format!("with the broker, behind {card}"),
        CardAt::InHand { by } => format!("handed to {by}, not acknowledged"),
        CardAt::Dead { reason } => format!("dead letter: {reason}"),
    };
    if let Some(partition) = partition {
        words = format!("partition {partition}: {words}");
    }
    if loses_ack { words + "; its ack will be lost" } else { words }
}

/// Where no message is.
pub const EMPTY: &str = "No message is on its way.";
/// Where nobody has anything left to do, and there are dead letters.
pub const LETTERS_ALONE: &str = "Nobody has anything left to do. Redrive a dead letter (one that was unreadable is no longer). Or let \
    chance go on, and the run ends.";
/// Where nobody has anything left to do, and the hand holds messages.
pub const HELD_ALONE: &str = "Everybody waits for what you hold: release it.";
/// Publishes a dead letter anew.
pub const REDRIVE: &str = "Redrive";
/// Keeps a card until it is released.
pub const HOLD: &str = "Hold";
/// Lets a card go on that was held.
pub const RELEASE: &str = "Release";
/// Delivers a card once more.
pub const DOUBLE: &str = "Double";
/// Loses a card.
pub const DROP: &str = "Drop";
/// Loses a card's next acknowledgement.
pub const LOSE_ACK: &str = "Lose its ack";

/// A card's button by what it does and to which card.
pub fn button(word: &str, card: &str) -> String {
    format!("{word}: {card}")
}
