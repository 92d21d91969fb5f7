//! Holds an order's events, and delivers them when the user says so.

use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use futures::future::join_all;
use lab::shop::{Action, HELD_ORDERS_MAX, NoticeKind};
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use super::{aim, begin_result};
use crate::shop::held::{Taken, UNATTENDED_MAX};
use crate::shop::progress::TargetedFault;
use crate::shop::state::Shop;
use crate::shop::{SystemError, locked};

/// How long a hold's caller waits for the order's events. The hold then goes on without the caller.
const ARRIVAL_WAIT_MAX: Duration = Duration::from_secs(5);
const ARRIVAL_LOOK_EVERY: Duration = Duration::from_millis(10);
/// How long a caller waits for the consumers.
const HANDLING_WAIT_MAX: Duration = Duration::from_secs(20);
/// How often the shop looks for abandoned holds.
const ABANDONED_LOOK_EVERY: Duration = Duration::from_secs(5);

/// Runs a `hold`, a `deliver` or a `release` to its end, even if the caller hangs up.
pub async fn act(shop: &Arc<Shop>, action: Action) -> Result<u64, SystemError> {
    let shop = shop.clone();
    let acting = shop.clone().spawn(async move {
        let number = carry_out(&shop, action).await?;
        // So that the trace has the delivery when the call returns.
        shop.wait_for_journal().await;
        Ok(number)
    });
    match acting.await {
        Ok(Some(number)) => number,
        _ => Err(SystemError::Unavailable("The system was reset or stopped during this action.".into())),
    }
}

/// Carries out an action, and returns the number of its result. That of a delivery is its hold's.
async fn carry_out(shop: &Arc<Shop>, action: Action) -> Result<u64, SystemError> {
    match action {
        Action::Hold {} => hold(shop).await,
        Action::Deliver { event, keep } => deliver(shop, &event, keep).await,
        _ => {
            let (number, handled) = release(shop);
            // In an outage they are handled after it, which the result shows.
            if shop.health.check_links().is_ok() {
                let _ = timeout(HANDLING_WAIT_MAX, join_all(handled)).await;
            }
            Ok(number)
        }
    }
}

async fn hold(shop: &Arc<Shop>) -> Result<u64, SystemError> {
    shop.health.check_links()?;
    let number = {
        let mut held = locked(&shop.network.held);
        if held.is_full() {
            return Err(SystemError::NotNow(format!(
                "The events of {HELD_ORDERS_MAX} orders are held, the most that may be; deliver or release them first."
            )));
        }
        let number = begin_result(shop, &Action::Hold {}, "Hold: an order's events wait for you".into());
        held.begin(number, Instant::now());
        number
    };
    let (placer, work) = (shop.clone(), shop.progress.work());
    let placing = shop.spawn(async move {
        let shop = &placer;
        let placed = aim(shop, number, Some(TargetedFault::Hold)).await;
        if placed.is_err() {
            locked(&shop.network.held).cancel(number);
        }
        shop.results.finish(number, placed.as_ref().err().map(ToString::to_string));
        drop(work);
        placed
    });
    let filled = async {
        if let Ok(Some(Err(error))) = placing.await {
            return Err(error);
        }
        while locked(&shop.network.held).is_filling(number) {
            sleep(ARRIVAL_LOOK_EVERY).await;
        }
        Ok(number)
    };
    timeout(ARRIVAL_WAIT_MAX, filled).await.unwrap_or(Ok(number))
}

async fn deliver(shop: &Shop, event: &str, keep: bool) -> Result<u64, SystemError> {
    shop.health.check_links()?;
    let (action, handled) = {
        // Under the lock, so that deliveries reach the consumer in the order in which they were taken.
        let mut held = locked(&shop.network.held);
        let Taken { action, delivery, was_last } =
            held.take(event, keep, Instant::now()).map_err(SystemError::NotNow)?;
        let handled = shop.network.deliver_held(delivery, keep);
        shop.results.resume_hold(action, was_last, shop.switches.protections());
        (action, handled)
    };
    shop.feed.wake();
    match timeout(HANDLING_WAIT_MAX, handled).await {
        Ok(Ok(())) => Ok(action),
        _ => Err(SystemError::Unavailable(format!(
            "The event {event} is on its way, but no consumer has handled it within {} s.",
            HANDLING_WAIT_MAX.as_secs()
        ))),
    }
}

/// Ends all holds. Returns the number of the result, and a signal for each event that tells when it was handled.
fn release(shop: &Shop) -> (u64, Vec<oneshot::Receiver<()>>) {
    let mut held = locked(&shop.network.held);
    let (number, mut handled) =
        (begin_result(shop, &Action::Release {}, "Release of the held events".into()), Vec::new());
    for hold in held.release() {
        shop.results.add(number, hold.order);
        handled
            .extend(hold.deliveries.into_iter().map(|delivery| shop.network.deliver_held(delivery, false)));
        shop.results.resume_hold(hold.action, true, shop.switches.protections());
    }
    shop.results.finish(number, None);
    (number, handled)
}

/// Tells the order's hold, if it has one, that this event will not come.
pub fn give_up_holding(shop: &Shop, order: u64, version: u64) {
    if let Some(ended) = locked(&shop.network.held).give_up(order, version) {
        shop.results.resume_hold(ended, true, shop.switches.protections());
    }
}

/// Releases held events that the user has left behind, for instance by closing the tab.
pub async fn release_abandoned(shop: Arc<Shop>) {
    loop {
        sleep(ABANDONED_LOOK_EVERY).await;
        if locked(&shop.network.held).is_abandoned(Instant::now()) {
            let minutes = UNATTENDED_MAX.as_secs() / 60;
            let text = format!("No held event was delivered for {minutes} minutes, so all are released.");
            shop.feed.notice(NoticeKind::Fault, "release", text);
            release(&shop);
        }
    }
}
