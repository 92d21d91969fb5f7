//! Saga log: write down what is about to be done, before it is done.
//!
//! Idea: before each call the coordinator logs its intent. Whoever comes back after a crash reads the log and goes on from
//! there: step and compensation carry the order's id as their key, so asking again is the same as having asked, and a step
//! whose answer was lost can be cancelled by whoever does not know whether it was done. A cancel leaves a tombstone, even
//! where nothing was done yet, that refuses a step which comes too late. The step that cannot be undone, the parcel, comes
//! last.
//! What it promises: in the end every order is whole, or everything was taken back, through crashes at every step and
//! through answers that never come.
//! How it still fails: a compensation that keeps failing ends as "needs a person", and is reported as that. Nobody is
//! isolated: until the end, everybody can see goods kept and money taken for an order that will be cancelled. And it covers
//! the orders of those who keep the log; nobody knows of any others.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE, ONE_ASIDE};
use crate::bench::{Bench, End, Halt, Service};
use crate::strategies::Recovery;

/// Goes on with what the log says; ends what a silent coordinator left.
pub const RECOVER: Option<Recovery> = Some(Recovery {
    recover: |bench| Box::pin(recover(bench)),
    take_over: |bench, order| Box::pin(take_over(bench, order)),
});

const PREMISES: &str = "every coordinator writes the log; a step and its cancellation share the order's \
    key; a step that arrives after its cancellation is rejected; the log survives a crash, and the \
    coordinator restarts";
/// The services in the order of their calls, with the words of the log. What cannot be undone comes last.
const STEPS: [(&str, Service); 3] =
    [("reserve", Service::Warehouse), ("pay", Service::Payment), ("ship", Service::Shipping)];
/// What the log says when everything is to be taken back.
const CANCEL: &str = "cancel";
/// How often a cancellation is tried before it needs a person.
const CANCELLATIONS_MAX: u64 = 3;

/// What it says of itself.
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
    promises: &[
        Cell::holds("no-order-half-way", EVERY_STORE, PREMISES),
        Cell::holds("nothing-kept-unpaid", EVERY_STORE, PREMISES),
        Cell::holds("nobody-charged-for-nothing", EVERY_STORE, PREMISES),
        Cell::breaks("no-order-half-way", EVERY_STORE, ONE_ASIDE, &["outsider=1", "crash outsider/pay#1"]),
        Cell::breaks("nothing-kept-unpaid", EVERY_STORE, ONE_ASIDE, &["outsider=1", "declined=100"]),
        Cell::breaks(
            "nobody-charged-for-nothing",
            EVERY_STORE,
            ONE_ASIDE,
            &["outsider=1", "unshippable=100"],
        ),
    ],
    ..About::PLAIN
};

/// Carries out one order.
pub async fn check_out(bench: &mut Bench, order: &str) -> Result<Outcome, Halt> {
    go_on(bench, order, "reserve").await
}

/// Goes on with every order that the log says is open.
async fn recover(bench: &mut Bench) -> Result<(), Halt> {
    for (order, next) in bench.open_sagas().await? {
        bench.take_up(&order);
        go_on(bench, &order, &next).await?;
    }
    Ok(())
}

async fn go_on(bench: &mut Bench, order: &str, next: &str) -> Result<Outcome, Halt> {
    if next == CANCEL {
        return take_back(bench, order).await;
    }
    for (step, service) in STEPS.into_iter().skip_while(|(step, _)| *step != next) {
        bench.intend(order, step).await?;
        if !bench.call(service, order).await? {
            bench.intend(order, CANCEL).await?;
            return take_back(bench, order).await;
        }
    }
    bench.conclude(order, End::Confirmed).await?;
    bench.close_saga(order, End::Confirmed).await?;
    Ok(Outcome::Done)
}

/// Ends an order of a coordinator that is silent. It may go on at any moment, so nothing is cancelled before it is sure
/// that the one step that cannot be undone was not done and never will be.
async fn take_over(bench: &mut Bench, order: &str) -> Result<(), Halt> {
    bench.intend(order, CANCEL).await?;
    take_back(bench, order).await.map(drop)
}

/// Cancels what may have been done, whether it was or not: the tombstone refuses what comes too late. The parcel's comes
/// first; where the parcel was sent already, there is nothing to cancel.
async fn take_back(bench: &mut Bench, order: &str) -> Result<Outcome, Halt> {
    if !bench.forbid_parcel(order).await? {
        bench.conclude(order, End::Confirmed).await?;
        bench.close_saga(order, End::Confirmed).await?;
        return Ok(Outcome::Done);
    }
    let mut end = End::Cancelled;
    for service in [Service::Payment, Service::Warehouse] {
        let mut cancelled = false;
        for _ in 0..CANCELLATIONS_MAX {
            cancelled = bench.cancel(service, order).await?;
            if cancelled {
                break;
            }
        }
        if !cancelled {
            end = End::NeedsAPerson;
        }
    }
    bench.conclude(order, end).await?;
    bench.close_saga(order, end).await?;
    Ok(Outcome::Refused(Reason::Declined))
}
