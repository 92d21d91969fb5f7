//! Broker window: the broker drops what is published a second time.
//!
//! Idea: the broker remembers the ids of what it took, for a while. A publisher that got no confirmation publishes
//! again, and the second copy is dropped. Consumers charge for whatever they are handed.
//! What it promises: a publisher that repeats itself within the window charges nobody twice.
//! How it still fails: the window ends; and what the broker itself hands out twice, because a consumer died or its
//! acknowledgement was lost, is no second publication.

use super::{About, COMES_AGAIN, Cell, EVERY_STORE, PROVIDER_CALL, Setting};
use crate::bench::{Bench, Delivery, Halt};

/// The process dies before it acknowledges: the broker must hand out again what it has.
const DIES_BEFORE_ACK: &[&str] = &["crash consumer-1/ack#1", "publisher/publish#1", "consumer-1/receive#1"];
/// The confirmation is lost, and the publisher repeats itself after the window.
const PAST_THE_WINDOW: &[&str] = &["kept_ms=1", "lost-confirm publisher/publish#1", "publisher/publish#1"];
/// The trouble that it is made for: the publisher repeats itself, and consumers fare well.
const REPETITIONS: &[&str] =
    &["consumers=2", "payments=3", "corrections=50", "lost_confirms=50", "held_back=30"];

/// What it says of itself.
pub const ABOUT: About = About {
    name: "broker-window",
    title: "Broker deduplication window",
    idea: "The broker drops a publish whose ID it has seen within a time window. Consumers charge for every \
           delivery.",
    costs: "The broker stores IDs for the length of the window.",
    fails: "When a retry arrives after the window, and whenever the broker redelivers.",
    trial: REPETITIONS,
    promises: &[
        Cell::holds(
            "no-double-charge",
            EVERY_STORE,
            "duplicates come only from the publisher, within the window",
        ),
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a consumer crashes before the ack",
            DIES_BEFORE_ACK,
        ),
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "the publisher retries after the window",
            PAST_THE_WINDOW,
        ),
        Cell::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
    ..About::PLAIN
};

/// What it promises where a charge is a call to the provider.
pub const AT_PROVIDER: Setting = Setting {
    knobs: PROVIDER_CALL,
    trial: REPETITIONS,
    promises: &[
        Cell::holds(
            "no-double-charge",
            EVERY_STORE,
            "duplicates come only from the publisher, within the window",
        ),
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a consumer crashes before the ack",
            DIES_BEFORE_ACK,
        ),
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "the publisher retries after the window",
            PAST_THE_WINDOW,
        ),
        Cell::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
};

/// Handles one delivery.
pub async fn handle(bench: &mut Bench, delivery: &Delivery) -> Result<(), Halt> {
    bench.charge(delivery).await?;
    bench.ack(delivery).await
}
