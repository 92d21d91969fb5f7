//! The queues of AMQP and SQS: their messages, their consumers, and who holds which message.
//!
//! A message keeps its place while a consumer holds it, so it comes again before those behind it.

mod clock;
mod takeovers;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use clock::DEDUPLICATION_WINDOW;
pub use clock::Deadline;

use super::{Debt, Delivery, Source, repeats};
use crate::limits::DECLARATIONS_MAX;
use crate::message::{Envelope, Message};
use crate::{Act, BrokerStep, ConnectionId, Process, Protocol, Spared};

/// Identifies one delivery of a message.
pub(crate) type Receipt = u64;

/// After this many nacks of one message, its consumer may be waiting for `x-delivery-count` to rise.
const NACKS_MAX: u32 = 20;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct QueueId {
    pub protocol: Protocol,
    pub name: String,
}

/// Which waiting messages may come next.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Order {
    /// The first.
    #[default]
    Queue,
    /// The same, but a message that is given back may go to the end.
    Quorum,
    /// Any.
    None,
    /// The first of each group of which no message is held.
    Groups,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum DeadLetters {
    Exchange { name: String, routing_key: Option<String> },
    Queue(String),
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Settings {
    pub order: Order,
    pub dead_letters: Option<DeadLetters>,
    /// After so many deliveries a message is a dead letter.
    pub deliveries_max: Option<u32>,
    pub time_to_live: Option<Duration>,
    /// RabbitMQ deletes the queue after this long without a consumer.
    pub unused_max: Option<Duration>,
    /// SQS hides a new message for this long.
    pub delay: Duration,
    pub deduplicates_by_group: bool,
    pub has_single_consumer: bool,
    /// The other consumers stay subscribed while they wait, which they do not beside an exclusive consumer.
    pub has_standbys: bool,
    /// The arguments or attributes with which a client has created it. None if it was only named.
    pub declared: Option<BTreeMap<String, String>>,
    pub is_auto_deleted: bool,
    /// The connection with which it ends.
    pub owner: Option<ConnectionId>,
}

/// A consumer of AMQP, to which messages are pushed.
#[derive(Debug, Clone)]
pub(crate) struct Consumer {
    pub process: Process,
    pub channel: (ConnectionId, u16),
    pub tag: String,
    pub has_auto_ack: bool,
    /// 0 for any number.
    pub prefetch: u16,
    /// The prefetch is for all consumers of its channel together.
    pub shares_prefetch: bool,
}

/// What a consumer does with its message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fate {
    Ack,
    Requeue,
    /// A requeue with `basic.nack`, which RabbitMQ counts as a failed delivery only before version 4.3.
    Nack,
    Reject,
}

#[derive(Clone)]
struct Entry {
    message: Rc<Message>,
    deliveries: u32,
    /// Of its latest delivery.
    receipt: Receipt,
    is_held: bool,
    /// How often a consumer has given it back.
    failures: u32,
    /// How often a consumer has requeued the message with `basic.nack`.
    nacks: u32,
    /// How many later messages may still come first, because its single active consumer was cancelled.
    overtakers: usize,
    is_deferred: bool,
    /// Since its last failure, the message has waited while other work had an effect.
    has_awaited_effect: bool,
    /// The message has kept failing until a process that does not poll its queue had an effect.
    has_awaited_others: bool,
    /// Later than now during a delay. A message that arrives earlier may overtake it.
    arrives: Duration,
    /// The end of a long delay or visibility timeout.
    hidden_until: Option<Duration>,
    /// The end of its TTL.
    expires: Option<Duration>,
}

#[derive(Clone, Default)]
struct Contents {
    entries: Vec<Entry>,
    /// Each with its group if that is its scope, and with the time at which it is forgotten.
    deduplication_ids: BTreeMap<(Option<Bytes>, String), Duration>,
    /// No message expires before the one ahead of it.
    last_expiry: Duration,
    /// A message has come before its delay was over, and nothing has changed since. The next such message may be its
    /// retry, and is deferred.
    has_hurried: bool,
}

