//! Version gate: charge only if the payment stands where the message says that it stands.
//!
//! Idea: each message carries its version, and is written only over its predecessor's, in one statement. A duplicate
//! finds its own version or a later one, and writes nothing. A message that comes too early is not acknowledged, so
//! that it comes again after its predecessor.
//! What it promises: each payment is charged once, in order, through duplicates and reordering, with nothing else to
//! remember than the version in the row.
//! How it still fails: one consumer that does not look at versions charges again. Whoever acknowledges before it charges, and
//! dies in between, never charges. And the row must be in our own database.

use super::{
    ACKNOWLEDGED_FIRST, About, COMES_AGAIN, Cell, DIES_ACKNOWLEDGED, EVERY_STORE, PROVIDER_CALL, Setting,
    TROUBLE, senseless,
};
use crate::bench::{Bench, Delivery, Halt};

const NOT_AT_PROVIDER: &str =
    "a payment's version is stored in the consumer's database; the provider's charges have no version";

/// What it says of itself.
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
    promises: &[
        Cell::holds(
            "no-double-charge",
            EVERY_STORE,
            "the message carries the expected version, and every consumer checks it",
        ),
        Cell::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
        Cell::breaks("no-missing-charge", EVERY_STORE, ACKNOWLEDGED_FIRST, DIES_ACKNOWLEDGED),
    ],
    ..About::PLAIN
};

/// What it promises where a charge is a call to the provider.
pub const AT_PROVIDER: Setting = Setting {
    knobs: PROVIDER_CALL,
    trial: &[],
    promises: &[
        senseless("no-double-charge", NOT_AT_PROVIDER),
        senseless("no-missing-charge", NOT_AT_PROVIDER),
    ],
};

/// Handles one delivery.
pub async fn handle(bench: &mut Bench, delivery: &Delivery) -> Result<(), Halt> {
    let payment = &delivery.message;
    if !bench.charge_if_version(payment, payment.number("amount"), payment.version - 1).await? {
        let (_, version) = bench.charged_so_far(payment).await?;
        if version < payment.version {
            // Its predecessor has not come yet. Without an acknowledgement this message comes again.
            return Ok(());
        }
    }
    bench.ack(delivery).await
}
