//! Custom, stage by stage: the settings choose each stage's protection.
//!
//! Idea: there is one choice for each of the five stages that an order passes through.
//! Guarantee: at each stage, that of the chosen protection.
//! Limits: those of the weakest stage, which the violated invariant identifies. A version check skips
//! duplicates as an inbox does, but it also skips late events, which are then never handled.

use model::journal::event::{Message, Outcome, Reason};

use super::{
    About, EVENT_BESIDE_CHANGE, EVERY_STORE, GuaranteeCase, GuaranteeDecl, NOTHING_BESIDE, POSTGRES, SQLITE,
    TROUBLE,
};
use crate::context::{ActorContext, Delivery, Halt, HandsOn, Isolation, Recognises};
use crate::strategies::Relay;

/// The polling relay, used when stage 2 has an outbox.
pub const RELAY: Option<Relay> = Some(|ctx| Box::pin(relay(ctx)));

/// The response is lost, and the service ignores keys or the customer makes a new key for each attempt.
const ANSWER_LOST: &[&str] =
    &["handed_on=2", "queue=1", "receipt=1", "sequence=1", "lost-answer customer-1/request#1"];

/// A service pauses after it checks the key. The customer retries at the other service, whose check also
/// passes. SQLite would reject the first service's write, because its snapshot is stale.
const LOOKED_UP: &[&str] =
    &["services=2", "handed_on=2", "queue=1", "receipt=1", "sequence=1", "pause service-1/order#1"];

/// The order commits, and the service crashes before it publishes.
const DIES_AFTER_COMMIT: &[&str] =
    &["request=3", "queue=1", "receipt=1", "sequence=1", "crash service-1/publish#1"];

/// The event is published, and its order never commits.
const DIES_BEFORE_COMMIT: &[&str] = &["queue=1", "receipt=1", "sequence=1", "crash service-1/commit#1"];

/// Each consumer holds one event of the order, and the second consumer is faster.
const OVERTAKEN: &[&str] = &[
    "changes=1",
    "consumers=2",
    "request=3",
    "handed_on=2",
    "receipt=1",
    "relay/claim#1",
    "customer-1/request#1",
    "service-1/accept#1",
    "service-1/begin#1",
    "service-1/key#1",
    "service-1/order#1",
    "service-1/outbox#1",
    "service-1/commit#1",
    "service-1/respond#1",
    "customer-1/answer#1",
    "customer-1/request#2",
    "service-1/accept#2",
    "service-1/begin#2",
    "service-1/key#2",
    "service-1/change#1",
    "service-1/outbox#2",
    "service-1/commit#2",
    "relay/claim#2",
    "relay/publish#1",
    "relay/mark#1",
    "relay/publish#2",
    "consumer-1/receive#1",
    "consumer-2/receive#1",
    "consumer-2/begin#1",
    "consumer-2/remember#1",
    "consumer-2/version#1",
    "consumer-2/ship#1",
    "consumer-2/commit#1",
];

/// The second service commits the order and pauses. The first service changes the order and publishes first.
const PUBLISHED_LATE: &[&str] = &[
    "services=2",
    "changes=1",
    "request=3",
    "receipt=1",
    "crash service-1/begin#1",
    "pause service-2/publish#1",
];

/// A change is published but never committed. The retry gets the same version.
const VERSION_TAKEN: &[&str] = &["changes=1", "request=3", "receipt=1", "crash service-1/commit#2"];

/// The relay publishes again, and the consumer does not deduplicate.
const SENT_TWICE: &[&str] = &["request=3", "handed_on=2", "queue=1", "crash relay/mark#1"];

/// The faults to test with when stage 2 has an outbox.
const THROUGH_AN_OUTBOX: &[&str] = &[
    "handed_on=2",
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
];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "stage-by-stage",
    title: "Custom, stage by stage",
    idea: "Choose a protection for each of the five stages.",
    costs: "Depends on your choices.",
    fails: "At the weakest stage.",
    retries: true,
    by_key: true,
    guarantees: &[],
    ..About::PLAIN
};