#[derive(Default)]
struct Queue {
    settings: Settings,
    contents: Contents,
    saved: Contents,
    consumers: Vec<Consumer>,
    /// It has ever had a consumer or a poll.
    was_consumed: bool,
    /// The processes that have ever asked it for a message.
    pollers: BTreeSet<Process>,
    /// Those that have asked for several at once.
    batch_pollers: BTreeSet<Process>,
    /// The process that has got its messages, if it has a single active consumer.
    active: Option<Process>,
}

pub(crate) struct Lease {
    pub process: Process,
    pub queue: QueueId,
    /// None for SQS.
    pub channel: Option<(ConnectionId, u16)>,
    /// The tag of its consumer, unless a poll took it.
    tag: Option<String>,
    message: Rc<Message>,
    is_expired: bool,
}

/// A message as its consumer gets it.
pub(crate) struct Taken {
    pub receipt: Receipt,
    pub message: Rc<Message>,
    /// With this one.
    pub deliveries: u32,
    /// How many of the earlier deliveries ended with `basic.nack`.
    pub nacks: u32,
    pub order: Order,
}

pub(crate) struct DeadLetter {
    pub message: Rc<Message>,
    pub queue: QueueId,
    /// None if the message is dropped.
    pub target: Option<DeadLetters>,
    /// As RabbitMQ's header `x-death` names it.
    pub reason: &'static str,
    pub arrives: Duration,
}

#[derive(Default)]
pub(crate) struct Queues {
    queues: BTreeMap<QueueId, Queue>,
    leases: BTreeMap<Receipt, Lease>,
    receipts: Receipt,
    dead_letters: Vec<DeadLetter>,
    /// The processes that have lost a consumer to an error of its channel, and have not consumed since.
    cut_off: BTreeSet<Process>,
    /// The logical time, and what it was when the state was saved.
    now: Duration,
    saved_now: Duration,
    /// Whether the fate of a message in this run depends on whether RabbitMQ counts its nacks.
    pub depends_on_nack_count: bool,
    pub spared: Vec<Spared>,
    /// Whether a message of any run has overtaken those of a cancelled single active consumer.
    pub has_reordered_a_takeover: bool,
}

impl QueueId {
    pub(crate) fn new(protocol: Protocol, name: &str) -> Self {
        Self { protocol, name: name.to_owned() }
    }
}

impl fmt::Display for QueueId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.name)
    }
}

/// Declarations.
impl Queues {
    pub(crate) fn is_full(&self) -> bool {
        let consumers: usize = self.queues.values().map(|queue| queue.consumers.len()).sum();
        self.queues.len().max(consumers) >= DECLARATIONS_MAX
    }

    /// A queue exists once it is named.
    fn queue(&mut self, id: &QueueId) -> &mut Queue {
        let order = match id.protocol {
            Protocol::Sqs if id.name.rsplit_once('.').is_some_and(|(_, end)| end == "fifo") => Order::Groups,
            Protocol::Sqs => Order::None,
            _ => Order::Queue,
        };
        let new = || Queue { settings: Settings { order, ..Settings::default() }, ..Queue::default() };
        self.queues.entry(id.clone()).or_insert_with(new)
    }

    pub(crate) fn settings(&mut self, id: &QueueId) -> &mut Settings {
        &mut self.queue(id).settings
    }

    pub(super) fn order_of(&self, id: &QueueId) -> Order {
        self.queues.get(id).map_or(Order::default(), |queue| queue.settings.order)
    }

    pub(crate) fn exists(&self, id: &QueueId) -> bool {
        self.queues.contains_key(id)
    }

    pub(crate) fn names(&self, protocol: Protocol) -> impl Iterator<Item = &str> {
        self.queues.keys().filter(move |id| id.protocol == protocol).map(|id| id.name.as_str())
    }

    /// How many messages wait, and how many are held.
    pub(crate) fn counts(&self, id: &QueueId) -> (usize, usize) {
        let entries = self.queues.get(id).map_or(&[][..], |queue| &queue.contents.entries);
        let held = entries.iter().filter(|entry| entry.is_held).count();
        (entries.len() - held, held)
    }

