//! Carries out the manual actions: holds an order's events, and delivers them when the user says so.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::join_all;
use lab::system::{HELD_ORDERS_MAX, Link, ManualAction, NoticeKind};
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use super::held::{Taken, UNATTENDED_MAX};
use super::progress::TargetedFault;
use super::shop::Shop;
use super::{SystemError, locked};

/// How long a hold's caller waits for the order's events. The hold then goes on without the caller.
const ARRIVAL_WAIT_MAX: Duration = Duration::from_secs(5);
const ARRIVAL_LOOK_EVERY: Duration = Duration::from_millis(10);
/// How long a caller waits for the consumers.
const HANDLING_WAIT_MAX: Duration = Duration::from_secs(20);
/// How often the shop looks for abandoned holds.
const ABANDONED_LOOK_EVERY: Duration = Duration::from_secs(5);

impl Shop {
    /// Carries out an action, and returns the number of its result. That of a delivery is its hold's.
    pub async fn act_manually(self: &Arc<Self>, action: ManualAction) -> Result<u64, SystemError> {
        match action {
            ManualAction::Hold {} => self.hold().await,
            ManualAction::Deliver { event, keep } => self.deliver(&event, keep).await,
            _ => {
                let (number, handled) = self.release();
                // In an outage they are handled after it, which the result shows.
                if self.check_links().is_ok() {
                    let _ = timeout(HANDLING_WAIT_MAX, join_all(handled)).await;
                }
                Ok(number)
            }
        }
    }

    fn check_links(&self) -> Result<(), SystemError> {
        if self.health.is_cut(Link::Broker) {
            return Err(SystemError::NotNow("The link to the broker is cut; restore it first.".into()));
        }
        self.health.check_database()
    }

    async fn hold(self: &Arc<Self>) -> Result<u64, SystemError> {
        self.check_links()?;
        let number = {
            let mut held = locked(&self.network.held);
            if held.is_full() {
                return Err(SystemError::NotNow(format!(
                    "The events of {HELD_ORDERS_MAX} orders are held, the most that may be; deliver or release them first."
                )));
            }
            let number = self.begin_result(&ManualAction::Hold {}.into());
            held.begin(number, Instant::now());
            number
        };
        let (shop, work) = (self.clone(), self.progress.work());
        let placing = self.spawn(async move {
            let placed = shop.aim(number, Some(TargetedFault::Hold)).await;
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
            while locked(&self.network.held).is_filling(number) {
                sleep(ARRIVAL_LOOK_EVERY).await;
            }
            Ok(number)
        };
        timeout(ARRIVAL_WAIT_MAX, filled).await.unwrap_or(Ok(number))
    }

    async fn deliver(&self, event: &str, keep: bool) -> Result<u64, SystemError> {
        self.check_links()?;
        let (action, handled) = {
            // Under the lock, so that deliveries reach the consumer in the order in which they were taken.
            let mut held = locked(&self.network.held);
            let Taken { action, delivery, was_last } =
                held.take(event, keep, Instant::now()).map_err(SystemError::NotNow)?;
            let handled = self.network.deliver_held(delivery, keep);
            self.results.resume_hold(action, was_last, self.switches.protections());
            (action, handled)
        };
        self.feed.wake();
        match timeout(HANDLING_WAIT_MAX, handled).await {
            Ok(Ok(())) => Ok(action),
            _ => Err(SystemError::Unavailable(format!(
                "The event {event} is on its way, but no consumer has handled it within {} s.",
                HANDLING_WAIT_MAX.as_secs()
            ))),
        }
    }

    /// Ends all holds. Returns the number of the result, and a signal for each event that tells when it was handled.
    fn release(&self) -> (u64, Vec<oneshot::Receiver<()>>) {
        let mut held = locked(&self.network.held);
        let (number, mut handled) = (self.begin_result(&ManualAction::Release {}.into()), Vec::new());
        for hold in held.release() {
            self.results.add(number, hold.order);
            handled.extend(
                hold.deliveries.into_iter().map(|delivery| self.network.deliver_held(delivery, false)),
            );
            self.results.resume_hold(hold.action, true, self.switches.protections());
        }
        self.results.finish(number, None);
        (number, handled)
    }

    /// Tells the order's hold, if it has one, that this event will not come.
    pub fn give_up_holding(&self, order: u64, version: u64) {
        if let Some(ended) = locked(&self.network.held).give_up(order, version) {
            self.results.resume_hold(ended, true, self.switches.protections());
        }
    }

    /// Releases held events that the user has left behind, for instance by closing the tab.
    pub async fn release_abandoned(self: Arc<Self>) {
        loop {
            sleep(ABANDONED_LOOK_EVERY).await;
            if locked(&self.network.held).is_abandoned(Instant::now()) {
                let minutes = UNATTENDED_MAX.as_secs() / 60;
                let text = format!("No held event was delivered for {minutes} minutes, so all are released.");
                self.feed.notice(NoticeKind::Fault, "release", text);
                self.release();
            }
        }
    }
}
