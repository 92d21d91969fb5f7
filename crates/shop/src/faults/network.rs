//! Simulates the network in front of the shop's topic: outages, reordering, duplicates, poison messages and held events.
//!
//! What the broker can do itself, it does: see its [`Abilities`](lab_runner::backends::broker::standing::Abilities).

mod dead_letters;
mod extras;

use std::collections::{BTreeSet, HashMap};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use async_trait::async_trait;
use futures::future::{BoxFuture, ready};
use lab_runner::backends::broker::standing::{Ack, DELIVERIES_MAX, Topic};
use lab_runner::backends::broker::{
    Availability, Broker, DeadLetter, Delivery, MessagePosition, PollResult, PublishError, Topology,
};
use lab_runner::backends::store::BackendError;
use lab_runner::context::wait_for_send_entry;
use lab_runner::journal::recorder::{Draft, Recorder};
use model::journal::event::{Event, InFlightAction, Message, Value};
use model::journal::manual::{InFlightActionKind, NETWORK};
use model::shop::{PARTITIONS, Traffic};
use parking_lot::Mutex;
use tokio::sync::{Notify, oneshot};
use tokio::time::{sleep, timeout};

use self::dead_letters::DeadLetters;
use self::extras::{Extras, is_extra};
use crate::faults::held::HeldEvents;
use crate::observe::audit::BrokerGauges;
use crate::services::broker::{BrokerClient, CARRIER_REFUSED};
use crate::services::connections::{IDLE_POLL_EVERY, RECONNECT_EVERY};
use crate::state::progress::{Progress, TargetedFault};
use crate::state::schema::{LAST_VERSION, POISON, order_of_event};
use crate::state::switches::Switches;

/// A failed publish is reported for this long, unless a later one succeeds.
const PUBLISH_ERROR_SHOWN: Duration = Duration::from_secs(10);
/// How often a waiting consumer looks for a message whose time has come.
const POLL_EVERY: Duration = Duration::from_millis(100);
/// The `seq` of a delivery whose publish has no entry in the journal, or one that is no longer known.
const UNKNOWN_SEQ: u64 = 1;
/// The `seq` of a delivery whose publish is still to be written into the journal.
const PENDING_SEQ: u64 = 0;

/// The [`Broker`] that the shop's actors see.
pub(crate) struct ShopNetwork {
    pub topic: Arc<dyn Topic>,
    /// The events that wait for the user. This lock may be held while any other is taken.
    pub held: Mutex<HeldEvents>,
    arrivals: Arc<Notify>,
    progress: Arc<Progress>,
    switches: Arc<Switches>,
    recorder: Recorder,
    is_cut: AtomicBool,
    /// The partitions over which publishers spread the keys. They learn of a new one after the broker has added it.
    partitions: AtomicU64,
    /// Signals a new entry in [`NetworkState::in_doubt`].
    doubt_added: Notify,
    /// Signals a call of [`Extras::set_aside`].
    delivery_set_aside: Notify,
    state: Mutex<NetworkState>,
}

#[derive(Default)]
struct NetworkState {
    /// For each message in the topic, the `seq` of the journal entry that published it.
    publications: HashMap<MessagePosition, u64>,
    extras: Extras,
    /// Why the broker has refused an ack, by the delivery's [`identity`]. A reason is kept until its consumer asks.
    refusals: HashMap<(MessagePosition, u64, u64), String>,
    /// When and why the latest publish failed, if it did.
    publish_error: Option<(Instant, String)>,
    dead_letters: DeadLetters,
    /// Orders with a publish that was sent and not confirmed.
    in_doubt: BTreeSet<u64>,
}

/// The partition of a key in a topic with this many partitions.
pub(crate) fn partition_of(key: &str, partitions: u64) -> u64 {
    Topology::Partitioned { partitions, consumers: PARTITIONS, second_hop: false }.partition(key, 0)
}

/// Tells two deliveries of one message apart.
const fn identity(delivery: &Delivery) -> (MessagePosition, u64, u64) {
    (delivery.place, delivery.number, delivery.generation)
}

