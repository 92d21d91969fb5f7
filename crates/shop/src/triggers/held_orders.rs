//! Passes an order's events to the broker, and holds those that the user delivers manually.

use std::sync::Arc;
use std::time::{Duration, Instant};

use model::journal::event::Message;
use model::shop::{Action, HELD_ORDERS_MAX, NoticeKind, Publishing};
use parking_lot::MutexGuard;
use tokio::sync::oneshot;
use tokio::time::sleep;

use crate::faults::held::{HeldEvents, Taken, UNATTENDED_MAX};
use crate::faults::network::ShopNetwork;
use crate::faults::wiring::Wiring;
use crate::observe::observer::Journal;
use crate::observe::results::Results;
use crate::services::orders::actor;
use crate::services::relay::Outbox;
use crate::state::error::ShopError;
use crate::state::feed::Feed;
use crate::state::schema::order_of;
use lab_runner::backends::broker::Broker;
use lab_runner::backends::store::BackendError;
use lab_runner::context::{ActorContext, Halt};

/// How often the shop looks for abandoned holds.
const ABANDONED_LOOK_EVERY: Duration = Duration::from_secs(5);

/// The signal that a consumer has handled an event.
type Handled = oneshot::Receiver<()>;

/// The way of one shop's events, from the order service to the consumers.
pub(crate) struct Messaging {
    outbox: Arc<Outbox>,
    network: Arc<ShopNetwork>,
    journal: Arc<Journal>,
    results: Arc<Results>,
    feed: Arc<Feed>,
}

impl Messaging {
    pub(crate) fn new(wiring: &Wiring, outbox: Arc<Outbox>) -> Self {
        let Wiring { network, journal, results, feed, .. } = wiring.clone();
        Self { outbox, network, journal, results, feed }
    }

    /// Adds an event to its order's open transaction, if the outbox is on.
    pub(crate) async fn before_commit(
        &self,
        ctx: &mut ActorContext,
        order: u64,
        event: &Message,
        publishing: Publishing,
    ) -> Result<(), Halt> {
        if publishing == Publishing::Outbox { self.outbox.write(ctx, order, event).await } else { Ok(()) }
    }

    /// Passes a committed event on: wakes the relay, or publishes once.
    pub(crate) async fn after_commit(
        &self,
        ctx: &mut ActorContext,
        order: u64,
        event: &Message,
        publishing: Publishing,
    ) {
        self.results.add_to_outage(order);
        if publishing == Publishing::Outbox {
            return self.outbox.wake_relay();
        }
        ctx.work_as(actor(order), event.id.clone(), 1);
        // Nothing remembers an event whose publish fails. That is the flaw of a dual write.
        if !matches!(ctx.publish(event).await, Ok(true)) {
            self.give_up_holding(order, event.version);
        }
        // The outage may have begun during the publish.
        self.results.add_to_outage(order);
    }

    /// Has the relay look for unsent rows now.
    pub(crate) fn wake_relay(&self) {
        self.outbox.wake_relay();
    }

    /// Publishes the dead letters again, and adds their orders to the result of the trigger `action`.
    pub(crate) async fn redrive(&self, action: u64) -> Result<(), BackendError> {
        for letter in self.network.dead_letters().await? {
            self.results.add(action, order_of(&letter.message.key));
            self.network.redrive(&letter, 0).await?;
        }
        Ok(())
    }

    /// Starts a hold, and returns the number of its result.
    pub(crate) fn begin_hold(&self) -> Result<u64, ShopError> {
        let mut held = self.held();
        if held.is_full() {
            return Err(ShopError::NotNow(format!(
                "The events of {HELD_ORDERS_MAX} orders are held, the most that may be; deliver or release them first."
            )));
        }
        let number =
            self.journal.begin_trigger(&Action::Hold {}, "Hold: an order's events wait for you".into());
        held.begin(number, Instant::now());
        Ok(number)
    }

    /// The events that wait for the user.
    pub(crate) fn held(&self) -> MutexGuard<'_, HeldEvents> {
        self.network.held.lock()
    }

    /// Sends a held event to its consumer, and returns the number of its hold.
    pub(crate) fn deliver_held(&self, event: &str, keep: bool) -> Result<(u64, Handled), ShopError> {
        // Under the lock, so that deliveries reach the consumer in the order in which they were taken.
        let mut held = self.held();
        let Taken { action, delivery, was_last } =
            held.take(event, keep, Instant::now()).map_err(ShopError::NotNow)?;
        let handled = self.network.deliver_held(delivery, keep);
        self.results.resume_hold(action, was_last);
        self.feed.wake();
        Ok((action, handled))
    }

    /// Ends all holds. Returns the number of the result, and a signal for each event.
    pub(crate) fn release_held(&self) -> (u64, Vec<Handled>) {
        let mut held = self.held();
        let (number, mut handled) = (
            self.journal.begin_trigger(&Action::Release {}, "Release of the held events".into()),
            Vec::new(),
        );
        for hold in held.release() {
            self.results.add(number, hold.order);
            handled.extend(
                hold.deliveries.into_iter().map(|delivery| self.network.deliver_held(delivery, false)),
            );
            self.results.resume_hold(hold.action, true);
        }
        self.results.finish(number, None);
        (number, handled)
    }

    /// Tells the order's hold, if it has one, that this event will not come.
    fn give_up_holding(&self, order: u64, version: u64) {
        if let Some(ended) = self.held().give_up(order, version) {
            self.results.resume_hold(ended, true);
        }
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
