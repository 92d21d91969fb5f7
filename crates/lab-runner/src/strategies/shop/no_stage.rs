//! No protection: the simplest code for each stage.
//!
//! Idea: handle the request, commit, publish, and handle every delivered event.
//! Guarantee: no phantom events.
//! Limits: a customer's retry creates a second order. A crash after the commit loses the event. Two consumers
//! on one queue reorder events. A redelivered event is shipped again.

use model::journal::event::{Message, Outcome, Reason};

use super::{ANSWER_LOST, About, DELIVERED_TWICE, DIES_BEFORE_ACK, EVERY_STORE, GuaranteeDecl, TROUBLE};
use crate::context::{ActorContext, Delivery, Halt, Isolation};
use crate::strategies::Relay;

/// There is no relay.
pub const RELAY: Option<Relay> = None;

/// The order commits, but the event and the response are never sent, so the customer orders again.
const DIES_BEFORE_PUBLISH: &[&str] = &["lost-answer customer-1/request#1", "crash service-1/publish#1"];

/// Each consumer holds one event of the order, and the second consumer is faster.
const OVERTAKEN: &[&str] = &[
    "changes=1",
    "consumers=2",
    "customer-1/request#1",
    "service-1/accept#1",
    "service-1/begin#1",
    "service-1/order#1",
    "service-1/commit#1",
    "service-1/publish#1",
    "service-1/respond#1",
    "customer-1/answer#1",
    "customer-1/request#2",
    "service-1/accept#2",
    "service-1/begin#2",
    "service-1/change#1",
    "service-1/commit#2",
    "service-1/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-2/ship#1",
    "consumer-1/ship#1",
];

/// The network delays the order's first event but not the second.
const HELD_BACK: &[&str] = &["changes=1", "late-message order-1/event#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "no-stage",
    title: "No protection",
    idea: "Handle each request, commit, publish, and handle every delivered event.",
    costs: "None, until a fault occurs.",
    fails: "At every stage: requests, events and deliveries can be duplicated or lost.",
    retries: true,
    trial: TROUBLE,
    guarantees: &[
        GuaranteeDecl::breaks(
            "no-event-lost",
            EVERY_STORE,
            "a service crashes between its commit and its publish",
            DIES_BEFORE_PUBLISH,
        ),
        GuaranteeDecl::breaks("no-double-order", EVERY_STORE, "a response is lost", ANSWER_LOST),
        GuaranteeDecl::holds("no-phantom", EVERY_STORE, "the event is published only after the commit"),
        GuaranteeDecl::holds("outbox-drained", EVERY_STORE, "there is no outbox"),
        GuaranteeDecl::holds(
            "every-event-acted-upon",
            EVERY_STORE,
            "no version check; unreadable events go to the dead-letter queue",
        ),
        GuaranteeDecl::breaks("order-kept-per-key", EVERY_STORE, "two consumers share one queue", OVERTAKEN),
        GuaranteeDecl::breaks(
            "order-kept-per-key",
            EVERY_STORE,
            "the network delays one event but not the next",
            HELD_BACK,
        ),
        GuaranteeDecl::breaks(
            "no-double-effect",
            EVERY_STORE,
            "the network delivers an event twice",
            DELIVERED_TWICE,
        ),
        GuaranteeDecl::breaks(
            "no-double-effect",
            EVERY_STORE,
            "a consumer crashes before its ack",
            DIES_BEFORE_ACK,
        ),
    ],
    ..About::PLAIN
};

/// Places or changes one order.
pub async fn place(ctx: &mut ActorContext, event: &Message) -> Result<Outcome, Halt> {
    ctx.begin(Isolation::Standard).await?;
    let Some(event) = ctx.write_order(event).await? else {
        return Ok(Outcome::Refused(Reason::NotThere));
    };
    ctx.commit().await?;
    while !ctx.publish(&event).await? {
        if !ctx.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
    Ok(Outcome::Done)
}

/// Handles every delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.ship(delivery).await?;
    ctx.ack(delivery).await
}
