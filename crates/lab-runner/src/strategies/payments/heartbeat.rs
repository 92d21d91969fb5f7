//! Heartbeat: extend the ack timeout while the call is running.
//!
//! Idea: three times per ack timeout, tell the broker that the message is still being handled. SQS calls this
//! `ChangeMessageVisibility`, and NATS an in-progress ack.
//! Guarantee: a slow provider causes no redelivery, however short the timeout is.
//! Limits: it does not deduplicate. A paused process sends no heartbeats, and a crash, a lost ack or a lost
//! response still causes a second charge.

use super::{
    About, COMES_AGAIN, EVERY_STORE, GuaranteeCase, GuaranteeDecl, PAUSED, PROVIDER_CALL, senseless,
};
use crate::context::{ActorContext, Delivery, Halt};

const NOT_IN_LEDGER: &str = "a consumer sends heartbeats only while it waits for the provider";
/// The consumer pauses for a second before the call.
const PAUSES_BEFORE_CALL: &[&str] =
    &["consumers=2", "pause consumer-1/call#1", "publisher/publish#1", "consumer-1/receive#1"];
/// The provider charges, and the consumer crashes before the ack.
const DIES_BEFORE_ACK: &[&str] = &["crash consumer-1/ack#1", "publisher/publish#1", "consumer-1/receive#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "heartbeat",
    title: "Heartbeat",
    idea: "Extend the ack timeout while the call is running, so that the broker does not redeliver.",
    costs: "A request to the broker for each heartbeat. A handler that hangs can hold its message for ever.",
    fails: "A paused process sends no heartbeats. Every other redelivery is charged again.",
    ignores: &["kept_ms"],
    guarantees: &[
        senseless("no-double-charge", NOT_IN_LEDGER),
        senseless("no-missing-charge", NOT_IN_LEDGER),
    ],
    ..About::PLAIN
};

/// The guarantees when a charge is a call to the provider.
pub const AT_PROVIDER: GuaranteeCase = GuaranteeCase {
    settings: PROVIDER_CALL,
    trial: &[
        "consumers=2",
        "payments=3",
        "corrections=50",
        "held_back=30",
        "late_answers=60",
        "provider_errors=20",
    ],
    guarantees: &[
        GuaranteeDecl::holds(
            "no-double-charge",
            EVERY_STORE,
            "the provider is only slow: no process pauses or crashes, and no message, ack or response is lost or \
             duplicated",
        ),
        GuaranteeDecl::breaks("no-double-charge", EVERY_STORE, PAUSED, PAUSES_BEFORE_CALL),
        GuaranteeDecl::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a crash between the call and the ack",
            DIES_BEFORE_ACK,
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.start_heartbeat();
    ctx.charge(delivery).await?;
    ctx.ack(delivery).await
}
