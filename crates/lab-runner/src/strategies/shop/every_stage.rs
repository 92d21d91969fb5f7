//! All stages protected: idempotency keys, an outbox, partitions, an inbox and a version check.
//!
//! Idea: the service claims the request's key and writes the order and its event in one transaction. A relay
//! publishes, keyed by order. The consumer stores the event's ID, checks its version and ships in one
//! transaction, then acknowledges.
//! Guarantee: one order per request and one shipment per event, in event order. This holds through lost
//! requests, responses, confirmations and acks, and through crashes, process pauses and outages.
//! Limits: keys and IDs must be retained for as long as retries arrive, and effects must be in the same
//! database. A writer that bypasses the outbox publishes nothing. A late redrive is skipped as stale.

use model::journal::event::{Message, Outcome, Reason};

use super::{About, EVENT_BESIDE_CHANGE, EVERY_STORE, GuaranteeDecl, NOTHING_BESIDE, WRITES_ALONE};
use crate::context::{ActorContext, Delivery, Halt, Isolation};
use crate::strategies::Relay;

/// The polling relay.
pub const RELAY: Option<Relay> = Some(|ctx| Box::pin(relay(ctx)));

const CLAIMED: &str =
    "each request has one key across all retries, stored forever in the same database as the orders";
const SENT: &str = "the orders and the outbox are in one database; the relay restarts after a crash; the \
    broker retains what it accepted";
const IN_LINE: &str = "one relay; the order's row is locked before its event gets an ID; no connection \
    preallocates IDs (cache 1); every event is readable, and none is redriven";
const CAUGHT: &str = "the inbox is in the same database as the shipments, and its IDs are never deleted";

/// The unreadable first event is dead-lettered, and redriven after the second is handled.
const REDRIVEN_LATE: &[&str] = &["changes=1", "deliveries_max=1", "redrive=1", "poison order-1/event#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "every-stage",
    title: "All stages protected",
    idea: "Use idempotency keys, an outbox, partitions by order, an inbox and a version check. Each record \
           is written in its stage's transaction.",
    costs: "One extra row per request, event and delivery, plus the relay's polling delay.",
    fails: "When a key or ID is deleted too early, an effect is outside the database, or a writer bypasses \
            the outbox.",
    by_key: true,
    trial: &[
        "customers=2",
        "orders=2",
        "changes=1",
        "services=2",
        "consumers=2",
        "lost_answers=30",
        "lost_confirms=20",
        "held_back=30",
        "doubled=20",
        "lost_messages=10",
        "poisoned=10",
        "deliveries_max=6",
        "lost_acks=30",
        "crashes=4",
        "pauses=2",
        "rebalance=1",
        "outage_at_ms=100",
        "outage_ms=200",
    ],
    guarantees: &[
        GuaranteeDecl::holds("no-double-order", EVERY_STORE, CLAIMED),
        GuaranteeDecl::holds("no-event-lost", EVERY_STORE, EVENT_BESIDE_CHANGE),
        GuaranteeDecl::breaks("no-event-lost", EVERY_STORE, NOTHING_BESIDE, WRITES_ALONE),
        GuaranteeDecl::holds("no-phantom", EVERY_STORE, SENT),
        GuaranteeDecl::holds("outbox-drained", EVERY_STORE, SENT),
        GuaranteeDecl::holds("every-event-acted-upon", EVERY_STORE, IN_LINE),
        GuaranteeDecl::breaks(
            "every-event-acted-upon",
            EVERY_STORE,
            "a dead letter is redriven after a later event of its order was handled",
            REDRIVEN_LATE,
        ),
        GuaranteeDecl::holds("order-kept-per-key", EVERY_STORE, IN_LINE),
        GuaranteeDecl::holds("no-double-effect", EVERY_STORE, CAUGHT),
    ],
    ..About::PLAIN
};

/// Places or changes one order.
pub async fn place(ctx: &mut ActorContext, event: &Message) -> Result<Outcome, Halt> {
    ctx.begin(Isolation::Standard).await?;
    if !ctx.claim_request().await? {
        // The key is known, so the customer gets the earlier result.
        ctx.commit().await?;
        return Ok(Outcome::Done);
    }
    if !ctx.write_order_with_outbox(event).await? {
        return Ok(Outcome::Refused(Reason::NotThere));
    }
    ctx.commit().await?;
    Ok(Outcome::Done)
}

/// Publishes pending outbox rows, as `outbox-polling` does.
async fn relay(ctx: &mut ActorContext) -> Result<(), Halt> {
    ctx.empty_outbox().await
}

/// Handles an event if it is new and has a higher version than all handled so far.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.begin(Isolation::Standard).await?;
    if ctx.remember(&delivery.message).await? && ctx.is_newest(&delivery.message).await? {
        ctx.ship(delivery).await?;
    }
    ctx.commit().await?;
    ctx.ack(delivery).await
}
