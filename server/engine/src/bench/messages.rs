//! Steps that publish, receive, acknowledge, reject and forward messages.

use std::sync::Arc;

use hashbrown::{HashMap, HashSet};
use lab::event::{DeadLettered, Event, FAILED, Message, Rebalanced, Stuck, Text, Tray, UNREADABLE, Value};
use lab::hand::{NETWORK, TrayAct};
use lab::spec::HardshipKind;

use super::causal_order::sender_heard;
use super::{Delivery, Halt, Operation, Tools};
use crate::Error;
use crate::backends::broker::network::{Arrived, GivenBack, Network};
use crate::backends::broker::producer::Sequences;
use crate::backends::broker::{DeadLetter, Place, Prospect, Refused, SetAside, Taken};
use crate::journal::recorder::Draft;
use crate::schedule::live::Work;
use crate::schedule::message::Held;

/// The field of a message that holds its sender's time; before it is sent, by how much the sender's clock is ahead.
pub(crate) use lab::names::STAMP;
/// The field of a poison message: what it says is written in a way that no consumer reads yet.
const POISON: &str = "poison";
/// The setting for messages that the seed poisons, in per cent.
const POISON_KNOB: &str = lab::knobs::POISONED;
/// The setting for events whose first handling fails, in per cent.
const FAILURES_KNOB: &str = "failures";
/// The setting for what becomes of them: 1 for a retry topic.
const RETRY_TOPIC_KNOB: &str = "retry_topic";
/// The setting for a forwarder between two topics; its values are no second hop, by the order, and this one: by the
/// step.
pub(crate) const SECOND_HOP_KNOB: &str = lab::knobs::SECOND_HOP;
const BY_STEP: u64 = 2;
/// Why a forwarder gives an event back.
const NOT_FORWARDED: &str = "the second topic could not be reached";
/// The longest backoff while the broker is down, in microseconds of run time. The wait doubles up to this.
const BETWEEN_TRIES_MAX_US: u64 = 80_000;
/// The setting for confirmations that are lost, in per cent of the messages.
const CONFIRMS_KNOB: &str = "lost_confirms";

/// What came of a look at a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LookedOver {
    /// It can be handled.
    Fine,
    /// It was given back, and comes again before what lies behind it.
    GivenBack,
    /// It will be tried again elsewhere, and nothing waits for it.
    TriedElsewhere,
}

/// An actor's way to the broker, and the state of its publishing.
pub(super) struct Messages {
    pub network: Arc<Network>,
    /// Whether any actor of the run consumes messages.
    pub has_consumers: bool,
    /// When each message that had to be sent again was first sent.
    unconfirmed: HashMap<Text, u64>,
    /// How many publishes in a row did not reach the broker.
    failures: u32,
    /// The messages whose first send the seed has made fail.
    pub failed_sends: HashSet<Text>,
    /// The sequence numbers of an idempotent producer.
    pub sequences: Option<Sequences>,
    /// Whether the consumer sends heartbeats for its current delivery.
    pub has_heartbeat: bool,
}

impl Messages {
    pub fn new(network: Arc<Network>, has_consumers: bool) -> Self {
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

    /// When a message was first sent, if this is a retry.
    fn first_sent_us(&self, id: &Text) -> Option<u64> {
        self.unconfirmed.get(id).copied()
    }

    fn note_publish(&mut self, reached_broker: bool) {
        self.failures = if reached_broker { 0 } else { self.failures + 1 };
    }

    /// The process crashed.
    pub fn restart(&mut self) {
        self.failures = 0;
        self.sequences.iter_mut().for_each(Sequences::restart);
    }

    /// The polling interval, doubled for each further failure to reach the broker.
    fn backoff_us(&self, every_us: u64) -> u64 {
        let longer_us = every_us.saturating_mul(1 << self.failures.saturating_sub(1).min(u32::BITS));
        every_us.max(longer_us.min(BETWEEN_TRIES_MAX_US))
    }
}

impl Tools {
    /// Publishes a message. False when it was not stored or its confirmation is lost; the
    /// publisher cannot know whether the message arrived.
    ///
    /// # Errors
    /// When the process dies, or the broker is full.
    pub async fn publish(&mut self, message: &Message) -> Result<bool, Halt> {
        let is_confirmed = self.send_once(message).await?;
        if let Some(sequences) = self.messages.sequences.as_mut().filter(|_| is_confirmed) {
            sequences.confirmed(&message.id);
        }
        Ok(is_confirmed)
    }

