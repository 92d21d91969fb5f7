//! Partitioned with a version check: the partition keeps the order, and the version skips duplicates.
//!
//! Idea: the partition delivers an order's events in sequence. The write says `where version < $1`, so a
//! redelivered event changes nothing.
//! Guarantee: the view ends correct, never goes back, and applies each event once, for full state and for
//! deltas. This holds through crashes, lost acks and rebalances with a paused old owner.
//! Limits: an overtaken delta is lost. That happens after a wrong key, a new partition, a hop with another
//! key, a move to a retry topic, or a late redrive.

use super::{ANEW, About, EVERY_STORE, GuaranteeDecl, NUMBERED_ANEW};
use crate::context::{ActorContext, Delivery, Halt};

/// Each event has its own key, so the second goes to another partition and overtakes the first.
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

/// The second delta fails and moves to the retry topic, and the third overtakes it.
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

/// The unreadable first delta is dead-lettered. When it is redriven, the second is applied and the first is
/// stale.
const REDRIVEN_LATE: &[&str] = &[
    "deltas=1",
    "consumers=1",
    "deliveries_max=1",
    "redrive=1",
    "poison publisher/publish#1",
    "publisher/publish#1",
    "publisher/publish#2",
];

/// A forwarder republishes the deltas keyed by step. The second is applied first, which makes the first
/// stale.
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

/// The strategy's description and guarantees.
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
    guarantees: &[
        GuaranteeDecl::holds("final-view-correct", EVERY_STORE, READABLE),
        GuaranteeDecl::breaks(
            "final-view-correct",
            EVERY_STORE,
            "deltas, and a failed event goes to a retry topic",
            RETRIED_BESIDE,
        ),
        GuaranteeDecl::breaks("final-view-correct", EVERY_STORE, BROUGHT_BACK, REDRIVEN_LATE),
        GuaranteeDecl::breaks("final-view-correct", EVERY_STORE, ANEW, NUMBERED_ANEW),
        GuaranteeDecl::holds("view-never-goes-back", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-event-lost", EVERY_STORE, READABLE),
        GuaranteeDecl::breaks(
            "no-event-lost",
            EVERY_STORE,
            "deltas, and a failed event goes to a retry topic",
            RETRIED_BESIDE,
        ),
        GuaranteeDecl::breaks("no-event-lost", EVERY_STORE, BROUGHT_BACK, REDRIVEN_LATE),
        GuaranteeDecl::breaks(
            "no-event-lost",
            EVERY_STORE,
            "deltas, and an event is published under the wrong key",
            WRONG_KEYS,
        ),
        GuaranteeDecl::breaks(
            "no-event-lost",
            EVERY_STORE,
            "deltas, and a hop in between republishes the events under another key",
            ANOTHER_KEY,
        ),
        GuaranteeDecl::breaks("no-event-lost", EVERY_STORE, ANEW, NUMBERED_ANEW),
        GuaranteeDecl::holds("none-applied-twice", EVERY_STORE, PREMISES),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.apply_if_newer(&delivery.message).await?;
    ctx.ack(delivery).await
}
