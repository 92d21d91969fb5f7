//! Idempotency key: the provider knows what it has charged.
//!
//! Idea: each call carries a key that is the same however often the payment is delivered: the id of the request itself.
//! The provider charges once for a key, keeps its answer, and gives it again to whoever repeats the call.
//! What it promises: each payment is charged once, through crashes in the middle of a call, lost answers, and consumers
//! side by side. There is nothing to remember on our side.
//! How it still fails: when the provider forgets the key before the last repetition has come.

use super::{About, Cell, EVERY_STORE, PROVIDER_CALL, Setting, TROUBLE_AT_PROVIDER, senseless};
use crate::bench::{Bench, Delivery, Halt};

const NOT_IN_LEDGER: &str = "a ledger row in the consumer's own database needs an inbox, not a key at a provider";

const PREMISES: &str =
    "the key identifies the request, and the provider retains it for as long as duplicates arrive";
/// The answer is lost, and the call is repeated after the provider forgot the key.
const COMES_AFTER_ITS_KEY: &[&str] =
    &["kept_ms=100", "lost-answer consumer-1/call#1", "publisher/publish#1", "consumer-1/receive#1"];

/// What it says of itself.
pub const ABOUT: About = About {
    name: "idempotency-key",
    title: "Idempotency key",
    idea: "Send a key that identifies the request. The provider charges once per key and returns the stored \
           response to retries.",
    costs: "The provider stores keys and responses.",
    fails: "When a retry arrives after the key has expired at the provider.",
    promises: &[senseless("no-double-charge", NOT_IN_LEDGER), senseless("no-missing-charge", NOT_IN_LEDGER)],
    ..About::PLAIN
};

/// What it promises where a charge is a call to the provider.
pub const AT_PROVIDER: Setting = Setting {
    knobs: PROVIDER_CALL,
    trial: TROUBLE_AT_PROVIDER,
    promises: &[
        Cell::holds("no-double-charge", EVERY_STORE, PREMISES),
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "the key expires at the provider before the retry",
            COMES_AFTER_ITS_KEY,
        ),
        Cell::holds("no-missing-charge", EVERY_STORE, PREMISES),
    ],
};

/// Handles one delivery.
pub async fn handle(bench: &mut Bench, delivery: &Delivery) -> Result<(), Halt> {
    bench.call_provider(delivery, Some(&delivery.message.id)).await?;
    bench.ack(delivery).await
}