    /// SQS also deletes the messages that are in flight.
    pub(crate) fn purge(&mut self, id: &QueueId) {
        self.queue(id).contents.entries.retain(|entry| entry.is_held && id.protocol != Protocol::Sqs);
    }

    pub(crate) fn delete(&mut self, id: &QueueId) {
        self.queues.remove(id);
    }

    pub(crate) fn consumers(&self, id: &QueueId) -> &[Consumer] {
        self.queues.get(id).map_or(&[], |queue| &queue.consumers)
    }

    pub(crate) fn consume(&mut self, id: &QueueId, consumer: Consumer) {
        self.cut_off.remove(&consumer.process);
        self.queue(id).was_consumed = true;
        self.queue(id).consumers.push(consumer);
    }

    pub(crate) fn note_failure(&mut self, process: Process, is_closed: impl Fn((ConnectionId, u16)) -> bool) {
        let mut consumers = self.queues.values().flat_map(|queue| &queue.consumers);
        self.cut_off.extend(consumers.any(|consumer| is_closed(consumer.channel)).then_some(process));
    }

    /// Notes a poll, and tells whether the process has polled this queue before.
    pub(crate) fn poll(&mut self, id: &QueueId, process: Process) -> bool {
        self.queue(id).was_consumed = true;
        !self.queue(id).pollers.insert(process)
    }

    pub(crate) fn has_polled(&self, process: Process) -> bool {
        self.queues.values().any(|queue| queue.pollers.contains(&process))
    }

    pub(crate) fn note_batch_poll(&mut self, id: &QueueId, process: Process) {
        self.queue(id).batch_pollers.insert(process);
    }

    pub(crate) fn takes_batches(&self, id: &QueueId, process: Process) -> bool {
        self.queues.get(id).is_some_and(|queue| queue.batch_pollers.contains(&process))
    }

    /// Returns the queues that were deleted with their last consumer.
    pub(crate) fn cancel(&mut self, is_cancelled: impl Fn(&Consumer) -> bool) -> Vec<String> {
        let is_deleted = |_: &QueueId, queue: &mut Queue| {
            let had_consumers = !queue.consumers.is_empty();
            queue.consumers.retain(|consumer| !is_cancelled(consumer));
            had_consumers && queue.consumers.is_empty() && queue.settings.is_auto_deleted
        };
        self.queues.extract_if(.., is_deleted).map(|(id, _)| id.name).collect()
    }

    /// Returns the queues that were deleted with their connection.
    pub(crate) fn remove_exclusive(&mut self, owner: ConnectionId) -> Vec<String> {
        let owned = self.queues.extract_if(.., |_, queue| queue.settings.owner == Some(owner));
        owned.map(|(id, _)| id.name).collect()
    }

    pub(crate) fn subscriptions(&self, process: Process, has_parked_poll: bool) -> usize {
        let is_read = |queue: &&Queue| {
            queue.consumers.iter().any(|consumer| consumer.process == process)
                || has_parked_poll && queue.pollers.contains(&process)
        };
        self.queues.values().filter(is_read).count()
    }

    /// A queue without a consumer may be a delay on the way to another.
    pub(crate) fn may_be_consumed(&self, id: &QueueId) -> bool {
        self.queues.get(id).is_some_and(|queue| queue.is_consumed() || queue.is_a_delay())
    }
}

/// Messages.
impl Queues {
    pub(crate) fn push(&mut self, id: &QueueId, message: Rc<Message>, arrives: Duration) {
        let now = self.now;
        let queue = self.queue(id);
        let mut delay = queue.settings.delay;
        if let Envelope::Sqs { deduplication_id, delay: own_delay, .. } = &message.draft.envelope {
            delay = own_delay.unwrap_or(delay);
            if let Some(own) = deduplication_id {
                let key =
                    (message.draft.key.clone().filter(|_| queue.settings.deduplicates_by_group), own.clone());
                let known = &mut queue.contents.deduplication_ids;
                if known.get(&key).is_some_and(|until| now < *until) {
                    return;
                }
                known.insert(key, now.saturating_add(DEDUPLICATION_WINDOW));
            }
        }
        let mut entry = Entry {
            expires: queue.time_to_live(&message).map(|life| arrives.saturating_add(life)),
            message,
            deliveries: 0,
            receipt: 0,
            is_held: false,
            failures: 0,
            nacks: 0,
            overtakers: 0,
            is_deferred: false,
            has_awaited_effect: false,
            has_awaited_others: false,
            arrives,
            hidden_until: None,
        };
        if !delay.is_zero() {
            entry.delay(now, delay);
        }
        entry.is_deferred = entry.arrives > now && queue.contents.has_hurried;
        queue.contents.entries.push(entry);
    }

