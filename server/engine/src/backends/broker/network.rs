//! Simulates the network between a run's actors and its broker.
//!
//! Faults are drawn from the seed and the message's name, so the same seed affects the same messages on every broker.
//!
//! A message may be held back on its way to the consumer, delivered twice or lost, an acknowledgement may be lost, and for
//! a while the broker may not be reached at all. A spec may also say which message it is that meets with this.

use std::sync::{Arc, Mutex, PoisonError};

use hashbrown::HashMap;
use lab::dice::Dice;
use lab::event::{Message, Text, Tray as Told};
use lab::hand::TrayAct;
use lab::spec::HardshipKind;

use super::named::Named;
use super::tray::Tray;
use super::{Broker, DeadLetter, Delivery, LEASE_US, Place, Prospect, Refused, Taken, Topology};
use crate::backends::outages::Outages;
use crate::backends::store::PortError;

/// The field of a message that decides its partition instead of its key.
pub(crate) const ROUTE: &str = "routed_by";
/// How long a message that the network holds back is late, in microseconds of run time.
pub const HELD_BACK_US: u64 = 60_000;
/// From this delivery on no acknowledgement is lost, so that every run ends.
const LOSSES_MAX: u64 = 4;
/// A message that is given back for the first time comes again after this, in microseconds of run time; each further
/// time it takes twice as long.
const AGAIN_MIN_US: u64 = 20_000;
/// The longest delay at the default ack timeout: a little more than that, so that a wait for a crashed consumer's message
/// outlasts it. It grows with the timeout.
const AGAIN_MAX_US: u64 = 640_000;

/// What the network does, in per cent of the messages.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Troubles {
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
    /// From this run time on there is one partition more.
    pub grows_at_us: Option<u64>,
}

/// One run's network.
pub struct Network {
    broker: Arc<dyn Broker>,
    topology: Topology,
    troubles: Troubles,
    named: Named,
    /// When the broker cannot be reached.
    outages: Arc<Outages>,
    dice: Dice,
    /// By how much a live run at a slow pace stretches times.
    stretch: u64,
    /// How often each message was published.
    published: Mutex<HashMap<Text, u64>>,
    /// The longest delay of a rejected message, before it is stretched.
    again_max_us: u64,
    /// Shared with every actor that may still publish.
    publishers: Arc<MayPublish>,
    /// In a scheduled run, the consumer number of each actor that is waiting for a message, by the actor's number.
    receivers: Mutex<HashMap<usize, u64>>,
}

/// Held by an actor that may still publish.
#[derive(Debug, Default)]
pub struct MayPublish;

/// What a consumer gets who asked for a message.
#[derive(Debug, Default)]
pub struct Arrived {
    /// What the broker handed out, unless it was lost on its way.
    pub taken: Option<Taken>,
    /// What the network did to it on its way, if it did anything.
    pub mishap: Option<Told>,
}

/// What became of a message that was given back.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum GivenBack {
    /// It comes again after so many microseconds of run time.
    Again(u64),
    /// It was its last attempt.
    Dead(DeadLetter),
    /// The network lost the word; the message comes again when the lease is over.
    Lost,
}

impl Network {
    /// Signals that an actor may still publish, for as long as the result is held.
    pub fn may_publish(&self) -> Arc<MayPublish> {
        Arc::clone(&self.publishers)
    }

    /// Whether any actor may still publish. Between its polls, such an actor looks idle.
    pub fn has_publishers(&self) -> bool {
        Arc::strong_count(&self.publishers) > 1
    }

    /// A network before this broker.
    pub fn new(
        broker: Arc<dyn Broker>,
        topology: Topology,
        troubles: Troubles,
        outages: Arc<Outages>,
        dice: Dice,
        stretch: u64,
    ) -> Self {
        let (named, published) = (Named::default(), Mutex::default());
        Self {
            broker,
            topology,
            troubles,
            named,
            outages,
            dice,
            stretch,
            published,
            again_max_us: AGAIN_MAX_US,
            publishers: Arc::default(),
            receivers: Mutex::default(),
        }
    }

