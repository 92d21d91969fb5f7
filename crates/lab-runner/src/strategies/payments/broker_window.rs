//! Broker deduplication window: the broker drops repeated publishes.
//!
//! Idea: the broker stores message IDs for a limited time, and drops a publisher's retry with a known ID.
//! Consumers charge for every delivery.
//! Guarantee: a publish retry within the window causes no second charge.
//! Limits: the window expires. It also does not cover redeliveries after a consumer crash or a lost ack.

use super::{About, COMES_AGAIN, EVERY_STORE, GuaranteeCase, GuaranteeDecl, PROVIDER_CALL};
use crate::context::{ActorContext, Delivery, Halt};

/// The consumer crashes before the ack, so the broker redelivers.
const DIES_BEFORE_ACK: &[&str] = &["crash consumer-1/ack#1", "publisher/publish#1", "consumer-1/receive#1"];
/// The confirmation is lost, and the publisher retries after the window.
const PAST_THE_WINDOW: &[&str] = &["kept_ms=1", "lost-confirm publisher/publish#1", "publisher/publish#1"];
/// The faults that this strategy handles: publish retries, with no consumer faults.
const REPETITIONS: &[&str] =
    &["consumers=2", "payments=3", "corrections=50", "lost_confirms=50", "held_back=30"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "broker-window",
    title: "Broker deduplication window",
    idea: "The broker drops a publish whose ID it has seen within a time window. Consumers charge for every \
           delivery.",
    costs: "The broker stores IDs for the length of the window.",
    fails: "When a retry arrives after the window, and whenever the broker redelivers.",
    trial: REPETITIONS,
    guarantees: &[
        GuaranteeDecl::holds(
            "no-double-charge",
            EVERY_STORE,
            "duplicates come only from the publisher, within the window",
        ),
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a consumer crashes before the ack",
            DIES_BEFORE_ACK,
        ),
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "the publisher retries after the window",
            PAST_THE_WINDOW,
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
    ..About::PLAIN
};

/// The guarantees when a charge is a call to the provider.
pub const AT_PROVIDER: GuaranteeCase = GuaranteeCase {
    settings: PROVIDER_CALL,
    trial: REPETITIONS,
    guarantees: &[
        GuaranteeDecl::holds(
            "no-double-charge",
            EVERY_STORE,
            "duplicates come only from the publisher, within the window",
        ),
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a consumer crashes before the ack",
            DIES_BEFORE_ACK,
        ),
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "the publisher retries after the window",
            PAST_THE_WINDOW,
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.charge(delivery).await?;
    ctx.ack(delivery).await
}
