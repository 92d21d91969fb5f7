//! Tracks where each of a run's messages is, and when and to whom it can be delivered.
//!
//! Every adapter has a ledger. The embedded broker is only a ledger. A real broker stores and delivers the messages,
//! and the ledger decides in run time which one is due.

mod dead_letters;
mod in_flight;
mod offsets;
mod ownership;
mod queue;
mod stored_message;

use std::collections::BTreeMap;

use hashbrown::HashMap;
use model::journal::event::{Message, Text};

use super::{
    Availability, BrokerSettings, DeadLetter, Delivery, MESSAGES_MAX, MessagePosition, PollResult, Topology,
};
use queue::DeliveryQueue;
use stored_message::{State, StoredMessage};

/// Without an attempt limit, a message that was rejected this often is no longer delivered, so that every run ends.
pub const NACKS_MAX: u64 = 12;

/// The delivery state of one run's messages.
#[derive(Debug)]
pub struct Ledger {
    terms: BrokerSettings,
    /// Every stored message and every copy, in arrival order. An index into this list is called a slot.
    messages: Vec<StoredMessage>,
    /// The unfinished messages, in delivery order.
    queue: DeliveryQueue,
    /// The slots of each partition's messages, by their offsets.
    partitions: BTreeMap<u64, Vec<usize>>,
    /// The slots of copies, which only the network makes.
    copies: HashMap<MessagePosition, Vec<usize>>,
    /// The run time of each id's latest publish, if there is a deduplication window.
    known: HashMap<Text, u64>,
    /// Rebalanced partitions, each with its current owner and generation.
    owners: BTreeMap<u64, (u64, u64)>,
    /// The partitions that have moved to the consumer that joined late.
    given: Vec<u64>,
    /// The number of copies of each message that have been in flight.
    cards: HashMap<Text, u64>,
    /// By partition: the slots of the messages that were read past without a commit, in order.
    uncommitted: BTreeMap<u64, Vec<usize>>,
}

impl Ledger {
    /// Creates an empty ledger.
    pub fn new(terms: BrokerSettings) -> Self {
        Self {
            terms,
            messages: Vec::new(),
            queue: DeliveryQueue::default(),
            partitions: BTreeMap::new(),
            copies: HashMap::new(),
            known: HashMap::new(),
            owners: BTreeMap::new(),
            given: Vec::new(),
            cards: HashMap::new(),
            uncommitted: BTreeMap::new(),
        }
    }

    /// Returns the position of this partition's next message, or `None` if the ledger is full.
    pub(crate) fn next_place(&self, partition: u64) -> Option<MessagePosition> {
        if self.messages.len() >= MESSAGES_MAX {
            return None;
        }
        let offset = self.partitions.get(&partition).map_or(0, |slots| slots.len() as u64);
        Some(MessagePosition { partition, offset })
    }

    /// Whether a message with this id was published within the deduplication window.
    pub fn knows(&self, id: &str, now_us: u64) -> bool {
        let Some(window_us) = self.terms.window_us else { return false };
        self.known.get(id).is_some_and(|at_us| now_us.saturating_sub(*at_us) <= window_us)
    }

    /// Stores a message that is published at `now_us`, and is not delivered before `from_us`.
    pub fn keep(&mut self, message: Message, place: MessagePosition, now_us: u64, from_us: u64) {
        if self.terms.window_us.is_some() {
            self.known.insert(message.id.clone(), now_us);
        }
        let number = self.number(&message.id);
        self.partitions.entry(place.partition).or_default().push(self.messages.len());
        self.join(StoredMessage {
            number,
            rank: self.queue.end(),
            ..StoredMessage::new(message, place, from_us)
        });
    }

    /// Notes the entry that published a message.
    pub(crate) fn published_as(&mut self, place: MessagePosition, seq: u64) {
        if let Some(kept) = self.at(place) {
            kept.seq = seq;
        }
    }

    /// Returns the entry that published a message, once it has been noted.
    pub fn publication(&self, place: MessagePosition) -> Option<u64> {
        self.slot(place).map(|at| self.messages[at].seq).filter(|seq| *seq > 0)
    }

    /// Returns when a consumer can get its next message.
    pub fn prospect(&self, consumer: u64, now_us: u64) -> Availability {
        let mut first_us: Option<u64> = None;
        for at in self.deliverable(consumer, now_us) {
            let from_us = self.due_us(&self.messages[at], now_us);
            if from_us <= now_us {
                return Availability::Ready;
            }
            first_us = Some(first_us.map_or(from_us, |first_us| first_us.min(from_us)));
        }
        let joins_us = self.joins_for_work(consumer, now_us);
        first_us.into_iter().chain(joins_us).min().map_or(Availability::Nothing, Availability::At)
    }

