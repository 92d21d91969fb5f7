//! Offset commits, seeking back: never commit past an unfinished event.
//!
//! Idea: after a failure, move the position back to the failed event and read it again. This is a model of a
//! Kafka consumer group on the embedded broker.
//! Guarantee: no event is lost, because every event before the committed offset has been processed.
//! Limits: the partition waits for the failed event. After a crash or a rebalance, uncommitted events are
//! applied again. The broker refuses a commit from an old generation, but cannot stop that consumer's write.

use super::{About, EVERY_STORE, GuaranteeDecl, NOT_WITH_OFFSETS, OLD_GENERATION, WRITES_AFTER_REBALANCE};
use crate::context::{ActorContext, Delivery, Halt};

const PREMISES: &str = "each order has one publisher with one event in flight, and one partition and one \
    consumer on every hop; no event is delivered again after it was applied; every event is readable; none goes \
    to the dead-letter queue";
/// The first event is unreadable and there is no delivery limit, so it blocks the partition.
const BLOCKED: &[&str] =
    &["consumers=1", "poison publisher/publish#1", "publisher/publish#1", "publisher/publish#2"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "offsets-seek-back",
    title: "Offset commits, seek back on failure (Kafka model)",
    idea: "Commit the offset of each processed event. After a failure, seek back and read that event again.",
    costs: "A failing event blocks its partition.",
    fails: "After a crash or a rebalance, uncommitted events are applied again. A paused old owner can still \
            write.",
    by_key: true,
    commits_offsets: true,
    ignores: NOT_WITH_OFFSETS,
    trial: &[
        "consumers=3",
        "partitions=3",
        "orders=3",
        "steps=4",
        "deltas=1",
        "held_back=30",
        "failures=30",
        "lost_acks=30",
    ],
    guarantees: &[
        GuaranteeDecl::holds("final-view-correct", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("view-never-goes-back", EVERY_STORE, PREMISES),
        GuaranteeDecl::breaks("view-never-goes-back", EVERY_STORE, WRITES_AFTER_REBALANCE, OLD_GENERATION),
        GuaranteeDecl::holds("no-event-lost", EVERY_STORE, "every event is readable"),
        GuaranteeDecl::breaks(
            "no-event-lost",
            EVERY_STORE,
            "a poison message and no delivery limit: it blocks its partition",
            BLOCKED,
        ),
        GuaranteeDecl::breaks("none-applied-twice", EVERY_STORE, WRITES_AFTER_REBALANCE, OLD_GENERATION),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    if let Some(reason) = ctx.failure(delivery) {
        return ctx.seek_back(delivery, reason).await;
    }
    ctx.apply(&delivery.message).await?;
    ctx.commit_offset(delivery).await
}
