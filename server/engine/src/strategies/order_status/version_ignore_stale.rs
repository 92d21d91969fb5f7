//! Version, ignore stale: write only what is newer than what is there.
//!
//! Idea: the source numbers the events of an order. The view keeps the number that it has seen, and one statement
//! writes `where version < the event's`. An older event changes nothing and is acknowledged.
//! What it promises: with whole documents the view ends right and never goes back, in whatever order events arrive and
//! however often: what is skipped is contained in what is newer.
//! How it still fails: with deltas every skipped event is a lost one. An ignored step is never counted. And a source that
//! forgets its count gives old versions to new events, unless it puts an epoch in front.

use super::{ANEW, ANEW_AND_LATE, About, Cell, EVERY_STORE, NUMBERED_ANEW, OLDER_LOOKS_NEWER};
use crate::bench::{Bench, Delivery, Halt};

/// Both consumers hold a message of the same order; the one with the older delta is slower: it is skipped.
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

/// What it says of itself.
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
    promises: &[
        Cell::holds("final-view-correct", EVERY_STORE, NONE_LEFT),
        Cell::breaks("final-view-correct", EVERY_STORE, DELTA_OVERTAKEN, OVERTAKEN),
        Cell::breaks("final-view-correct", EVERY_STORE, ANEW, NUMBERED_ANEW),
        Cell::holds(
            "view-never-goes-back",
            EVERY_STORE,
            "the source's versions only increase; every consumer checks them",
        ),
        Cell::holds("no-event-lost", EVERY_STORE, WHOLE),
        Cell::breaks("no-event-lost", EVERY_STORE, DELTA_OVERTAKEN, OVERTAKEN),
        Cell::breaks("no-event-lost", EVERY_STORE, ANEW, NUMBERED_ANEW),
        Cell::breaks("view-never-goes-back", EVERY_STORE, ANEW_AND_LATE, OLDER_LOOKS_NEWER),
        Cell::holds(
            "none-applied-twice",
            EVERY_STORE,
            "the source's versions only increase; every consumer checks them",
        ),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(bench: &mut Bench, delivery: &Delivery) -> Result<(), Halt> {
    bench.apply_if_newer(&delivery.message).await?;
    bench.ack(delivery).await
}
