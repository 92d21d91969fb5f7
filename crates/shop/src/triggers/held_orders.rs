//! Begins and ends the holds of orders whose events the user delivers by hand.

use std::sync::Arc;
use std::time::{Duration, Instant};

use model::shop::{Action, HELD_ORDERS_MAX, NoticeKind};
use parking_lot::MutexGuard;
use tokio::sync::oneshot;
use tokio::time::sleep;

use crate::faults::held::{HeldEvents, Taken, UNATTENDED_MAX};
use crate::faults::network::ShopNetwork;
use crate::faults::wiring::Wiring;
use crate::observe::observer::Observer;
use crate::observe::results::Results;
use crate::state::error::ShopError;
use crate::state::feed::Feed;
use crate::state::shared::Shared;

/// How often the shop looks for abandoned holds.
const ABANDONED_LOOK_EVERY: Duration = Duration::from_secs(5);

/// The signal that a consumer has handled an event.
type Handled = oneshot::Receiver<()>;

/// The held orders of one shop.
pub(crate) struct HeldOrders {
    network: Arc<ShopNetwork>,
    observer: Arc<Observer>,
    results: Arc<Results>,
    feed: Arc<Feed>,
}

impl HeldOrders {
    pub(super) fn new(wiring: &Wiring) -> Self {
        let Wiring { shared, network, observer, results, .. } = wiring.clone();
        let Shared { feed, .. } = shared;
        Self { network, observer, results, feed }
    }

    /// Starts a hold, and returns the number of its result.
    pub(super) fn begin_hold(&self) -> Result<u64, ShopError> {
        let mut held = self.held();
        if held.is_full() {
            return Err(ShopError::NotNow(format!(
                "The events of {HELD_ORDERS_MAX} orders are held, the most that may be; deliver or release them first."
            )));
        }
        let number =
            self.observer.begin_trigger(&Action::Hold {}, "Hold: an order's events wait for you".into());
        held.begin(number, Instant::now());
        Ok(number)
    }

    /// The events that wait for the user.
    pub(crate) fn held(&self) -> MutexGuard<'_, HeldEvents> {
        self.network.held.lock()
    }

    /// Sends a held event to its consumer, and returns the number of its hold.
    pub(super) fn deliver_held(&self, event: &str, keep: bool) -> Result<(u64, Handled), ShopError> {
        // The lock is kept to the end, so that deliveries reach the consumer in the order in which they were taken.
        let mut held = self.held();
        let Taken { action, delivery, was_last } =
            held.take(event, keep, Instant::now()).map_err(ShopError::NotNow)?;
        let handled = self.network.deliver_held(delivery, keep);
        self.results.resume_hold(action, was_last);
        self.feed.wake();
        Ok((action, handled))
    }

    /// Ends all holds. Returns the number of the result, and a signal for each event.
    pub(super) fn release_held(&self) -> (u64, Vec<Handled>) {
        let mut held = self.held();
        let number = self.observer.begin_trigger(&Action::Release {}, "Release of the held events".into());
        let mut handled = Vec::new();
        for hold in held.release() {
            self.results.add(number, hold.order);
            for delivery in hold.deliveries {
                handled.push(self.network.deliver_held(delivery, false));
            }
            self.results.resume_hold(hold.action, true);
        }
        self.results.finish(number, None);
        (number, handled)
    }

    /// Releases held events that the user has left behind, for instance by closing the tab.
    pub(crate) async fn release_abandoned(self: Arc<Self>) {
        loop {
            sleep(ABANDONED_LOOK_EVERY).await;
            if self.held().is_abandoned(Instant::now()) {
                let minutes = UNATTENDED_MAX.as_secs() / 60;
                let text = format!("No held event was delivered for {minutes} minutes, so all are released.");
                self.feed.notice(NoticeKind::Fault, "release", text);
                self.release_held();
            }
        }
    }
}