    pub(super) fn move_behind(&mut self, original: usize, copy: usize) {
        for queue in self.queues.values_mut() {
            repeats::move_behind(&mut queue.contents.entries, |entry| entry.message.number, original, copy);
        }
    }

    fn bury(&mut self, id: &QueueId, message: Rc<Message>, reason: &'static str) {
        let target = self.settings(id).dead_letters.clone();
        self.dead_letters.push(DeadLetter { message, queue: id.clone(), target, reason, arrives: self.now });
    }

    pub(crate) fn take_dead_letters(&mut self) -> Vec<DeadLetter> {
        std::mem::take(&mut self.dead_letters)
    }

    /// The consumer of a process to which the queue could push another message.
    pub(crate) fn free_consumer(&self, id: &QueueId, process: Process) -> Option<&Consumer> {
        let has_room = |consumer: &&Consumer| {
            let is_own = |lease: &&Lease| {
                let is_counted = consumer.shares_prefetch || lease.tag.as_ref() == Some(&consumer.tag);
                lease.channel == Some(consumer.channel) && is_counted
            };
            let held = self.leases.values().filter(is_own).count();
            consumer.process == process && (consumer.prefetch == 0 || held < consumer.prefetch.into())
        };
        self.consumers(id).iter().find(has_room)
    }

    pub(crate) fn deliveries(&self, process: Process) -> Vec<Delivery> {
        let mut deliveries = Vec::new();
        for (id, queue) in &self.queues {
            let consumer = self.free_consumer(id, process);
            let is_standby = queue.active.is_some_and(|active| active != process);
            if is_standby || consumer.is_none() && !queue.pollers.contains(&process) {
                continue;
            }
            let has_auto_ack = consumer.is_some_and(|consumer| consumer.has_auto_ack);
            let act = if has_auto_ack { Act::ReceiveWithAutoAck } else { Act::Receive };
            let candidates = queue.candidates(consumer).into_iter();
            deliveries.extend(candidates.map(|entry| queue.delivery(id, entry, act, process, self.now)));
        }
        deliveries
    }

    /// What follows a message in its FIFO group, if the process asks for batches.
    pub(crate) fn next_of_group(&self, id: &QueueId, number: usize, process: Process) -> Option<Delivery> {
        let queue = self.queues.get(id).filter(|queue| queue.settings.order == Order::Groups)?;
        let mut entries = queue.contents.entries.iter().skip_while(|entry| entry.message.number != number);
        let group = &entries.next()?.message.draft.key;
        let next = entries.find(|entry| entry.message.draft.key == *group && !entry.is_held)?;
        let is_offered = self.takes_batches(id, process) && next.hidden_until.is_none();
        is_offered.then(|| queue.delivery(id, next, Act::Receive, process, self.now))
    }

    /// Hands a message to a process. With auto-ack, the queue forgets it.
    pub(crate) fn take(
        &mut self,
        delivery: &Delivery,
        channel: Option<(ConnectionId, u16)>,
        has_auto_ack: bool,
    ) -> Option<Taken> {
        let (Source::Queue(id, number), process) = (&delivery.source, delivery.process) else { return None };
        let tag = self.free_consumer(id, process).map(|consumer| consumer.tag.clone());
        let queue = self.queues.get_mut(id)?;
        let is_wanted = |entry: &Entry| entry.message.number == *number && !entry.is_held;
        let index = queue.contents.entries.iter().position(is_wanted)?;
        self.receipts += 1;
        queue.active = queue.settings.has_single_consumer.then_some(process);
        self.has_reordered_a_takeover |= queue.count_overtaker(index);
        let entry = &mut queue.contents.entries[index];
        entry.deliveries += 1;
        entry.receipt = self.receipts;
        entry.is_held = true;
        queue.contents.has_hurried |= entry.arrives > self.now;
        entry.arrives = entry.arrives.min(self.now);
        let message = Rc::clone(&entry.message);
        let taken = Taken {
            receipt: self.receipts,
            message: Rc::clone(&message),
            deliveries: entry.deliveries,
            nacks: entry.nacks,
            order: queue.settings.order,
        };
        if has_auto_ack {
            queue.contents.entries.remove(index);
        } else {
            let lease = Lease { process, queue: id.clone(), channel, tag, message, is_expired: false };
            self.leases.insert(self.receipts, lease);
        }
        Some(taken)
    }