    /// Delivers the message that is due.
    pub fn take(&mut self, consumer: u64, now_us: u64) -> Option<PollResult> {
        let at = self
            .deliverable(consumer, now_us)
            .find(|&at| self.due_us(&self.messages[at], now_us) <= now_us)?;
        let limit = self.terms.attempts_max;
        if let Some(moved) = self.rebalance(at, consumer, now_us) {
            return Some(moved);
        }
        if !self.messages[at].is_used_up(limit) {
            return Some(PollResult::Delivery(self.deliver_to(consumer, at, now_us)));
        }
        if self.is_copy_of_finished(at) {
            self.end(at, State::Done);
            return self.take(consumer, now_us);
        }
        if limit > 0 {
            let attempts = self.messages[at].deliveries - self.messages[at].uncounted_deliveries;
            let times = if attempts == 1 { "once".to_owned() } else { format!("{attempts} times") };
            let reason = format!("handed out {times}, never acknowledged");
            return Some(PollResult::Dead(self.dead_letter(at, reason)));
        }
        let kept = &mut self.messages[at];
        kept.state = State::Stuck;
        let (message, place, deliveries) = (kept.message.clone(), kept.place, kept.deliveries);
        Some(PollResult::Stuck { message, place, deliveries, behind: self.behind(at) })
    }

    /// Delivers up to `at_most` due messages that follow this position in its partition to the same consumer. Stops
    /// before a message that has used up its attempts, which is dealt with when it comes first.
    pub fn take_behind(&mut self, place: MessagePosition, now_us: u64, at_most: u64) -> Vec<Delivery> {
        let (Topology::Partitioned { .. }, Some(first)) = (self.terms.topology, self.slot(place)) else {
            return Vec::new();
        };
        let (rank, Some(consumer)) = (self.messages[first].rank, self.messages[first].by) else {
            return Vec::new();
        };
        let goes_along = |at: &usize| self.messages[*at].can_join_batch(now_us, self.terms.attempts_max);
        let behind = self.queue.behind(place.partition, rank).take_while(goes_along);
        let behind: Vec<usize> = behind.take(usize::try_from(at_most).unwrap_or(usize::MAX)).collect();
        behind.into_iter().map(|at| self.deliver_to(consumer, at, now_us)).collect()
    }

    /// Makes a delivered message due again, without counting an attempt. False if it has been redelivered since.
    pub fn release(&mut self, delivery: &Delivery, now_us: u64) -> bool {
        let Some(at) = self.leased_slot(delivery) else { return false };
        let kept = &mut self.messages[at];
        (kept.leased, kept.from_us, kept.uncounted_deliveries) =
            (false, now_us, kept.uncounted_deliveries + 1);
        true
    }

    /// Restarts a delivery's ack timeout, and returns when it now expires. `None` if it has been redelivered since.
    pub fn extend(&mut self, delivery: &Delivery, now_us: u64) -> Option<u64> {
        let at = self.leased_slot(delivery)?;
        self.messages[at].from_us = now_us + self.terms.lease_us;
        Some(self.messages[at].from_us)
    }

    /// Returns the slot of a delivery's message, if this is its latest delivery and it is unacknowledged.
    fn leased_slot(&self, delivery: &Delivery) -> Option<usize> {
        let at = self.slot(delivery.place)?;
        let kept = &self.messages[at];
        let latest = self.deliveries_of_others(at) + kept.deliveries;
        (kept.state == State::Open && kept.leased && delivery.number == latest).then_some(at)
    }

    /// Returns the id of the message at this position.
    pub(crate) fn id_at(&self, place: MessagePosition) -> Option<&Text> {
        self.slot(place).map(|at| &self.messages[at].message.id)
    }

    /// Acknowledges a message and its copies, so that they are not delivered again.
    pub fn ack(&mut self, place: MessagePosition) {
        for at in self.all_at(place) {
            if self.messages[at].awaits_ack() {
                self.end(at, State::Done);
            }
        }
    }

    /// Rejects a message, which is redelivered from `again_us` on. Returns the dead letter if that was its last
    /// attempt. A finished message stays finished.
    pub fn nack(&mut self, place: MessagePosition, again_us: u64, reason: &str) -> Option<DeadLetter> {
        let limit = self.terms.attempts_max;
        let given = |at: &usize| self.messages[*at].state == State::Open && self.messages[*at].by.is_some();
        // Of a message and its copy, the one that a consumer holds: the other has already been rejected.
        let first = |at: &usize| (!self.messages[*at].leased, self.messages[*at].rank);
        let at = self.all_at(place).into_iter().filter(given).min_by_key(first)?;
        let kept = &mut self.messages[at];
        kept.nacks += 1;
        kept.from_us = again_us;
        kept.leased = false;
        let is_last = limit > 0 && kept.deliveries - kept.uncounted_deliveries >= limit;
        if is_last && self.is_copy_of_finished(at) {
            self.end(at, State::Done);
            return None;
        }
        is_last.then(|| self.dead_letter(at, reason.to_owned()))
    }

