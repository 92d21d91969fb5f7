//! Simulates the network between a run's actors and its broker.
//!
//! Faults are drawn from the seed and the message's name, so the same seed affects the same messages on every broker.
//!
//! A message may be delayed on its way to the consumer, duplicated or lost, an acknowledgement may be lost, and the
//! broker may be unreachable for a while. A spec may also name the message that a fault affects.

use std::sync::Arc;

use hashbrown::HashMap;
use model::journal::event::{InFlightAction as MessageFault, Message, Text};
use model::journal::manual::InFlightActionKind;
use model::spec::FaultKind;
use model::spec::dice::NamedRng;
use parking_lot::Mutex;

use super::in_flight::InFlightMessages;
use super::named::MessageFaults;
use super::{
    Availability, Broker, DeadLetter, Delivery, LEASE_US, MessagePosition, PollResult, PublishError, Topology,
};
use crate::backends::outages::Outages;
use crate::backends::store::BackendError;

/// The field of a message that decides its partition instead of its key.
pub(crate) const ROUTE: &str = "routed_by";
/// The delay of a message that the network holds back, in microseconds of run time.
pub(crate) const HELD_BACK_US: u64 = 60_000;
/// From this delivery on no acknowledgement is lost, so that every run ends.
const LOSSES_MAX: u64 = 4;
/// The first redelivery delay of a rejected message, in microseconds of run time. It doubles with each rejection.
const REDELIVERY_MIN_US: u64 = 20_000;
/// The longest delay at the default ack timeout: a little more than that, so that a wait for a crashed consumer's message
/// outlasts it. It grows with the timeout.
const REDELIVERY_MAX_US: u64 = 640_000;

/// The rates of the network's faults, as percentages of the messages.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FaultRates {
    /// Messages that are held back on their way to the consumer.
    pub held_back: u64,
    /// Acknowledgements that are lost on their way to the broker.
    pub lost_acks: u64,
    /// Messages that are delivered twice.
    pub doubled: u64,
    /// Messages whose first delivery is lost on its way.
    pub lost_messages: u64,
    /// Messages that are published under a wrong key.
    pub wrong_key: u64,
    /// The run time at which a partition is added.
    pub grows_at_us: Option<u64>,
}

/// One run's simulated network.
pub struct Network {
    broker: Arc<dyn Broker>,
    topology: Topology,
    rates: FaultRates,
    named: MessageFaults,
    /// The outages, which say when the broker is unreachable.
    outages: Arc<Outages>,
    dice: NamedRng,
    /// The factor by which a live run at a slow pace stretches times.
    stretch: u64,
    /// The number of times that each message was published.
    published: Mutex<HashMap<Text, u64>>,
    /// The longest delay of a rejected message, before it is stretched.
    redelivery_max_us: u64,
    /// Shared with every actor that may still publish.
    publishers: Arc<MayPublish>,
    /// In a scheduled run, the consumer number of each actor that is waiting for a message, by the actor's number.
    receivers: Mutex<HashMap<usize, u64>>,
}

/// Held by an actor that may still publish.
#[derive(Debug, Default)]
pub struct MayPublish;

/// The result of a consumer's poll after it has passed the network.
#[derive(Debug, Default)]
pub struct Arrived {
    /// The broker's result, unless the network lost it.
    pub taken: Option<PollResult>,
    /// The fault that the network injected, if any.
    pub mishap: Option<MessageFault>,
}

/// The result of rejecting a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NackResult {
    /// The message is redelivered after this many microseconds of run time.
    Again(u64),
    /// That was the message's last attempt.
    Dead(DeadLetter),
    /// The network lost the nack; the message is redelivered when its lease expires.
    Lost,
}

impl Network {
    /// Signals that an actor may still publish, for as long as the result is held.
    pub(crate) fn may_publish(&self) -> Arc<MayPublish> {
        Arc::clone(&self.publishers)
    }

    /// Whether any actor may still publish. Between its polls, such an actor looks idle.
    pub(crate) fn has_publishers(&self) -> bool {
        Arc::strong_count(&self.publishers) > 1
    }

