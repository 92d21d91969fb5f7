//! Arrival order: the last write wins.
//!
//! Idea: receive an event, write it to the view, and acknowledge it, without checking whether it is the
//! newest.
//! Guarantee: no event is lost, because the broker redelivers unacknowledged events.
//! Limits: if two consumers hold events of the same order, the older event can be written last. A redelivered
//! event is applied twice.

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Delivery, Halt};

/// Each consumer holds one event of the order, and the one with the older event is slower.
const OVERTAKEN: &[&str] = &[
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-2/apply#1",
    "consumer-1/apply#1",
];
/// The ack is lost, so the broker redelivers the event.
const HANDED_OUT_AGAIN: &[&str] =
    &["consumers=1", "lost_acks=100", "publisher/publish#1", "consumer-1/receive#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "arrival-order",
    title: "Arrival order (last write wins)",
    idea: "Apply each event to the view as it arrives.",
    costs: "None.",
    fails: "A late event overwrites newer state. The view is wrong until the next event arrives.",
    trial: &[
        "consumers=3",
        "orders=2",
        "steps=4",
        "held_back=30",
        "doubled=20",
        "lost_messages=20",
        "lost_acks=30",
        "crashes=5",
    ],
    guarantees: &[
        GuaranteeDecl::breaks(
            "final-view-correct",
            EVERY_STORE,
            "two consumers on one queue, and two events of one order",
            OVERTAKEN,
        ),
        GuaranteeDecl::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "two consumers on one queue, and two events of one order",
            OVERTAKEN,
        ),
        GuaranteeDecl::holds(
            "no-event-lost",
            EVERY_STORE,
            "events carry the full state and are readable; the broker redelivers unacknowledged events",
        ),
        GuaranteeDecl::breaks("none-applied-twice", EVERY_STORE, "an ack is lost", HANDED_OUT_AGAIN),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.apply(&delivery.message).await?;
    ctx.ack(delivery).await
}