    async fn send_once(&mut self, message: &Message) -> Result<bool, Halt> {
        self.rest_before(Work::Publication).await;
        // A message has its place in the sequence even if the process crashes before it is sent.
        let numbers = self.sequence_numbers(message);
        self.steps.about = Some(message.id.clone());
        let mut draft = self.come_to("publish", None).await?;
        self.source.iter().for_each(|source| source.record(message));
        let step = draft.step.clone().unwrap_or_default();
        // What is sent again was stamped when it was sent first.
        let sent_us = self.messages.first_sent_us(&message.id).unwrap_or(self.now_us);
        let message = self.poisoned(stamped(message, sent_us), &step);
        if let Some((event, is_confirmed)) = self.stops_send(&message, &step, numbers) {
            self.messages.unconfirmed.insert(message.id, sent_us);
            draft.event = event;
            return self.tell(draft).await.map(|()| is_confirmed);
        }
        let now_us = self.now_us;
        let late_us = self.messages.network.late_us(&message, now_us);
        let is_lost = self.loses_confirmation(&message, &step);
        let place = match self.messages.network.publish(&message, now_us, late_us.unwrap_or_default()).await {
            Ok(place) => Ok(place),
            Err(Refused::Full) => return Err(Halt::Broken(Error::new("the broker is full"))),
            Err(Refused::Lost(error)) => return Err(Halt::silent(error)),
            Err(refused) => Err(refused),
        };
        let id = message.id.clone();
        draft.event = match &place {
            Ok(place) => Event::Published { message, partition: place.partition, offset: place.offset },
            Err(Refused::Known) => Event::KnownAlready { message: message.id },
            Err(_) => Event::Unreachable { port: "broker".into() },
        };
        let was_reached = !matches!(draft.event, Event::Unreachable { .. });
        self.messages.note_publish(was_reached);
        self.process.life.see(&draft.event);
        let seq = self.turn.answered(draft, Held::Same).await?;
        match place {
            Ok(place) => {
                self.messages.network.broker().published_as(place, seq);
                self.messages.sequences.iter_mut().for_each(|sequences| sequences.stored(&id));
                self.tell_held_back(&id, now_us, late_us).await?;
                self.turn.changed();
                self.confirm(id, is_lost, sent_us).await
            }
            Err(refused) => Ok(refused == Refused::Known),
        }
    }

    /// Whether the publisher learns that the broker has its message.
    async fn confirm(&mut self, message: Text, is_lost: bool, sent_us: u64) -> Result<bool, Halt> {
        if !is_lost {
            return Ok(true);
        }
        self.messages.unconfirmed.insert(message.clone(), sent_us);
        self.turn.note(self.draft(Event::ConfirmLost { message })).await?;
        Ok(false)
    }

    /// Writes down that the network holds a message back for so long, if it does.
    async fn tell_held_back(&mut self, id: &Text, now_us: u64, late_us: Option<u64>) -> Result<(), Halt> {
        let Some(late_us) = late_us else { return Ok(()) };
        let (act, again_at_us) = (TrayAct::Hold, Some(now_us + late_us));
        self.tell_mishap(Tray { act, card: id.clone(), message: id.clone(), before: None, again_at_us }).await
    }

    /// Writes down what the network did to a message because the spec or the seed says so.
    pub(super) async fn tell_mishap(&mut self, mishap: Tray) -> Result<(), Halt> {
        let draft = Draft::of_run(self.now_us, Event::Tray(mishap));
        self.turn.note(Draft { actor: Some(NETWORK.into()), ..draft }).await?;
        Ok(())
    }

    /// The message as it is, or made unreadable, because the spec or the seed says so.
    fn poisoned(&self, mut message: Message, step: &str) -> Message {
        let asked = self.is_asked_at(step, HardshipKind::Poison)
            || self.messages.network.named().asked(HardshipKind::Poison, &message).is_some();
        if asked || self.draws(POISON_KNOB, &["poison", &message.id]) {
            message.body.insert(POISON.into(), Value::Integer(1));
        }
        message
    }

    /// Whether the broker's confirmation of this publication is lost: because the spec says so, or because the seed
    /// does, which never loses two for one message.
    fn loses_confirmation(&self, message: &Message, step: &str) -> bool {
        let asked = self.is_asked_at(step, HardshipKind::LostConfirm);
        let drawn = || self.draws(CONFIRMS_KNOB, &["lost-confirm", &message.id]);
        let named = || self.messages.network.named().asked(HardshipKind::LostConfirm, message).is_some();
        asked || self.messages.first_sent_us(&message.id).is_none() && (named() || drawn())
    }