    /// Creates a network in front of this broker.
    pub fn new(
        broker: Arc<dyn Broker>,
        topology: Topology,
        rates: FaultRates,
        outages: Arc<Outages>,
        dice: NamedRng,
        stretch: u64,
    ) -> Self {
        let (named, published) = (MessageFaults::default(), Mutex::default());
        Self {
            broker,
            topology,
            rates,
            named,
            outages,
            dice,
            stretch,
            published,
            redelivery_max_us: REDELIVERY_MAX_US,
            publishers: Arc::default(),
            receivers: Mutex::default(),
        }
    }

    /// Adds faults that name a message.
    pub(crate) fn with_named(self, named: MessageFaults) -> Self {
        Self { named, ..self }
    }

    /// Scales the longest redelivery delay to this ack timeout, in microseconds of run time.
    pub(crate) fn with_ack_timeout(self, timeout_us: u64) -> Self {
        Self {
            redelivery_max_us: REDELIVERY_MAX_US
                .max(timeout_us / self.stretch * REDELIVERY_MAX_US / LEASE_US),
            ..self
        }
    }

    /// Returns the faults that name a message.
    pub fn named(&self) -> &MessageFaults {
        &self.named
    }

    /// Returns the delay that the spec or the seed gives a message published now, in microseconds of run time. Call it
    /// once for each publish: the seed draws again each time, unless the broker is unreachable.
    pub(crate) fn late_us(&self, message: &Message, now_us: u64) -> Option<u64> {
        if self.is_down(now_us) {
            return None;
        }
        let asked = self.named.asked(FaultKind::LateMessage, message);
        let named = asked.map(|asked| asked.for_ms.map_or(HELD_BACK_US, |for_ms| for_ms * 1_000));
        let late_us = named.or_else(|| self.holds_back(message).then_some(HELD_BACK_US))?;
        Some(late_us * self.stretch)
    }

    /// Returns the delay of a message that is forwarded to the second topic. That hop has its own draws.
    pub(crate) fn late_on_us(&self, message: &Message) -> Option<u64> {
        let is_held = self.dice.below(&["held-back-on", &message.id], 100) < self.rates.held_back;
        is_held.then_some(HELD_BACK_US * self.stretch)
    }

    /// Returns the broker behind the network.
    pub fn broker(&self) -> &dyn Broker {
        &*self.broker
    }

    /// Publishes a message, which the broker delivers after this delay.
    ///
    /// # Errors
    /// When the broker cannot be reached, or is full.
    pub async fn publish(
        &self,
        message: &Message,
        now_us: u64,
        late_us: u64,
    ) -> Result<MessagePosition, PublishError> {
        if self.is_down(now_us) {
            return Err(PublishError::Unreachable);
        }
        self.broker.publish(message, self.partition(message, now_us), now_us, now_us + late_us).await
    }

    /// Whether messages are spread by key.
    pub(crate) fn is_partitioned(&self) -> bool {
        matches!(self.topology, Topology::Partitioned { .. })
    }

    /// Returns the partition of the retry topic.
    pub(crate) fn retry_partition(&self) -> Option<u64> {
        self.topology.retry_partition()
    }

    /// Publishes a message again to this partition, to be retried after a delay.
    ///
    /// # Errors
    /// As [`Network::publish`].
    pub(crate) async fn publish_again(
        &self,
        message: &Message,
        partition: u64,
        now_us: u64,
    ) -> Result<MessagePosition, PublishError> {
        if self.is_down(now_us) {
            return Err(PublishError::Unreachable);
        }
        let again_us = now_us + REDELIVERY_MIN_US * self.stretch;
        self.broker.publish(message, partition, now_us, again_us).await
    }

    /// Returns a key's partition in the second topic, if there is that topic.
    pub(crate) fn second_partition(&self, key: &str) -> Option<u64> {
        self.topology.second_partition(key)
    }

    /// Forwards a message to a partition of the second topic, which delivers it after this delay.
    ///
    /// # Errors
    /// As [`Network::publish`].
    pub(crate) async fn publish_on(
        &self,
        message: &Message,
        partition: u64,
        now_us: u64,
        late_us: u64,
    ) -> Result<MessagePosition, PublishError> {
        if self.is_down(now_us) {
            return Err(PublishError::Unreachable);
        }
        self.broker.publish(message, partition, now_us, now_us + late_us).await
    }

    /// Returns when a consumer can get its next message, taking outages into account.
    pub fn prospect(&self, consumer: u64, now_us: u64) -> Availability {
        let up_us = self.up_again(now_us);
        match self.broker.prospect(consumer, now_us) {
            Availability::Ready if up_us > now_us => Availability::At(up_us),
            Availability::At(from_us) => Availability::At(from_us.max(up_us)),
            other => other,
        }
    }

