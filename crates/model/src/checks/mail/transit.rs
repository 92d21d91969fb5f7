//! Finds evidence for why a message arrived late or its duplicate went undetected.

use std::collections::BTreeMap;

use hashbrown::{HashMap, HashSet};

use crate::journal::event::{Entry, Event, InFlightAction, Message, Pruned, Redriven, Text, is_retryable};
use crate::journal::manual::InFlightActionKind;
use crate::journal::verdict::Evidence;
use crate::spec::names::{PARCELS, PAYMENTS, RESERVATIONS};

/// The tables of a checkout's services.
const SERVICES: [&str; 3] = [RESERVATIONS, PAYMENTS, PARCELS];
/// The HTTP status of a response that created something.
const CREATED: u16 = 201;
/// The step in which a consumer publishes a message on the retry topic.
const RETRY_STEP: &str = "retry#";

/// Tracks why deliveries were late, and why duplicates went undetected.
#[derive(Debug, Default)]
pub struct TransitLog {
    /// The cause of each late delivery, or of each stuck message, by its entry.
    detours: HashMap<u64, Remark>,
    /// For each message, what delays its next delivery.
    next: HashMap<Text, Remark>,
    /// For each message, its dropped or delayed copies by arrival time and entry. A delivery before that time is
    /// another copy.
    delayed: HashMap<Text, BTreeMap<(u64, u64), Remark>>,
    /// The latest entry in which a message was delivered.
    last_delivery: u64,
    /// Manual moves to the back. Such a move delays a message only if another one is delivered first.
    manual_moves: HashSet<u64>,
    /// The moves that put a message ahead of one that has not been delivered yet.
    passing: Vec<Overtake>,
    lapses: Vec<Remark>,
    /// Lookups of a message's id that found nothing.
    looks: Vec<Remark>,
    /// Reads of a step that a service had already done.
    rereads: Vec<Remark>,
    /// Failed sends that await their retry, each with whether a later event of its key was stored meanwhile.
    unsent: Vec<(Remark, bool)>,
    /// The idempotency keys that were sent to the provider.
    keys: HashSet<Text>,
    /// By actor, the key that its latest call to the provider was the first to use.
    new_keys: HashMap<Text, Text>,
    /// By actor, whether its latest call to the provider had a key that was known from an earlier one.
    is_repeated: HashMap<Text, bool>,
}

/// A move that put one message ahead of another.
#[derive(Debug)]
struct Overtake {
    first: Text,
    /// The entry that published the first message, once it has been delivered.
    came_from: Option<u64>,
    /// The remark on the message that was overtaken.
    late: Remark,
}

/// An entry about a message, with a sentence that describes it.
#[derive(Debug)]
struct Remark {
    seq: u64,
    actor: Text,
    message: Text,
    words: String,
}

