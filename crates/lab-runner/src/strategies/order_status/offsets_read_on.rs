//! Offset commits, reading on: leave a failed event uncommitted, and expect it to come again.
//!
//! Idea: commit each processed event, and skip the commit for a failed one, as one would with acks. This is a
//! model of a Kafka consumer group on the embedded broker.
//! Guarantee: none once an event fails.
//! Limits: a commit stores one offset for the whole partition. The next commit covers the failed event, which
//! is never read again. Workers that commit as they finish, in any order, lose events in the same way.

use super::{About, EVERY_STORE, GuaranteeDecl, NOT_WITH_OFFSETS, OLD_GENERATION, WRITES_AFTER_REBALANCE};
use crate::context::{ActorContext, Delivery, Halt};

const COMMITS_PAST: &str = "an event with a delta fails, and the next one's offset is committed";
/// The second of three deltas fails.
const SECOND_FAILS: &[&str] = &["steps=3", "consumers=1", "deltas=1", "failures=50", "publisher/publish#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "offsets-read-on",
    title: "Offset commits, skip on failure (Kafka model)",
    idea: "Commit the offset of each processed event. After a failure, read on without committing.",
    costs: "None.",
    fails: "Offsets are cumulative: the next commit covers the failed event, and it is lost.",
    mistake: true,
    by_key: true,
    commits_offsets: true,
    ignores: NOT_WITH_OFFSETS,
    guarantees: &[
        GuaranteeDecl::breaks("no-event-lost", EVERY_STORE, COMMITS_PAST, SECOND_FAILS),
        GuaranteeDecl::breaks("final-view-correct", EVERY_STORE, COMMITS_PAST, SECOND_FAILS),
        GuaranteeDecl::breaks("view-never-goes-back", EVERY_STORE, WRITES_AFTER_REBALANCE, OLD_GENERATION),
        GuaranteeDecl::breaks("none-applied-twice", EVERY_STORE, WRITES_AFTER_REBALANCE, OLD_GENERATION),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    if let Some(reason) = ctx.failure(delivery) {
        return ctx.read_on(delivery, reason).await;
    }
    ctx.apply(&delivery.message).await?;
    ctx.commit_offset(delivery).await
}
