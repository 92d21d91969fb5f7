//! Idempotency key per attempt: each call generates its own key.
//!
//! Idea: the provider requires a key, so the consumer generates one for each call.
//! Guarantee: no missing charge.
//! Limits: a retry has a different key, so the provider charges again. The key must identify the request, not
//! the caller or the attempt.

use super::{
    About, COMES_AGAIN, EVERY_STORE, GuaranteeCase, GuaranteeDecl, PROVIDER_CALL, TROUBLE_AT_PROVIDER,
    senseless,
};
use crate::context::{ActorContext, Delivery, Halt, attempt_of};

const NOT_IN_LEDGER: &str =
    "a ledger row in the consumer's own database needs an inbox, not a key at a provider";

/// The response is lost, and the retry uses a different key.
const ASKS_AGAIN_UNDER_ANOTHER_KEY: &[&str] =
    &["lost-answer consumer-1/call#1", "publisher/publish#1", "consumer-1/receive#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "idempotency-key-attempt",
    title: "Idempotency key per attempt",
    idea: "Generate a new key for each delivery.",
    costs: "The provider stores keys that are never reused.",
    fails: "A retry has a different key, so it is charged again.",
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
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a lost response: the call is retried with a different key",
            ASKS_AGAIN_UNDER_ANOTHER_KEY,
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.call_provider(delivery, Some(&attempt_of(delivery))).await?;
    ctx.ack(delivery).await
}
