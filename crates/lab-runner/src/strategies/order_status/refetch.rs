//! Refetch: ignore the event's payload, and fetch the order's current state from the source.
//!
//! Idea: webhooks can arrive in any order, and often carry no version. The consumer uses only the order's ID,
//! fetches the order, and writes what it gets. The broker models the webhooks, and the source is simulated.
//! Guarantee: a late or duplicate event brings back no old state, because its payload is never written.
//! Limits: a response can be stale by the time it is written. If two consumers handle one order at once, the
//! one that fetched first can write last.

use super::{
    ACK_LOST, About, EVERY_STORE, FETCH_TRIAL, FETCHED_AFTER_CHANGE, FETCHED_AGAIN, GuaranteeDecl,
    OLDER_FETCH_WRITTEN_LAST,
};
use crate::context::{ActorContext, Delivery, Halt};

const OVERLAP: &str = "two consumers handle one order at once, and the one that fetched first writes last";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "refetch",
    title: "Refetch from the source",
    idea: "Ignore the event's payload. Fetch the order's current state from the simulated source, and write \
           that.",
    costs: "One call to the source per event.",
    fails: "The order changes after one consumer has fetched it. Another consumer writes the new state, and \
            the first overwrites it.",
    mistake: true,
    fetches: true,
    ignores: &["numbering"],
    trial: FETCH_TRIAL,
    guarantees: &[
        GuaranteeDecl::breaks("final-view-correct", EVERY_STORE, OVERLAP, OLDER_FETCH_WRITTEN_LAST),
        GuaranteeDecl::breaks("view-never-goes-back", EVERY_STORE, OVERLAP, OLDER_FETCH_WRITTEN_LAST),
        GuaranteeDecl::holds("no-event-lost", EVERY_STORE, FETCHED_AFTER_CHANGE),
        GuaranteeDecl::breaks("none-applied-twice", EVERY_STORE, FETCHED_AGAIN, ACK_LOST),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    let order = ctx.fetch(&delivery.message.key).await?;
    // Another consumer may have fetched and written a newer state by now.
    ctx.apply(&order).await?;
    ctx.ack(delivery).await
}
