//! Version check that skips stale events: write only what is newer than the view.
//!
//! Idea: the source gives each event of an order a version. The write says `where version < $1`, so an older
//! event changes nothing and is acknowledged.
//! Guarantee: with full-state events, the view ends correct and never goes back, despite reordering and
//! duplicates.
//! Limits: a skipped delta is lost. A source that resets its counter gives old versions to new events, unless
//! it adds an epoch.

use super::{ANEW, ANEW_AND_LATE, About, EVERY_STORE, GuaranteeDecl, NUMBERED_ANEW, OLDER_LOOKS_NEWER};
use crate::context::{ActorContext, Delivery, Halt};

/// Each consumer holds one delta of the order. The older delta is written last, so it is skipped.
const OVERTAKEN: &[&str] = &[
    "deltas=1",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-2/apply#1",
    "consumer-1/apply#1",
];

const WHOLE: &str = "every event carries the full state and an increasing version, is readable, and is \
    acknowledged after it is handled";
const NONE_LEFT: &str = "every event carries the full state and an increasing version, and is readable; \
    none stays in the dead-letter queue";
const DELTA_OVERTAKEN: &str = "events are deltas, and one is overtaken by a newer one";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "version-ignore-stale",
    title: "Version check, skip stale events",
    idea: "One statement applies an event only if its version is higher than the view's.",
    costs: "A version from the source in every event and every row.",
    fails: "A skipped delta is lost. So are events from a source that has reset its versions.",
    trial: &[
        "consumers=3",
        "orders=2",
        "steps=4",
        "held_back=30",
        "doubled=20",
        "lost_messages=20",
        "lost_acks=30",
        "crashes=5",
        "failures=20",
        "clock_skew_ms=50",
        "lost_confirms=20",
        "in_flight=3",
        "numbering=2",
    ],
    guarantees: &[
        GuaranteeDecl::holds("final-view-correct", EVERY_STORE, NONE_LEFT),
        GuaranteeDecl::breaks("final-view-correct", EVERY_STORE, DELTA_OVERTAKEN, OVERTAKEN),
        GuaranteeDecl::breaks("final-view-correct", EVERY_STORE, ANEW, NUMBERED_ANEW),
        GuaranteeDecl::holds(
            "view-never-goes-back",
            EVERY_STORE,
            "the source's versions only increase; every consumer checks them",
        ),
        GuaranteeDecl::holds("no-event-lost", EVERY_STORE, WHOLE),
        GuaranteeDecl::breaks("no-event-lost", EVERY_STORE, DELTA_OVERTAKEN, OVERTAKEN),
        GuaranteeDecl::breaks("no-event-lost", EVERY_STORE, ANEW, NUMBERED_ANEW),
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
    ctx.apply_if_newer(&delivery.message).await?;
    ctx.ack(delivery).await
}
