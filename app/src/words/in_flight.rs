//! Texts for the panel of in-flight messages.

use model::journal::manual::InFlightPosition;

use super::units::duration;

/// The heading.
pub const TITLE: &str = "In-flight messages";
/// The introduction.
pub const ABOUT: &str = "These messages are in the simulated network; the next consumer receives the \
    first one. Reorder with Earlier and Later, or drag. Hold keeps a message here. Duplicate delivers it twice. \
    After Drop or Drop ack, the broker redelivers it after the ack timeout, if attempts are left.";

/// The state of an in-flight message.
pub fn card(at: &InFlightPosition, partition: Option<u64>, loses_ack: bool) -> String {
    let mut words = match at {
        InFlightPosition::Ready => "ready".to_owned(),
        InFlightPosition::Held => "held".to_owned(),
        InFlightPosition::Late { until_us } => format!("due at {}", duration(*until_us)),
        InFlightPosition::Behind { card } => format!("in the broker, behind {card}"),
        InFlightPosition::InHand { by } => format!("delivered to {by}, not acknowledged"),
        InFlightPosition::Dead { reason } => format!("dead letter: {reason}"),
    };
    if let Some(partition) = partition {
        words = format!("partition {partition}: {words}");
    }
    if loses_ack { words + "; its ack will be lost" } else { words }
}

/// Shown if there are no messages.
pub const EMPTY: &str = "No messages are in flight.";
/// Shown if all actors are idle and there are dead letters.
pub const LETTERS_ALONE: &str =
    "All actors are idle. Redrive a dead letter, which also repairs a poison message, or finish the run.";
/// Shown if all actors are idle and messages are held.
pub const HELD_ALONE: &str = "All actors are waiting for the held messages. Release one.";
/// Publishes a dead letter again.
pub const REDRIVE: &str = "Redrive";
/// Holds a message until it is released.
pub const HOLD: &str = "Hold";
/// Releases a held message.
pub const RELEASE: &str = "Release";
/// Delivers a message twice.
pub const DOUBLE: &str = "Duplicate";
/// Drops a delivery.
pub const DROP: &str = "Drop";
/// Drops the message's next ack.
pub const LOSE_ACK: &str = "Drop ack";

/// The accessible name of a message's button.
pub fn button(word: &str, card: &str) -> String {
    format!("{word}: {card}")
}
