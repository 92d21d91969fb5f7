//! Version check with requeue: an early event goes back to the broker until its predecessor is applied.
//!
//! Idea: one statement advances the view by one version, or does nothing. An event that is further ahead is
//! rejected, and the broker redelivers it with increasing delays. No buffer is needed.
//! Guarantee: each event is applied once, in source order, for full state and for deltas, if the broker
//! retries long enough.
//! Limits: an event that reaches the delivery limit first is dead-lettered. The view is incomplete until it
//! is redriven after its predecessor.

use model::journal::event::{Effect, TOO_EARLY};

use super::{
    ANEW, ANEW_AND_LATE, About, EPOCH, EVERY_STORE, GuaranteeDecl, NO_PREDECESSOR, NUMBERED_ANEW,
    OLDER_LOOKS_NEWER,
};
use crate::context::{ActorContext, Delivery, Halt};

/// The first event is slow, so the second is early on its only attempt.
const OUT_OF_ATTEMPTS: &[&str] = &[
    "deliveries_max=1",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-2/apply#1",
    "consumer-2/look#1",
    "consumer-2/nack#1",
    "consumer-1/apply#1",
];

const PREMISES: &str = "versions increase by one and never reset; either the attempts outlast the delays \
    and every event is readable, or dead letters are redriven in order";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "version-requeue",
    title: "Version check with requeue",
    idea: "Apply an event only directly after its predecessor. Early events go back to the broker.",
    costs: "Wasted deliveries until the predecessor arrives.",
    fails: "At the delivery limit, an event is dead-lettered. The view is incomplete until the event is \
            redriven in order.",
    gives_back: true,
    trial: &[
        "consumers=3",
        "orders=2",
        "steps=4",
        "deltas=1",
        "held_back=30",
        "doubled=20",
        "lost_messages=20",
        "lost_acks=30",
        "crashes=5",
        "poisoned=10",
        "deliveries_max=6",
        "redrive=1",
        "failures=20",
        "clock_skew_ms=50",
        "lost_confirms=20",
        "in_flight=3",
    ],
    guarantees: &[
        GuaranteeDecl::holds("final-view-correct", EVERY_STORE, PREMISES),
        GuaranteeDecl::breaks(
            "final-view-correct",
            EVERY_STORE,
            "an event has fewer attempts than it needs to outlast its predecessor's delay, and is not \
             redriven",
            OUT_OF_ATTEMPTS,
        ),
        GuaranteeDecl::breaks("final-view-correct", EVERY_STORE, ANEW, NUMBERED_ANEW),
        GuaranteeDecl::breaks("final-view-correct", EVERY_STORE, EPOCH, NO_PREDECESSOR),
        GuaranteeDecl::holds(
            "view-never-goes-back",
            EVERY_STORE,
            "the source's versions only increase; every consumer checks them",
        ),
        GuaranteeDecl::holds(
            "no-event-lost",
            EVERY_STORE,
            "versions increase by one and never reset; an unapplied event is in the dead-letter queue; \
             without a delivery limit to move it there, every event is readable",
        ),
        GuaranteeDecl::breaks("no-event-lost", EVERY_STORE, ANEW, NUMBERED_ANEW),
        GuaranteeDecl::breaks("no-event-lost", EVERY_STORE, EPOCH, NO_PREDECESSOR),
        GuaranteeDecl::breaks("view-never-goes-back", EVERY_STORE, ANEW_AND_LATE, OLDER_LOOKS_NEWER),
        GuaranteeDecl::holds(
            "none-applied-twice",
            EVERY_STORE,
            "the source's versions only increase; every consumer checks them",
        ),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    let event = &delivery.message;
    if ctx.apply_if_next(event).await? == Effect::Unchanged
        && event.source_version() > ctx.shown_version(event).await?
    {
        return ctx.nack(delivery, TOO_EARLY).await;
    }
    ctx.ack(delivery).await
}
