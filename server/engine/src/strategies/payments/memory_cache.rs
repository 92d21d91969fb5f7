//! Memory cache: charge what the process does not have in mind.
//!
//! Idea: each consumer keeps the ids that it has handled in its own memory, for a while, and passes over what it knows.
//! What it promises: everybody pays, because nothing is remembered that was not charged.
//! How it still fails: the memory dies with the process, is forgotten after its time, and nobody else can look into it.
//! Each of the three is an ordinary day: a deployment, a long outage, a second consumer.

use super::{About, COMES_AGAIN, Cell, EVERY_STORE, PROVIDER_CALL, Setting, TROUBLE, TROUBLE_AT_PROVIDER};
use crate::bench::{Bench, Delivery, Halt};

/// The process dies before it acknowledges, and its memory with it.
const DIES_WITH_MEMORY: &[&str] = &["crash consumer-1/ack#1", "publisher/publish#1", "consumer-1/receive#1"];
/// The acknowledgement is lost, and the message comes again after the id was forgotten.
const FORGETS: &[&str] = &["kept_ms=100", "lost_acks=100", "publisher/publish#1", "consumer-1/receive#1"];
/// The publisher publishes twice, and two consumers have a memory each.
const TWO_MEMORIES: &[&str] = &[
    "consumers=2",
    "lost-confirm publisher/publish#1",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
];

/// What it says of itself.
pub const ABOUT: About = About {
    name: "memory-cache",
    title: "In-memory deduplication",
    idea: "Cache handled IDs in the consumer's memory, and skip messages found there.",
    costs: "Memory for the retained IDs.",
    fails: "The cache is lost in a crash, its entries expire, and other consumers cannot see it.",
    trial: TROUBLE,
    promises: &[
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a crash before the ack: the cache is lost",
            DIES_WITH_MEMORY,
        ),
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "the message is redelivered after its ID has expired",
            FORGETS,
        ),
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "two consumers, and a second copy of the message",
            TWO_MEMORIES,
        ),
        Cell::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
    ..About::PLAIN
};

/// What it promises where a charge is a call to the provider.
pub const AT_PROVIDER: Setting = Setting {
    knobs: PROVIDER_CALL,
    trial: TROUBLE_AT_PROVIDER,
    promises: &[
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a crash before the ack: the cache is lost",
            DIES_WITH_MEMORY,
        ),
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "the message is redelivered after its ID has expired",
            FORGETS,
        ),
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "two consumers, and a second copy of the message",
            TWO_MEMORIES,
        ),
        Cell::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
};

/// Handles one delivery.
pub async fn handle(bench: &mut Bench, delivery: &Delivery) -> Result<(), Halt> {
    if !bench.recall(&delivery.message).await? {
        bench.charge(delivery).await?;
        // Only now: whoever keeps an id in mind first, and gets no answer, would pass over a payment never charged.
        bench.memorise(&delivery.message).await?;
    }
    bench.ack(delivery).await
}
