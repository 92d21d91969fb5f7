//! Naturally idempotent write: set the total instead of adding to it.
//!
//! Idea: one row, or one charge at the provider, holds the payment's total. No IDs are stored.
//! Guarantee: no double charge, because setting the same amount again changes nothing.
//! Limits: order still matters. After a correction, a late or redelivered first message restores the old
//! amount.

use super::{About, EVERY_STORE, GuaranteeCase, GuaranteeDecl, PROVIDER_CALL};
use crate::context::{ActorContext, Delivery, Halt};

const NEWEST_LAST: &str = "no older amount, duplicate or late, is set after a newer one";
/// The consumer crashes before it acknowledges the first message, which is redelivered after the correction.
const OLDER_SET_AGAIN: &[&str] = &[
    "corrections=100",
    "crash consumer-1/ack#1",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
];
/// Faults without corrections, so that no other write comes between two copies of a message.
const NO_OTHER_WRITE: &[&str] =
    &["consumers=2", "payments=3", "lost_acks=30", "lost_confirms=30", "held_back=30", "crashes=8"];
const NO_OTHER_WRITE_AT_PROVIDER: &[&str] = &[
    "consumers=2",
    "payments=3",
    "lost_acks=30",
    "lost_confirms=30",
    "held_back=30",
    "crashes=8",
    "lost_answers=30",
    "late_answers=20",
];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "natural",
    title: "Naturally idempotent write",
    idea: "Set the payment's total instead of adding to it, in one statement or call that is safe to repeat.",
    costs: "None, but the effect must be a value that can be set.",
    fails: "A late or redelivered older amount overwrites a newer one.",
    ignores: &["kept_ms"],
    trial: NO_OTHER_WRITE,
    guarantees: &[
        GuaranteeDecl::holds(
            "no-double-charge",
            EVERY_STORE,
            "the amount is set, never added, and corrections only raise it",
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, NEWEST_LAST),
        GuaranteeDecl::breaks(
            "no-missing-charge",
            EVERY_STORE,
            "a duplicate of an older amount arrives after a newer one",
            OLDER_SET_AGAIN,
        ),
    ],
    ..About::PLAIN
};

/// The guarantees when a charge is a call to the provider.
pub const AT_PROVIDER: GuaranteeCase = GuaranteeCase {
    settings: PROVIDER_CALL,
    trial: NO_OTHER_WRITE_AT_PROVIDER,
    guarantees: &[
        GuaranteeDecl::holds(
            "no-double-charge",
            EVERY_STORE,
            "the provider's call also sets the payment's total instead of adding to it",
        ),
        GuaranteeDecl::holds("no-missing-charge", EVERY_STORE, NEWEST_LAST),
        GuaranteeDecl::breaks(
            "no-missing-charge",
            EVERY_STORE,
            "a duplicate of an older amount arrives after a newer one",
            OLDER_SET_AGAIN,
        ),
    ],
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    ctx.set_charge(delivery).await?;
    ctx.ack(delivery).await
}
