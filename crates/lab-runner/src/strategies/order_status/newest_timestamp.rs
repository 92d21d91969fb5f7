//! Newest timestamp: the event with the latest timestamp wins.
//!
//! Idea: each event carries the time when it was sent. One statement applies it only if that time is later
//! than the view's. No version counter is needed.
//! Guarantee: as good as a version, but only if one monotonic clock gives all of an order's events distinct
//! timestamps.
//! Limits: clocks on different machines disagree. An earlier event from a fast clock beats a later event,
//! which is skipped or overwritten without an error.

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Delivery, Halt};

/// The first event comes from a fast clock, so the second event looks older.
const LATER_LOOKS_OLDER: &[&str] =
    &["consumers=1", "clock_skew_ms=50", "publisher/publish#1", "publisher/publish#2"];

/// The clock skew equals the time between the events, so their timestamps are equal.
const ALIKE: &[&str] = &["consumers=1", "clock_skew_ms=1", "publisher/publish#1", "publisher/publish#2"];

/// The first event comes from a fast clock and is written last.
const OLDER_COMES_LAST: &[&str] = &[
    "clock_skew_ms=50",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-2/apply#1",
    "consumer-1/apply#1",
];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "newest-timestamp",
    title: "Newest timestamp",
    idea: "One statement applies an event only if its timestamp is later than the view's.",
    costs: "Requires synchronised clocks, which is hard to guarantee.",
    fails: "With clock skew, a clock reset or equal timestamps, a newer event is skipped or an older one \
            wins.",
    by_clock: true,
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
        // Listed first, because an explanation cites the last matching guarantee, which suits a larger skew.
        GuaranteeDecl::breaks("final-view-correct", EVERY_STORE, "two events have equal timestamps", ALIKE),
        GuaranteeDecl::breaks(
            "final-view-correct",
            EVERY_STORE,
            "the clocks of two senders differ",
            LATER_LOOKS_OLDER,
        ),
        GuaranteeDecl::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "the clocks of two senders differ",
            OLDER_COMES_LAST,
        ),
        GuaranteeDecl::breaks("no-event-lost", EVERY_STORE, "two events have equal timestamps", ALIKE),
        GuaranteeDecl::breaks(
            "no-event-lost",
            EVERY_STORE,
            "the clocks of two senders differ",
            LATER_LOOKS_OLDER,
        ),
        GuaranteeDecl::holds("none-applied-twice", EVERY_STORE, "every event keeps its original timestamp"),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.apply_if_later(&delivery.message).await?;
    ctx.ack(delivery).await
}
