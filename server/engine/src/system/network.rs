//! Simulates the network in front of the shop's topic: outages, reordering, duplicates, poison messages and held events.

use std::collections::{BTreeSet, HashMap};
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use futures::future::{BoxFuture, ready};
use lab::event::{Event, InFlightAction, Message, Value};
use lab::hand::{InFlightActionKind, NETWORK};
use tokio::sync::{Notify, oneshot};
use tokio::time::sleep;

use super::held::HeldEvents;
use super::locked;
use super::progress::{Progress, TargetedFault};
use super::schema::{LAST_VERSION, order_of};
use super::workers::RECONNECT_EVERY;
use crate::backends::broker::standing::Topic;
use crate::backends::broker::{
    Availability, Broker, DeadLetter, Delivery, MessagePosition, PollResult, PublishError,
};
use crate::backends::store::BackendError;
use crate::bench::wait_for_send_entry;
use crate::journal::recorder::{Draft, Recorder};

/// The field that makes a message unreadable.
pub(super) const POISON: &str = "poison";
/// After this many failed deliveries a message is a dead letter.
const DELIVERIES_MAX: u64 = 3;
/// A delayed event goes on after this, even if the event that should overtake it never came.
const DELAY_MAX: Duration = Duration::from_secs(30);
/// How often a waiting consumer looks for a message whose time has come.
const POLL_EVERY: Duration = Duration::from_millis(100);
/// Stands for the entry of a publish that is no longer known.
const UNKNOWN_SEQ: u64 = 1;
/// The `card` of a delivery that the broker does not wait for. Held events get the numbers above it.
const EXTRA_CARD: u64 = 2;

/// The [`Broker`] that the shop's actors see.
pub(super) struct ShopNetwork {
    pub topic: Arc<dyn Topic>,
    /// Its lock may be held while any other is taken.
    pub held: Mutex<HeldEvents>,
    arrivals: Arc<Notify>,
    progress: Arc<Progress>,
    recorder: Recorder,
    is_cut: AtomicBool,
    /// Signals a new entry in [`State::in_doubt`].
    doubt_added: Notify,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The entry that published each message in the topic.
    publications: HashMap<MessagePosition, u64>,
    /// Deliveries that only the network has; one for each trigger or manual delivery at most.
    extras: Vec<ExtraDelivery>,
    dead_letters: Vec<DeadLetter>,
    /// Orders with a publish that was sent and not confirmed.
    in_doubt: BTreeSet<u64>,
    /// The held events that were delivered so far.
    manual_deliveries: u64,
    /// By `card`, the callers who wait until such an event has been handled.
    awaited: HashMap<u64, oneshot::Sender<()>>,
}

/// A delayed or duplicated delivery. It is due once its order's last event has been handled.
struct ExtraDelivery {
    delivery: Delivery,
    until: Instant,
}

fn order(message: &Message) -> u64 {
    order_of(&message.key).unwrap_or(0)
}

impl ShopNetwork {
    pub fn new(
        topic: Arc<dyn Topic>,
        arrivals: Arc<Notify>,
        progress: Arc<Progress>,
        recorder: Recorder,
    ) -> Self {
        Self {
            topic,
            held: Mutex::default(),
            arrivals,
            progress,
            recorder,
            is_cut: AtomicBool::new(false),
            doubt_added: Notify::new(),
            state: Mutex::default(),
        }
    }

    /// While it is cut, nothing is published or delivered. Acknowledgements in flight still arrive.
    pub fn set_cut(&self, is_cut: bool) {
        self.is_cut.store(is_cut, Ordering::SeqCst);
        self.arrivals.notify_waiters();
    }

    pub fn dead_letter_count(&self) -> u64 {
        locked(&self.state).dead_letters.len() as u64
    }

    /// Waits until there is a message for this consumer.
    pub async fn wait(&self, consumer: u64) {
        loop {
            let mut arrival = pin!(self.arrivals.notified());
            arrival.as_mut().enable();
            if self.prospect(consumer, 0) == Availability::Ready {
                return;
            }
            let _ = tokio::time::timeout(POLL_EVERY, arrival).await;
        }
    }

