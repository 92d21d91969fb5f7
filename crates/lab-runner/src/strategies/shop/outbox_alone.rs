//! Outbox only: publishing is protected, and no other stage is.
//!
//! Idea: write the order and its event in one transaction, and let a relay publish the event.
//! Guarantee: no lost or phantom events.
//! Limits: an outbox does not deduplicate requests. It also delivers at least once: a relay that crashes
//! before marking a row publishes it again, and the consumer ships again.

use model::journal::event::{Message, Outcome, Reason};

use super::{
    ANSWER_LOST, About, DELIVERED_TWICE, EVENT_BESIDE_CHANGE, EVERY_STORE, GuaranteeDecl, NOTHING_BESIDE,
    TROUBLE, WRITES_ALONE,
};
use crate::context::{ActorContext, Delivery, Halt, Isolation};
use crate::strategies::Relay;

/// The polling relay.
pub const RELAY: Option<Relay> = Some(|ctx| Box::pin(relay(ctx)));

const PREMISES: &str = "the orders and the outbox are in one database; the relay restarts after a crash; \
    the broker retains what it accepted";

/// The order commits, but the customer gets no response.
const DIES_BEFORE_ANSWER: &[&str] = &["crash service-1/respond#1"];

/// The broker has the event, but the row is not marked yet.
const SENT_TWICE: &[&str] = &["crash relay/mark#1"];

/// Each consumer holds one event of the order, and the second consumer is faster.
const OVERTAKEN: &[&str] = &[
    "changes=1",
    "consumers=2",
    "customer-1/request#1",
    "service-1/accept#1",
    "service-1/begin#1",
    "service-1/order#1",
    "service-1/outbox#1",
    "service-1/commit#1",
    "service-1/respond#1",
    "customer-1/answer#1",
    "customer-1/request#2",
    "service-1/accept#2",
    "service-1/begin#2",
    "service-1/change#1",
    "service-1/outbox#2",
    "service-1/commit#2",
    "relay/claim#1",
    "relay/publish#1",
    "relay/mark#1",
    "relay/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-2/ship#1",
    "consumer-1/ship#1",
];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "outbox-alone",
    title: "Outbox only",
    idea: "Write the order and its event in one transaction, and publish through a relay. No other stage is \
           protected.",
    costs: "A table, a relay and its polling delay.",
    fails: "When a request is retried, an event is redelivered, or a writer bypasses the outbox.",
    trial: TROUBLE,
    guarantees: &[
        GuaranteeDecl::breaks("no-double-order", EVERY_STORE, "a response is lost", ANSWER_LOST),
        GuaranteeDecl::breaks(
            "no-double-order",
            EVERY_STORE,
            "a service crashes between its commit and its response",
            DIES_BEFORE_ANSWER,
        ),
        GuaranteeDecl::holds("no-event-lost", EVERY_STORE, EVENT_BESIDE_CHANGE),
        GuaranteeDecl::breaks("no-event-lost", EVERY_STORE, NOTHING_BESIDE, WRITES_ALONE),
        GuaranteeDecl::holds("no-phantom", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("outbox-drained", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds(
            "every-event-acted-upon",
            EVERY_STORE,
            "no version check; unreadable events go to the dead-letter queue",
        ),
        GuaranteeDecl::breaks("order-kept-per-key", EVERY_STORE, "two consumers share one queue", OVERTAKEN),
        GuaranteeDecl::breaks(
            "no-double-effect",
            EVERY_STORE,
            "the network delivers an event twice",
            DELIVERED_TWICE,
        ),
        GuaranteeDecl::breaks(
            "no-double-effect",
            EVERY_STORE,
            "a relay crashes after the broker confirms and before it marks the row",
            SENT_TWICE,
        ),
    ],
    ..About::PLAIN
};

/// Places or changes one order.
pub async fn place(ctx: &mut ActorContext, event: &Message) -> Result<Outcome, Halt> {
    ctx.begin(Isolation::Standard).await?;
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

/// Handles every delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.ship(delivery).await?;
    ctx.ack(delivery).await
}
