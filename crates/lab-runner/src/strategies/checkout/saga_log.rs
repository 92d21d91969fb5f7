//! Saga log: persist each step before running it.
//!
//! Idea: the coordinator logs its intent before each call, and resumes from the log after a crash. Steps and
//! compensations use the order ID as their key, so they are safe to repeat, and a step can be cancelled
//! without knowing whether it ran. A cancellation leaves a tombstone that rejects a late step. Shipping
//! cannot be undone, so it comes last.
//! Guarantee: every order ends complete or fully compensated, despite crashes and lost responses.
//! Limits: a compensation that keeps failing is reported as "needs a person". There is no isolation: readers
//! see reservations and payments that are later undone. Orders that are not logged are not recovered.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl, ONE_ASIDE};
use crate::context::{ActorContext, End, Halt, Service};
use crate::strategies::Recovery;

/// Resumes from the log after a crash, and takes over from an unresponsive coordinator.
pub const RECOVER: Option<Recovery> = Some(Recovery {
    recover: |ctx| Box::pin(recover(ctx)),
    take_over: |ctx, order| Box::pin(take_over(ctx, order)),
});

const PREMISES: &str = "every coordinator writes the log; a step and its cancellation share the order's \
    key; a step that arrives after its cancellation is rejected; the log survives a crash, and the \
    coordinator restarts";
/// The services in call order, with their names in the log. The irreversible step comes last.
const STEPS: [(&str, Service); 3] =
    [("reserve", Service::Warehouse), ("pay", Service::Payment), ("ship", Service::Shipping)];
/// The log entry for an order that is being cancelled.
const CANCEL: &str = "cancel";
/// Attempts at a cancellation before it is left to an operator.
const CANCELLATIONS_MAX: u64 = 3;

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "saga-log",
    title: "Saga log",
    idea: "Log each step before its call, and resume from the log after a crash. Compensate in reverse \
           order, and ship last.",
    costs: "One write before each call, and one more to cancel. There is no isolation: readers see steps \
            that are later compensated.",
    fails: "A compensation that keeps failing needs an operator. Intermediate states are visible. Orders \
            from a coordinator that keeps no log are not recovered.",
    retries: true,
    trial: &["retry.attempts_max=4", "crashes=8", "stuck=10", "pauses=6", "supervisor=1", "sold_out=20"],
    guarantees: &[
        GuaranteeDecl::holds("no-order-half-way", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("nothing-kept-unpaid", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("nobody-charged-for-nothing", EVERY_STORE, PREMISES),
        GuaranteeDecl::breaks(
            "no-order-half-way",
            EVERY_STORE,
            ONE_ASIDE,
            &["outsider=1", "crash outsider/pay#1"],
        ),
        GuaranteeDecl::breaks("nothing-kept-unpaid", EVERY_STORE, ONE_ASIDE, &["outsider=1", "declined=100"]),
        GuaranteeDecl::breaks(
            "nobody-charged-for-nothing",
            EVERY_STORE,
            ONE_ASIDE,
            &["outsider=1", "unshippable=100"],
        ),
    ],
    ..About::PLAIN
};

/// Processes one order.
pub async fn check_out(ctx: &mut ActorContext, order: &str) -> Result<Outcome, Halt> {
    go_on(ctx, order, "reserve").await
}

/// Resumes every order that is open in the log.
async fn recover(ctx: &mut ActorContext) -> Result<(), Halt> {
    for (order, next) in ctx.open_sagas().await? {
        ctx.set_operation(&order);
        go_on(ctx, &order, &next).await?;
    }
    Ok(())
}

async fn go_on(ctx: &mut ActorContext, order: &str, next: &str) -> Result<Outcome, Halt> {
    if next == CANCEL {
        return take_back(ctx, order).await;
    }
    for (step, service) in STEPS.into_iter().skip_while(|(step, _)| *step != next) {
        ctx.intend(order, step).await?;
        if !ctx.call(service, order).await? {
            ctx.intend(order, CANCEL).await?;
            return take_back(ctx, order).await;
        }
    }
    ctx.conclude(order, End::Confirmed).await?;
    ctx.close_saga(order, End::Confirmed).await?;
    Ok(Outcome::Done)
}

/// Ends the order of an unresponsive coordinator. That coordinator may resume at any time, so nothing is
/// compensated until it is certain that the parcel has not shipped and cannot ship.
async fn take_over(ctx: &mut ActorContext, order: &str) -> Result<(), Halt> {
    ctx.intend(order, CANCEL).await?;
    take_back(ctx, order).await.map(drop)
}

/// Cancels every step, whether or not it ran; the tombstones reject late steps. The parcel is cancelled
/// first. If it has already shipped, nothing is cancelled.
async fn take_back(ctx: &mut ActorContext, order: &str) -> Result<Outcome, Halt> {
    if !ctx.forbid_parcel(order).await? {
        ctx.conclude(order, End::Confirmed).await?;
        ctx.close_saga(order, End::Confirmed).await?;
        return Ok(Outcome::Done);
    }
    let mut end = End::Cancelled;
    for service in [Service::Payment, Service::Warehouse] {
        let mut cancelled = false;
        for _ in 0..CANCELLATIONS_MAX {
            cancelled = ctx.cancel(service, order).await?;
            if cancelled {
                break;
            }
        }
        if !cancelled {
            end = End::NeedsAPerson;
        }
    }
    ctx.conclude(order, end).await?;
    ctx.close_saga(order, end).await?;
    Ok(Outcome::Refused(Reason::Declined))
}
