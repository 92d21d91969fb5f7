//! Unprotected: charge for every delivery.
//!
//! Idea: receive a payment, charge, and acknowledge.
//! Guarantee: no missing charge, because the broker redelivers unacknowledged messages.
//! Limits: a crash before the ack, a lost ack, a lost provider response or a handler that outlasts the ack
//! timeout causes a second charge.

use super::{
    ACKNOWLEDGED_FIRST, About, COMES_AGAIN, DIES_ACKNOWLEDGED, EVERY_STORE, GuaranteeCase, GuaranteeDecl,
    OUTLASTS_TIMEOUT, PAUSED, PAUSES_BEFORE_CHARGE, PROVIDER_CALL, SLOW_CALL, TROUBLE, TROUBLE_AT_PROVIDER,
};
use crate::context::{ActorContext, Delivery, Halt};

/// The consumer writes the charge and crashes before the ack.
const DIES_BEFORE_ACK: &[&str] = &["crash consumer-1/ack#1", "publisher/publish#1", "consumer-1/receive#1"];
/// The provider charges, and the consumer crashes before it gets the response.
const DIES_IN_THE_CALL: &[&str] =
    &["crash consumer-1/answer#1", "publisher/publish#1", "consumer-1/receive#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "none",
    title: "Unprotected",
    idea: "Charge for every delivery.",
    costs: "None.",
    fails: "Every redelivery is charged again.",
    ignores: &["kept_ms"],
    trial: TROUBLE,
    guarantees: &[
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a crash between the charge and the ack",
            DIES_BEFORE_ACK,
        ),
        GuaranteeDecl::breaks("no-double-charge", EVERY_STORE, PAUSED, PAUSES_BEFORE_CHARGE),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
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
            "a crash during the call: the provider has already charged",
            DIES_IN_THE_CALL,
        ),
        GuaranteeDecl::breaks("no-double-charge", EVERY_STORE, OUTLASTS_TIMEOUT, SLOW_CALL),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.charge(delivery).await?;
    ctx.ack(delivery).await
}