impl TransitLog {
    /// Observes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        let actor = entry.actor.as_deref().unwrap_or_default();
        let remark = |message: &str, words: String| Remark {
            seq: entry.seq,
            actor: actor.into(),
            message: message.into(),
            words,
        };
        match &entry.event {
            Event::Nacked { message, reason, .. } => {
                self.delay(remark(message, format!("{actor} rejects {message}: {reason}.")));
            }
            Event::InFlight(moved) => self.moved(moved, entry.at_us, remark),
            Event::Delivered { message, .. } => self.delivered(&message.id, entry),
            Event::Stuck(stuck) => self.delivered(&stuck.message, entry),
            Event::Redriven(Redriven { message, .. }) => {
                // Earlier delays no longer matter: without the redrive it would not be delivered at all.
                self.delayed.remove(message);
                self.delay(remark(message, format!("{message} is redriven from the dead-letter queue.")));
            }
            Event::Published { message, .. }
                if entry.step.as_deref().is_some_and(|step| step.starts_with(RETRY_STEP)) =>
            {
                let words = format!("{actor} publishes {} on the retry topic.", message.id);
                self.delay(remark(&message.id, words));
            }
            Event::Published { message, .. } if !self.unsent.is_empty() => self.stored(message),
            Event::SendFailed { message } => {
                self.unsent.push((remark(message, format!("{actor}'s send of {message} fails.")), false));
            }
            Event::Pruned(Pruned { table, rows, .. }) => {
                let words = |id: &str| format!("{actor} deletes the expired id {id} from the {table}.");
                self.lapses.extend(rows.iter().map(|id| remark(id, words(id))));
            }
            Event::Looked { row, found: None } => {
                let words = format!("{actor} does not find {} in the {}.", row.key, row.table);
                self.looks.push(remark(&row.key, words));
            }
            Event::Looked { row, found: Some(_) } if SERVICES.contains(&row.table.as_str()) => {
                let message = entry.operation.as_deref().unwrap_or_default();
                self.rereads.push(remark(message, format!("{actor} reads {row} before it writes.")));
            }
            Event::Recalled { message, known: false } => {
                self.lapses.push(remark(message, format!("{actor} does not find {message} in its cache.")));
            }
            Event::Called { request, to: None } => {
                let is_repeated = request.key.as_ref().is_some_and(|key| !self.keys.insert(key.clone()));
                match request.key.as_ref().filter(|_| !is_repeated) {
                    Some(key) => self.new_keys.insert(actor.into(), key.clone()),
                    None => self.new_keys.remove(actor),
                };
                self.is_repeated.insert(actor.into(), is_repeated);
            }
            // The provider stores no key for a request that it did not execute.
            Event::CallAnswered { status, .. } if is_retryable(*status) => {
                if let Some(key) = self.new_keys.remove(actor) {
                    self.keys.remove(&key);
                }
            }
            Event::CallAnswered { status: CREATED, replayed: false, .. }
                if self.is_repeated.get(actor) == Some(&true) =>
            {
                let message = entry.operation.as_deref().unwrap_or_default();
                let words = "The provider no longer knows the key and charges again.".to_owned();
                self.lapses.push(remark(message, words));
            }
            _ => {}
        }
    }

    /// Records an action on an in-flight message, injected or manual.
    fn moved(&mut self, moved: &InFlightAction, now_us: u64, remark: impl Fn(&str, String) -> Remark) {
        let message = &moved.message;
        match (moved.act, moved.passed()) {
            (InFlightActionKind::Hold | InFlightActionKind::Drop, _) => {
                if let Some(words) = network_fault(moved) {
                    self.delay_copy(moved, now_us, remark(message, words));
                }
            }
            (InFlightActionKind::Release, _) => self.released(message),
            (InFlightActionKind::Put, Some(passed)) => {
                let late = remark(passed, format!("{message} is moved ahead of {passed} in flight."));
                self.passing.push(Overtake { first: message.clone(), came_from: None, late });
            }
            (InFlightActionKind::Put, None) => {
                let late = remark(message, format!("{message} is moved to the back in flight."));
                self.manual_moves.insert(late.seq);
                self.delay(late);
            }

            _ => {}
        }
    }

    /// The broker stored a message. A failed send delays its message only if a later one overtook the retry.
    fn stored(&mut self, message: &Message) {
        let retried: Vec<_> =
            self.unsent.extract_if(.., |(failed, _)| failed.message == message.id).collect();
        if let Some((failed, _)) = retried.into_iter().find(|(_, is_overtaken)| *is_overtaken) {
            self.delay(failed);
        }
        for (failed, is_overtaken) in &mut self.unsent {
            let rest = failed.message.strip_prefix(message.key.as_str());
            *is_overtaken |= rest.is_some_and(|rest| rest.starts_with('.'));
        }
    }

    fn delay(&mut self, remark: Remark) {
        self.next.insert(remark.message.clone(), remark);
    }

    /// Attaches a message's pending delay to this delivery, and to no later one.
    fn delivered(&mut self, message: &str, entry: &Entry) {
        let passed = self.was_passed(message, entry.causes.first().copied().unwrap_or_default());
        let delayed = self.take_due(message, entry.at_us);
        let next = self.next.remove(message);
        let late = delayed
            .or(next)
            .filter(|late| !self.manual_moves.remove(&late.seq) || late.seq < self.last_delivery);
        self.detours.extend(late.or(passed).map(|late| (entry.seq, late)));
        self.last_delivery = entry.seq;
    }

    /// Returns the move by which a later message overtook this one. Moving a message ahead of a later one only restores
    /// their order.
    fn was_passed(&mut self, message: &str, published: u64) -> Option<Remark> {
        for passing in self.passing.iter_mut().filter(|passing| passing.first == message) {
            passing.came_from = passing.came_from.or(Some(published));
        }
        let of_it = self.passing.extract_if(.., |passing| passing.late.message == message);
        of_it.filter(|passing| passing.came_from > Some(published)).last().map(|passing| passing.late)
    }

    /// Records that a copy was delayed or its delivery was dropped.
    fn delay_copy(&mut self, moved: &InFlightAction, now_us: u64, late: Remark) {
        // A manual hold has no end time.
        let until = moved.again_at_us.or((moved.act == InFlightActionKind::Hold).then_some(0));
        let Some(until) = until else { return };
        // An injected delay strikes a new copy as it is sent. A drop or a manual hold may strike a copy that was
        // already delayed.
        if moved.act == InFlightActionKind::Drop || moved.again_at_us.is_none() {
            drop(self.take_due(&moved.message, now_us));
        }
        self.delay_until(until, late);
    }

    /// Records the release of a held copy. It is late only if another message was delivered meanwhile.
    fn released(&mut self, message: &str) {
        if let Some(late) = self.take_due(message, u64::MAX).filter(|late| late.seq < self.last_delivery) {
            self.delay_until(0, late);
        }
    }

    /// Records that a copy is delayed until this time.
    fn delay_until(&mut self, until: u64, late: Remark) {
        self.delayed.entry(late.message.clone()).or_default().insert((until, late.seq), late);
    }

    /// Removes and returns the first delayed copy of a message that is due by now.
    fn take_due(&mut self, message: &str, now_us: u64) -> Option<Remark> {
        let copies = self.delayed.get_mut(message)?;
        let first = copies.first_entry().filter(|first| first.key().0 <= now_us)?.remove();
        if copies.is_empty() {
            self.delayed.remove(message);
        }
        Some(first)
    }

    /// Returns what delayed the delivery in this entry, if anything. For a stuck message, returns its last nack.
    pub fn detour(&self, delivery: u64) -> Option<Evidence> {
        self.detours.get(&delivery).map(Remark::evidence)
    }

    /// A second read of a payment's row for a message, between two entries.
    pub fn reread(&self, message: &str, since: u64, before: u64) -> Option<Evidence> {
        let is_match = |remark: &&Remark| remark.message == message && (since..before).contains(&remark.seq);
        self.rereads.iter().rev().find(is_match).map(Remark::evidence)
    }

    /// Whether an actor read a service's earlier result for an operation, between two entries.
    pub fn saw(&self, actor: &str, operation: &str, since: u64, before: u64) -> bool {
        self.rereads.iter().any(|remark| {
            remark.actor == actor && remark.message == operation && (since..before).contains(&remark.seq)
        })
    }

    /// Returns the last two lookups of a message that found nothing, before this entry.
    pub fn looks(&self, message: &str, before: u64) -> impl Iterator<Item = Evidence> {
        let is_match = |remark: &&Remark| remark.message == message && remark.seq < before;
        let mut last: Vec<Evidence> =
            self.looks.iter().rev().filter(is_match).take(2).map(Remark::evidence).collect();
        last.reverse();
        last.into_iter()
    }

    /// An actor's last lookup of a message before `other`, if it found nothing and came before `before`.
    pub fn looked(&self, actor: &str, message: &str, before: u64, other: u64) -> Option<Evidence> {
        let is_match =
            |remark: &&Remark| remark.actor == actor && remark.message == message && remark.seq < other;
        self.looks.iter().rev().find(is_match).filter(|remark| remark.seq < before).map(Remark::evidence)
    }

    /// The expired or missing id that hid a duplicate, between a message's first effect and its third.
    pub fn lapse(&self, message: &str, first: u64, third: Option<u64>) -> Option<Evidence> {
        let is_between = |seq: u64| seq > first && third.is_none_or(|third| seq < third);
        let is_match = |remark: &&Remark| remark.message == message && is_between(remark.seq);
        self.lapses.iter().find(is_match).map(Remark::evidence)
    }
}

/// Describes a harmful action of the network: a delay, a drop or a duplicate.
pub(super) fn network_fault(moved: &InFlightAction) -> Option<String> {
    let message = &moved.message;
    Some(match moved.act {
        InFlightActionKind::Hold => format!("The network delays {message}."),
        InFlightActionKind::Drop => format!("The network drops a delivery of {message}."),
        InFlightActionKind::Double => format!("The network delivers {message} twice."),
        InFlightActionKind::Release
        | InFlightActionKind::Put
        | InFlightActionKind::LoseAck
        | InFlightActionKind::Redrive => return None,
    })
}

impl Remark {
    fn evidence(&self) -> Evidence {
        Evidence { seq: self.seq, sentence: self.words.clone() }
    }
}
