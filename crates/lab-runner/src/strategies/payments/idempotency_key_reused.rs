//! Idempotency key per payment: all requests about a payment share one key.
//!
//! Idea: use the payment's ID as the key, because it is the same on every attempt.
//! Guarantee: no double charge.
//! Limits: a correction has the same key and a different body. The provider rejects it with 422, and the
//! difference is never charged. A key must identify one request, not a customer, an order or a payment.

use super::{
    About, EVERY_STORE, GuaranteeCase, GuaranteeDecl, PROVIDER_CALL, TROUBLE_AT_PROVIDER, senseless,
};
use crate::context::{ActorContext, Delivery, Halt};

const NOT_IN_LEDGER: &str =
    "a ledger row in the consumer's own database needs an inbox, not a key at a provider";

/// A correction raises the payment, using the first request's key.
const RAISED_UNDER_THE_SAME_KEY: &[&str] =
    &["corrections=100", "publisher/publish#1", "consumer-1/receive#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "idempotency-key-reused",
    title: "Idempotency key per payment",
    idea: "Use the payment's ID as the key, including for its correction.",
    costs: "The provider stores keys and responses.",
    fails: "A different request with the same key is rejected and never charged.",
    mistake: true,
    guarantees: &[
        senseless("no-double-charge", NOT_IN_LEDGER),
        senseless("no-missing-charge", NOT_IN_LEDGER),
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
            "the provider retains the key for as long as duplicates arrive",
        ),
        GuaranteeDecl::breaks(
            "no-missing-charge",
            EVERY_STORE,
            "a payment is raised: the same key with a different body is rejected",
            RAISED_UNDER_THE_SAME_KEY,
        ),
    ],
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    let is_taken = ctx.call_provider(delivery, Some(&delivery.message.key)).await?;
    if !is_taken {
        // A retry would not help: the provider rejects this request with this key every time.
        ctx.note(format!("{} is given up: the provider refused it", delivery.message.id)).await?;
    }
    ctx.ack(delivery).await
}