    pub(crate) fn describe_settling(&self, receipts: &[Receipt], fate: Fate) -> BrokerStep {
        let leases = Vec::from_iter(receipts.iter().filter_map(|receipt| self.leases.get(receipt)));
        let is_sqs = leases.iter().any(|lease| lease.queue.protocol == Protocol::Sqs);
        let (act, word) = match fate {
            Fate::Ack if is_sqs => (Act::Ack, "deletes"),
            Fate::Ack => (Act::Ack, "acks"),
            Fate::Requeue | Fate::Nack => (Act::Requeue, "requeues"),
            Fate::Reject => (Act::Reject, "rejects"),
        };
        let labels = Vec::from_iter(leases.iter().map(|lease| lease.message.label())).join(", ");
        let labels = if labels.is_empty() { "a message that it no longer holds" } else { &labels };
        let is_late = leases.iter().any(|lease| lease.is_expired);
        let mut step =
            BrokerStep::new(act, format!("{word} {labels}{}", if is_late { ", too late" } else { "" }));
        for lease in leases {
            step.messages.push(lease.message.number);
            let order = self.queues.get(&lease.queue).map(|queue| queue.settings.order);
            // An ack frees the next message of a group, or may still delete a message that has become visible.
            if fate != Fate::Ack || order == Some(Order::Groups) || is_sqs && lease.is_expired {
                step.places.push(lease.queue.to_string());
            }
        }
        step
    }

    pub(crate) fn settle(&mut self, receipt: Receipt, fate: Fate) {
        let Some(lease) = self.leases.remove(&receipt) else { return };
        // SQS accepts the latest receipt even after its timeout.
        let is_valid = !lease.is_expired || lease.queue.protocol == Protocol::Sqs && fate == Fate::Ack;
        match fate {
            _ if !is_valid => {}
            Fate::Requeue => {
                self.reveal(receipt);
                self.give_back(&lease.queue, receipt, true);
            }
            Fate::Nack => {
                let entries = self.queues.get_mut(&lease.queue).map(|queue| &mut queue.contents.entries);
                if let Some(entry) = entries.into_iter().flatten().find(|entry| entry.receipt == receipt) {
                    entry.nacks += 1;
                }
                self.give_back(&lease.queue, receipt, true);
            }
            Fate::Ack => {
                let spared =
                    self.queues.get(&lease.queue).and_then(|queue| queue.spared(&lease.queue, receipt));
                self.spared.extend(spared);
                self.remove(&lease.queue, receipt);
            }
            Fate::Reject => {
                if let Some(message) = self.remove(&lease.queue, receipt) {
                    self.bury(&lease.queue, message, "rejected");
                }
            }
        }
    }

    /// Whether the message of a receipt of SQS is still in its queue, and has been received again since.
    pub(crate) fn is_outdated(&self, receipt: Receipt) -> bool {
        let Some(lease) = self.leases.get(&receipt).filter(|lease| lease.queue.protocol == Protocol::Sqs)
        else {
            return false;
        };
        let is_newer =
            |entry: &Entry| entry.message.number == lease.message.number && entry.receipt != receipt;
        self.queues.get(&lease.queue).is_some_and(|queue| queue.contents.entries.iter().any(is_newer))
    }

    fn remove(&mut self, id: &QueueId, receipt: Receipt) -> Option<Rc<Message>> {
        let entries = &mut self.queues.get_mut(id)?.contents.entries;
        let index = entries.iter().position(|entry| entry.receipt == receipt)?;
        Some(entries.remove(index).message)
    }