    /// Notes that an actor starts to wait for a message as this consumer, or with `None` that it has stopped.
    pub(crate) fn note_receiver(&self, actor: usize, consumer: Option<u64>) {
        let mut receivers = self.receivers.lock();
        match consumer {
            Some(consumer) => receivers.insert(actor, consumer),
            None => receivers.remove(&actor),
        };
    }

    /// Returns the actors that are waiting for a message and would find none now.
    pub(crate) fn idle_receivers(&self, now_us: u64) -> Vec<usize> {
        let receivers = self.receivers.lock();
        let idle =
            receivers.iter().filter(|(_, consumer)| self.prospect(**consumer, now_us) != Availability::Ready);
        idle.map(|(actor, _)| *actor).collect()
    }

    /// Asks the broker for a message.
    ///
    /// # Errors
    /// When a real broker does not answer.
    pub async fn take(&self, consumer: u64, now_us: u64) -> Result<Arrived, BackendError> {
        if self.is_down(now_us) {
            return Ok(Arrived::default());
        }
        let taken = self.broker.take(consumer, now_us).await?;
        let Some(PollResult::Delivery(delivery)) = &taken else { return Ok(Arrived { taken, mishap: None }) };
        if self.has_fault(delivery, FaultKind::LostMessage) {
            self.named.strikes(FaultKind::LostMessage, &delivery.message);
            let mishap = message_fault(InFlightActionKind::Drop, delivery, Some(self.broker.lose(delivery)));
            return Ok(Arrived { taken: None, mishap: Some(mishap) });
        }
        let mishap = self.doubled(delivery, now_us);
        Ok(Arrived { taken, mishap })
    }

    /// Duplicates a delivery, if the spec or the seed says so.
    fn doubled(&self, delivery: &Delivery, now_us: u64) -> Option<MessageFault> {
        if !self.has_fault(delivery, FaultKind::DoubleMessage) {
            return None;
        }
        self.named.strikes(FaultKind::DoubleMessage, &delivery.message);
        self.broker.double(delivery, now_us);
        Some(message_fault(InFlightActionKind::Double, delivery, None))
    }

    /// Whether the spec or the seed loses or duplicates a delivery. The seed affects only the first attempt.
    fn has_fault(&self, delivery: &Delivery, kind: FaultKind) -> bool {
        if delivery.copy {
            return false;
        }
        let (name, percent) = match kind {
            FaultKind::LostMessage => ("lost-message", self.rates.lost_messages),
            _ => ("double-message", self.rates.doubled),
        };
        let is_first = delivery.attempt == 1 && !delivery.redriven;
        self.named.will_strike(kind, &delivery.message)
            || is_first && percent > 0 && self.dice.below(&[name, &delivery.message.id], 100) < percent
    }

    /// Takes up to `at_most` messages that follow a delivery in its partition, each with the fault that the network
    /// injected.
    ///
    /// # Errors
    /// When a real broker does not answer.
    pub async fn take_behind(
        &self,
        first: &Delivery,
        now_us: u64,
        at_most: u64,
    ) -> Result<Vec<(Delivery, Option<MessageFault>)>, BackendError> {
        let mut behind = self.broker.take_behind(first, now_us, at_most).await?;
        // A lost message is delivered later, and so is everything behind it.
        let is_lost = |delivery: &Delivery| self.has_fault(delivery, FaultKind::LostMessage);
        let here = behind.iter().position(is_lost).unwrap_or(behind.len());
        for later in behind.drain(here..) {
            self.broker.release(&later, now_us).await?;
        }
        let arrived = behind.into_iter().map(|delivery| {
            let mishap = self.doubled(&delivery, now_us);
            (delivery, mishap)
        });
        Ok(arrived.collect())
    }

    /// Returns a message that was not handled. Returns false if the broker is unreachable; the message is then
    /// redelivered when its lease expires.
    ///
    /// # Errors
    /// When a real broker does not answer.
    pub async fn release(&self, delivery: &Delivery, now_us: u64) -> Result<bool, BackendError> {
        if self.is_down(now_us) {
            return Ok(false);
        }
        self.broker.release(delivery, now_us).await.map(|()| true)
    }

