//! Charge, then store the ID: two separate statements.
//!
//! Idea: check whether the message ID is stored. If not, charge and then store it, so that every stored ID
//! has been charged.
//! Guarantee: no missing charge, because a message without a stored ID is charged on redelivery.
//! Limits: a crash or a lost response before the ID is stored causes a second charge. Two consumers with
//! copies of one message can also both pass the check.

use super::{
    About, COMES_AGAIN, EVERY_STORE, GuaranteeCase, GuaranteeDecl, PROVIDER_CALL, TROUBLE,
    TROUBLE_AT_PROVIDER,
};
use crate::context::{ActorContext, Delivery, Halt};

/// The consumer charges and crashes before it stores the ID.
const DIES_BEFORE_REMEMBER: &[&str] =
    &["crash consumer-1/remember#1", "publisher/publish#1", "consumer-1/receive#1"];
/// Two consumers each have a copy, and both check before either stores the ID.
const BOTH_LOOK: &[&str] = &[
    "consumers=2",
    "lost-confirm publisher/publish#1",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-1/look#1",
    "consumer-2/receive#1",
    "consumer-2/look#1",
];
/// The provider charges, and its response is lost.
const HEARS_NO_ANSWER: &[&str] =
    &["lost-answer consumer-1/call#1", "publisher/publish#1", "consumer-1/receive#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "effect-then-dedup",
    title: "Charge, then store ID",
    idea: "Check whether the message ID is stored. If not, charge and then store it.",
    costs: "One row per payment, retained while duplicates can arrive.",
    fails: "A crash or a lost response before the ID is stored causes a second charge. Two concurrent \
            consumers can also both pass the check.",
    mistake: true,
    trial: TROUBLE,
    guarantees: &[
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a crash between charging and storing the ID",
            DIES_BEFORE_REMEMBER,
        ),
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "two consumers each have a copy of the message: both check the ID before either stores it",
            BOTH_LOOK,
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
            "a lost response: the payment is charged, but its ID is not stored",
            HEARS_NO_ANSWER,
        ),
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "two consumers each have a copy of the message: both check the ID before either stores it",
            BOTH_LOOK,
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.prune().await?;
    if !ctx.was_handled(&delivery.message).await? {
        ctx.charge(delivery).await?;
        ctx.remember(&delivery.message).await?;
    }
    ctx.ack(delivery).await
}
