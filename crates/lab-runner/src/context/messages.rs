//! Steps that publish, receive, acknowledge, reject and forward messages.

use std::sync::Arc;

use futures::stream::{FuturesUnordered, StreamExt};
use hashbrown::{HashMap, HashSet};
use model::journal::event::{
    DeadLettered, Event, FAILED, InFlightAction, Message, Rebalanced, Stuck, Text, UNREADABLE, Value,
};
use model::journal::manual::{InFlightActionKind, NETWORK};
use model::spec::FaultKind;

use super::causal_order::wait_for_send_entry;
use super::{Delivery, Halt, Operation, Tools};
use crate::Error;
use crate::backends::broker::network::{Arrived, NackResult, Network};
use crate::backends::broker::producer::Sequences;
use crate::backends::broker::{
    Availability, DeadLetter, MessagePosition, PollResult, PublishError, SetAside,
};
use crate::journal::recorder::Draft;
use crate::schedule::live::Work;
use crate::schedule::message::LockEffect;

/// The message field for the sender's time. Before the message is sent, it holds the sender's clock skew.
pub(crate) use model::spec::names::STAMP;
/// The field that marks a poison message, whose format no consumer can read yet.
const POISON: &str = "poison";
/// The setting for the percentage of messages that the seed poisons.
const POISON_SETTING: &str = model::spec::settings::POISONED;
/// The setting for the percentage of events whose first handling fails.
const FAILURES_SETTING: &str = "failures";
/// The setting that sends such events to a retry topic, if it is 1.
const RETRY_TOPIC_SETTING: &str = "retry_topic";
/// The setting for a forwarder between two topics: 0 for none, 1 to partition by order, and 2 ([`BY_STEP`]) to
/// partition by step.
pub(crate) const SECOND_HOP_SETTING: &str = model::spec::settings::SECOND_HOP;
const BY_STEP: u64 = 2;
/// The reason with which a forwarder rejects an event.
const NOT_FORWARDED: &str = "the second topic could not be reached";
/// The longest backoff while the broker is down, in microseconds of run time. The wait doubles up to this.
const BACKOFF_MAX_US: u64 = 80_000;
/// The setting for the percentage of messages whose publisher confirmation is lost.
const CONFIRMS_SETTING: &str = "lost_confirms";

/// The result of checking a message before it is handled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Precheck {
    /// The message can be handled.
    Fine,
    /// The message was rejected, and is redelivered before the messages behind it.
    GivenBack,
    /// The message went to the retry topic, and blocks no other message.
    TriedElsewhere,
}

/// An actor's access to the broker, and the state of its publishing.
pub(super) struct Messages {
    pub network: Arc<Network>,
    /// Whether any actor of the run consumes messages.
    pub has_consumers: bool,
    /// The run time of the first send of each message that had to be sent again.
    unconfirmed: HashMap<Text, u64>,
    /// The number of publishes in a row that did not reach the broker.
    failures: u32,
    /// The messages whose first send the seed has made fail.
    pub failed_sends: HashSet<Text>,
    /// The sequence numbers of an idempotent producer.
    pub sequences: Option<Sequences>,
    /// Whether the consumer sends heartbeats for its current delivery.
    pub has_heartbeat: bool,
}

impl Messages {
    pub(super) fn new(network: Arc<Network>, has_consumers: bool) -> Self {
        Self {
            network,
            has_consumers,
            unconfirmed: HashMap::new(),
            failures: 0,
            failed_sends: HashSet::new(),
            sequences: None,
            has_heartbeat: false,
        }
    }

    /// Returns the run time at which a message was first sent, if this is a retry.
    fn first_sent_us(&self, id: &Text) -> Option<u64> {
        self.unconfirmed.get(id).copied()
    }

    fn note_publish(&mut self, reached_broker: bool) {
        self.failures = if reached_broker { 0 } else { self.failures + 1 };
    }

    /// Resets the state that a crash loses.
    pub(super) fn restart(&mut self) {
        self.failures = 0;
        self.sequences.iter_mut().for_each(Sequences::restart);
    }

    /// Returns the polling interval, doubled for each further failure to reach the broker.
    fn backoff_us(&self, every_us: u64) -> u64 {
        let longer_us = every_us.saturating_mul(1 << self.failures.saturating_sub(1).min(u32::BITS));
        every_us.max(longer_us.min(BACKOFF_MAX_US))
    }
}

