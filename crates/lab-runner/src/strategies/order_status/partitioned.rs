//! Partitioned by key: one consumer handles all events of an order, one at a time.
//!
//! Idea: the order ID selects the partition, and each partition has one consumer, as in a Kafka consumer
//! group. This broker delivers the next event only after the previous one is acknowledged.
//! Guarantee: the view never goes back, if one publisher sends an order's events in order and no partition is
//! reassigned.
//! Limits: a crash before the ack causes a redelivery, and a delta is applied twice. A poison message blocks
//! its partition, and its redrive arrives after newer events. After a rebalance, a paused old owner can still
//! write. With several events in flight, a resent event lands behind newer ones. An order spans two
//! partitions after a wrong key, a new partition, a hop with another key, or a move to a retry topic.

use super::{About, EVERY_STORE, GuaranteeDecl, RETRY_LANDS_BEHIND};
use crate::context::{ActorContext, Delivery, Halt};

/// The consumer applies the event and crashes before the ack.
const DIES_BEFORE_ACK: &[&str] =
    &["deltas=1", "consumers=1", "crash consumer-1/ack#1", "publisher/publish#1", "consumer-1/receive#1"];

/// The first event is unreadable and there is no delivery limit, so it blocks the partition.
const BLOCKED: &[&str] =
    &["consumers=1", "poison publisher/publish#1", "publisher/publish#1", "publisher/publish#2"];
/// The unreadable first event is dead-lettered, and redriven after the second is applied.
const REDRIVEN_LATE: &[&str] = &[
    "consumers=1",
    "deliveries_max=1",
    "redrive=1",
    "poison publisher/publish#1",
    "publisher/publish#1",
    "publisher/publish#2",
];

/// The partition's owner pauses while it holds the first event. The group reassigns the partition, and the
/// new owner applies both events. Then the old owner resumes and writes.
const OLD_OWNER: &[&str] = &[
    "partitions=1",
    "rebalance=1",
    "pause consumer-1/apply#1",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
];
/// The first event's confirmation is lost, and it is resent after the second event.
const SENT_AGAIN_BEHIND: &[&str] = &[
    "in_flight=2",
    "consumers=1",
    "lost-confirm publisher/publish#1",
    "publisher/publish#1",
    "publisher/publish#2",
    "publisher/publish#3",
];
/// A partition is added between the two events, and the order's key moves to another partition.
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
/// Each event has its own key, so the second goes to another partition.
const WRONG_KEYS: &[&str] = &[
    "wrong_key=100",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-1/apply#1",
    "consumer-2/apply#1",
];

/// The second event fails and moves to the retry topic, and the third overtakes it.
const RETRIED_BESIDE: &[&str] = &[
    "steps=3",
    "consumers=1",
    "failures=50",
    "retry_topic=1",
    "publisher/publish#1",
    "publisher/publish#2",
    "publisher/publish#3",
];

/// The consumer acknowledges the second event on receipt and crashes before applying it.
const ACKNOWLEDGED_UNSEEN: &[&str] = &[
    "consumers=1",
    "acknowledged=1",
    "crash consumer-1/apply#2",
    "publisher/publish#1",
    "publisher/publish#2",
];

/// A forwarder republishes the events keyed by step. The second goes to another partition and is applied
/// first.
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

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "partitioned",
    title: "Partitioned by key",
    idea: "The key selects a partition. Each partition has one consumer in the group, which handles its \
           events in order.",
    costs: "One slow order blocks its whole partition. Consumers beyond the number of partitions are idle.",
    fails: "A crash before the ack causes a redelivery, and a delta is applied twice. A wrong key, a \
            publish retry or a redrive breaks the order.",
    by_key: true,
    trial: &[
        "consumers=3",
        "partitions=3",
        "orders=3",
        "steps=4",
        "held_back=30",
        "numbering=1",
        "failed_sends=30",
    ],
    guarantees: &[
        GuaranteeDecl::holds(
            "final-view-correct",
            EVERY_STORE,
            "each order has one publisher, and one partition and one consumer on every hop; no event is \
             delivered twice; every event is readable; none goes to a retry topic or the dead-letter queue",
        ),
        GuaranteeDecl::breaks(
            "final-view-correct",
            EVERY_STORE,
            "deltas, and a crash before the ack",
            DIES_BEFORE_ACK,
        ),
        GuaranteeDecl::breaks(
            "final-view-correct",
            EVERY_STORE,
            "a hop in between republishes the events under another key",
            ANOTHER_KEY,
        ),
        GuaranteeDecl::breaks(
            "final-view-correct",
            EVERY_STORE,
            "a failed event goes to a retry topic, and later events overtake it",
            RETRIED_BESIDE,
        ),
        GuaranteeDecl::breaks(
            "final-view-correct",
            EVERY_STORE,
            "a send fails with two events in flight: its retry lands behind the second",
            RETRY_LANDS_BEHIND,
        ),
        GuaranteeDecl::holds(
            "view-never-goes-back",
            EVERY_STORE,
            "each order has one publisher with one event in flight, and one partition and one consumer on \
             every hop; no event returns after a newer one as a duplicate, by a redrive or from a retry \
             topic",
        ),
        GuaranteeDecl::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "a confirmation is lost with two events in flight: the first is resent after the second",
            SENT_AGAIN_BEHIND,
        ),
        GuaranteeDecl::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "a hop in between republishes the events under another key",
            ANOTHER_KEY,
        ),
        GuaranteeDecl::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "an event is published under the wrong key",
            WRONG_KEYS,
        ),
        GuaranteeDecl::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "a partition is added during the run",
            PARTITION_ADDED,
        ),
        GuaranteeDecl::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "a rebalance while the old owner is only paused",
            OLD_OWNER,
        ),
        GuaranteeDecl::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "a dead letter is redriven after a newer event was applied",
            REDRIVEN_LATE,
        ),
        GuaranteeDecl::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "a failed event goes to a retry topic, and later events overtake it",
            RETRIED_BESIDE,
        ),
        GuaranteeDecl::breaks(
            "view-never-goes-back",
            EVERY_STORE,
            "a send fails with two events in flight: its retry lands behind the second",
            RETRY_LANDS_BEHIND,
        ),
        GuaranteeDecl::holds(
            "no-event-lost",
            EVERY_STORE,
            "the broker redelivers unacknowledged events, and every event is readable",
        ),
        GuaranteeDecl::breaks(
            "no-event-lost",
            EVERY_STORE,
            "a poison message and no delivery limit: it blocks its partition",
            BLOCKED,
        ),
        GuaranteeDecl::breaks(
            "no-event-lost",
            EVERY_STORE,
            "an event is acknowledged before it is handled, and the consumer crashes in between",
            ACKNOWLEDGED_UNSEEN,
        ),
        GuaranteeDecl::breaks("none-applied-twice", EVERY_STORE, "a crash before the ack", DIES_BEFORE_ACK),
        GuaranteeDecl::breaks(
            "none-applied-twice",
            EVERY_STORE,
            "a rebalance while the old owner is only paused",
            OLD_OWNER,
        ),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.apply(&delivery.message).await?;
    ctx.ack(delivery).await
}
