//! Compensation in memory: take back what was done, as long as one remembers it.
//!
//! Idea: remember which services have done their part; if one declines, cancel those in reverse order.
//! What it promises: a service that declines leaves nothing behind, if the coordinator lives to see it.
//! How it still fails: it takes back what it knows of. A service that did its part and was not heard is not among them: one
//! answer that is lost for good is enough, and nobody need die. And what was done is known to the coordinator's memory
//! alone: if it dies between two calls, nobody knows that there is anything to take back, or to finish.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE, ONE_ASIDE};
use crate::bench::{Bench, End, Halt, Service};
use crate::strategies::Recovery;

/// After a crash it knows of nothing.
pub const RECOVER: Option<Recovery> = None;

/// The money is taken, nobody hears of that, and no attempt is left.
const PAID_UNHEARD: &[&str] = &["retry.attempts_max=1", "lost-answer coordinator-1/pay#1"];
/// The same of the goods.
const KEPT_UNHEARD: &[&str] = &["retry.attempts_max=1", "lost-answer coordinator-1/reserve#1"];

/// What it says of itself.
pub const ABOUT: About = About {
    name: "compensation-in-memory",
    title: "Compensation in memory",
    idea: "Track completed steps in memory. If a service declines, compensate them in reverse order.",
    costs: "One compensating call per service.",
    fails: "A step whose response is lost is never compensated. A coordinator crash between two calls loses \
            the list of completed steps.",
    retries: true,
    promises: &[
        Cell::breaks(
            "no-order-half-way",
            EVERY_STORE,
            "the coordinator crashes between two calls",
            &["crash coordinator-1/pay#1"],
        ),
        Cell::breaks(
            "no-order-half-way",
            EVERY_STORE,
            "a step succeeds, its response is lost, and the coordinator gives up; no crash is needed",
            PAID_UNHEARD,
        ),
        Cell::breaks(
            "nothing-kept-unpaid",
            EVERY_STORE,
            "the payment is declined and the coordinator crashes before it releases the goods",
            &["declined=100", "crash coordinator-1/release#1"],
        ),
        Cell::breaks("nothing-kept-unpaid", EVERY_STORE, ONE_ASIDE, &["outsider=1", "declined=100"]),
        Cell::breaks(
            "nothing-kept-unpaid",
            EVERY_STORE,
            "the goods are reserved, the response is lost, and the coordinator gives up; no crash is needed",
            KEPT_UNHEARD,
        ),
        Cell::breaks(
            "nobody-charged-for-nothing",
            EVERY_STORE,
            "the carrier rejects the parcel and the coordinator crashes before the refund",
            &["unshippable=100", "crash coordinator-1/refund#1"],
        ),
        Cell::breaks(
            "nobody-charged-for-nothing",
            EVERY_STORE,
            "the payment succeeds, the response is lost, and the coordinator gives up; no crash is needed",
            PAID_UNHEARD,
        ),
    ],
    ..About::PLAIN
};

/// Carries out one order.
pub async fn check_out(bench: &mut Bench, order: &str) -> Result<Outcome, Halt> {
    let mut taken = Vec::new();
    for service in [Service::Warehouse, Service::Payment, Service::Shipping] {
        if !bench.call(service, order).await? {
            // Whoever did not answer is not among them, though it may have done its part.
            let mut end = End::Cancelled;
            for done in taken.into_iter().rev() {
                if !bench.cancel(done, order).await? {
                    end = End::NeedsAPerson;
                }
            }
            bench.conclude(order, end).await?;
            return Ok(Outcome::Refused(Reason::Declined));
        }
        taken.push(service);
    }
    bench.conclude(order, End::Confirmed).await?;
    Ok(Outcome::Done)
}
