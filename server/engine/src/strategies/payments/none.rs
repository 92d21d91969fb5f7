//! None: charge for every delivery.
//!
//! Idea: take a payment, charge, acknowledge. It works every time nothing goes wrong.
//! What it promises: everybody pays, because the broker hands out again what was not acknowledged.
//! How it still fails: whoever dies between charge and acknowledgement, or whose acknowledgement is lost, charges
//! again. At a provider it is enough that an answer is lost. At least once is not once.

use super::{
    ACKNOWLEDGED_FIRST, About, COMES_AGAIN, Cell, DIES_ACKNOWLEDGED, EVERY_STORE, PROVIDER_CALL, Setting,
    TROUBLE, TROUBLE_AT_PROVIDER,
};
use crate::bench::{Bench, Delivery, Halt};

/// The charge is written, and the process dies before it can acknowledge.
const DIES_BEFORE_ACK: &[&str] = &["crash consumer-1/ack#1", "publisher/publish#1", "consumer-1/receive#1"];
/// The provider has charged, and the process dies before it hears so.
const DIES_IN_THE_CALL: &[&str] =
    &["crash consumer-1/answer#1", "publisher/publish#1", "consumer-1/receive#1"];

/// What it says of itself.
pub const ABOUT: About = About {
    name: "none",
    title: "Unprotected",
    idea: "Charge for every delivery.",
    costs: "None.",
    fails: "Every redelivery is charged again.",
    ignores: &["kept_ms"],
    trial: TROUBLE,
    promises: &[
        Cell::breaks(
            "no-double-charge",
            EVERY_STORE,
            "a crash between the charge and the ack",
            DIES_BEFORE_ACK,
        ),
        Cell::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
        Cell::breaks("no-missing-charge", EVERY_STORE, ACKNOWLEDGED_FIRST, DIES_ACKNOWLEDGED),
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
            "a crash during the call: the provider has already charged",
            DIES_IN_THE_CALL,
        ),
        Cell::holds("no-missing-charge", EVERY_STORE, COMES_AGAIN),
    ],
};

/// Handles one delivery.
pub async fn handle(bench: &mut Bench, delivery: &Delivery) -> Result<(), Halt> {
    bench.charge(delivery).await?;
    bench.ack(delivery).await
}