    fn due_extra(&self, state: &State, consumer: u64) -> Option<usize> {
        state.extras.iter().position(|ExtraDelivery { delivery, until }| {
            let is_overtaken = self.progress.handled(order(&delivery.message)) == LAST_VERSION;
            delivery.place.partition == consumer && (is_overtaken || Instant::now() >= *until)
        })
    }

    async fn append(&self, message: &Message, partition: u64) -> Result<MessagePosition, BackendError> {
        if self.is_cut.load(Ordering::SeqCst) {
            return Err(BackendError::Lost("the link to the broker is cut".into()));
        }
        self.topic.check_connected()?;
        let id = order(message);
        self.progress.opened(id);
        let appended = self.topic.append(message, partition).await;
        match appended {
            Ok(_) => self.progress.reached(id, message.version),
            Err(_) => {
                self.add_doubt(id);
                self.progress.closed(id, None);
            }
        }
        appended
    }

    fn add_doubt(&self, id: u64) {
        let mut state = locked(&self.state);
        if state.in_doubt.insert(id) {
            self.progress.in_doubt(id, 1);
            self.doubt_added.notify_one();
        }
    }

    /// Keeps the audit from calling an event lost while it may still arrive: a broker that was frozen stores a publish
    /// that has timed out long ago.
    pub async fn resolve_doubts(self: Arc<Self>) {
        loop {
            self.doubt_added.notified().await;
            let orders = std::mem::take(&mut locked(&self.state).in_doubt);
            while self.topic.wait_until_consumed().await.is_err() {
                sleep(RECONNECT_EVERY).await;
            }
            orders.into_iter().for_each(|id| self.progress.in_doubt(id, -1));
        }
    }

    async fn next(&self, consumer: u64) -> Option<Delivery> {
        if self.is_cut.load(Ordering::SeqCst) {
            return None;
        }
        let mut delivery = {
            let mut state = locked(&self.state);
            if let Some(due) = self.due_extra(&state, consumer) {
                return Some(state.extras.remove(due).delivery);
            }
            let mut delivery = self.topic.take(consumer)?;
            // At 0, the entry of the publish is still to come. One that was never confirmed has none.
            let has_no_entry = delivery.number > 1 || self.progress.is_in_doubt(order(&delivery.message));
            let unknown = if has_no_entry { UNKNOWN_SEQ } else { 0 };
            delivery.seq = state.publications.get(&delivery.place).copied().unwrap_or(unknown);
            delivery
        };
        let (id, version) = (order(&delivery.message), delivery.message.version);
        self.progress.reached(id, version);
        if delivery.seq == 0 {
            // A fault must not be recorded before the publish of its event.
            delivery.seq =
                wait_for_send_entry(|| self.publication(delivery.place)).await.unwrap_or(UNKNOWN_SEQ);
        }
        let is_wanted = locked(&self.held).wants(id, version);
        if is_wanted || self.has_manual_delivery(id) {
            return self.hold(delivery).await;
        }
        if version == LAST_VERSION && self.progress.take_fault(id, TargetedFault::Duplicate) {
            self.add_extra(
                Delivery { copy: true, number: 2, ..delivery.clone() },
                InFlightActionKind::Double,
            );
        }
        if version == LAST_VERSION - 1 && self.progress.take_fault(id, TargetedFault::Reorder) {
            // The broker counts it as delivered, so the partition goes on with the next event.
            if self.topic.ack(delivery.place).await.is_err() {
                return Some(delivery);
            }
            delivery.seq = self.forget(delivery.place).unwrap_or(UNKNOWN_SEQ);
            self.add_extra(delivery, InFlightActionKind::Hold);
            self.progress.closed(id, None);
            return None;
        }
        Some(delivery)
    }