    /// The same, with faults that name a message.
    pub fn with_named(self, named: Named) -> Self {
        Self { named, ..self }
    }

    /// The same, for a broker with this ack timeout in microseconds of run time.
    pub(crate) fn with_ack_timeout(self, timeout_us: u64) -> Self {
        Self { again_max_us: AGAIN_MAX_US.max(timeout_us / self.stretch * AGAIN_MAX_US / LEASE_US), ..self }
    }

    /// The faults that name a message.
    pub fn named(&self) -> &Named {
        &self.named
    }

    /// The delay that the spec or the seed gives a message published now, in microseconds of run time. Called once for
    /// each publish: the seed draws again each time, unless the broker is unreachable.
    pub fn late_us(&self, message: &Message, now_us: u64) -> Option<u64> {
        if self.is_down(now_us) {
            return None;
        }
        let asked = self.named.asked(HardshipKind::LateMessage, message);
        let named = asked.map(|asked| asked.for_ms.map_or(HELD_BACK_US, |for_ms| for_ms * 1_000));
        let late_us = named.or_else(|| self.holds_back(message).then_some(HELD_BACK_US))?;
        Some(late_us * self.stretch)
    }

    /// The same for a message that is handed on into the second topic. That hop holds messages back by draws of its own.
    pub fn late_on_us(&self, message: &Message) -> Option<u64> {
        let is_held = self.dice.below(&["held-back-on", &message.id], 100) < self.troubles.held_back;
        is_held.then_some(HELD_BACK_US * self.stretch)
    }

    /// The broker behind it.
    pub fn broker(&self) -> &dyn Broker {
        &*self.broker
    }

    /// Publishes a message, which the broker delivers after this delay.
    ///
    /// # Errors
    /// When the broker cannot be reached, or is full.
    pub async fn publish(&self, message: &Message, now_us: u64, late_us: u64) -> Result<Place, Refused> {
        if self.is_down(now_us) {
            return Err(Refused::Unreachable);
        }
        self.broker.publish(message, self.partition(message, now_us), now_us, now_us + late_us).await
    }

    /// Whether messages are spread by key.
    pub fn is_partitioned(&self) -> bool {
        matches!(self.topology, Topology::Partitioned { .. })
    }

    /// Where messages lie that are to be tried again beside the others.
    pub fn retry_partition(&self) -> Option<u64> {
        self.topology.retry_partition()
    }

    /// Publishes a message again to this partition, to be retried after a delay.
    ///
    /// # Errors
    /// As [`Network::publish`].
    pub async fn publish_again(
        &self,
        message: &Message,
        partition: u64,
        now_us: u64,
    ) -> Result<Place, Refused> {
        if self.is_down(now_us) {
            return Err(Refused::Unreachable);
        }
        let again_us = now_us + AGAIN_MIN_US * self.stretch;
        self.broker.publish(message, partition, now_us, again_us).await
    }

    /// Where a key's messages lie in the second topic; `None` where there is none.
    pub fn second_partition(&self, key: &str) -> Option<u64> {
        self.topology.second_partition(key)
    }

    /// Forwards a message to a partition of the second topic, which delivers it after this delay.
    ///
    /// # Errors
    /// As [`Network::publish`].
    pub async fn publish_on(
        &self,
        message: &Message,
        partition: u64,
        now_us: u64,
        late_us: u64,
    ) -> Result<Place, Refused> {
        if self.is_down(now_us) {
            return Err(Refused::Unreachable);
        }
        self.broker.publish(message, partition, now_us, now_us + late_us).await
    }

    /// What there is for a consumer.
    pub fn prospect(&self, consumer: u64, now_us: u64) -> Prospect {
        let up_us = self.up_again(now_us);
        match self.broker.prospect(consumer, now_us) {
            Prospect::Ready if up_us > now_us => Prospect::At(up_us),
            Prospect::At(from_us) => Prospect::At(from_us.max(up_us)),
            other => other,
        }
    }