impl ShopNetwork {
    pub(crate) fn new(
        topic: Arc<dyn Topic>,
        arrivals: Arc<Notify>,
        progress: Arc<Progress>,
        switches: Arc<Switches>,
        recorder: Recorder,
    ) -> Self {
        Self {
            topic,
            held: Mutex::default(),
            arrivals,
            progress,
            switches,
            recorder,
            is_cut: AtomicBool::new(false),
            partitions: AtomicU64::new(PARTITIONS),
            doubt_added: Notify::new(),
            delivery_set_aside: Notify::new(),
            state: Mutex::default(),
        }
    }

    /// While it is cut, nothing is published or delivered. Acknowledgements in flight still arrive.
    pub(crate) fn set_cut(&self, is_cut: bool) {
        self.is_cut.store(is_cut, Ordering::SeqCst);
        self.topic.set_cut(is_cut);
        self.arrivals.notify_waiters();
    }

    /// Tells the publishers how many partitions the topic has.
    pub(crate) fn set_partitions(&self, partitions: u64) {
        self.partitions.store(partitions, Ordering::SeqCst);
    }

    /// Changes the number of consumers.
    pub(crate) fn set_consumers(&self, consumers: u64) {
        self.topic.set_consumers(consumers);
        // An event that was set aside would keep its queue from moving, and so wait in vain to be overtaken.
        self.state.lock().extras.make_set_aside_due();
        self.arrivals.notify_waiters();
    }

    /// Gives the deliveries that were set aside back to the broker, once they have been overtaken.
    pub(crate) async fn requeue_overtaken(self: Arc<Self>) {
        loop {
            if !self.state.lock().extras.has_set_aside() {
                self.delivery_set_aside.notified().await;
            }
            sleep(POLL_EVERY).await;
            let overtaken = self.state.lock().extras.take_overtaken(&self.progress);
            for delivery in overtaken {
                self.requeue(&delivery, None).await;
            }
        }
    }

    /// Gives a delivery back to the broker, across any outage. `handled` is its version if a consumer has handled it.
    async fn requeue(&self, delivery: &Delivery, handled: Option<u64>) {
        while self.topic.requeue(delivery).await.is_err() {
            sleep(RECONNECT_EVERY).await;
        }
        self.progress.closed(order_of_event(&delivery.message), handled);
    }

    /// Whether the broker makes a duplicate itself. It cannot delay one without holding up the events behind it.
    fn broker_repeats(&self) -> bool {
        self.topic.abilities().repeats && self.switches.traffic().duplicate_delay_s == 0
    }

    /// Whether the network is to copy the order's last event. Only the first call says so.
    fn takes_copy(&self, id: u64) -> bool {
        if !self.progress.take_fault(id, TargetedFault::Duplicate) {
            return false;
        }
        // A trigger always gets its copy, and a random fault only while there is room.
        self.state.lock().extras.has_room() || !self.progress.has_random_fault(id)
    }

    /// Has the broker deliver a handled event again, if a duplicate is aimed at it. False if it is to be acknowledged.
    pub(crate) async fn repeat(&self, delivery: &Delivery) -> bool {
        let is_meant = self.topic.abilities().repeats
            && !is_extra(delivery)
            && delivery.message.version == LAST_VERSION
            && self.progress.take_fault(order_of_event(&delivery.message), TargetedFault::Duplicate);
        if is_meant {
            self.record(delivery, InFlightActionKind::Double);
            self.requeue(delivery, Some(LAST_VERSION)).await;
        }
        is_meant
    }

    /// Stores a message in the topic. After a failure the broker may have it all the same, so its order is in doubt.
    async fn append(&self, message: &Message, partition: u64) -> Result<MessagePosition, BackendError> {
        if self.is_cut.load(Ordering::SeqCst) {
            return Err(BackendError::Lost("the link to the broker is cut".into()));
        }
        self.topic.check_connected()?;
        let id = order_of_event(message);
        self.progress.stored(id, message.version, 1);
        let appended = self.topic.append(message, partition).await;
        let error = appended.as_ref().err().map(|error| (Instant::now(), error.clone().into_sentence()));
        self.state.lock().publish_error = error;
        match appended {
            Ok(_) => self.progress.reached(id, message.version),
            Err(_) => {
                self.add_doubt(id);
                self.progress.stored(id, message.version, -1);
            }
        }
        appended
    }