    fn give_back(&mut self, id: &QueueId, receipt: Receipt, has_failed: bool) {
        let Some(queue) = self.queues.get_mut(id) else { return };
        let Some(entry) = queue.contents.entries.iter_mut().find(|entry| entry.receipt == receipt) else {
            return;
        };
        entry.is_held = false;
        entry.failures += u32::from(has_failed);
        entry.is_deferred = has_failed && entry.failures > 1;
        entry.has_awaited_effect &= !has_failed;
        let is_at_limit = queue.settings.deliveries_max.is_some_and(|most| entry.deliveries >= most);
        self.depends_on_nack_count |= is_at_limit && entry.nacks > 0
            || queue.settings.order == Order::Quorum && entry.nacks > NACKS_MAX;
        if is_at_limit && let Some(message) = self.remove(id, receipt) {
            self.bury(id, message, "delivery_limit");
        }
    }

    /// Ends these leases, and lets their messages come again.
    pub(crate) fn release(&mut self, is_ended: impl Fn(&Lease) -> bool, has_failed: bool) {
        for (receipt, lease) in Vec::from_iter(self.leases.extract_if(.., |_, lease| is_ended(lease))) {
            if !lease.is_expired {
                self.give_back(&lease.queue, receipt, has_failed);
            }
        }
    }

    pub(crate) fn end_process(&mut self, process: Process) {
        self.release(|lease| lease.process == process, false);
        self.cut_off.remove(&process);
        self.deactivate(process);
    }

    fn deactivate(&mut self, process: Process) {
        self.queues.values_mut().for_each(|queue| _ = queue.active.take_if(|active| *active == process));
    }

    /// Whether the visibility timeout of this delivery has ended.
    pub(crate) fn has_expired(&self, receipt: Receipt) -> bool {
        self.leases.get(&receipt).is_some_and(|lease| lease.is_expired)
    }

    pub(crate) fn has_lease(&self, process: Process) -> bool {
        self.leases.values().any(|lease| lease.process == process && !lease.is_expired)
    }

    /// Returns the labels of the messages, and adds them to the step.
    pub(crate) fn expire(&mut self, process: Process, step: &mut BrokerStep) -> Vec<String> {
        let mut expired = Vec::new();
        for (receipt, lease) in &mut self.leases {
            if lease.process == process && !std::mem::replace(&mut lease.is_expired, true) {
                step.messages.push(lease.message.number);
                step.places.push(lease.queue.to_string());
                expired.push((*receipt, lease.queue.clone(), lease.message.label()));
            }
        }
        for (receipt, queue, _) in &expired {
            self.reveal(*receipt);
            self.give_back(queue, *receipt, false);
        }
        self.deactivate(process);
        expired.into_iter().map(|(.., label)| label).collect()
    }

    pub(crate) fn debt(&self, process: Process, has_parked_poll: bool) -> Option<Debt> {
        let debt = |lease: &Lease| match lease.queue.protocol {
            Protocol::Sqs if has_parked_poll => Debt::Delete,
            Protocol::Sqs => Debt::Poll,
            _ => Debt::Ack,
        };
        let owed = self.leases.values().find(|lease| lease.process == process).map(debt);
        owed.or(self.cut_off.contains(&process).then_some(Debt::Rejoin))
    }

    /// Offers the deferred messages again after an effect. `consumer` is the process in whose job that happened.
    pub(crate) fn revive(&mut self, consumer: Option<Process>) {
        for queue in self.queues.values_mut() {
            let is_of_others = consumer.is_none_or(|process| !queue.pollers.contains(&process));
            queue.contents.has_hurried = false;
            for entry in &mut queue.contents.entries {
                entry.has_awaited_effect |= entry.failures > 0 && !entry.is_held;
                entry.has_awaited_others |= entry.failures > 1 && !entry.is_held && is_of_others;
                entry.is_deferred = false;
            }
        }
    }

    pub(crate) fn save(&mut self) {
        self.saved_now = self.now;
        self.queues.values_mut().for_each(|queue| queue.saved = queue.contents.clone());
    }

