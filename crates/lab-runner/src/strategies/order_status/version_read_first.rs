//! Version check in the application: read the view's version, compare, then write.
//!
//! Idea: the consumer reads the view's version and writes the event if its version is higher.
//! Guarantee: none about order with two consumers. Full-state events are not lost.
//! Limits: another consumer can write between the read and the write. Both see the same version, both pass
//! the check, and the older event can be written last. The check belongs in the statement that writes.

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Delivery, Halt};

/// Both consumers read before either writes, and the one with the older event is slower.
const BOTH_LOOK_FIRST: &[&str] = &[
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-1/look#1",
    "consumer-2/look#1",
    "consumer-2/apply#1",
    "consumer-1/apply#1",
];
/// A consumer pauses between its read and its write until its event is redelivered to the other consumer.
const STANDS_STILL: &[&str] = &[
    "pause consumer-1/apply#1",
    "publisher/publish#1",
    "consumer-1/receive#1",
    "consumer-1/look#1",
    "consumer-2/receive#1",
    "consumer-2/apply#1",
];
/// The newer delta is applied first, so the older one is skipped.
const SKIPPED: &[&str] = &[
    "deltas=1",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-2/apply#1",
    "consumer-1/look#1",
];

const BETWEEN: &str = "another consumer writes between the read and the write: two consumers share one queue";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "version-read-first",
    title: "Version check in the application",
    idea: "Read the view's version, compare it in the application, and write if the event is newer.",
    costs: "One extra statement per event.",
    fails: "Two consumers read the same version, and the one with the older event writes last.",
    mistake: true,
    trial: &[
        "consumers=3",
        "orders=2",
        "steps=4",
        "held_back=30",
        "doubled=20",
        "lost_messages=20",
        "lost_acks=30",
        "crashes=5",
        "clock_skew_ms=50",
    ],
    guarantees: &[
        GuaranteeDecl::breaks("final-view-correct", EVERY_STORE, BETWEEN, BOTH_LOOK_FIRST),
        GuaranteeDecl::breaks("view-never-goes-back", EVERY_STORE, BETWEEN, BOTH_LOOK_FIRST),
        GuaranteeDecl::holds(
            "no-event-lost",
            EVERY_STORE,
            "events carry the full state and increasing versions, and are readable; the broker redelivers \
             unacknowledged events",
        ),
        GuaranteeDecl::breaks(
            "no-event-lost",
            EVERY_STORE,
            "events are deltas, and one is overtaken by a newer one",
            SKIPPED,
        ),
        GuaranteeDecl::breaks(
            "none-applied-twice",
            EVERY_STORE,
            "a consumer pauses between its read and its write, and its event is redelivered to another \
             consumer",
            STANDS_STILL,
        ),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    let event = &delivery.message;
    if ctx.shown_version(event).await? < event.source_version() {
        ctx.apply(event).await?;
    }
    ctx.ack(delivery).await
}
