//! Publish after commit: a dual write that saves the order first.
//!
//! Idea: commit the order, then publish the event. If the broker does not confirm, follow the retry policy.
//! Guarantee: no phantom events.
//! Limits: a crash after the commit loses the event, and so does giving up in a broker outage. The order is
//! unlocked between the two writes, so another service can change it and publish first.

use model::journal::event::{Message, Outcome, Reason};

use super::{ACTED_UPON, About, EVERY_STORE, GuaranteeDecl, INBOX, LEFT_ASIDE, MINDS_VERSIONS, WRITES_ALONE};
use crate::context::{ActorContext, Halt, Isolation};
use crate::strategies::Relay;

/// There is no relay: the service is the only publisher.
pub const RELAY: Option<Relay> = None;

/// The process crashes between the commit and the publish.
const DIES_BEFORE_PUBLISH: &[&str] = &["crash service-1/publish#1", "service-1/begin#1"];

/// The order commits, and the broker is down for every publish attempt.
const OUTLASTED: &[&str] = &["outage_ms=2000", "service-1/begin#1"];

/// The first service has committed but not published. The second changes the order and publishes.
const IS_OVERTAKEN: &[&str] = &[
    "services=2",
    "changes=1",
    "service-1/begin#1",
    "service-1/order#1",
    "service-1/commit#1",
    "service-2/begin#1",
    "service-2/order#1",
    "service-2/commit#1",
    "service-2/publish#1",
    "service-2/begin#2",
    "service-2/change#1",
    "service-2/commit#2",
    "service-2/publish#2",
];

/// The confirmation is lost, so the service publishes again.
const NOT_CONFIRMED: &[&str] = &["keeps_inbox=0", "lost-confirm service-1/publish#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "publish-after-commit",
    title: "Publish after commit",
    idea: "Commit the order, then publish the event.",
    costs: "None.",
    fails: "A crash or a broker outage after the commit loses the event.",
    ignores: &["row_last"],
    retries: true,
    by_key: true,
    trial: &["services=2", "lost_acks=20", "lost_confirms=20", "orders=2", "changes=2", "crashes=8"],
    guarantees: &[
        GuaranteeDecl::breaks(
            "no-event-lost",
            EVERY_STORE,
            "a crash between commit and publish",
            DIES_BEFORE_PUBLISH,
        ),
        GuaranteeDecl::breaks(
            "no-event-lost",
            EVERY_STORE,
            "a broker outage outlasts the service's retries",
            OUTLASTED,
        ),
        GuaranteeDecl::breaks(
            "no-event-lost",
            EVERY_STORE,
            "one writer bypasses the strategy: it changes an order and publishes nothing",
            WRITES_ALONE,
        ),
        GuaranteeDecl::holds("no-phantom", EVERY_STORE, "the event is published only after the commit"),
        GuaranteeDecl::holds("outbox-drained", EVERY_STORE, "there is no outbox"),
        GuaranteeDecl::breaks(
            "order-kept-per-key",
            EVERY_STORE,
            "two services write the same order, and the first is slow to publish",
            IS_OVERTAKEN,
        ),
        GuaranteeDecl::holds("no-double-effect", EVERY_STORE, INBOX),
        GuaranteeDecl::breaks(
            "no-double-effect",
            EVERY_STORE,
            "no inbox, and the broker's confirmation never reaches the service",
            NOT_CONFIRMED,
        ),
        GuaranteeDecl::holds("every-event-acted-upon", EVERY_STORE, ACTED_UPON),
        GuaranteeDecl::breaks("every-event-acted-upon", EVERY_STORE, LEFT_ASIDE, IS_OVERTAKEN)
            .besides(MINDS_VERSIONS),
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
    // The order is now committed and unlocked, but its event is not published yet.
    while !ctx.publish(&event).await? {
        if !ctx.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
    Ok(Outcome::Done)
}