impl Tools {
    /// Publishes a message. Returns false if it was not stored or its confirmation was lost; the publisher cannot know
    /// which.
    ///
    /// # Errors
    /// When the process crashes, or the broker is full.
    pub async fn publish(&mut self, message: &Message) -> Result<bool, Halt> {
        let is_confirmed = self.send_once(message).await?;
        if let Some(sequences) = self.messages.sequences.as_mut().filter(|_| is_confirmed) {
            sequences.confirmed(&message.id);
        }
        Ok(is_confirmed)
    }

    /// Publishes messages side by side, and returns those that the broker has confirmed. This step injects no faults
    /// and has several calls in flight, so only a standing shop may take it.
    pub async fn publish_together<'a>(&mut self, messages: &[&'a Message]) -> Result<Vec<&'a Message>, Halt> {
        let mut in_flight = FuturesUnordered::new();
        for &message in messages {
            self.set_operation(&message.id);
            let draft = self.start_step("publish", None).await?;
            let (network, now_us) = (self.messages.network.clone(), self.now_us);
            in_flight.push(async move { (message, draft, network.publish(message, now_us, 0).await) });
        }
        let mut confirmed = Vec::new();
        while let Some((message, mut draft, answer)) = in_flight.next().await {
            draft.event = match &answer {
                Ok(place) => Event::Published {
                    message: message.clone(),
                    partition: place.partition,
                    offset: place.offset,
                },
                Err(_) => Event::Unreachable { port: "broker".into() },
            };
            self.process.life.observe(&draft.event);
            let seq = self.turn.answered(draft, LockEffect::Same).await?;
            if let Ok(place) = answer {
                self.messages.network.broker().published_as(place, seq);
                confirmed.push(message);
            }
        }
        Ok(confirmed)
    }

    async fn send_once(&mut self, message: &Message) -> Result<bool, Halt> {
        self.rest_before(Work::Publication).await;
        // A message has its place in the sequence even if the process crashes before it is sent.
        let numbers = self.sequence_numbers(message);
        self.steps.about = Some(message.id.clone());
        let mut draft = self.start_step("publish", None).await?;
        self.source.iter().for_each(|source| source.record(message));
        let step = draft.step.clone().unwrap_or_default();
        // A retry keeps the timestamp of the first send.
        let sent_us = self.messages.first_sent_us(&message.id).unwrap_or(self.now_us);
        let message = self.poisoned(stamped(message, sent_us), &step);
        if let Some((event, is_confirmed)) = self.stops_send(&message, &step, numbers) {
            self.messages.unconfirmed.insert(message.id, sent_us);
            draft.event = event;
            return self.record_and_wake(draft).await.map(|()| is_confirmed);
        }
        let now_us = self.now_us;
        let late_us = self.messages.network.late_us(&message, now_us);
        let is_lost = self.loses_confirmation(&message, &step);
        let place = match self.messages.network.publish(&message, now_us, late_us.unwrap_or_default()).await {
            Ok(place) => Ok(place),
            Err(PublishError::Full) => return Err(Halt::Broken(Error::new("the broker is full"))),
            Err(PublishError::Lost(error)) => return Err(Halt::from_unreachable(error)),
            Err(refused) => Err(refused),
        };
        let id = message.id.clone();
        draft.event = match &place {
            Ok(place) => Event::Published { message, partition: place.partition, offset: place.offset },
            Err(PublishError::Known) => Event::KnownAlready { message: message.id },
            Err(_) => Event::Unreachable { port: "broker".into() },
        };
        let was_reached = !matches!(draft.event, Event::Unreachable { .. });
        self.messages.note_publish(was_reached);
        self.process.life.observe(&draft.event);
        let seq = self.turn.answered(draft, LockEffect::Same).await?;
        match place {
            Ok(place) => {
                self.messages.network.broker().published_as(place, seq);
                self.messages.sequences.iter_mut().for_each(|sequences| sequences.stored(&id));
                self.record_delay(&id, now_us, late_us).await?;
                self.turn.changed();
                self.confirm(id, is_lost, sent_us).await
            }
            Err(refused) => Ok(refused == PublishError::Known),
        }
    }

    /// Returns whether the publisher gets the broker's confirmation, and records it if not.
    async fn confirm(&mut self, message: Text, is_lost: bool, sent_us: u64) -> Result<bool, Halt> {
        if !is_lost {
            return Ok(true);
        }
        self.messages.unconfirmed.insert(message.clone(), sent_us);
        self.turn.note(self.draft(Event::ConfirmLost { message })).await?;
        Ok(false)
    }

    /// Records that the network delays a message, if it does.
    async fn record_delay(&mut self, id: &Text, now_us: u64, late_us: Option<u64>) -> Result<(), Halt> {
        let Some(late_us) = late_us else { return Ok(()) };
        let (act, again_at_us) = (InFlightActionKind::Hold, Some(now_us + late_us));
        self.record_message_fault(InFlightAction {
            act,
            card: id.clone(),
            message: id.clone(),
            before: None,
            again_at_us,
        })
        .await
    }

    /// Records a message fault that the spec or the seed injected.
    pub(super) async fn record_message_fault(&mut self, fault: InFlightAction) -> Result<(), Halt> {
        let draft = Draft::of_run(self.now_us, Event::InFlight(fault));
        self.turn.note(Draft { actor: Some(NETWORK.into()), ..draft }).await?;
        Ok(())
    }

    /// Returns the message, made unreadable if the spec or the seed says so.
    fn poisoned(&self, mut message: Message, step: &str) -> Message {
        let asked = self.has_fault_at(step, FaultKind::Poison)
            || self.messages.network.named().asked(FaultKind::Poison, &message).is_some();
        if asked || self.draws(POISON_SETTING, &["poison", &message.id]) {
            message.body.insert(POISON.into(), Value::Integer(1));
        }
        message
    }

    /// Whether the spec or the seed loses the broker's confirmation of this publish. The seed never loses two for one
    /// message.
    fn loses_confirmation(&self, message: &Message, step: &str) -> bool {
        let asked = self.has_fault_at(step, FaultKind::LostConfirm);
        let drawn = || self.draws(CONFIRMS_SETTING, &["lost-confirm", &message.id]);
        let named = || self.messages.network.named().asked(FaultKind::LostConfirm, message).is_some();
        asked || self.messages.first_sent_us(&message.id).is_none() && (named() || drawn())
    }

    /// Returns the next message for this consumer, or `None` when no more will come.
    pub(crate) async fn receive(&mut self, consumer: u64) -> Result<Option<Delivery>, Halt> {
        self.operation = Operation::default();
        self.batch.discard();
        self.messages.has_heartbeat = false;
        self.rest_before(Work::Delivery).await;
        if !self.turn.is_scheduled() {
            return self.next_delivery(consumer).await;
        }
        self.messages.network.note_receiver(self.number, Some(consumer));
        let received = self.next_delivery(consumer).await;
        self.messages.network.note_receiver(self.number, None);
        received
    }

    async fn next_delivery(&mut self, consumer: u64) -> Result<Option<Delivery>, Halt> {
        loop {
            let seen = self.messages.network.prospect(consumer, self.now_us);
            let until_us = match seen {
                Availability::Ready => {
                    if let Some(delivery) = self.take_message(consumer).await? {
                        return Ok(Some(delivery));
                    }
                    continue;
                }
                Availability::At(until_us) => Some(until_us),
                Availability::Nothing => None,
            };
            let (network, now_us) = (Arc::clone(&self.messages.network), self.now_us);
            // A message that becomes due later is also a reason to check again.
            let has_work = move || network.prospect(consumer, now_us) != seen;
            let woken = self.turn.wait(now_us, until_us, has_work).await?;
            self.now_us = self.now_us.max(woken.at_us);
            if woken.alone && self.messages.network.prospect(consumer, self.now_us) == Availability::Nothing {
                return Ok(None);
            }
        }
    }

    /// Asks the broker once for this consumer's next message.
    pub async fn take_message(&mut self, consumer: u64) -> Result<Option<Delivery>, Halt> {
        let mut draft = self.start_step("receive", None).await?;
        let Arrived { taken, mishap } =
            self.messages.network.take(consumer, self.now_us).await.map_err(Halt::from_unreachable)?;
        if let Some(mishap) = mishap {
            self.record_message_fault(mishap).await?;
        }
        let delivery = match taken {
            None => {
                draft.event = Event::NothingThere;
                None
            }
            Some(PollResult::Dead(letter)) => {
                draft.operation = Some(letter.message.id.clone());
                draft.event = dead_lettered(letter);
                None
            }
            Some(PollResult::Moved { partition, from, generation, joined }) => {
                let (from, to) = (format!("consumer-{}", from + 1), self.actor.clone());
                draft.event =
                    Event::Rebalanced(Rebalanced { partition, from: from.into(), to, generation, joined });
                None
            }
            Some(PollResult::Stuck { message, place, deliveries, behind }) => {
                draft.operation = Some(message.id.clone());
                let (message, partition) = (message.id, place.partition);
                draft.event = Event::Stuck(Stuck { message, partition, deliveries, behind });
                None
            }
            Some(PollResult::Delivery(delivery)) => {
                self.describe_delivery(&mut draft, &delivery).await;
                Some(delivery)
            }
        };
        self.record_and_wake(draft).await?;
        self.record_set_aside().await?;
        Ok(delivery)
    }

    /// Records the deliveries of a real broker that no consumer received. A scheduled run only counts them at its end,
    /// because its journal must not depend on the broker's clock.
    async fn record_set_aside(&mut self) -> Result<(), Halt> {
        for SetAside { message, delivery } in self.messages.network.broker().take_set_aside() {
            if !self.turn.is_scheduled() {
                self.turn.note(Draft::of_run(self.now_us, Event::SetAside { message, delivery })).await?;
            }
        }
        Ok(())
    }

    /// Fills in the entry for a delivery, and makes the message the consumer's current operation.
    pub(super) async fn describe_delivery(&mut self, draft: &mut Draft, delivery: &Delivery) {
        self.operation.id.clone_from(&delivery.message.id);
        draft.operation = Some(delivery.message.id.clone());
        let broker = self.messages.network.broker();
        let published =
            || Some(delivery.seq).filter(|seq| *seq > 0).or_else(|| broker.publication(delivery.place));
        draft.causes = wait_for_send_entry(published).await.into_iter().collect();
        draft.event = Event::Delivered {
            message: delivery.message.clone(),
            partition: delivery.place.partition,
            offset: delivery.place.offset,
            delivery: delivery.number,
            doubled: delivery.copy,
        };
    }

    /// Acknowledges a delivery, so that the broker need not redeliver it. The ack may be lost unnoticed. A consumer
    /// that takes batches acknowledges them together, after its commit.
    ///
    /// # Errors
    /// When the process crashes.
    pub async fn ack(&mut self, delivery: &Delivery) -> Result<(), Halt> {
        if self.batch.defers_ack(delivery) {
            return Ok(());
        }
        self.ack_after(delivery, || ()).await
    }

    /// Rejects a delivery. The broker redelivers it after a delay, or makes it a dead letter after too many
    /// deliveries.
    ///
    /// # Errors
    /// As [`Tools::ack`].
    pub async fn nack(&mut self, delivery: &Delivery, reason: &str) -> Result<(), Halt> {
        self.steps.about = Some(delivery.message.id.clone());
        let mut draft = self.start_step("nack", None).await?;
        draft.event = self.give_back(delivery, reason).await?;
        self.record_and_wake(draft).await
    }

    /// Rejects a delivery, and returns the event that describes the result.
    pub(super) async fn give_back(&mut self, delivery: &Delivery, reason: &str) -> Result<Event, Halt> {
        let given = self
            .messages
            .network
            .nack(delivery, self.now_us, reason)
            .await
            .map_err(Halt::from_unreachable)?;
        let message = delivery.message.id.clone();
        Ok(match given {
            NackResult::Again(again_us) => Event::Nacked { message, reason: reason.to_owned(), again_us },
            NackResult::Dead(letter) => dead_lettered(letter),
            NackResult::Lost => Event::AckLost { message },
        })
    }

    /// Returns why this delivery cannot be processed: it is unreadable, or the seed makes its first attempt fail.
    pub fn failure(&self, delivery: &Delivery) -> Option<&'static str> {
        if !delivery.redriven && delivery.message.body.contains_key(POISON) {
            return Some(UNREADABLE);
        }
        let is_first = delivery.attempt == 1 && !delivery.redriven;
        let is_retried = self.messages.network.retry_partition() == Some(delivery.place.partition);
        (is_first && !is_retried && self.draws(FAILURES_SETTING, &["failure", &delivery.message.id]))
            .then_some(FAILED)
    }

    /// Checks a message before it is handled. An unreadable one is rejected, unless it was redriven, which implies
    /// that the consumers have been fixed. So is an event whose first handling fails for a transient reason, unless it
    /// goes to the retry topic, where it blocks no other message.
    pub(crate) async fn precheck(&mut self, delivery: &Delivery) -> Result<Precheck, Halt> {
        let Some(reason) = self.failure(delivery) else { return Ok(Precheck::Fine) };
        if reason == FAILED
            && self.spec.setting(RETRY_TOPIC_SETTING) == 1
            && let Some(partition) = self.messages.network.retry_partition()
            && self.retry_elsewhere(delivery, partition).await?
        {
            return self.ack(delivery).await.map(|()| Precheck::TriedElsewhere);
        }
        self.nack(delivery, reason).await.map(|()| Precheck::GivenBack)
    }

    /// Publishes an event to the retry topic; false when the broker is unreachable.
    async fn retry_elsewhere(&mut self, delivery: &Delivery, partition: u64) -> Result<bool, Halt> {
        self.steps.about = Some(delivery.message.id.clone());
        let draft = self.start_step("retry", None).await?;
        let published = self.messages.network.publish_again(&delivery.message, partition, self.now_us).await;
        self.published_again(draft, delivery, published).await
    }

    /// Forwards an event to the second topic, by its own key or another, and acknowledges it. Rejects it when the
    /// broker is unreachable.
    pub(crate) async fn forward(&mut self, delivery: &Delivery) -> Result<(), Halt> {
        self.set_operation(&delivery.message.id);
        let message = &delivery.message;
        let key = if self.spec.setting(SECOND_HOP_SETTING) == BY_STEP {
            message.text("status")
        } else {
            &message.key
        };
        let Some(partition) = self.messages.network.second_partition(key) else {
            return self.ack(delivery).await;
        };
        self.steps.about = Some(message.id.clone());
        let draft = self.start_step("forward", None).await?;
        let (late_us, now_us) = (self.messages.network.late_on_us(message), self.now_us);
        let published =
            self.messages.network.publish_on(message, partition, now_us, late_us.unwrap_or_default()).await;
        let is_there = published.is_ok();
        if self.published_again(draft, delivery, published).await? {
            if is_there {
                self.record_delay(&message.id, now_us, late_us).await?;
            }
            return self.ack(delivery).await;
        }
        self.nack(delivery, NOT_FORWARDED).await
    }

    /// Records the result of publishing a message again; false when the broker is unreachable.
    async fn published_again(
        &mut self,
        mut draft: Draft,
        delivery: &Delivery,
        published: Result<MessagePosition, PublishError>,
    ) -> Result<bool, Halt> {
        let message = delivery.message.clone();
        let place = match published {
            Ok(place) => place,
            Err(PublishError::Lost(error)) => return Err(Halt::from_unreachable(error)),
            Err(PublishError::Full) => return Err(Halt::Broken(Error::new("the broker is full"))),
            Err(PublishError::Known) => {
                draft.event = Event::KnownAlready { message: message.id };
                return self.record_and_wake(draft).await.map(|()| true);
            }
            Err(PublishError::Unreachable) => {
                draft.event = Event::Unreachable { port: "broker".into() };
                return self.record_and_wake(draft).await.map(|()| false);
            }
        };
        draft.event = Event::Published { message, partition: place.partition, offset: place.offset };
        let seq = self.turn.answered(draft, LockEffect::Same).await?;
        self.messages.network.broker().published_as(place, seq);
        self.turn.changed();
        Ok(true)
    }

    /// Sleeps for this much run time, stretched by the pace.
    pub(crate) async fn rest(&mut self, for_us: u64) -> Result<(), crate::Error> {
        self.turn.sleep(for_us * self.turn.stretch()).await.map(drop)
    }

    /// Waits before the next poll, and longer while the broker is unreachable. True when all other actors are idle.
    ///
    /// # Errors
    /// When the run is over.
    pub(crate) async fn poll(&mut self, every_us: u64) -> Result<bool, Halt> {
        let every_us = self.messages.backoff_us(every_us);
        let woken = self.turn.poll(self.now_us, every_us * self.turn.stretch()).await?;
        self.now_us = self.now_us.max(woken.at_us);
        self.process.has_polled(woken.alone);
        Ok(woken.alone)
    }

    /// Records a step, and wakes the actors that wait for a change.
    pub(super) async fn record_and_wake(&mut self, draft: Draft) -> Result<(), Halt> {
        self.turn.answered(draft, LockEffect::Same).await?;
        self.turn.changed();
        Ok(())
    }
}

fn dead_lettered(letter: DeadLetter) -> Event {
    let DeadLetter { message, place, deliveries, reason, .. } = letter;
    Event::DeadLettered(DeadLettered { message: message.id, partition: place.partition, deliveries, reason })
}

/// Returns the message with its sender's time, if it has a field for that: the run time plus the sender's clock skew.
fn stamped(message: &Message, now_us: u64) -> Message {
    let mut message = message.clone();
    if let Some(Value::Integer(stamp)) = message.body.get_mut(STAMP) {
        *stamp += i64::try_from(now_us).unwrap_or_default();
    }
    message
}