    /// Whether an event of this order has left the user's hands and not yet reached its consumer.
    fn has_manual_delivery(&self, id: u64) -> bool {
        let is_meant =
            |extra: &ExtraDelivery| extra.delivery.card > EXTRA_CARD && order(&extra.delivery.message) == id;
        locked(&self.state).extras.iter().any(is_meant)
    }

    /// Takes an event out of the broker and keeps it for the user. Returns it if it must be delivered after all.
    async fn hold(&self, mut delivery: Delivery) -> Option<Delivery> {
        if self.topic.ack(delivery.place).await.is_err() {
            return Some(delivery);
        }
        delivery.seq = self.forget(delivery.place).unwrap_or(UNKNOWN_SEQ);
        let (id, mut held) = (order(&delivery.message), locked(&self.held));
        if !held.wants(id, delivery.message.version) || !held.hold(id, &delivery) {
            // Its order was released meanwhile, and it must not overtake the events that were held before it.
            let delivery = Delivery { card: EXTRA_CARD, ..delivery };
            locked(&self.state).extras.push(ExtraDelivery { delivery, until: Instant::now() });
            return None;
        }
        self.record(&delivery, InFlightActionKind::Hold);
        self.progress.park(id, 1);
        self.progress.closed(id, None);
        None
    }

    /// Passes a held event to the consumer of its partition. The signal tells when it has been handled.
    pub fn deliver_held(&self, delivery: Delivery, stays_held: bool) -> oneshot::Receiver<()> {
        let id = order(&delivery.message);
        self.progress.opened(id);
        if stays_held {
            self.record(&delivery, InFlightActionKind::Double);
        } else {
            self.progress.park(id, -1);
        }
        let (handled, signal) = oneshot::channel();
        let mut state = locked(&self.state);
        state.manual_deliveries += 1;
        let card = EXTRA_CARD + state.manual_deliveries;
        state.awaited.insert(card, handled);
        state.extras.push(ExtraDelivery { delivery: Delivery { card, ..delivery }, until: Instant::now() });
        self.arrivals.notify_waiters();
        signal
    }

    fn record(&self, delivery: &Delivery, act: InFlightActionKind) {
        let id = delivery.message.id.clone();
        let event = Event::Tray(InFlightAction {
            act,
            card: id.clone(),
            message: id.clone(),
            before: None,
            again_at_us: None,
        });
        self.recorder.write_now(Draft {
            actor: Some(NETWORK.into()),
            operation: Some(id),
            ..Draft::of_run(0, event)
        });
    }

    fn add_extra(&self, delivery: Delivery, act: InFlightActionKind) {
        self.progress.opened(order(&delivery.message));
        self.record(&delivery, act);
        let extra = ExtraDelivery {
            delivery: Delivery { card: EXTRA_CARD, seq: delivery.seq.max(UNKNOWN_SEQ), ..delivery },
            until: Instant::now() + DELAY_MAX,
        };
        locked(&self.state).extras.push(extra);
    }

    fn forget(&self, place: MessagePosition) -> Option<u64> {
        locked(&self.state).publications.remove(&place)
    }

    async fn remove(&self, delivery: &Delivery) -> Result<(), BackendError> {
        if delivery.card == 1 {
            self.topic.ack(delivery.place).await?;
            self.forget(delivery.place);
        }
        Ok(())
    }
}

impl Broker for ShopNetwork {
    fn version(&self) -> String {
        self.topic.version()
    }

    fn publish<'a>(
        &'a self,
        message: &'a Message,
        partition: u64,
        _: u64,
        _: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, PublishError>> {
        Box::pin(async move {
            let mut message = message.clone();
            let can_strike = message.version == LAST_VERSION && !self.is_cut.load(Ordering::SeqCst);
            if can_strike && self.progress.take_fault(order(&message), TargetedFault::Poison) {
                message.body.insert(POISON.into(), Value::Integer(1));
            }
            self.append(&message, partition).await.map_err(|_| PublishError::Unreachable)
        })
    }