    /// Acknowledges a batch in one request, which arrives or is lost as a whole, as the last ack would alone. Returns
    /// false if it was lost.
    ///
    /// # Errors
    /// When a real broker does not answer.
    pub async fn ack(&self, deliveries: &[Delivery], now_us: u64) -> Result<bool, BackendError> {
        if self.loses_ack(deliveries, now_us) {
            return Ok(false);
        }
        self.broker.ack(deliveries).await.map(|()| true)
    }

    /// Whether the acknowledgement of these deliveries, or their offset commit, is lost. Called once for each.
    pub(crate) fn loses_ack(&self, deliveries: &[Delivery], now_us: u64) -> bool {
        let Some(last) = deliveries.last() else { return false };
        let name = ["lost-ack", &last.message.id, &last.number.to_string()];
        let is_drawn = last.number < LOSSES_MAX && self.dice.below(&name, 100) < self.rates.lost_acks;
        let is_named = |delivery: &&Delivery| self.named.strikes(FaultKind::LostAck, &delivery.message);
        let is_lost = deliveries.iter().filter(is_named).count() > 0 || is_drawn;
        // Every source is checked, because this delivery uses up a loss that the user has ordered.
        let loses = |in_flight: &dyn InFlightMessages| {
            deliveries.iter().filter(|delivery| in_flight.loses_ack(delivery)).count() > 0
        };
        let manual = self.broker.in_flight().is_some_and(loses);
        is_lost || manual || self.is_down(now_us)
    }

    /// Sends a heartbeat for a delivery, and returns when its ack timeout now expires, if it was extended.
    pub(crate) async fn extend(&self, delivery: &Delivery, now_us: u64) -> Result<Option<u64>, BackendError> {
        if self.is_down(now_us) {
            return Ok(None);
        }
        self.broker.extend(delivery, now_us).await
    }

    /// Rejects a message.
    ///
    /// # Errors
    /// When a real broker does not answer.
    pub async fn nack(
        &self,
        delivery: &Delivery,
        now_us: u64,
        reason: &str,
    ) -> Result<NackResult, BackendError> {
        if self.is_down(now_us) {
            return Ok(NackResult::Lost);
        }
        let doublings = u32::try_from(delivery.attempt.saturating_sub(1)).unwrap_or(u32::MAX);
        let wait_us =
            REDELIVERY_MIN_US.saturating_mul(2_u64.saturating_pow(doublings)).min(self.redelivery_max_us);
        let wait_us = wait_us * self.stretch;
        let dead = self.broker.nack(delivery, now_us + wait_us, reason).await?;
        Ok(dead.map_or(NackResult::Again(wait_us), NackResult::Dead))
    }

    /// Returns the partition that the publisher chooses for a message. A wrong key is one that no two messages share.
    pub(crate) fn partition(&self, message: &Message, now_us: u64) -> u64 {
        let is_wrong = self.rates.wrong_key > 0
            && self.dice.below(&["wrong-key", &message.id], 100) < self.rates.wrong_key;
        let key = match message.text(ROUTE) {
            _ if is_wrong => &message.id,
            "" => &message.key,
            route => route,
        };
        let more = u64::from(self.rates.grows_at_us.is_some_and(|at_us| now_us >= at_us));
        self.topology.partition(key, more)
    }

    /// Whether this publish of a message is delayed; each publish has its own draw.
    fn holds_back(&self, message: &Message) -> bool {
        if self.rates.held_back == 0 {
            return false;
        }
        let times = self.count(&message.id).to_string();
        self.dice.below(&["held-back", &message.id, &times], 100) < self.rates.held_back
    }

    fn count(&self, id: &str) -> u64 {
        let mut published = self.published.lock();
        let times = published.entry(id.into()).or_default();
        *times += 1;
        *times
    }

    /// Returns the run time at which the broker is reachable again, or `now_us` if it is now.
    fn up_again(&self, now_us: u64) -> u64 {
        self.outages.broker_up_again(now_us)
    }

    pub(crate) fn is_down(&self, now_us: u64) -> bool {
        self.up_again(now_us) != now_us
    }
}

/// Returns the journal's record of a fault on a delivery.
fn message_fault(act: InFlightActionKind, delivery: &Delivery, again_at_us: Option<u64>) -> MessageFault {
    let message = delivery.message.id.clone();
    MessageFault { act, card: message.clone(), message, before: None, again_at_us }
}