/// The guarantees for each choice.
pub const CASES: &[GuaranteeCase] = &[
    about(&["request=0"], &[breaks("no-double-order", "a response is lost", ANSWER_LOST)]),
    about(
        &["request=1"],
        &[
            GuaranteeDecl::breaks(
                "no-double-order",
                POSTGRES,
                "two services handle the same request, and ignore a conflict when they insert its key",
                LOOKED_UP,
            ),
            GuaranteeDecl::holds(
                "no-double-order",
                SQLITE,
                "SQLite rejects an order that is based on a stale read of the keys",
            ),
        ],
    ),
    about(&["request=2"], &[breaks("no-double-order", "a response is lost", ANSWER_LOST)]),
    about(
        &["request=3"],
        &[holds("no-double-order", "the keys are stored forever in the same database as the orders")],
    ),
    about(
        &["handed_on=0"],
        &[
            breaks("no-event-lost", "a service crashes between commit and publish", DIES_AFTER_COMMIT),
            holds("no-phantom", "the event is published only after the commit"),
        ],
    ),
    about(
        &["handed_on=1"],
        &[
            holds("no-event-lost", "the event is published before the commit"),
            breaks("no-phantom", "a service crashes between publish and commit", DIES_BEFORE_COMMIT),
        ],
    ),
    about(
        &["handed_on=2"],
        &[
            holds("no-event-lost", EVENT_BESIDE_CHANGE),
            breaks("no-event-lost", NOTHING_BESIDE, &["handed_on=2", "outsider=1"]),
            holds("no-phantom", "the orders and the outbox are in one database"),
        ],
    ),
    about(&[], &[holds("outbox-drained", "if there is an outbox, its relay restarts after a crash")]),
    about(
        &["queue=0", "sequence=0"],
        &[
            breaks("order-kept-per-key", "two consumers", OVERTAKEN),
            holds(
                "every-event-acted-upon",
                "no version check; unreadable events go to the dead-letter queue",
            ),
        ],
    ),
    about(
        &["queue=0", "sequence=1"],
        &[
            holds("order-kept-per-key", "late events are skipped"),
            breaks("every-event-acted-upon", "two consumers: the late event is skipped", OVERTAKEN),
        ],
    ),
    about(
        &["queue=1", "handed_on=0", "sequence=0"],
        &[
            breaks("order-kept-per-key", "two services each publish after their own commit", PUBLISHED_LATE),
            holds(
                "every-event-acted-upon",
                "no version check; unreadable events go to the dead-letter queue",
            ),
        ],
    ),
    about(
        &["queue=1", "handed_on=0", "sequence=1"],
        &[
            holds("order-kept-per-key", "late events are skipped"),
            breaks(
                "every-event-acted-upon",
                "two services: the event that is published late is skipped",
                PUBLISHED_LATE,
            ),
        ],
    ),
    about(
        &["queue=1", "handed_on=1", "sequence=0"],
        &[
            holds(
                "order-kept-per-key",
                "the order's row is locked while its event is published; one consumer per partition at a \
                 time; every event is readable, and none is redriven",
            ),
            holds(
                "every-event-acted-upon",
                "no version check; unreadable events go to the dead-letter queue",
            ),
        ],
    ),
    about(
        &["queue=1", "handed_on=1", "sequence=1"],
        &[
            holds("order-kept-per-key", "late events are skipped"),
            breaks(
                "every-event-acted-upon",
                "a phantom event has used the real event's version",
                VERSION_TAKEN,
            ),
        ],
    ),
    in_line(&["queue=1", "handed_on=2", "sequence=0"]),
    in_line(&["queue=1", "handed_on=2", "sequence=1"]),
    about(
        &["receipt=0", "sequence=0"],
        &[breaks("no-double-effect", "a relay crashes before it marks the row", SENT_TWICE)],
    ),
    about(
        &["receipt=0", "sequence=1"],
        &[holds("no-double-effect", "a duplicate event has no newer version")],
    ),
    about(&["receipt=1", "sequence=0"], &[holds("no-double-effect", CAUGHT)]),
    about(&["receipt=1", "sequence=1"], &[holds("no-double-effect", CAUGHT)]),
];

