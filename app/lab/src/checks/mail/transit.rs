//! Finds evidence for why a message arrived late or its duplicate went undetected.

use std::collections::BTreeMap;

use hashbrown::{HashMap, HashSet};

use crate::journal::event::{Entry, Event, Message, Pruned, Redriven, Text, Tray, is_retryable};
use crate::journal::hand::TrayAct;
use crate::journal::verdict::Evidence;
use crate::spec::names::{PARCELS, PAYMENTS, RESERVATIONS};

/// The tables of services, each with what was done for an order.
const SERVICES: [&str; 3] = [RESERVATIONS, PAYMENTS, PARCELS];
/// What a service answers when it has made something new.
const CREATED: u16 = 201;
/// The step in which a consumer publishes a message on the retry topic.
const RETRY_STEP: &str = "retry#";

/// What became of messages, and of what was remembered of them, between one effect and the next.
#[derive(Debug, Default)]
pub struct Passage {
    /// By delivery: what delayed it. By stuck entry: why the message was never processed.
    detours: HashMap<u64, Remark>,
    /// By message: what makes its next delivery a late one.
    next: HashMap<Text, Remark>,
    /// By message: each copy whose delivery was lost or held back, by the time when it comes after all and by its entry. What
    /// comes before that is another copy.
    away: HashMap<Text, BTreeMap<(u64, u64), Remark>>,
    /// The latest entry in which a message was delivered.
    handed_last: u64,
    /// Manual moves to the back. Such a move delays a message only if another one is delivered first.
    by_hand: HashSet<u64>,
    /// The moves that put a message in front of one that has not come yet.
    passing: Vec<Passing>,
    lapses: Vec<Remark>,
    /// Who looked for a message among those that were handled, and did not find it.
    looks: Vec<Remark>,
    /// Who read what a service had done already.
    rereads: Vec<Remark>,
    /// Failed sends that await their retry, each with whether a later event of its key was stored meanwhile.
    unsent: Vec<(Remark, bool)>,
    /// Idempotency keys that the provider was asked with.
    keys: HashSet<Text>,
    /// By actor, the key that its latest call to the provider was the first to use.
    new_keys: HashMap<Text, Text>,
    /// By actor, whether its latest call to the provider had a key that was known from an earlier one.
    is_repeated: HashMap<Text, bool>,
}

/// A message was put in front of another one.
#[derive(Debug)]
struct Passing {
    first: Text,
    /// Once it has come: the entry that published it.
    came_from: Option<u64>,
    /// What that did to the other one.
    late: Remark,
}

/// An entry about a message, in words from the entry alone.
#[derive(Debug)]
struct Remark {
    seq: u64,
    actor: Text,
    message: Text,
    words: String,
}