    fn add_doubt(&self, id: u64) {
        let mut state = self.state.lock();
        if state.in_doubt.insert(id) {
            self.progress.in_doubt(id, 1);
            self.doubt_added.notify_one();
        }
    }

    /// Keeps the audit from calling an event lost while it may still arrive: a broker that was frozen stores a publish
    /// that has timed out long ago.
    pub(crate) async fn resolve_doubts(self: Arc<Self>) {
        loop {
            self.doubt_added.notified().await;
            let orders = std::mem::take(&mut self.state.lock().in_doubt);
            while self.topic.wait_until_consumed().await.is_err() {
                sleep(RECONNECT_EVERY).await;
            }
            for id in orders {
                self.progress.in_doubt(id, -1);
            }
        }
    }

    /// A consumer's next delivery: one of the network's own if that is due, or else the broker's next.
    async fn next(&self, consumer: u64) -> Option<Delivery> {
        if self.is_cut.load(Ordering::SeqCst) {
            return None;
        }
        let mut delivery = {
            let mut state = self.state.lock();
            if let Some(extra) = state.extras.take_due(consumer, &self.switches, &self.progress) {
                return Some(extra);
            }
            let mut delivery = self.topic.take(consumer)?;
            delivery.seq = self.seq_of_publish(&state, &delivery);
            delivery
        };
        let id = order_of_event(&delivery.message);
        self.progress.opened(id);
        self.progress.reached(id, delivery.message.version);
        if delivery.seq == PENDING_SEQ {
            // A fault must not be recorded before the publish of its event.
            delivery.seq =
                wait_for_send_entry(|| self.publication(delivery.place)).await.unwrap_or(UNKNOWN_SEQ);
        }
        self.disturb(delivery).await
    }

    /// The `seq` of the journal entry that published a delivery's message.
    fn seq_of_publish(&self, state: &NetworkState, delivery: &Delivery) -> u64 {
        // Only a first delivery can come before its entry. A publish that was never confirmed gets no entry.
        let expects_no_entry =
            delivery.number > 1 || self.progress.is_in_doubt(order_of_event(&delivery.message));
        match state.publications.get(&delivery.place) {
            Some(seq) => *seq,
            None if expects_no_entry => UNKNOWN_SEQ,
            None => PENDING_SEQ,
        }
    }

    /// Holds, copies or delays a delivery, if such a fault is aimed at it. Returns it if its consumer gets it now.
    async fn disturb(&self, delivery: Delivery) -> Option<Delivery> {
        let id = order_of_event(&delivery.message);
        let version = delivery.message.version;
        let is_wanted = self.held.lock().wants(id, version);
        if is_wanted || self.state.lock().extras.has_manual(id) {
            return self.hold(delivery).await;
        }
        if version == LAST_VERSION && !self.broker_repeats() && self.takes_copy(id) {
            let late = Duration::from_secs(self.switches.traffic().duplicate_delay_s);
            let copy = Delivery { copy: true, number: 2, ..delivery.clone() };
            self.add_extra(copy, InFlightActionKind::Double, late);
        }
        if version == LAST_VERSION - 1 && self.progress.take_fault(id, TargetedFault::Reorder) {
            return self.delay(delivery).await;
        }
        Some(delivery)
    }

    /// Keeps an event back until it has been overtaken. Returns it if it must be delivered now after all.
    async fn delay(&self, delivery: Delivery) -> Option<Delivery> {
        if self.topic.abilities().reorders {
            self.record(&delivery, InFlightActionKind::Hold);
            self.state.lock().extras.set_aside(delivery);
            self.delivery_set_aside.notify_one();
            return None;
        }
        // The broker counts it as delivered, so the partition goes on with the next event.
        let id = order_of_event(&delivery.message);
        match self.remove(&delivery).await {
            Ok(Ack::Accepted) => self.add_extra(delivery, InFlightActionKind::Hold, Duration::ZERO),
            Ok(Ack::Refused(_)) => {}
            Err(_) => return Some(delivery),
        }
        self.progress.closed(id, None);
        None
    }

