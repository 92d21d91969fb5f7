//! Idempotent producer: the publisher numbers its events, and the broker stores only the next number.
//!
//! Idea: each partition has its own sequence. After a failed send, the broker refuses the later events until
//! the retry has filled the gap. It drops a number that it has already stored. This is a model of Kafka's
//! `enable.idempotence` on the embedded broker. The consumer is that of "Partitioned by key".
//! Guarantee: retries neither reorder nor duplicate events, with up to five in flight.
//! Limits: a restarted publisher is a new producer, so what it resends is stored again. Consumers still get
//! redeliveries.

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Delivery, Halt};

const PREMISES: &str = "each order has one publisher, which does not restart, and one partition and one \
    consumer on every hop; no event is delivered twice; every event is readable; none goes to a retry topic or \
    the dead-letter queue";
const RESTARTS: &str = "the publisher restarts and resends an event whose confirmation was lost";
/// The first confirmation is lost, and the publisher crashes before it resends that event.
const NEW_PRODUCER: &[&str] = &[
    "in_flight=2",
    "consumers=1",
    "lost-confirm publisher/publish#1",
    "crash publisher/publish#3",
    "publisher/publish#1",
];
/// The consumer applies a delta and crashes before the ack.
const DIES_BEFORE_ACK: &[&str] =
    &["deltas=1", "consumers=1", "crash consumer-1/ack#1", "publisher/publish#1", "consumer-1/receive#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "idempotent-producer",
    title: "Idempotent producer (Kafka model)",
    idea: "The publisher numbers the events of each partition. The broker refuses a gap and drops a repeat, so \
           retries keep their order.",
    costs: "The broker stores a sequence number for each producer and partition. Events behind a failed send \
            are sent twice.",
    fails: "When the publisher restarts and resends. It does not protect consumers from redeliveries.",
    by_key: true,
    numbers_messages: true,
    trial: &[
        "consumers=3",
        "partitions=3",
        "orders=3",
        "steps=4",
        "held_back=30",
        "in_flight=5",
        "failed_sends=30",
        "lost_confirms=30",
    ],
    guarantees: &[
        GuaranteeDecl::holds("final-view-correct", EVERY_STORE, PREMISES),
        GuaranteeDecl::breaks("final-view-correct", EVERY_STORE, RESTARTS, NEW_PRODUCER),
        GuaranteeDecl::holds("view-never-goes-back", EVERY_STORE, PREMISES),
        GuaranteeDecl::breaks("view-never-goes-back", EVERY_STORE, RESTARTS, NEW_PRODUCER),
        GuaranteeDecl::holds(
            "no-event-lost",
            EVERY_STORE,
            "the broker redelivers unacknowledged events, and every event is readable",
        ),
        GuaranteeDecl::holds("none-applied-twice", EVERY_STORE, PREMISES),
        GuaranteeDecl::breaks(
            "none-applied-twice",
            EVERY_STORE,
            "a consumer crashes before the ack",
            DIES_BEFORE_ACK,
        ),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.apply(&delivery.message).await?;
    ctx.ack(delivery).await
}