    fn published_as(&self, place: MessagePosition, seq: u64) {
        locked(&self.state).publications.insert(place, seq);
    }

    fn publication(&self, place: MessagePosition) -> Option<u64> {
        locked(&self.state).publications.get(&place).copied()
    }

    fn prospect(&self, consumer: u64, _: u64) -> Availability {
        let is_ready = !self.is_cut.load(Ordering::SeqCst)
            && (self.topic.is_ready(consumer) || self.due_extra(&locked(&self.state), consumer).is_some());
        if is_ready { Availability::Ready } else { Availability::Nothing }
    }

    fn take(&self, consumer: u64, _: u64) -> BoxFuture<'_, Result<Option<PollResult>, BackendError>> {
        Box::pin(async move { Ok(self.next(consumer).await.map(PollResult::Delivery)) })
    }

    /// The shop's consumers take one message at a time.
    fn take_behind<'a>(
        &'a self,
        _: &'a Delivery,
        _: u64,
        _: u64,
    ) -> BoxFuture<'a, Result<Vec<Delivery>, BackendError>> {
        Box::pin(ready(Ok(Vec::new())))
    }

    fn release<'a>(&'a self, delivery: &'a Delivery, _: u64) -> BoxFuture<'a, Result<(), BackendError>> {
        self.topic.nack(delivery.place, Duration::ZERO)
    }

    fn lose(&self, delivery: &Delivery) -> u64 {
        self.topic.abandon(delivery.place);
        self.recorder.elapsed_us()
    }

    fn double(&self, delivery: &Delivery, _: u64) {
        self.add_extra(Delivery { copy: true, ..delivery.clone() }, InFlightActionKind::Double);
    }

    fn ack<'a>(&'a self, deliveries: &'a [Delivery]) -> BoxFuture<'a, Result<(), BackendError>> {
        Box::pin(async move {
            for delivery in deliveries {
                self.remove(delivery).await?;
                self.progress.closed(order(&delivery.message), Some(delivery.message.version));
                if delivery.card > EXTRA_CARD
                    && let Some(handled) = locked(&self.state).awaited.remove(&delivery.card)
                {
                    // It fails only if the caller has stopped waiting.
                    let _ = handled.send(());
                }
            }
            self.arrivals.notify_waiters();
            Ok(())
        })
    }

    fn nack<'a>(
        &'a self,
        delivery: &'a Delivery,
        again_us: u64,
        reason: &'a str,
    ) -> BoxFuture<'a, Result<Option<DeadLetter>, BackendError>> {
        Box::pin(async move {
            let Delivery { message, place, number, .. } = delivery.clone();
            if number < DELIVERIES_MAX {
                let delay = Duration::from_micros(again_us.saturating_sub(self.recorder.elapsed_us()));
                return self.topic.nack(place, delay).await.map(|()| None);
            }
            self.remove(delivery).await?;
            let id = order(&message);
            let letter =
                DeadLetter { message, place, deliveries: number, reason: reason.into(), redriven: false };
            self.progress.park(id, 1);
            locked(&self.state).dead_letters.push(letter.clone());
            self.progress.closed(id, None);
            Ok(Some(letter))
        })
    }

    fn dead_letters(&self) -> BoxFuture<'_, Result<Vec<DeadLetter>, BackendError>> {
        Box::pin(ready(Ok(locked(&self.state).dead_letters.clone())))
    }

    fn redrive<'a>(
        &'a self,
        letter: &'a DeadLetter,
        _: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, BackendError>> {
        Box::pin(async move {
            let mut message = letter.message.clone();
            message.body.remove(POISON);
            let place = self.append(&message, letter.place.partition).await?;
            self.published_as(place, UNKNOWN_SEQ);
            locked(&self.state).dead_letters.retain(|other| other.place != letter.place);
            self.progress.park(order(&message), -1);
            Ok(place)
        })
    }

    fn settled(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move { self.topic.lag().await.map(drop) })
    }

    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        self.topic.tear_down()
    }
}

#[cfg(test)]
mod tests;