    /// The next message for this consumer; `None` when none will come any more.
    pub(crate) async fn receive(&mut self, consumer: u64) -> Result<Option<Delivery>, Halt> {
        self.operation = Operation::default();
        self.batch.discard();
        self.messages.has_heartbeat = false;
        self.rest_before(Work::Delivery).await;
        if !self.turn.is_directed() {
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
                Prospect::Ready => {
                    if let Some(delivery) = self.take_message(consumer).await? {
                        return Ok(Some(delivery));
                    }
                    continue;
                }
                Prospect::At(until_us) => Some(until_us),
                Prospect::Nothing => None,
            };
            let (network, now_us) = (Arc::clone(&self.messages.network), self.now_us);
            // Something that comes later is a reason to look again, too.
            let has_work = move || network.prospect(consumer, now_us) != seen;
            let woken = self.turn.wait(now_us, until_us, has_work).await?;
            self.now_us = self.now_us.max(woken.at_us);
            if woken.alone && self.messages.network.prospect(consumer, self.now_us) == Prospect::Nothing {
                return Ok(None);
            }
        }
    }

    /// Asks the broker once for this consumer's next message.
    pub(crate) async fn take_message(&mut self, consumer: u64) -> Result<Option<Delivery>, Halt> {
        let mut draft = self.come_to("receive", None).await?;
        let Arrived { taken, mishap } =
            self.messages.network.take(consumer, self.now_us).await.map_err(Halt::silent)?;
        if let Some(mishap) = mishap {
            self.tell_mishap(mishap).await?;
        }
        let delivery = match taken {
            None => {
                draft.event = Event::NothingThere;
                None
            }
            Some(Taken::Dead(letter)) => {
                draft.operation = Some(letter.message.id.clone());
                draft.event = dead(letter);
                None
            }
            Some(Taken::Moved { partition, from, generation, joined }) => {
                let (from, to) = (format!("consumer-{}", from + 1), self.actor.clone());
                draft.event =
                    Event::Rebalanced(Rebalanced { partition, from: from.into(), to, generation, joined });
                None
            }
            Some(Taken::Stuck { message, place, deliveries, behind }) => {
                draft.operation = Some(message.id.clone());
                let (message, partition) = (message.id, place.partition);
                draft.event = Event::Stuck(Stuck { message, partition, deliveries, behind });
                None
            }
            Some(Taken::Delivery(delivery)) => {
                self.hand_over(&mut draft, &delivery).await;
                Some(delivery)
            }
        };
        self.tell(draft).await?;
        self.tell_set_aside().await?;
        Ok(delivery)
    }

    /// Records the deliveries of a real broker that no consumer received. A scheduled run only counts them at its end,
    /// because its journal must not depend on the broker's clock.
    async fn tell_set_aside(&mut self) -> Result<(), Halt> {
        for SetAside { message, delivery } in self.messages.network.broker().take_set_aside() {
            if !self.turn.is_directed() {
                self.turn.note(Draft::of_run(self.now_us, Event::SetAside { message, delivery })).await?;
            }
        }
        Ok(())
    }

    /// Writes down what a consumer is handed, who learns only now what it works on.
    pub(super) async fn hand_over(&mut self, draft: &mut Draft, delivery: &Delivery) {
        self.operation.id.clone_from(&delivery.message.id);
        draft.operation = Some(delivery.message.id.clone());
        let broker = self.messages.network.broker();
        let published =
            || Some(delivery.seq).filter(|seq| *seq > 0).or_else(|| broker.publication(delivery.place));
        draft.causes = sender_heard(published).await.into_iter().collect();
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
    /// When the process dies.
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
        let mut draft = self.come_to("nack", None).await?;
        draft.event = self.give_back(delivery, reason).await?;
        self.tell(draft).await
    }

    /// Returns a delivery to the broker, and says what became of it.
    pub(super) async fn give_back(&mut self, delivery: &Delivery, reason: &str) -> Result<Event, Halt> {
        let given = self.messages.network.nack(delivery, self.now_us, reason).await.map_err(Halt::silent)?;
        let message = delivery.message.id.clone();
        Ok(match given {
            GivenBack::Again(again_us) => Event::Nacked { message, reason: reason.to_owned(), again_us },
            GivenBack::Dead(letter) => dead(letter),
            GivenBack::Lost => Event::AckLost { message },
        })
    }

