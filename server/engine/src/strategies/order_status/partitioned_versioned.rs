//! Partitioned and versioned: order from the partition, once from the version.
//!
//! Idea: the partition keeps an order's events in line, and one statement writes `where version < the event's`, so
//! that an event which is handed out again changes nothing.
//! What it promises: the view ends right, never goes back and counts every event once, for documents and for deltas,
//! through crashes, lost acknowledgements and rebalances with an old owner who only stood still.
//! How it still fails: if one order's events lie in two partitions, by a wrong key, because one was added, because a
//! hop in between goes by another key, or because a failed event goes to a retry topic, a later event may come first,
//! and a delta that it has overtaken is lost. So is one that comes back from the dead letters after a newer event.

use super::{ANEW, About, Cell, EVERY_STORE, NUMBERED_ANEW};
use crate::bench::{Bench, Delivery, Halt};

/// Each event has a key of its own, so the second one lies where nobody waits for the first, and overtakes it.
const WRONG_KEYS: &[&str] = &[
    "deltas=1",
    "wrong_key=100",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-1/apply#1",
    "consumer-2/apply#1",
];

/// The second event fails and goes to the retry topic; the third one overtakes it, and it is a delta.
const RETRIED_BESIDE: &[&str] = &[
    "steps=3",
    "deltas=1",
    "consumers=1",
    "failures=50",
    "retry_topic=1",
    "publisher/publish#1",
    "publisher/publish#2",
    "publisher/publish#3",
];

/// Nobody can read the first event, so it is put aside. When it is redriven the second one has been applied, and it is a
/// delta, and stale.
const REDRIVEN_LATE: &[&str] = &[
    "deltas=1",
    "consumers=1",
    "deliveries_max=1",
    "redrive=1",
    "poison publisher/publish#1",
    "publisher/publish#1",
    "publisher/publish#2",
];

/// A forwarder publishes the events on by their step. The second one lies elsewhere than the first, and is applied first:
/// the first one is a delta, and stale.
const ANOTHER_KEY: &[&str] = &[
    "deltas=1",
    "second_hop=2",
    "publisher/publish#1",
    "publisher/publish#2",
    "forwarder/receive#1",
    "forwarder/forward#1",
    "forwarder/ack#1",
    "forwarder/receive#2",
    "forwarder/forward#2",
    "forwarder/ack#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-1/apply#1",
    "consumer-2/apply#1",
];

const PREMISES: &str = "each order has one publisher, which publishes in order with increasing versions; \
    one consumer per partition; every hop is keyed by order";
const READABLE: &str = "each order has one publisher, which publishes in order with increasing versions; \
    each order has one partition and one consumer on every hop; every event is readable; none goes to a \
    retry topic or the dead-letter queue";

const BROUGHT_BACK: &str = "deltas, and a dead letter is redriven after a newer event was applied";

/// What it says of itself.
pub const ABOUT: About = About {
    name: "partitioned-versioned",
    title: "Partitioned with version check",
    idea: "The partition keeps events in order, and the version check skips duplicates.",
    costs: "A version in every event, plus the costs of partitions.",
    fails: "A delta is lost if it is overtaken, because its order spans two partitions or it is redriven. \
            Events are also lost when the source resets its versions.",
    by_key: true,
    trial: &[
        "consumers=3",
        "partitions=3",
        "orders=3",
        "steps=4",
        "deltas=1",
        "held_back=30",
        "doubled=20",
        "lost_messages=20",
        "lost_acks=30",
        "crashes=5",
        "rebalance=1",
        "pauses=5",
        "failures=20",
        "clock_skew_ms=50",
        "lost_confirms=20",
        "in_flight=3",
        "numbering=2",
    ],
    promises: &[
        Cell::holds("final-view-correct", EVERY_STORE, READABLE),
        Cell::breaks(
            "final-view-correct",
            EVERY_STORE,
            "deltas, and a failed event goes to a retry topic",
            RETRIED_BESIDE,
        ),
        Cell::breaks("final-view-correct", EVERY_STORE, BROUGHT_BACK, REDRIVEN_LATE),
        Cell::breaks("final-view-correct", EVERY_STORE, ANEW, NUMBERED_ANEW),
        Cell::holds("view-never-goes-back", EVERY_STORE, PREMISES),
        Cell::holds("no-event-lost", EVERY_STORE, READABLE),
        Cell::breaks(
            "no-event-lost",
            EVERY_STORE,
            "deltas, and a failed event goes to a retry topic",
            RETRIED_BESIDE,
        ),
        Cell::breaks("no-event-lost", EVERY_STORE, BROUGHT_BACK, REDRIVEN_LATE),
        Cell::breaks(
            "no-event-lost",
            EVERY_STORE,
            "deltas, and an event is published under the wrong key",
            WRONG_KEYS,
        ),
        Cell::breaks(
            "no-event-lost",
            EVERY_STORE,
            "deltas, and a hop in between republishes the events under another key",
            ANOTHER_KEY,
        ),
        Cell::breaks("no-event-lost", EVERY_STORE, ANEW, NUMBERED_ANEW),
        Cell::holds("none-applied-twice", EVERY_STORE, PREMISES),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(bench: &mut Bench, delivery: &Delivery) -> Result<(), Halt> {
    bench.apply_if_newer(&delivery.message).await?;
    bench.ack(delivery).await
}