    /// Whether an ack would finish a message: it is neither acknowledged nor dead, and the original was delivered. A
    /// delivery of only its copy does not count.
    pub(crate) fn ends_with_ack(&self, place: MessagePosition) -> bool {
        self.slot(place).is_some_and(|at| self.messages[at].awaits_ack())
    }

    /// Whether a message was acknowledged or redriven. The broker does not yet know of one that just became a dead
    /// letter.
    pub fn is_done(&self, place: MessagePosition) -> bool {
        self.slot(place).is_some_and(|at| self.messages[at].state == State::Done)
    }

    /// Returns the number of messages that are neither acknowledged nor dead, without copies, which the broker does not
    /// know.
    pub fn unfinished(&self) -> u64 {
        self.queue.slots().filter(|&at| !self.messages[at].copy).count() as u64
    }

    fn deliver_to(&mut self, consumer: u64, at: usize, now_us: u64) -> Delivery {
        let before = self.deliveries_of_others(at);
        let generation = self.generation(self.messages[at].place.partition);
        let kept = &mut self.messages[at];
        kept.deliveries += 1;
        kept.from_us = now_us + self.terms.lease_us;
        (kept.leased, kept.by, kept.lost) = (true, Some(consumer), false);
        Delivery {
            message: kept.message.clone(),
            seq: kept.seq,
            place: kept.place,
            generation,
            number: before + kept.deliveries,
            attempt: before + kept.deliveries - kept.uncounted_deliveries,
            redriven: kept.redriven,
            copy: kept.copy,
            card: kept.number,
        }
    }

    /// Returns the slot of the message at this position.
    fn slot(&self, place: MessagePosition) -> Option<usize> {
        let offset = usize::try_from(place.offset).ok()?;
        self.partitions.get(&place.partition)?.get(offset).copied()
    }

    fn at(&mut self, place: MessagePosition) -> Option<&mut StoredMessage> {
        self.slot(place).map(|at| &mut self.messages[at])
    }

    /// Returns the slots of the message at this position and of its copies.
    fn all_at(&self, place: MessagePosition) -> Vec<usize> {
        let copies = self.copies.get(&place).into_iter().flatten().copied();
        self.slot(place).into_iter().chain(copies).collect()
    }

    /// Inserts a copy into the queue, at its rank.
    fn join(&mut self, kept: StoredMessage) {
        self.queue.join(kept.rank, self.messages.len(), kept.place.partition);
        self.messages.push(kept);
    }

    /// Gives a copy its final state. An ack may come twice, and by then another copy may have its old rank.
    fn end(&mut self, at: usize, state: State) {
        if self.messages[at].is_queued() {
            self.queue.leave(self.messages[at].rank);
        }
        self.messages[at].state = state;
    }

    /// Allocates the number of this message's next copy.
    fn number(&mut self, id: &str) -> u64 {
        let number = self.cards.entry(id.into()).or_default();
        *number += 1;
        *number
    }

    /// Returns how often other copies of the same message were delivered.
    fn deliveries_of_others(&self, at: usize) -> u64 {
        if self.copies.is_empty() {
            return 0;
        }
        let all = self.all_at(self.messages[at].place).into_iter();
        all.filter(|other| *other != at).map(|other| self.messages[other].deliveries).sum()
    }

    /// Returns the messages that can be delivered to a consumer, now or later, in order.
    fn deliverable(&self, consumer: u64, now_us: u64) -> impl Iterator<Item = usize> + '_ {
        let firsts = match self.terms.topology {
            Topology::Shared => None,
            Topology::Partitioned { .. } => Some(self.firsts_of(consumer, now_us)),
        };
        let all = firsts.is_none().then(|| self.queue.slots());
        let mine = firsts.into_iter().flatten().chain(all.into_iter().flatten());
        mine.filter(|&at| self.messages[at].state == State::Open && !self.messages[at].held)
    }

    /// Returns the first message of each partition whose next delivery goes to this consumer.
    fn firsts_of(&self, consumer: u64, now_us: u64) -> Vec<usize> {
        let firsts = self.queue.firsts().into_iter();
        firsts.filter(|&at| self.next_owner(&self.messages[at], now_us) == consumer).collect()
    }

    /// Returns the number of messages that this one blocks.
    fn behind(&self, at: usize) -> u64 {
        let Topology::Partitioned { .. } = self.terms.topology else { return 0 };
        let (partition, rank) = (self.messages[at].place.partition, self.messages[at].rank);
        let behind = self.queue.behind(partition, rank);
        behind
            .filter(|&other| self.messages[other].state == State::Open && !self.messages[other].copy)
            .count() as u64
    }
}

#[cfg(test)]
mod tests;