    /// Notes that an actor starts to wait for a message as this consumer, or with `None` that it has stopped.
    pub(crate) fn note_receiver(&self, actor: usize, consumer: Option<u64>) {
        let mut receivers = self.receivers.lock().unwrap_or_else(PoisonError::into_inner);
        match consumer {
            Some(consumer) => receivers.insert(actor, consumer),
            None => receivers.remove(&actor),
        };
    }

    /// The actors that are waiting for a message and would find none now.
    pub(crate) fn idle_receivers(&self, now_us: u64) -> Vec<usize> {
        let receivers = self.receivers.lock().unwrap_or_else(PoisonError::into_inner);
        let idle =
            receivers.iter().filter(|(_, consumer)| self.prospect(**consumer, now_us) != Prospect::Ready);
        idle.map(|(actor, _)| *actor).collect()
    }

    /// Asks the broker for a message.
    ///
    /// # Errors
    /// When a real broker does not answer.
    pub async fn take(&self, consumer: u64, now_us: u64) -> Result<Arrived, PortError> {
        if self.is_down(now_us) {
            return Ok(Arrived::default());
        }
        let taken = self.broker.take(consumer, now_us).await?;
        let Some(Taken::Delivery(delivery)) = &taken else { return Ok(Arrived { taken, mishap: None }) };
        if self.meets(delivery, HardshipKind::LostMessage) {
            self.named.strikes(HardshipKind::LostMessage, &delivery.message);
            let mishap = told(TrayAct::Drop, delivery, Some(self.broker.lose(delivery)));
            return Ok(Arrived { taken: None, mishap: Some(mishap) });
        }
        let mishap = self.doubled(delivery, now_us);
        Ok(Arrived { taken, mishap })
    }

    /// Delivers what is handed out once more, if the spec or the seed says so.
    fn doubled(&self, delivery: &Delivery, now_us: u64) -> Option<Told> {
        if !self.meets(delivery, HardshipKind::DoubleMessage) {
            return None;
        }
        self.named.strikes(HardshipKind::DoubleMessage, &delivery.message);
        self.broker.double(delivery, now_us);
        Some(told(TrayAct::Double, delivery, None))
    }

    /// Whether a delivery is lost, or doubled, on its way: because the spec says so, or the seed, which hits the first
    /// attempt alone.
    fn meets(&self, delivery: &Delivery, kind: HardshipKind) -> bool {
        if delivery.copy {
            return false;
        }
        let (name, percent) = match kind {
            HardshipKind::LostMessage => ("lost-message", self.troubles.lost_messages),
            _ => ("double-message", self.troubles.doubled),
        };
        let is_first = delivery.attempt == 1 && !delivery.redriven;
        self.named.will_strike(kind, &delivery.message)
            || is_first && percent > 0 && self.dice.below(&[name, &delivery.message.id], 100) < percent
    }

