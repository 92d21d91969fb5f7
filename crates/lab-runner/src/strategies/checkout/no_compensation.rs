//! No compensation: call the services in turn, and stop if one declines.
//!
//! Idea: reserve the goods, take the payment, ship the parcel. If a service declines, cancel the order.
//! Guarantee: none. The completed steps of a cancelled order stay in place.
//! Limits: a declined payment leaves goods reserved. A rejected parcel leaves the customer charged. Neither
//! reports an error.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, End, Halt, Service};
use crate::strategies::Recovery;

/// There is no state to recover after a crash.
pub const RECOVER: Option<Recovery> = None;

/// The strategy's description and guarantees.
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
    guarantees: &[
        GuaranteeDecl::breaks(
            "nothing-kept-unpaid",
            EVERY_STORE,
            "the payment is declined",
            &["declined=100"],
        ),
        GuaranteeDecl::breaks(
            "nobody-charged-for-nothing",
            EVERY_STORE,
            "the carrier rejects the parcel",
            &["unshippable=100"],
        ),
        GuaranteeDecl::breaks(
            "no-order-half-way",
            EVERY_STORE,
            "the coordinator crashes between two calls",
            &["crash coordinator-1/pay#1"],
        ),
    ],
    ..About::PLAIN
};

/// Processes one order.
pub async fn check_out(ctx: &mut ActorContext, order: &str) -> Result<Outcome, Halt> {
    for service in [Service::Warehouse, Service::Payment, Service::Shipping] {
        if !ctx.call(service, order).await? {
            ctx.conclude(order, End::Cancelled).await?;
            return Ok(Outcome::Refused(Reason::Declined));
        }
    }
    ctx.conclude(order, End::Confirmed).await?;
    Ok(Outcome::Done)
}
