//! Names the actors in a shop's journal.

use model::journal::event::Text;
use smol_str::format_smolstr;

/// The actors of the order service are named after the order that they work on.
pub(crate) const SERVICE_ACTOR: &str = "request-";
const CONSUMER_ACTOR: &str = "consumer-";

/// The actor of the order service that works on an order.
pub(crate) fn request(order: u64) -> Text {
    format_smolstr!("{SERVICE_ACTOR}{order}")
}

/// Consumers count from 0, and their names from 1.
pub(crate) fn consumer(consumer: u64) -> Text {
    format_smolstr!("{CONSUMER_ACTOR}{}", consumer + 1)
}

/// The consumer behind an actor's name, from 0.
pub(crate) fn consumer_of(actor: &str) -> Option<u8> {
    actor.strip_prefix(CONSUMER_ACTOR)?.parse::<u8>().ok()?.checked_sub(1)
}