    /// Asks for what lies behind a delivery in its partition; at most so many messages, each with what the network did to it.
    ///
    /// # Errors
    /// When a real broker does not answer.
    pub async fn take_behind(
        &self,
        first: &Delivery,
        now_us: u64,
        at_most: u64,
    ) -> Result<Vec<(Delivery, Option<Told>)>, PortError> {
        let mut behind = self.broker.take_behind(first, now_us, at_most).await?;
        // What is lost on its way comes later, and so does everything behind it.
        let is_lost = |delivery: &Delivery| self.meets(delivery, HardshipKind::LostMessage);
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

    /// Gives a message back that was not looked at; false when the broker is not reached, and it comes again when its lease
    /// is over.
    ///
    /// # Errors
    /// When a real broker does not answer.
    pub async fn release(&self, delivery: &Delivery, now_us: u64) -> Result<bool, PortError> {
        if self.is_down(now_us) {
            return Ok(false);
        }
        self.broker.release(delivery, now_us).await.map(|()| true)
    }

    /// Acknowledges what was taken together in one message of the network, which arrives or is lost as a whole, as the last
    /// acknowledgement would alone; false when it was lost.
    ///
    /// # Errors
    /// When a real broker does not answer.
    pub async fn ack(&self, deliveries: &[Delivery], now_us: u64) -> Result<bool, PortError> {
        if self.loses_ack(deliveries, now_us) {
            return Ok(false);
        }
        self.broker.ack(deliveries).await.map(|()| true)
    }

    /// Whether the acknowledgement of these deliveries, or their offset commit, is lost. Called once for each.
    pub(crate) fn loses_ack(&self, deliveries: &[Delivery], now_us: u64) -> bool {
        let Some(last) = deliveries.last() else { return false };
        let name = ["lost-ack", &last.message.id, &last.number.to_string()];
        let is_drawn = last.number < LOSSES_MAX && self.dice.below(&name, 100) < self.troubles.lost_acks;
        let is_named = |delivery: &&Delivery| self.named.strikes(HardshipKind::LostAck, &delivery.message);
        let is_lost = deliveries.iter().filter(is_named).count() > 0 || is_drawn;
        // Every source is checked, because this delivery uses up a loss that the user has ordered.
        let loses =
            |tray: &dyn Tray| deliveries.iter().filter(|delivery| tray.loses_ack(delivery)).count() > 0;
        let by_hand = self.broker.tray().is_some_and(loses);
        is_lost || by_hand || self.is_down(now_us)
    }

    /// Sends a heartbeat for a delivery, and returns when its ack timeout now expires, if it was extended.
    pub(crate) async fn extend(&self, delivery: &Delivery, now_us: u64) -> Result<Option<u64>, PortError> {
        if self.is_down(now_us) {
            return Ok(None);
        }
        self.broker.extend(delivery, now_us).await
    }

    /// Gives a message back.
    ///
    /// # Errors
    /// When a real broker does not answer.
    pub async fn nack(&self, delivery: &Delivery, now_us: u64, reason: &str) -> Result<GivenBack, PortError> {
        if self.is_down(now_us) {
            return Ok(GivenBack::Lost);
        }
        let doublings = u32::try_from(delivery.attempt.saturating_sub(1)).unwrap_or(u32::MAX);
        let wait_us = AGAIN_MIN_US.saturating_mul(2_u64.saturating_pow(doublings)).min(self.again_max_us);
        let wait_us = wait_us * self.stretch;
        let dead = self.broker.nack(delivery, now_us + wait_us, reason).await?;
        Ok(dead.map_or(GivenBack::Again(wait_us), GivenBack::Dead))
    }

    /// The publisher's side decides where a message lies. A wrong key is one that no two messages share.
    pub(crate) fn partition(&self, message: &Message, now_us: u64) -> u64 {
        let is_wrong = self.troubles.wrong_key > 0
            && self.dice.below(&["wrong-key", &message.id], 100) < self.troubles.wrong_key;
        let key = match message.text(ROUTE) {
            _ if is_wrong => &message.id,
            "" => &message.key,
            route => route,
        };
        let more = u64::from(self.troubles.grows_at_us.is_some_and(|at_us| now_us >= at_us));
        self.topology.partition(key, more)
    }

    /// Whether a message is late this time: each publication of it is drawn anew.
    fn holds_back(&self, message: &Message) -> bool {
        if self.troubles.held_back == 0 {
            return false;
        }
        let times = self.count(&message.id).to_string();
        self.dice.below(&["held-back", &message.id, &times], 100) < self.troubles.held_back
    }

    fn count(&self, id: &str) -> u64 {
        let mut published = self.published.lock().unwrap_or_else(PoisonError::into_inner);
        let times = published.entry(id.into()).or_default();
        *times += 1;
        *times
    }

    /// When the broker can be reached again; now, if it can be.
    fn up_again(&self, now_us: u64) -> u64 {
        self.outages.broker_up_again(now_us)
    }

    pub(crate) fn is_down(&self, now_us: u64) -> bool {
        self.up_again(now_us) != now_us
    }
}

/// What the network did to a delivery, as the journal records it.
fn told(act: TrayAct, delivery: &Delivery, again_at_us: Option<u64>) -> Told {
    let message = delivery.message.id.clone();
    Told { act, card: message.clone(), message, before: None, again_at_us }
}