    /// Takes an event out of the broker and keeps it for the user. Returns it if it must be delivered after all.
    async fn hold(&self, delivery: Delivery) -> Option<Delivery> {
        match self.remove(&delivery).await {
            Ok(Ack::Accepted) => {}
            Ok(Ack::Refused(_)) => {
                self.progress.closed(order_of_event(&delivery.message), None);
                return None;
            }
            Err(_) => return Some(delivery),
        }
        let id = order_of_event(&delivery.message);
        let mut held = self.held.lock();
        if !held.wants(id, delivery.message.version) || !held.hold(id, &delivery) {
            // Its order was released meanwhile, and it must not overtake the events that were held before it.
            self.state.lock().extras.add_now(delivery);
            return None;
        }
        self.record(&delivery, InFlightActionKind::Hold);
        self.progress.park(id, 1);
        self.progress.closed(id, None);
        None
    }

    /// Passes a held event to the consumer of its partition. The signal tells when it has been handled.
    pub(crate) fn deliver_held(&self, delivery: Delivery, stays_held: bool) -> oneshot::Receiver<()> {
        let id = order_of_event(&delivery.message);
        self.progress.opened(id);
        if stays_held {
            self.record(&delivery, InFlightActionKind::Double);
        } else {
            self.progress.park(id, -1);
        }
        let mut state = self.state.lock();
        let handled = state.extras.add_manual(delivery);
        self.arrivals.notify_waiters();
        handled
    }