    /// Why this delivery cannot be processed: it is unreadable, or the seed makes its first attempt fail.
    pub fn failure(&self, delivery: &Delivery) -> Option<&'static str> {
        if !delivery.redriven && delivery.message.body.contains_key(POISON) {
            return Some(UNREADABLE);
        }
        let is_first = delivery.attempt == 1 && !delivery.redriven;
        let is_retried = self.messages.network.retry_partition() == Some(delivery.place.partition);
        (is_first && !is_retried && self.draws(FAILURES_KNOB, &["failure", &delivery.message.id]))
            .then_some(FAILED)
    }

    /// Checks a message before it is handled. An unreadable one is rejected, unless it was redriven, which implies
    /// that the consumers have been fixed. So is an event whose first handling fails for a transient reason, unless it
    /// goes to the retry topic, where it blocks no other message.
    pub(crate) async fn look_over(&mut self, delivery: &Delivery) -> Result<LookedOver, Halt> {
        let Some(reason) = self.failure(delivery) else { return Ok(LookedOver::Fine) };
        if reason == FAILED
            && self.spec.knob(RETRY_TOPIC_KNOB) == 1
            && let Some(partition) = self.messages.network.retry_partition()
            && self.retry_elsewhere(delivery, partition).await?
        {
            return self.ack(delivery).await.map(|()| LookedOver::TriedElsewhere);
        }
        self.nack(delivery, reason).await.map(|()| LookedOver::GivenBack)
    }

    /// Publishes an event to the retry topic; false when the broker is unreachable.
    async fn retry_elsewhere(&mut self, delivery: &Delivery, partition: u64) -> Result<bool, Halt> {
        self.steps.about = Some(delivery.message.id.clone());
        let draft = self.come_to("retry", None).await?;
        let published = self.messages.network.publish_again(&delivery.message, partition, self.now_us).await;
        self.published_again(draft, delivery, published).await
    }

    /// Forwards an event to the second topic, by its own key or another, and acknowledges it. Rejects it when the
    /// broker is unreachable.
    pub(crate) async fn forward(&mut self, delivery: &Delivery) -> Result<(), Halt> {
        self.take_up(&delivery.message.id);
        let message = &delivery.message;
        let key =
            if self.spec.knob(SECOND_HOP_KNOB) == BY_STEP { message.text("status") } else { &message.key };
        let Some(partition) = self.messages.network.second_partition(key) else {
            return self.ack(delivery).await;
        };
        self.steps.about = Some(message.id.clone());
        let draft = self.come_to("forward", None).await?;
        let (late_us, now_us) = (self.messages.network.late_on_us(message), self.now_us);
        let published =
            self.messages.network.publish_on(message, partition, now_us, late_us.unwrap_or_default()).await;
        let is_there = published.is_ok();
        if self.published_again(draft, delivery, published).await? {
            if is_there {
                self.tell_held_back(&message.id, now_us, late_us).await?;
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
        published: Result<Place, Refused>,
    ) -> Result<bool, Halt> {
        let message = delivery.message.clone();
        let place = match published {
            Ok(place) => place,
            Err(Refused::Lost(error)) => return Err(Halt::silent(error)),
            Err(Refused::Full) => return Err(Halt::Broken(Error::new("the broker is full"))),
            Err(Refused::Known) => {
                draft.event = Event::KnownAlready { message: message.id };
                return self.tell(draft).await.map(|()| true);
            }
            Err(Refused::Unreachable) => {
                draft.event = Event::Unreachable { port: "broker".into() };
                return self.tell(draft).await.map(|()| false);
            }
        };
        draft.event = Event::Published { message, partition: place.partition, offset: place.offset };
        let seq = self.turn.answered(draft, Held::Same).await?;
        self.messages.network.broker().published_as(place, seq);
        self.turn.changed();
        Ok(true)
    }

    /// Does nothing for so long.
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

    /// Writes the step down, and wakes those who wait for what others do.
    pub(super) async fn tell(&mut self, draft: Draft) -> Result<(), Halt> {
        self.turn.answered(draft, Held::Same).await?;
        self.turn.changed();
        Ok(())
    }
}

fn dead(letter: DeadLetter) -> Event {
    let DeadLetter { message, place, deliveries, reason, .. } = letter;
    Event::DeadLettered(DeadLettered { message: message.id, partition: place.partition, deliveries, reason })
}

/// The message with its sender's time, if it wants one: run time, and what the sender's clock is ahead.
fn stamped(message: &Message, now_us: u64) -> Message {
    let mut message = message.clone();
    if let Some(Value::Integer(stamp)) = message.body.get_mut(STAMP) {
        *stamp += i64::try_from(now_us).unwrap_or_default();
    }
    message
}