const CAUGHT: &str = "the inbox is in the shipments' database, and its IDs are never deleted";
const IN_LINE: &str = "an outbox with one relay, which publishes in outbox order; one consumer per \
    partition at a time; every event is readable, and none is redriven";

const fn about(settings: &'static [&'static str], guarantees: &'static [GuaranteeDecl]) -> GuaranteeCase {
    GuaranteeCase { settings, trial: TROUBLE, guarantees }
}

/// The guarantees of an outbox followed by partitions keyed by order.
const KEPT_IN_LINE: &[GuaranteeDecl] =
    &[holds("order-kept-per-key", IN_LINE), holds("every-event-acted-upon", IN_LINE)];

const fn in_line(settings: &'static [&'static str]) -> GuaranteeCase {
    GuaranteeCase { settings, trial: THROUGH_AN_OUTBOX, guarantees: KEPT_IN_LINE }
}

const fn holds(invariant: &'static str, premises: &'static str) -> GuaranteeDecl {
    GuaranteeDecl::holds(invariant, EVERY_STORE, premises)
}

const fn breaks(
    invariant: &'static str,
    premises: &'static str,
    witness: &'static [&'static str],
) -> GuaranteeDecl {
    GuaranteeDecl::breaks(invariant, EVERY_STORE, premises, witness)
}

/// Places or changes one order.
pub async fn place(ctx: &mut ActorContext, event: &Message) -> Result<Outcome, Halt> {
    ctx.begin(Isolation::Standard).await?;
    if is_known(ctx).await? {
        ctx.commit().await?;
        return Ok(Outcome::Done);
    }
    let Some(event) = ctx.write_order(event).await? else {
        return Ok(Outcome::Refused(Reason::NotThere));
    };
    if matches!(ctx.recognises(), Recognises::LookedUp | Recognises::NewKeys) {
        ctx.keep_request().await?;
    }
    match ctx.hands_on() {
        HandsOn::Outbox => {
            ctx.put_into_outbox(&event).await?;
            ctx.commit().await?;
        }
        HandsOn::BeforeCommit => {
            if !publish(ctx, &event).await? {
                return Ok(Outcome::Refused(Reason::GaveUp));
            }
            ctx.commit().await?;
        }
        HandsOn::AfterCommit => {
            ctx.commit().await?;
            if !publish(ctx, &event).await? {
                return Ok(Outcome::Refused(Reason::GaveUp));
            }
        }
    }
    Ok(Outcome::Done)
}

/// Whether this stage recognises the request as a retry.
async fn is_known(ctx: &mut ActorContext) -> Result<bool, Halt> {
    match ctx.recognises() {
        Recognises::Nothing => Ok(false),
        Recognises::LookedUp | Recognises::NewKeys => ctx.knows_request().await,
        Recognises::Claimed => Ok(!ctx.claim_request().await?),
    }
}

/// Publishes with retries. Returns false if it gives up.
async fn publish(ctx: &mut ActorContext, event: &Message) -> Result<bool, Halt> {
    while !ctx.publish(event).await? {
        if !ctx.retry().await? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Publishes pending outbox rows, as `outbox-polling` does.
async fn relay(ctx: &mut ActorContext) -> Result<(), Halt> {
    ctx.empty_outbox().await
}

/// Handles an event, unless the protections of stages 4 and 5 skip it.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.begin(Isolation::Standard).await?;
    let is_new = !ctx.has_inbox() || ctx.remember(&delivery.message).await?;
    if is_new && (!ctx.minds_versions() || ctx.is_newest(&delivery.message).await?) {
        ctx.ship(delivery).await?;
    }
    ctx.commit().await?;
    ctx.ack(delivery).await
}
