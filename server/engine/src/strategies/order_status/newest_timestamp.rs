//! Newest timestamp: the event with the latest stamp wins.
//!
//! Idea: every event carries the time at which it was sent. One statement writes an event only if its stamp is later
//! than the view's. No counter is needed: everybody has a clock.
//! What it promises: nothing that would survive two clocks. While one clock that is never set back stamps
//! all events of an order, no two alike, it is as good as a version.
//! How it still fails: two machines' clocks differ. An earlier event from a clock that is ahead beats a later one: the
//! later one is thrown away, or the view goes back, and no error is reported.

use super::{About, Cell, EVERY_STORE};
use crate::bench::{Bench, Delivery, Halt};

/// The first event was stamped by a clock that is ahead; the second one, which is later, looks older.
const LATER_LOOKS_OLDER: &[&str] =
    &["consumers=1", "clock_skew_ms=50", "publisher/publish#1", "publisher/publish#2"];

/// Two events with one stamp: the first one's clock is ahead by as much as the second one is later.
const ALIKE: &[&str] = &["consumers=1", "clock_skew_ms=1", "publisher/publish#1", "publisher/publish#2"];

/// The same, and the first event is written last.
const OLDER_COMES_LAST: &[&str] = &[
    "clock_skew_ms=50",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-2/apply#1",
    "consumer-1/apply#1",
];

/// What it says of itself.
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
    promises: &[
        // Before the others: of a run whose clocks differ by more, a story names the last cell that fits.
        Cell::breaks("final-view-correct", EVERY_STORE, "two events have equal timestamps", ALIKE),
        Cell::breaks(
            "final-view-correct",
            EVERY_STORE,
            "the clocks of two senders differ",
            LATER_LOOKS_OLDER,
        ),
        Cell::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "the clocks of two senders differ",
            OLDER_COMES_LAST,
        ),
        Cell::breaks("no-event-lost", EVERY_STORE, "two events have equal timestamps", ALIKE),
        Cell::breaks("no-event-lost", EVERY_STORE, "the clocks of two senders differ", LATER_LOOKS_OLDER),
        Cell::holds("none-applied-twice", EVERY_STORE, "every event keeps its original timestamp"),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(bench: &mut Bench, delivery: &Delivery) -> Result<(), Halt> {
    bench.apply_if_later(&delivery.message).await?;
    bench.ack(delivery).await
}
