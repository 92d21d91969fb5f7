//! Compensation in memory: undo the completed steps, tracked in a local list.
//!
//! Idea: track which services have succeeded. If one declines, compensate them in reverse order.
//! Guarantee: a declined order leaves nothing behind, if the coordinator stays up and gets every response.
//! Limits: a step whose response is lost is not on the list, so it is never compensated. A crash between two
//! calls loses the list, and the order is neither finished nor undone.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl, ONE_ASIDE};
use crate::context::{ActorContext, End, Halt, Service};
use crate::strategies::Recovery;

/// There is no state to recover after a crash.
pub const RECOVER: Option<Recovery> = None;

/// The payment succeeds, its response is lost, and no attempts are left.
const PAID_UNHEARD: &[&str] = &["retry.attempts_max=1", "lost-answer coordinator-1/pay#1"];
/// The same fault hits the reservation.
const KEPT_UNHEARD: &[&str] = &["retry.attempts_max=1", "lost-answer coordinator-1/reserve#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "compensation-in-memory",
    title: "Compensation in memory",
    idea: "Track completed steps in memory. If a service declines, compensate them in reverse order.",
    costs: "One compensating call per service.",
    fails: "A step whose response is lost is never compensated. A coordinator crash between two calls loses \
            the list of completed steps.",
    retries: true,
    guarantees: &[
        GuaranteeDecl::breaks(
            "no-order-half-way",
            EVERY_STORE,
            "the coordinator crashes between two calls",
            &["crash coordinator-1/pay#1"],
        ),
        GuaranteeDecl::breaks(
            "no-order-half-way",
            EVERY_STORE,
            "a step succeeds, its response is lost, and the coordinator gives up; no crash is needed",
            PAID_UNHEARD,
        ),
        GuaranteeDecl::breaks(
            "nothing-kept-unpaid",
            EVERY_STORE,
            "the payment is declined and the coordinator crashes before it releases the goods",
            &["declined=100", "crash coordinator-1/release#1"],
        ),
        GuaranteeDecl::breaks("nothing-kept-unpaid", EVERY_STORE, ONE_ASIDE, &["outsider=1", "declined=100"]),
        GuaranteeDecl::breaks(
            "nothing-kept-unpaid",
            EVERY_STORE,
            "the goods are reserved, the response is lost, and the coordinator gives up; no crash is needed",
            KEPT_UNHEARD,
        ),
        GuaranteeDecl::breaks(
            "nobody-charged-for-nothing",
            EVERY_STORE,
            "the carrier rejects the parcel and the coordinator crashes before the refund",
            &["unshippable=100", "crash coordinator-1/refund#1"],
        ),
        GuaranteeDecl::breaks(
            "nobody-charged-for-nothing",
            EVERY_STORE,
            "the payment succeeds, the response is lost, and the coordinator gives up; no crash is needed",
            PAID_UNHEARD,
        ),
    ],
    ..About::PLAIN
};

/// Processes one order.
pub async fn check_out(ctx: &mut ActorContext, order: &str) -> Result<Outcome, Halt> {
    let mut taken = Vec::new();
    for service in [Service::Warehouse, Service::Payment, Service::Shipping] {
        if !ctx.call(service, order).await? {
            // A service that did not respond is not compensated, although its step may have succeeded.
            let mut end = End::Cancelled;
            for done in taken.into_iter().rev() {
                if !ctx.cancel(done, order).await? {
                    end = End::NeedsAPerson;
                }
            }
            ctx.conclude(order, end).await?;
            return Ok(Outcome::Refused(Reason::Declined));
        }
        taken.push(service);
    }
    ctx.conclude(order, End::Confirmed).await?;
    Ok(Outcome::Done)
}
