//! Idempotency key: the provider deduplicates the calls.
//!
//! Idea: each call carries the request's ID as its key, which is the same on every delivery. The provider
//! charges once per key, stores the response, and returns it to retries. While the first request is still
//! executing, it answers 409.
//! Guarantee: each payment is charged once, despite crashes during the call, lost responses and concurrent
//! consumers. The consumer stores nothing.
//! Limits: a retry that arrives after the key has expired is charged again.

use model::journal::event::{TRY_LATER, is_retryable};

use super::{About, EVERY_STORE, GuaranteeCase, GuaranteeDecl, PROVIDER_CALL, TROUBLE_AND_ERRORS, senseless};
use crate::context::{ActorContext, Delivery, Halt};

const NOT_IN_LEDGER: &str =
    "a ledger row in the consumer's own database needs an inbox, not a key at a provider";

const PREMISES: &str =
    "the key identifies the request, and the provider retains it for as long as duplicates arrive";
/// The response is lost, and the retry arrives after the key has expired.
const COMES_AFTER_ITS_KEY: &[&str] =
    &["kept_ms=100", "lost-answer consumer-1/call#1", "publisher/publish#1", "consumer-1/receive#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "idempotency-key",
    title: "Idempotency key",
    idea: "Send a key that identifies the request. The provider charges once per key and returns the stored \
           response to retries.",
    costs: "The provider stores keys and responses.",
    fails: "When a retry arrives after the key has expired at the provider.",
    guarantees: &[
        senseless("no-double-charge", NOT_IN_LEDGER),
        senseless("no-missing-charge", NOT_IN_LEDGER),
    ],
    ..About::PLAIN
};

/// The guarantees when a charge is a call to the provider.
pub const AT_PROVIDER: GuaranteeCase = GuaranteeCase {
    settings: PROVIDER_CALL,
    trial: TROUBLE_AND_ERRORS,
    guarantees: &[
        GuaranteeDecl::holds("no-double-charge", EVERY_STORE, PREMISES),
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "the key expires at the provider before the retry",
            COMES_AFTER_ITS_KEY,
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, PREMISES),
    ],
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    let status = ctx.post_charge(delivery, Some(&delivery.message.id)).await?;
    // After 409, 429 or 5xx, the charge may never happen. An ack would end the retries.
    if is_retryable(status) {
        return ctx.nack(delivery, TRY_LATER).await;
    }
    ctx.ack(delivery).await
}
