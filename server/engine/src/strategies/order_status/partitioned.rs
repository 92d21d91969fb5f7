//! Partitioned: all events of one order go through one consumer, one at a time.
//!
//! Idea: the order's id decides the partition, a partition has one consumer, and the next event of it is handed out
//! only when the one before is acknowledged. Then arrival order is the source's order.
//! What it promises: the view never goes back, as long as one publisher sends an order's events in order and no
//! partition changes hands.
//! How it still fails: order is not the same as once. A consumer that dies between writing and acknowledging gets the
//! event again, and a delta is counted twice. An event that nobody can read holds up all behind it; put aside as a dead
//! letter and redriven later, it comes after what was published after it. A partition that changes hands has two owners
//! for as long as the old one only stood still. A publisher that sends on before it knows that the broker has its last event
//! sends it again behind the next. And an order has two partitions under a wrong key, when one is added,
//! behind a hop that goes by another key, or when a failed event goes to a retry topic.

use super::{About, Cell, EVERY_STORE};
use crate::bench::{Bench, Delivery, Halt};

/// The consumer has applied the event and dies before it can say so.
const DIES_BEFORE_ACK: &[&str] =
    &["deltas=1", "consumers=1", "crash consumer-1/ack#1", "publisher/publish#1", "consumer-1/receive#1"];

/// Nobody can read the first event, and nothing limits the attempts: what is behind it never gets its turn.
const BLOCKED: &[&str] =
    &["consumers=1", "poison publisher/publish#1", "publisher/publish#1", "publisher/publish#2"];
/// Nobody can read the first event, so it is put aside; when it is redriven the second one has been applied.
const REDRIVEN_LATE: &[&str] = &[
    "consumers=1",
    "deliveries_max=1",
    "redrive=1",
    "poison publisher/publish#1",
    "publisher/publish#1",
    "publisher/publish#2",
];

/// The owner of the partition stands still with the first event in its hand. Its group gives the partition to the other
/// consumer, who applies both events; then the old owner goes on, and writes.
const OLD_OWNER: &[&str] = &[
    "partitions=1",
    "rebalance=1",
    "pause consumer-1/apply#1",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
];
/// The publisher does not learn that the broker has the first event, and has sent the second one when it sends it again.
const SENT_AGAIN_BEHIND: &[&str] = &[
    "in_flight=2",
    "consumers=1",
    "lost-confirm publisher/publish#1",
    "publisher/publish#1",
    "publisher/publish#2",
    "publisher/publish#3",
];
/// A partition is added between the two events, and the order's key lies in another one from then on.
const PARTITION_ADDED: &[&str] = &[
    "partitions=10",
    "grows_at_ms=1",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-2/apply#1",
    "consumer-1/apply#1",
];
/// Each event has a key of its own, and the second one lies where nobody waits for the first.
const WRONG_KEYS: &[&str] = &[
    "wrong_key=100",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-1/apply#1",
    "consumer-2/apply#1",
];

/// The second event fails and goes to the retry topic; the third one does not wait for it.
const RETRIED_BESIDE: &[&str] = &[
    "steps=3",
    "consumers=1",
    "failures=50",
    "retry_topic=1",
    "publisher/publish#1",
    "publisher/publish#2",
    "publisher/publish#3",
];

/// The consumer acknowledges the second event on receipt, and dies before it has brought it into the view.
const ACKNOWLEDGED_UNSEEN: &[&str] = &[
    "consumers=1",
    "acknowledged=1",
    "crash consumer-1/apply#2",
    "publisher/publish#1",
    "publisher/publish#2",
];

/// A forwarder publishes the events on by their step. The second one lies elsewhere than the first, and is applied first.
const ANOTHER_KEY: &[&str] = &[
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

/// What it says of itself.
pub const ABOUT: About = About {
    name: "partitioned",
    title: "Partitioned by key",
    idea: "The key selects a partition. Each partition has one consumer in the group, which handles its \
           events in order.",
    costs: "One slow order blocks its whole partition. Consumers beyond the number of partitions are idle.",
    fails: "A crash before the ack causes a redelivery, and a delta is applied twice. A wrong key, a \
            publish retry or a redrive breaks the order.",
    by_key: true,
    trial: &["consumers=3", "partitions=3", "orders=3", "steps=4", "held_back=30", "numbering=1"],
    promises: &[
        Cell::holds(
            "final-view-correct",
            EVERY_STORE,
            "each order has one publisher, and one partition and one consumer on every hop; no event is \
             delivered twice; every event is readable; none goes to a retry topic or the dead-letter queue",
        ),
        Cell::breaks(
            "final-view-correct",
            EVERY_STORE,
            "deltas, and a crash before the ack",
            DIES_BEFORE_ACK,
        ),
        Cell::breaks(
            "final-view-correct",
            EVERY_STORE,
            "a hop in between republishes the events under another key",
            ANOTHER_KEY,
        ),
        Cell::breaks(
            "final-view-correct",
            EVERY_STORE,
            "a failed event goes to a retry topic, and later events overtake it",
            RETRIED_BESIDE,
        ),
        Cell::holds(
            "view-never-goes-back",
            EVERY_STORE,
            "each order has one publisher with one event in flight, and one partition and one consumer on \
             every hop; no event returns after a newer one as a duplicate, by a redrive or from a retry \
             topic",
        ),
        Cell::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "a confirmation is lost with two events in flight: the first is resent after the second",
            SENT_AGAIN_BEHIND,
        ),
        Cell::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "a hop in between republishes the events under another key",
            ANOTHER_KEY,
        ),
        Cell::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "an event is published under the wrong key",
            WRONG_KEYS,
        ),
        Cell::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "a partition is added during the run",
            PARTITION_ADDED,
        ),
        Cell::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "a rebalance while the old owner is only paused",
            OLD_OWNER,
        ),
        Cell::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "a dead letter is redriven after a newer event was applied",
            REDRIVEN_LATE,
        ),
        Cell::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "a failed event goes to a retry topic, and later events overtake it",
            RETRIED_BESIDE,
        ),
        Cell::holds(
            "no-event-lost",
            EVERY_STORE,
            "the broker redelivers unacknowledged events, and every event is readable",
        ),
        Cell::breaks(
            "no-event-lost",
            EVERY_STORE,
            "a poison message and no delivery limit: it blocks its partition",
            BLOCKED,
        ),
        Cell::breaks(
            "no-event-lost",
            EVERY_STORE,
            "an event is acknowledged before it is handled, and the consumer crashes in between",
            ACKNOWLEDGED_UNSEEN,
        ),
        Cell::breaks(
            "none-applied-twice",
            EVERY_STORE,
            "a crash before the ack",
            DIES_BEFORE_ACK,
        ),
        Cell::breaks(
            "none-applied-twice",
            EVERY_STORE,
            "a rebalance while the old owner is only paused",
            OLD_OWNER,
        ),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(bench: &mut Bench, delivery: &Delivery) -> Result<(), Halt> {
    bench.apply(&delivery.message).await?;
    bench.ack(delivery).await
}