    pub(crate) fn forget_saved(&mut self) {
        self.saved_now = Duration::ZERO;
        self.queues.values_mut().for_each(|queue| queue.saved = Contents::default());
    }

    pub(crate) fn restore(&mut self) {
        self.now = self.saved_now;
        self.depends_on_nack_count = false;
        self.spared.clear();
        self.leases.clear();
        self.dead_letters.clear();
        for queue in self.queues.values_mut() {
            queue.contents = queue.saved.clone();
            queue.active = None;
        }
    }
}

impl Queue {
    fn delivery(&self, id: &QueueId, entry: &Entry, act: Act, process: Process, now: Duration) -> Delivery {
        let mut step = BrokerStep::receive(act, &entry.message, entry.deliveries > 0, &id.name);
        let is_private = self.settings.owner.is_some() || self.settings.is_auto_deleted;
        step.subject = if is_private { "a temporary queue".into() } else { id.to_string() };
        step.places = vec![id.to_string()];
        Delivery {
            step,
            name: entry.message.draft.name.clone(),
            is_deferred: entry.is_deferred,
            delay: entry.arrives.saturating_sub(now),
            process,
            source: Source::Queue(id.clone(), entry.message.number),
            is_successor: false,
        }
    }

    /// A real broker defers no message, so one that keeps failing can use up its deliveries before other work is done.
    /// SQS waits between two deliveries, so there a single failure is harmless.
    fn spared(&self, id: &QueueId, receipt: Receipt) -> Option<Spared> {
        let entry = self.contents.entries.iter().find(|entry| entry.receipt == receipt)?;
        let was_deferred = entry.failures > 1;
        (entry.has_awaited_effect && (id.protocol == Protocol::Amqp || was_deferred)).then(|| Spared {
            message: entry.message.number,
            protocol: id.protocol,
            queue: id.name.clone(),
            has_limit: self.settings.deliveries_max.is_some(),
            was_deferred,
            has_awaited_others: entry.has_awaited_others,
        })
    }

    fn is_consumed(&self) -> bool {
        !self.consumers.is_empty() || !self.pollers.is_empty()
    }

    fn is_a_delay(&self) -> bool {
        self.settings.time_to_live.is_some() && self.settings.dead_letters.is_some() && !self.is_consumed()
    }

    /// The messages that may come next. `consumer` is none for a poll.
    fn candidates(&self, consumer: Option<&Consumer>) -> Vec<&Entry> {
        let entries = self.contents.entries.iter();
        let mut waiting = entries.clone().filter(|entry| !entry.is_held);
        let is_visible = |entry: &&Entry| entry.hidden_until.is_none();
        match self.settings.order {
            Order::None => waiting.filter(is_visible).collect(),
            Order::Groups => {
                let held = entries.filter(|entry| entry.is_held);
                let mut groups = BTreeSet::from_iter(held.map(|entry| &entry.message.draft.key));
                waiting.filter(|entry| groups.insert(&entry.message.draft.key)).filter(is_visible).collect()
            }
            Order::Queue | Order::Quorum => {
                let Some(first) = waiting.next() else { return Vec::new() };
                // While a message fails, the next may be in the prefetch already, or go to another consumer.
                let can_be_passed = self.settings.order == Order::Quorum
                    || self.consumers.len() + self.pollers.len() > 1 && !self.settings.has_single_consumer
                    || consumer.is_some_and(|consumer| consumer.prefetch != 1);
                let was_returned = |entry: &Entry| {
                    entry.failures > 0
                        || entry.overtakers > 0
                        || self.settings.order == Order::Quorum && entry.deliveries > 0
                };
                let mut may_pass = was_returned(first) && can_be_passed || first.overtakers > 0;
                let (mut candidates, mut earliest) = (vec![first], first.arrives);
                for entry in waiting {
                    let passes = may_pass && !was_returned(entry);
                    if passes || entry.arrives < earliest {
                        candidates.push(entry);
                        earliest = entry.arrives;
                        may_pass &= !passes;
                    }
                }
                candidates
            }
        }
    }
}