impl Passage {
    /// Takes the next entry.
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
            Event::Tray(moved) => self.moved(moved, entry.at_us, remark),
            Event::Delivered { message, .. } => self.delivered(&message.id, entry),
            Event::Stuck(stuck) => self.delivered(&stuck.message, entry),
            Event::Redriven(Redriven { message, .. }) => {
                // Whatever became of it before, it would lie there still.
                self.away.remove(message);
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

    /// Takes an action on an in-flight message, injected or manual.
    fn moved(&mut self, moved: &Tray, now_us: u64, remark: impl Fn(&str, String) -> Remark) {
        let message = &moved.message;
        match (moved.act, moved.passed()) {
            (TrayAct::Hold | TrayAct::Drop, _) => {
                if let Some(words) = on_the_way(moved) {
                    self.went_away(moved, now_us, remark(message, words));
                }
            }
            (TrayAct::Release, _) => self.released(message),
            (TrayAct::Put, Some(passed)) => {
                let late = remark(passed, format!("{message} is moved ahead of {passed} in flight."));
                self.passing.push(Passing { first: message.clone(), came_from: None, late });
            }
            (TrayAct::Put, None) => {
                let late = remark(message, format!("{message} is moved to the back in flight."));
                self.by_hand.insert(late.seq);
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

    /// What made a message late explains this delivery of it, and none after that.
    fn delivered(&mut self, message: &str, entry: &Entry) {
        let passed = self.was_passed(message, entry.causes.first().copied().unwrap_or_default());
        let away = self.come(message, entry.at_us);
        let next = self.next.remove(message);
        let late =
            away.or(next).filter(|late| !self.by_hand.remove(&late.seq) || late.seq < self.handed_last);
        self.detours.extend(late.or(passed).map(|late| (entry.seq, late)));
        self.handed_last = entry.seq;
    }

    /// The move by which a message that was published after this one has come before it. To put one in front of a later one only
    /// brings their order back.
    fn was_passed(&mut self, message: &str, published: u64) -> Option<Remark> {
        for passing in self.passing.iter_mut().filter(|passing| passing.first == message) {
            passing.came_from = passing.came_from.or(Some(published));
        }
        let of_it = self.passing.extract_if(.., |passing| passing.late.message == message);
        of_it.filter(|passing| passing.came_from > Some(published)).last().map(|passing| passing.late)
    }

    /// A copy was held back, or its delivery was lost.
    fn went_away(&mut self, moved: &Tray, now_us: u64, late: Remark) {
        // A manual hold has no end time.
        let until = moved.again_at_us.or((moved.act == TrayAct::Hold).then_some(0));
        let Some(until) = until else { return };
        // The network holds back each copy as it is sent: a new one. What it loses may have been away before.
        if moved.act == TrayAct::Drop || moved.again_at_us.is_none() {
            drop(self.come(&moved.message, now_us));
        }
        self.go(until, late);
    }

    /// A copy that was held back may come now. If no other one came meanwhile, it has kept its place.
    fn released(&mut self, message: &str) {
        if let Some(late) = self.come(message, u64::MAX).filter(|late| late.seq < self.handed_last) {
            self.go(0, late);
        }
    }

    /// A copy is away until then.
    fn go(&mut self, until: u64, late: Remark) {
        self.away.entry(late.message.clone()).or_default().insert((until, late.seq), late);
    }

    /// Takes out the first copy of a message that was away and has come by now.
    fn come(&mut self, message: &str, now_us: u64) -> Option<Remark> {
        let copies = self.away.get_mut(message)?;
        let first = copies.first_entry().filter(|first| first.key().0 <= now_us)?.remove();
        if copies.is_empty() {
            self.away.remove(message);
        }
        Some(first)
    }

    /// What made the delivery in this entry a late one, if it was more than the way to its consumer; where a message is stuck in
    /// this entry, how it was given back the last time.
    pub fn detour(&self, delivery: u64) -> Option<Evidence> {
        self.detours.get(&delivery).map(Remark::evidence)
    }

    /// A second read of a payment's row for a message, between two entries.
    pub fn reread(&self, message: &str, since: u64, before: u64) -> Option<Evidence> {
        let is_it = |remark: &&Remark| remark.message == message && (since..before).contains(&remark.seq);
        self.rereads.iter().rev().find(is_it).map(Remark::evidence)
    }

    /// Whether an actor read a service's earlier result for an operation, between two entries.
    pub fn saw(&self, actor: &str, operation: &str, since: u64, before: u64) -> bool {
        self.rereads.iter().any(|remark| {
            remark.actor == actor && remark.message == operation && (since..before).contains(&remark.seq)
        })
    }

    /// The last two who looked for a message in vain before this entry.
    pub fn looks(&self, message: &str, before: u64) -> impl Iterator<Item = Evidence> {
        let is_it = |remark: &&Remark| remark.message == message && remark.seq < before;
        let mut last: Vec<Evidence> =
            self.looks.iter().rev().filter(is_it).take(2).map(Remark::evidence).collect();
        last.reverse();
        last.into_iter()
    }

    /// An actor's last lookup of a message before `other`, if it found nothing and came before `before`.
    pub fn looked(&self, actor: &str, message: &str, before: u64, other: u64) -> Option<Evidence> {
        let is_it =
            |remark: &&Remark| remark.actor == actor && remark.message == message && remark.seq < other;
        self.looks.iter().rev().find(is_it).filter(|remark| remark.seq < before).map(Remark::evidence)
    }

    /// The expired or missing id that hid a duplicate, between a message's first effect and its third.
    pub fn lapse(&self, message: &str, first: u64, third: Option<u64>) -> Option<Evidence> {
        let is_between = |seq: u64| seq > first && third.is_none_or(|third| seq < third);
        let is_it = |remark: &&Remark| remark.message == message && is_between(remark.seq);
        self.lapses.iter().find(is_it).map(Remark::evidence)
    }
}

/// Describes a harmful action of the network: a delay, a drop or a duplicate.
pub(super) fn on_the_way(moved: &Tray) -> Option<String> {
    let message = &moved.message;
    Some(match moved.act {
        TrayAct::Hold => format!("The network delays {message}."),
        TrayAct::Drop => format!("The network drops a delivery of {message}."),
        TrayAct::Double => format!("The network delivers {message} twice."),
        TrayAct::Release | TrayAct::Put | TrayAct::LoseAck | TrayAct::Redrive => return None,
    })
}

impl Remark {
    fn evidence(&self) -> Evidence {
        Evidence { seq: self.seq, sentence: self.words.clone() }
    }
}
