//! Inbox, check then insert: select the ID, charge, and insert it without checking the row count.
//!
//! Idea: one transaction, as with the inbox, but a select decides whether the message is new. The insert does
//! nothing on a conflict.
//! Guarantee: no missing charge. A single consumer also never charges twice.
//! Limits: two consumers with copies of one message can both select before either commits, and both charge.
//! The second insert adds no row, but its row count is ignored. SQLite aborts the second transaction instead,
//! because its snapshot is stale.

use super::{
    About, COMES_AGAIN, EVERY_STORE, GuaranteeCase, GuaranteeDecl, POSTGRES, PROVIDER_CALL, SQLITE, TROUBLE,
    TROUBLE_AT_PROVIDER,
};
use crate::context::{ActorContext, Delivery, Halt};

/// Two consumers each have a copy, and both select before either commits.
const BOTH_LOOK_FIRST: &[&str] = &[
    "consumers=2",
    "lost-confirm publisher/publish#1",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-1/begin#1",
    "consumer-1/look#1",
    "consumer-2/receive#1",
    "consumer-2/begin#1",
    "consumer-2/look#1",
];
/// The provider charges, and the consumer crashes before the commit.
const DIES_BEFORE_COMMIT: &[&str] =
    &["crash consumer-1/commit#1", "publisher/publish#1", "consumer-1/receive#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "inbox-select-first",
    title: "Inbox, check then insert",
    idea: "In one transaction, select the ID, charge if it is missing, and insert it without checking the \
           row count.",
    costs: "One transaction, one row and one read per payment.",
    fails: "On PostgreSQL, two concurrent consumers can both miss the ID and both charge.",
    mistake: true,
    has_inbox: true,
    trial: TROUBLE,
    guarantees: &[
        GuaranteeDecl::breaks(
            "no-double-charge",
            POSTGRES,
            "two consumers each have a copy of the message, at READ COMMITTED",
            BOTH_LOOK_FIRST,
        ),
        GuaranteeDecl::refused(
            "no-double-charge",
            SQLITE,
            "the later writer is aborted because its snapshot is stale, and the message is redelivered",
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
    ..About::PLAIN
};

/// The guarantees when a charge is a call to the provider.
pub const AT_PROVIDER: GuaranteeCase = GuaranteeCase {
    settings: PROVIDER_CALL,
    trial: TROUBLE_AT_PROVIDER,
    guarantees: &[
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a crash between the call and the commit: the call is outside the transaction",
            DIES_BEFORE_COMMIT,
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.prune().await?;
    ctx.begin_with_inbox().await?;
    if !ctx.was_handled(&delivery.message).await? {
        ctx.charge(delivery).await?;
        ctx.remember(&delivery.message).await?;
    }
    ctx.commit().await?;
    ctx.ack(delivery).await
}
