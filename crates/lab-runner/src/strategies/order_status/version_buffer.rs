//! Version check with a buffer: an early event waits in a table for its predecessor.
//!
//! Idea: one statement advances the view by one version, or does nothing. An event that is further ahead is
//! stored in the buffer and then acknowledged. After either write, the consumer applies any buffered events
//! that are now due.
//! Guarantee: each event is applied once, in source order, for full state and for deltas. This holds through
//! reordering and crashes, because every acknowledged event is stored.
//! Limits: a missing predecessor stalls its order. A timeout skips the gap, and a delta that arrives later is
//! lost. Events beyond the buffer's size are returned to the broker.

use model::journal::event::{Effect, Message, TOO_FAR_AHEAD};

use super::{
    ANEW, ANEW_AND_LATE, About, EPOCH, EVERY_STORE, GuaranteeDecl, NO_PREDECESSOR, NUMBERED_ANEW,
    OLDER_LOOKS_NEWER,
};
use crate::context::{ActorContext, Delivery, Halt};

/// The first event is slow. The second waits in the buffer until the third finds that it has timed out.
const GIVEN_UP: &[&str] = &[
    "deltas=1",
    "steps=3",
    "buffer_ms=1",
    "publisher/publish#1",
    "publisher/publish#2",
    "publisher/publish#3",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-2/apply#1",
    "consumer-2/look#1",
    "consumer-2/buffer#1",
    "consumer-2/claim#1",
    "consumer-2/look#2",
    "consumer-2/ack#1",
    "consumer-2/receive#2",
    "consumer-2/apply#2",
    "consumer-2/look#3",
    "consumer-2/buffer#2",
    "consumer-2/claim#2",
    "consumer-2/look#4",
    "consumer-2/apply#3",
    "consumer-1/apply#1",
];

/// The first event is slow and the second is buffered. The third is too far ahead and has no attempts left.
const BEYOND_THE_BOUND: &[&str] = &[
    "steps=3",
    "buffer_span=2",
    "deliveries_max=1",
    "publisher/publish#1",
    "publisher/publish#2",
    "publisher/publish#3",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-2/buffer#1",
    "consumer-2/ack#1",
    "consumer-2/receive#2",
    "consumer-2/nack#1",
    "consumer-1/apply#1",
];

const PREMISES: &str = "versions increase by one and never reset; every event arrives and is readable, \
    after a redrive if it was dead-lettered; no buffer timeout";
const PAST_THE_BOUND: &str = "an event is further ahead than the buffer allows, reaches the delivery limit \
    before its turn, and is not redriven";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "version-buffer",
    title: "Version check with buffer",
    idea: "Apply an event only directly after its predecessor. Early events wait in a table.",
    costs: "Two writes and a read per early event. An order stalls while a predecessor is missing.",
    fails: "If the buffer times out on a gap, the missing event is skipped when it arrives. Events too far \
            ahead are requeued, and dead-lettered at the delivery limit.",
    buffers: true,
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
            "deltas, and an event is delayed beyond the buffer timeout",
            GIVEN_UP,
        ),
        GuaranteeDecl::breaks("final-view-correct", EVERY_STORE, PAST_THE_BOUND, BEYOND_THE_BOUND),
        GuaranteeDecl::breaks("final-view-correct", EVERY_STORE, ANEW, NUMBERED_ANEW),
        GuaranteeDecl::breaks("final-view-correct", EVERY_STORE, EPOCH, NO_PREDECESSOR),
        GuaranteeDecl::holds(
            "view-never-goes-back",
            EVERY_STORE,
            "the source's versions only increase; every consumer checks them",
        ),
        GuaranteeDecl::holds("no-event-lost", EVERY_STORE, PREMISES),
        GuaranteeDecl::breaks(
            "no-event-lost",
            EVERY_STORE,
            "deltas, and an event is delayed beyond the buffer timeout",
            GIVEN_UP,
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
    if ctx.apply_if_next(event).await? == Effect::Unchanged {
        let shown = ctx.shown_version(event).await?;
        if event.source_version() > shown + ctx.buffer_span() {
            return ctx.nack(delivery, TOO_FAR_AHEAD).await;
        }
        if event.source_version() > shown {
            ctx.put_into_buffer(event).await?;
        }
    }
    drain(ctx, event).await?;
    ctx.ack(delivery).await
}

/// Applies buffered events that are due. It checks again after each one, because another consumer may have
/// just buffered the next.
async fn drain(ctx: &mut ActorContext, event: &Message) -> Result<(), Halt> {
    while let Some(waiting) = ctx.first_in_buffer(event).await? {
        let shown = ctx.shown_version(event).await?;
        if waiting.event.source_version() > shown + 1 && !waiting.overdue {
            break;
        }
        if waiting.event.source_version() > shown {
            ctx.apply_buffered(&waiting).await?;
        }
        ctx.take_out_of_buffer(&waiting).await?;
    }
    Ok(())
}
