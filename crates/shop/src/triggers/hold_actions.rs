//! Carries out the actions `hold`, `deliver` and `release`, and lets their caller wait for the effect.
//!
//! The holds themselves outlast these calls. [`HeldOrders`] begins and ends them, and never waits.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use model::shop::Action;
use tokio::time::{sleep, timeout};

use super::held_orders::HeldOrders;
use crate::faults::wiring::Wiring;
use crate::observe::observer::Observer;
use crate::observe::results::Results;
use crate::state::error::ShopError;
use crate::state::health::Health;
use crate::state::progress::{Progress, TargetedFault};
use crate::state::shared::Shared;
use crate::state::tasks::Tasks;
use crate::traffic::storefront::Storefront;

/// How long a hold's caller waits for the order's events. The hold then goes on without the caller.
const ARRIVAL_WAIT_MAX: Duration = Duration::from_secs(5);
const ARRIVAL_LOOK_EVERY: Duration = Duration::from_millis(10);
/// How long a caller waits for the consumers.
const HANDLING_WAIT_MAX: Duration = Duration::from_secs(20);

/// Carries out the actions on held events.
#[derive(Clone)]
pub(super) struct HoldActions {
    storefront: Arc<Storefront>,
    held_orders: Arc<HeldOrders>,
    health: Arc<Health>,
    progress: Arc<Progress>,
    observer: Arc<Observer>,
    results: Arc<Results>,
    tasks: Tasks,
}

impl HoldActions {
    pub(super) fn new(wiring: &Wiring, storefront: Arc<Storefront>, held_orders: Arc<HeldOrders>) -> Self {
        let Wiring { shared, observer, results, .. } = wiring.clone();
        let Shared { health, progress, tasks, .. } = shared;
        Self { storefront, held_orders, health, progress, observer, results, tasks }
    }

    /// Runs a `hold`, a `deliver` or a `release` to its end, even if the caller hangs up.
    pub(super) async fn act(self, action: Action) -> Result<u64, ShopError> {
        let acting = self.tasks.clone().spawn(async move {
            let number = self.carry_out(action).await?;
            // The caller may read the order's trace next, which must then show the delivery.
            self.observer.catch_up().await;
            Ok(number)
        });
        match acting.await {
            Ok(Some(number)) => number,
            _ => Err(ShopError::Unavailable("The system was reset or stopped during this action.".into())),
        }
    }

    /// Carries out an action, and returns the number of its result. A delivery returns its hold's number.
    async fn carry_out(&self, action: Action) -> Result<u64, ShopError> {
        match action {
            Action::Hold {} => self.hold(TargetedFault::Hold).await,
            Action::HoldDeclined {} => self.hold(TargetedFault::DeclinePayment).await,
            Action::Deliver { event, keep } => self.deliver(&event, keep).await,
            _ => Ok(self.release().await),
        }
    }

    /// Places an order whose events are held, and waits until they have arrived.
    async fn hold(&self, fault: TargetedFault) -> Result<u64, ShopError> {
        self.health.check_links()?;
        let number = self.held_orders.begin_hold()?;
        if fault == TargetedFault::DeclinePayment {
            self.held_orders.held().expect_cancellation(number);
        }
        let Self { storefront, held_orders, results, .. } = self.clone();
        let work = self.progress.work();
        let placing = self.tasks.spawn(async move {
            let placed = storefront.aim(number, Some(fault)).await;
            if placed.is_err() {
                held_orders.held().cancel(number);
            }
            results.finish(number, placed.as_ref().err().map(ToString::to_string));
            drop(work);
            placed
        });
        let filled = async {
            if let Ok(Some(Err(error))) = placing.await {
                return Err(error);
            }
            while self.held_orders.held().is_filling(number) {
                sleep(ARRIVAL_LOOK_EVERY).await;
            }
            Ok(number)
        };
        timeout(ARRIVAL_WAIT_MAX, filled).await.unwrap_or(Ok(number))
    }

    /// Delivers all held events, and waits until the consumers have handled them.
    async fn release(&self) -> u64 {
        let (number, handled) = self.held_orders.release_held();
        // During an outage the caller does not wait. The events are handled afterwards, which the result shows.
        if self.health.check_links().is_ok() {
            let _ = timeout(HANDLING_WAIT_MAX, join_all(handled)).await;
        }
        number
    }

    /// Delivers one held event, and waits until a consumer has handled it. With `keep`, a copy stays held.
    async fn deliver(&self, event: &str, keep: bool) -> Result<u64, ShopError> {
        self.health.check_links()?;
        let (action, handled) = self.held_orders.deliver_held(event, keep)?;
        match timeout(HANDLING_WAIT_MAX, handled).await {
            Ok(Ok(())) => Ok(action),
            _ => Err(ShopError::Unavailable(format!(
                "The event {event} is on its way, but no consumer has handled it within {} s.",
                HANDLING_WAIT_MAX.as_secs()
            ))),
        }
    }
}
