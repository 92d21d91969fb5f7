//! Version check from the message: charge only if the row has the preceding version.
//!
//! Idea: each message carries a version, and one statement applies it only on top of its predecessor. A
//! duplicate finds the same or a later version and writes nothing. An early message is not acknowledged, so
//! it is redelivered.
//! Guarantee: each payment is charged once and in order, despite duplicates and reordering. Only the row's
//! version is stored.
//! Limits: a consumer that ignores versions charges again. A consumer that acknowledges first and crashes
//! loses the charge. The row must be in the consumer's own database.

use super::{
    ACKNOWLEDGED_FIRST, About, COMES_AGAIN, DIES_ACKNOWLEDGED, EVERY_STORE, GuaranteeCase, GuaranteeDecl,
    PROVIDER_CALL, TROUBLE, senseless,
};
use crate::context::{ActorContext, Delivery, Halt};

const NOT_AT_PROVIDER: &str =
    "a payment's version is stored in the consumer's database; the provider's charges have no version";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "version-gate",
    title: "Version check from the message",
    idea: "Each message has a version and is applied only directly after its predecessor. An early message \
           is redelivered later.",
    costs: "Early messages wait for their next delivery.",
    fails: "When a consumer ignores versions, or acknowledges first and crashes before the charge. A \
            message whose predecessor never arrives is redelivered forever.",
    ignores: &["kept_ms", "lost_answers", "late_answers"],
    trial: TROUBLE,
    guarantees: &[
        GuaranteeDecl::holds(
            "no-double-charge",
            EVERY_STORE,
            "the message carries the expected version, and every consumer checks it",
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
        GuaranteeDecl::breaks("no-missing-charge", EVERY_STORE, ACKNOWLEDGED_FIRST, DIES_ACKNOWLEDGED),
    ],
    ..About::PLAIN
};

/// The guarantees when a charge is a call to the provider.
pub const AT_PROVIDER: GuaranteeCase = GuaranteeCase {
    settings: PROVIDER_CALL,
    trial: &[],
    guarantees: &[
        senseless("no-double-charge", NOT_AT_PROVIDER),
        senseless("no-missing-charge", NOT_AT_PROVIDER),
    ],
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    let payment = &delivery.message;
    if !ctx.charge_if_version(payment, payment.number("amount"), payment.version - 1).await? {
        let (_, version) = ctx.charged_so_far(payment).await?;
        if version < payment.version {
            // The predecessor has not arrived. Without an ack, the broker redelivers this message.
            return Ok(());
        }
    }
    ctx.ack(delivery).await
}