    /// Writes into the journal what the network has done to a delivery.
    fn record(&self, delivery: &Delivery, act: InFlightActionKind) {
        let id = delivery.message.id.clone();
        let event = Event::InFlight(InFlightAction {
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

    /// Has the network itself deliver an event behind its order's last event, and at least this `late`.
    fn add_extra(&self, delivery: Delivery, act: InFlightActionKind, late: Duration) {
        self.progress.opened(order_of_event(&delivery.message));
        self.record(&delivery, act);
        let delivery = Delivery { seq: delivery.seq.max(UNKNOWN_SEQ), ..delivery };
        self.state.lock().extras.add_behind(delivery, late);
    }

    /// Acknowledges a delivery in the broker, unless only the network has it.
    async fn remove(&self, delivery: &Delivery) -> Result<Ack, BackendError> {
        if is_extra(delivery) {
            return Ok(Ack::Accepted);
        }
        let ack = self.topic.acknowledge(delivery).await?;
        if ack == Ack::Accepted {
            self.state.lock().publications.remove(&delivery.place);
            self.progress.stored(order_of_event(&delivery.message), delivery.message.version, -1);
        }
        Ok(ack)
    }
}

#[async_trait]
impl BrokerClient for ShopNetwork {
    fn is_down(&self) -> bool {
        self.is_cut.load(Ordering::SeqCst) || self.topic.check_connected().is_err()
    }

    async fn wait_for_message(&self, consumer: u64) {
        loop {
            let mut arrival = pin!(self.arrivals.notified());
            arrival.as_mut().enable();
            if self.prospect(consumer, 0) == Availability::Ready {
                return;
            }
            let wait = if self.progress.is_settled() { IDLE_POLL_EVERY } else { POLL_EVERY };
            let is_member = |traffic: &Traffic| consumer < traffic.consumers;
            if is_member(&self.switches.traffic()) {
                let _ = timeout(wait, arrival).await;
            } else {
                // A consumer that has left still settles what the broker had sent it.
                let _ = timeout(IDLE_POLL_EVERY, self.switches.until(is_member)).await;
            }
        }
    }

    fn keep(&self, delivery: &Delivery) {
        self.topic.keep(delivery);
    }

    fn take_refusal(&self, delivery: &Delivery) -> Option<String> {
        self.state.lock().refusals.remove(&identity(delivery))
    }

    fn give_up(&self, delivery: &Delivery) {
        self.progress.closed(order_of_event(&delivery.message), Some(delivery.message.version));
    }
}

impl BrokerGauges for ShopNetwork {
    fn topic(&self) -> &dyn Topic {
        &*self.topic
    }

    fn count_dead_letters(&self) -> u64 {
        self.adopt_dead_letters();
        self.state.lock().dead_letters.waiting.len() as u64
    }

    fn publish_error(&self) -> Option<String> {
        let (failed_at, error) = self.state.lock().publish_error.clone()?;
        if failed_at.elapsed() < PUBLISH_ERROR_SHOWN { Some(error) } else { None }
    }

    fn has_new_partition(&self) -> bool {
        self.partitions.load(Ordering::SeqCst) > PARTITIONS
    }
}

impl Broker for ShopNetwork {
    fn version(&self) -> String {
        self.topic.version()
    }

    fn publish<'a>(
        &'a self,
        message: &'a Message,
        _: u64,
        _: u64,
        _: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, PublishError>> {
        Box::pin(async move {
            let mut message = message.clone();
            let partition = partition_of(&message.key, self.partitions.load(Ordering::SeqCst));
            let poison = TargetedFault::Poison { version: message.version };
            if !self.is_cut.load(Ordering::SeqCst)
                && self.progress.take_fault(order_of_event(&message), poison)
            {
                message.body.insert(POISON.into(), Value::Integer(1));
            }
            self.append(&message, partition).await.map_err(|_| PublishError::Unreachable)
        })
    }

    fn published_as(&self, place: MessagePosition, seq: u64) {
        self.state.lock().publications.insert(place, seq);
    }

    fn publication(&self, place: MessagePosition) -> Option<u64> {
        self.state.lock().publications.get(&place).copied()
    }

    fn prospect(&self, consumer: u64, _: u64) -> Availability {
        if self.is_cut.load(Ordering::SeqCst) {
            return Availability::Nothing;
        }
        let is_ready = self.topic.is_ready(consumer)
            || self.state.lock().extras.has_due(consumer, &self.switches, &self.progress);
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
        Box::pin(async move {
            self.requeue(delivery, None).await;
            Ok(())
        })
    }

    fn lose(&self, delivery: &Delivery) -> u64 {
        self.topic.crash(delivery);
        self.progress.closed(order_of_event(&delivery.message), None);
        self.recorder.elapsed_us()
    }

    fn double(&self, delivery: &Delivery, _: u64) {
        let copy = Delivery { copy: true, ..delivery.clone() };
        self.add_extra(copy, InFlightActionKind::Double, Duration::ZERO);
    }

    fn ack<'a>(&'a self, deliveries: &'a [Delivery]) -> BoxFuture<'a, Result<(), BackendError>> {
        Box::pin(async move {
            for delivery in deliveries {
                if let Ack::Refused(why) = self.remove(delivery).await? {
                    self.state.lock().refusals.insert(identity(delivery), why.clone());
                    return Err(BackendError::Lost(why));
                }
                self.progress.closed(order_of_event(&delivery.message), Some(delivery.message.version));
                self.state.lock().extras.end_manual(delivery);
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
            if reason == CARRIER_REFUSED || delivery.number >= DELIVERIES_MAX {
                return self.dead_letter(delivery, delivery.attempt, reason).await.map(Some);
            }
            let delay = Duration::from_micros(again_us.saturating_sub(self.recorder.elapsed_us()));
            self.topic.reject(delivery, delay).await?;
            self.progress.closed(order_of_event(&delivery.message), None);
            Ok(None)
        })
    }

    fn dead_letters(&self) -> BoxFuture<'_, Result<Vec<DeadLetter>, BackendError>> {
        Box::pin(ready(Ok(self.state.lock().dead_letters.waiting.clone())))
    }

    fn redrive<'a>(
        &'a self,
        letter: &'a DeadLetter,
        _: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, BackendError>> {
        Box::pin(self.publish_again(letter))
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
