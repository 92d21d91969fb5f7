//! Charge, then remember: two statements, each on its own.
//!
//! Idea: look whether the payment is remembered; if not, charge, and write its id into a table afterwards. Whatever is
//! remembered has really been charged.
//! What it promises: everybody pays: what was not remembered is charged when it comes again.
//! How it still fails: between the two lies a gap. Whoever dies there, or hears no answer, has charged a payment that
//! nobody remembers, and the next delivery charges it again. Two consumers with two copies of a message need not even
//! that: both look before either remembers.

use super::{About, COMES_AGAIN, Cell, EVERY_STORE, PROVIDER_CALL, Setting, TROUBLE, TROUBLE_AT_PROVIDER};
use crate::bench::{Bench, Delivery, Halt};

/// The payment is charged, and the process dies before it remembers.
const DIES_BEFORE_REMEMBER: &[&str] =
    &["crash consumer-1/remember#1", "publisher/publish#1", "consumer-1/receive#1"];
/// Two consumers have a copy each, and both look before either remembers: nobody crashes.
const BOTH_LOOK: &[&str] = &[
    "consumers=2",
    "lost-confirm publisher/publish#1",
    "publisher/publish#1",
    "publisher/publish#2",
    "consumer-1/receive#1",
    "consumer-1/look#1",
    "consumer-2/receive#1",
    "consumer-2/look#1",
];
/// The provider has charged, and its answer is lost.
const HEARS_NO_ANSWER: &[&str] =
    &["lost-answer consumer-1/call#1", "publisher/publish#1", "consumer-1/receive#1"];

/// What it says of itself.
pub const ABOUT: About = About {
    name: "effect-then-dedup",
    title: "Charge, then store ID",
    idea: "Check whether the message ID is stored. If not, charge and then store it.",
    costs: "One row per payment, retained while duplicates can arrive.",
    fails: "A crash or a lost response before the ID is stored causes a second charge. Two concurrent \
            consumers can also both pass the check.",
    mistake: true,
    trial: TROUBLE,
    promises: &[
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a crash between charging and storing the ID",
            DIES_BEFORE_REMEMBER,
        ),
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "two consumers each have a copy of the message: both check the ID before either stores it",
            BOTH_LOOK,
        ),
        Cell::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
    ..About::PLAIN
};

/// What it promises where a charge is a call to the provider.
pub const AT_PROVIDER: Setting = Setting {
    knobs: PROVIDER_CALL,
    trial: TROUBLE_AT_PROVIDER,
    promises: &[
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a lost response: the payment is charged, but its ID is not stored",
            HEARS_NO_ANSWER,
        ),
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "two consumers each have a copy of the message: both check the ID before either stores it",
            BOTH_LOOK,
        ),
        Cell::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
};

/// Handles one delivery.
pub async fn handle(bench: &mut Bench, delivery: &Delivery) -> Result<(), Halt> {
    bench.prune().await?;
    if !bench.was_handled(&delivery.message).await? {
        bench.charge(delivery).await?;
        bench.remember(&delivery.message).await?;
    }
    bench.ack(delivery).await
}
