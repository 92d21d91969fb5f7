//! Inbox: store the message ID and charge in one transaction.
//!
//! Idea: insert the ID, and charge only if the insert added a row. Commit, then acknowledge.
//! Guarantee: each payment is charged once, despite crashes, lost acks and concurrent consumers. A second
//! insert of the same ID waits for the first transaction to end.
//! Limits: the charge must be in the same database, because a rollback cannot undo a call to a provider. A
//! message whose ID has been deleted looks new again.

use super::{
    ACKNOWLEDGED_FIRST, About, COMES_AGAIN, DIES_ACKNOWLEDGED, EVERY_STORE, GuaranteeCase, GuaranteeDecl,
    PROVIDER_CALL, TROUBLE_AND_PAUSES, TROUBLE_AT_PROVIDER,
};
use crate::context::{ActorContext, Delivery, Halt};

const PREMISES: &str = "the ledger and the inbox are in one database; IDs are retained for as long as \
    duplicates arrive";
/// The consumer crashes before the ack, and the redelivery arrives after the ID is deleted.
const COMES_AFTER_ITS_ID: &[&str] =
    &["kept_ms=100", "crash consumer-1/ack#1", "publisher/publish#1", "consumer-1/receive#1"];
/// The provider charges, and the consumer crashes before the commit.
const DIES_BEFORE_COMMIT: &[&str] =
    &["crash consumer-1/commit#1", "publisher/publish#1", "consumer-1/receive#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "inbox",
    title: "Inbox",
    idea: "In one transaction, insert the message ID and charge only if it was new. Acknowledge after the \
           commit.",
    costs: "One transaction and one row per payment.",
    fails: "When the effect is in another system, or when IDs are deleted too early.",
    has_inbox: true,
    trial: TROUBLE_AND_PAUSES,
    guarantees: &[
        GuaranteeDecl::holds("no-double-charge", EVERY_STORE, PREMISES),
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "IDs are deleted too early",
            COMES_AFTER_ITS_ID,
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, PREMISES),
        GuaranteeDecl::breaks("no-missing-charge", EVERY_STORE, ACKNOWLEDGED_FIRST, DIES_ACKNOWLEDGED),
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
    if ctx.remember(&delivery.message).await? {
        ctx.charge(delivery).await?;
    }
    ctx.commit().await?;
    ctx.ack(delivery).await
}
