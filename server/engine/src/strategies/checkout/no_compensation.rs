//! No compensation: call one service after the other, and tell the customer if one declines.
//!
//! Idea: keep the goods, take the money, send the parcel. If a service declines, the order is cancelled.
//! What it promises: nothing. What was done for a cancelled order stays done.
//! How it fails: a declined payment leaves goods that are kept for nobody; a parcel that no carrier takes leaves money
//! that was taken for nothing. Nobody reports an error.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE};
use crate::bench::{Bench, End, Halt, Service};
use crate::strategies::Recovery;

/// After a crash it knows of nothing.
pub const RECOVER: Option<Recovery> = None;

/// What it says of itself.
pub const ABOUT: About = About {
    name: "no-compensation",
    title: "No compensation",
    idea: "Call the services in turn. If one declines, cancel the order and leave the completed steps as \
           they are.",
    costs: "None.",
    fails: "When a later service declines or its response is lost, or when the coordinator crashes.",
    ignores: &["stuck"],
    retries: true,
    trial: &["crashes=4"],
    promises: &[
        Cell::breaks("nothing-kept-unpaid", EVERY_STORE, "the payment is declined", &["declined=100"]),
        Cell::breaks(
            "nobody-charged-for-nothing",
            EVERY_STORE,
            "the carrier rejects the parcel",
            &["unshippable=100"],
        ),
        Cell::breaks(
            "no-order-half-way",
            EVERY_STORE,
            "the coordinator crashes between two calls",
            &["crash coordinator-1/pay#1"],
        ),
    ],
    ..About::PLAIN
};

/// Carries out one order.
pub async fn check_out(bench: &mut Bench, order: &str) -> Result<Outcome, Halt> {
    for service in [Service::Warehouse, Service::Payment, Service::Shipping] {
        if !bench.call(service, order).await? {
            bench.conclude(order, End::Cancelled).await?;
            return Ok(Outcome::Refused(Reason::Declined));
        }
    }
    bench.conclude(order, End::Confirmed).await?;
    Ok(Outcome::Done)
}
