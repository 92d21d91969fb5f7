//! Store the ID, then charge: two separate statements.
//!
//! Idea: insert the message ID first, and charge only if the insert added a row.
//! Guarantee: no double charge, however often a message is delivered.
//! Limits: after a crash between the two statements, the ID is stored without a charge. The redelivery is
//! then skipped as a duplicate.

use super::{About, EVERY_STORE, GuaranteeCase, GuaranteeDecl, PROVIDER_CALL, TROUBLE, TROUBLE_AT_PROVIDER};
use crate::context::{ActorContext, Delivery, Halt};

/// The consumer stores the ID and crashes before the charge.
const DIES_BEFORE_CHARGE: &[&str] =
    &["crash consumer-1/charge#1", "publisher/publish#1", "consumer-1/receive#1"];
/// The consumer stores the ID and crashes before the call.
const DIES_BEFORE_CALL: &[&str] = &["crash consumer-1/call#1", "publisher/publish#1", "consumer-1/receive#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "dedup-then-effect",
    title: "Store ID, then charge",
    idea: "Store the message ID in its own statement, then charge only if the ID was new.",
    costs: "One row per payment, retained while duplicates can arrive.",
    fails: "After a crash between the two writes, the ID is stored but the payment is never charged.",
    mistake: true,
    trial: TROUBLE,
    guarantees: &[
        GuaranteeDecl::holds(
            "no-double-charge",
            EVERY_STORE,
            "stored IDs are retained for as long as duplicates arrive",
        ),
        GuaranteeDecl::breaks(
            "no-missing-charge",
            EVERY_STORE,
            "a crash between storing the ID and charging",
            DIES_BEFORE_CHARGE,
        ),
    ],
    ..About::PLAIN
};

/// The guarantees when a charge is a call to the provider.
pub const AT_PROVIDER: GuaranteeCase = GuaranteeCase {
    settings: PROVIDER_CALL,
    trial: TROUBLE_AT_PROVIDER,
    guarantees: &[
        GuaranteeDecl::holds(
            "no-double-charge",
            EVERY_STORE,
            "stored IDs are retained for as long as duplicates arrive",
        ),
        GuaranteeDecl::breaks(
            "no-missing-charge",
            EVERY_STORE,
            "a crash between storing the ID and calling the provider",
            DIES_BEFORE_CALL,
        ),
    ],
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.prune().await?;
    if ctx.remember(&delivery.message).await? {
        ctx.charge(delivery).await?;
    }
    ctx.ack(delivery).await
}
