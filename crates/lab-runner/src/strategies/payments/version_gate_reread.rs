//! Version check from the row: read the expected version just before the write.
//!
//! Idea: read the payment's row, add the amount, and write only if the version is unchanged. This is
//! optimistic locking.
//! Guarantee: concurrent consumers lose no update, so no charge is missing.
//! Limits: it does not detect duplicates. A redelivery reads the version that the first delivery left, finds
//! it unchanged, and adds again. The expected version must come from the message.

use super::{
    About, COMES_AGAIN, EVERY_STORE, GuaranteeCase, GuaranteeDecl, PROVIDER_CALL, TROUBLE, senseless,
};
use crate::context::{ActorContext, Delivery, Halt};

const NOT_AT_PROVIDER: &str =
    "a payment's version is stored in the consumer's database; the provider's charges have no version";

/// The consumer adds the charge and crashes before the ack.
const DIES_BEFORE_ACK: &[&str] = &["crash consumer-1/ack#1", "publisher/publish#1", "consumer-1/receive#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "version-gate-reread",
    title: "Version check from the row",
    idea: "Read the row's version, add to the amount, and write if the version is unchanged.",
    costs: "One read per delivery, and retries under contention.",
    fails: "A duplicate reads the current version, so it passes the check.",
    ignores: &["kept_ms", "lost_answers", "late_answers"],
    mistake: true,
    trial: TROUBLE,
    guarantees: &[
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a crash between the charge and the ack",
            DIES_BEFORE_ACK,
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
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
    let (charged, version) = ctx.charged_so_far(payment).await?;
    if !ctx.charge_if_version(payment, charged + payment.number("adds"), version).await? {
        // Another consumer wrote in between. Without an ack, the broker redelivers the message.
        return Ok(());
    }
    ctx.ack(delivery).await
}
