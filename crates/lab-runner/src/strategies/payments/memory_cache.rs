//! In-memory deduplication: skip the IDs in the consumer's own cache.
//!
//! Idea: each consumer caches the IDs that it has handled, for a limited time.
//! Guarantee: no missing charge, because an ID is cached only after its charge.
//! Limits: the cache is lost on restart, its entries expire, and other consumers cannot see it. A deployment,
//! a long outage or a second consumer is enough for a double charge.

use super::{
    About, COMES_AGAIN, EVERY_STORE, GuaranteeCase, GuaranteeDecl, PROVIDER_CALL, TROUBLE,
    TROUBLE_AT_PROVIDER,
};
use crate::context::{ActorContext, Delivery, Halt};

/// The consumer crashes before the ack and loses its cache.
const DIES_WITH_MEMORY: &[&str] = &["crash consumer-1/ack#1", "publisher/publish#1", "consumer-1/receive#1"];
/// The ack is lost, and the redelivery arrives after the ID has expired.
const FORGETS: &[&str] = &["kept_ms=100", "lost_acks=100", "publisher/publish#1", "consumer-1/receive#1"];
/// The publisher sends the message twice, and each consumer has its own cache.
const TWO_MEMORIES: &[&str] = &[
    "consumers=2",
    "lost-confirm publisher/publish#1",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "memory-cache",
    title: "In-memory deduplication",
    idea: "Cache handled IDs in the consumer's memory, and skip messages found there.",
    costs: "Memory for the retained IDs.",
    fails: "The cache is lost in a crash, its entries expire, and other consumers cannot see it.",
    trial: TROUBLE,
    guarantees: &[
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a crash before the ack: the cache is lost",
            DIES_WITH_MEMORY,
        ),
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "the message is redelivered after its ID has expired",
            FORGETS,
        ),
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "two consumers, and a second copy of the message",
            TWO_MEMORIES,
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
    ..About::PLAIN
};

/// The guarantees when a charge is a call to the provider.
pub const AT_PROVIDER: GuaranteeCase = GuaranteeCase {
    settings: PROVIDER_CALL,
    trial: TROUBLE_AT_PROVIDER,
    guarantees: &[
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a crash before the ack: the cache is lost",
            DIES_WITH_MEMORY,
        ),
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "the message is redelivered after its ID has expired",
            FORGETS,
        ),
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "two consumers, and a second copy of the message",
            TWO_MEMORIES,
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    if !ctx.recall(&delivery.message).await? {
        ctx.charge(delivery).await?;
        // Cache the ID last. Otherwise a call without a response would make the retry skip an unpaid payment.
        ctx.memorise(&delivery.message).await?;
    }
    ctx.ack(delivery).await
}
