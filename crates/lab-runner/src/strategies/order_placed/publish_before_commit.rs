//! Publish before commit: a dual write that publishes inside the transaction.
//!
//! Idea: write the order, publish the event, and commit once the broker confirms.
//! Guarantee: every committed order has its event.
//! Limits: a published event cannot be rolled back. A crash before the commit leaves a phantom event, and so
//! does giving up after a lost confirmation. An order's events stay in order only if its row is locked before
//! the publish.

use model::journal::event::{Message, Outcome, Reason};

use super::{ACTED_UPON, About, EVERY_STORE, GuaranteeDecl, INBOX, POSTGRES, WRITES_ALONE};
use crate::context::{ActorContext, Halt, Isolation};
use crate::strategies::Relay;

/// There is no relay: the service is the only publisher.
pub const RELAY: Option<Relay> = None;

/// The process crashes between the publish and the commit.
const DIES_BEFORE_COMMIT: &[&str] = &["crash service-1/commit#1", "service-1/begin#1"];

/// The confirmation is lost and no attempts are left, so the service rolls the order back.
const GIVES_UP: &[&str] = &["retry.attempts_max=1", "lost-confirm service-1/publish#1"];

/// The confirmation is lost, so the service publishes again.
const NOT_CONFIRMED: &[&str] = &["keeps_inbox=0", "lost-confirm service-1/publish#1"];

/// Two services change the first order. The second to publish is the first to write the row.
const UNLOCKED: &[&str] = &[
    "services=2",
    "changes=2",
    "row_last=1",
    "service-1/begin#1",
    "service-1/publish#1",
    "service-1/order#1",
    "service-1/commit#1",
    "service-2/begin#1",
    "service-2/publish#1",
    "service-2/order#1",
    "service-2/commit#1",
    "service-2/begin#2",
    "service-2/look#1",
    "service-2/publish#2",
    "service-1/begin#2",
    "service-1/look#1",
    "service-1/publish#2",
    "service-1/change#1",
    "service-1/commit#2",
    "service-1/begin#3",
    "service-1/look#2",
    "service-1/publish#3",
    "service-1/change#2",
    "service-1/commit#3",
];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "publish-before-commit",
    title: "Publish before commit",
    idea: "Publish inside the transaction, and commit once the broker confirms.",
    costs: "The transaction stays open while the service waits for the broker.",
    fails: "A crash before the commit, or a lost confirmation, leaves an event for an order that does not \
            exist.",
    retries: true,
    by_key: true,
    trial: &[
        "services=2",
        "lost_acks=20",
        "lost_confirms=20",
        "orders=2",
        "changes=2",
        "crashes=8",
        "outage_ms=20",
    ],
    guarantees: &[
        GuaranteeDecl::breaks(
            "no-phantom",
            EVERY_STORE,
            "a crash between publish and commit",
            DIES_BEFORE_COMMIT,
        ),
        GuaranteeDecl::breaks(
            "no-phantom",
            EVERY_STORE,
            "the broker stores the event, its confirmation is lost, and the service gives up; no crash is \
             needed",
            GIVES_UP,
        ),
        GuaranteeDecl::holds(
            "no-event-lost",
            EVERY_STORE,
            "every writer publishes its changes; the broker retains what it accepted",
        ),
        GuaranteeDecl::breaks(
            "no-event-lost",
            EVERY_STORE,
            "one writer bypasses the strategy: it changes an order and publishes nothing",
            WRITES_ALONE,
        ),
        GuaranteeDecl::holds("outbox-drained", EVERY_STORE, "there is no outbox"),
        GuaranteeDecl::holds(
            "order-kept-per-key",
            EVERY_STORE,
            "the order's row is written, and so locked, before the publish",
        ),
        GuaranteeDecl::breaks(
            "order-kept-per-key",
            POSTGRES,
            "the row is written after the publish: no lock orders the two services' publishes",
            UNLOCKED,
        ),
        GuaranteeDecl::holds("no-double-effect", EVERY_STORE, INBOX),
        GuaranteeDecl::breaks(
            "no-double-effect",
            EVERY_STORE,
            "no inbox, and the broker's confirmation never reaches the service",
            NOT_CONFIRMED,
        ),
        GuaranteeDecl::holds("every-event-acted-upon", EVERY_STORE, ACTED_UPON),
    ],
    ..About::PLAIN
};

/// Places or changes one order.
pub async fn place(ctx: &mut ActorContext, event: &Message) -> Result<Outcome, Halt> {
    ctx.begin(Isolation::Standard).await?;
    let is_row_last = ctx.writes_row_last();
    let numbered = if is_row_last { ctx.number_order(event).await? } else { ctx.write_order(event).await? };
    let Some(event) = numbered else { return Ok(Outcome::Refused(Reason::NotThere)) };
    while !ctx.publish(&event).await? {
        if !ctx.retry().await? {
            ctx.rollback().await?;
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
    if is_row_last {
        ctx.write_order(&event).await?;
    }
    ctx.commit().await?;
    Ok(Outcome::Done)
}
