//! The model behind the three protocols: what each step does, and which deliveries are possible.

mod exchanges;
mod groups;
mod logs;
mod lookups;
mod placements;
mod queues;
mod repeats;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

pub(crate) use exchanges::{Binding, ExchangeKind, Exchanges, Target};
pub(crate) use groups::{CommitKind, Extent, Join, Offsets, Standing};
pub(crate) use logs::{Logs, PartitionId};
pub(crate) use lookups::{Lookups, Resource};
use queues::DeadLetter;
pub use queues::Deadline;
pub(crate) use queues::{Consumer, DeadLetters, Fate, Order, QueueId, Queues, Receipt, Settings, Taken};
pub use repeats::Repeat;
use tracing::debug;

use crate::amqp::properties::{dead_letter, is_in_a_cycle};
use crate::limits::{DEADLINES_MAX, DOUBTS_MAX, HOPS_MAX, MESSAGES_BYTES_MAX, MESSAGES_MAX};
use crate::message::{Envelope, Message};
use crate::{Act, Address, BrokerStep, ConnectionId, Draft, Process, Protocol, Published};

/// A step that a client asks for.
pub(crate) enum Command {
    Publish(Vec<Draft>),
    Settle(Vec<Receipt>, Fate),
    Commit { member: String, offsets: Offsets },
}

/// What the client is told of its step.
#[derive(Default)]
pub(crate) struct Outcome {
    /// For each message that it published.
    pub placements: Vec<Placement>,
    /// The group no longer knows the member that committed.
    pub is_refused: bool,
    /// An outage has kept the publish from taking effect.
    pub has_failed: bool,
    /// The failure is one that Kafka's clients retry.
    pub is_retriable: bool,
}

#[derive(Clone, Copy)]
pub(crate) struct Placement {
    pub number: usize,
    pub offset: i64,
    pub is_routed: bool,
}

/// A message that a process could get next, or the assignment of the partition in which that message is.
#[derive(Debug, Clone)]
pub struct Delivery {
    /// The step that it would be.
    pub step: BrokerStep,
    /// Its name in the test file.
    pub name: Option<String>,
    /// It has failed twice, and nothing has changed since. Trying it at once could keep every other message waiting.
    pub is_deferred: bool,
    /// What is left of a short delay. The message is offered although that time has yet to pass.
    pub delay: Duration,
    pub(crate) process: Process,
    pub(crate) source: Source,
    /// It can come only in one batch with the message before it.
    pub(crate) is_successor: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Source {
    /// With the message's number.
    Queue(QueueId, usize),
    Log {
        member: String,
        partition: PartitionId,
        index: usize,
    },
}

/// What a consumer must still send.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Debt {
    /// An ack or a nack.
    Ack,
    /// It polls again, and has not deleted its message. Its handler has failed, or works in another thread.
    Delete,
    /// Its next poll.
    Poll,
    /// An offset commit.
    Commit,
    /// It must join its group again, or consume again after its channel was closed.
    Rejoin,
}

#[derive(Default)]
pub(crate) struct Model {
    pub queues: Queues,
    pub exchanges: Exchanges,
    pub logs: Logs,
    pub lookups: Lookups,
    /// The first virtual host that a client of AMQP has opened.
    pub virtual_host: Option<String>,
    /// The name of the client library with which each process last published to Kafka.
    pub producers: BTreeMap<Process, String>,
    pub published: Vec<Published>,
    pub refusal: Option<(Process, String)>,
    pub doubts: BTreeSet<String>,
    pub notes: BTreeSet<String>,
    pub is_running: bool,
    pub has_sent_a_batch: bool,
    /// The messages with which the latest run began.
    file_messages: Vec<Message>,
    /// Messages so far, and when the state was saved.
    count: usize,
    saved_count: usize,
    /// The same for their sizes.
    bytes: usize,
    saved_bytes: usize,
}

impl Model {
    pub(crate) fn refuse(&mut self, process: Process, cause: String) {
        debug!(process, cause, "request refused");
        self.refusal.get_or_insert((process, cause));
    }

    pub(crate) fn doubt(&mut self, cause: String) {
        if self.doubts.len() < DOUBTS_MAX {
            self.doubts.insert(cause);
        }
    }

    pub(crate) fn note(&mut self, sentence: String) {
        if self.notes.len() < DOUBTS_MAX {
            self.notes.insert(sentence);
        }
    }

    pub(crate) fn describe(&self, command: &Command) -> BrokerStep {
        match command {
            Command::Publish(drafts) => self.describe_publish(drafts),
            Command::Settle(receipts, fate) => self.queues.describe_settling(receipts, *fate),
            Command::Commit { member, offsets } => self.logs.describe_commit(member, offsets),
        }
    }

    fn describe_publish(&self, drafts: &[Draft]) -> BrokerStep {
        let messages = Vec::from_iter(self.count + 1..=self.count + drafts.len());
        let labels = Vec::from_iter(drafts.iter().zip(&messages).map(|(draft, number)| draft.label(*number)));
        let destinations = BTreeSet::from_iter(drafts.iter().map(|draft| draft.address.destination()));
        let subject = Vec::from_iter(destinations).join(", ");
        let places = |draft: &Draft| match &draft.address {
            Address::Topic { name, .. } if draft.key.is_none() => {
                self.logs.partitions_of(name).map(|(id, _)| id.to_string()).collect()
            }
            Address::Topic { .. } => vec![self.logs.partition_for(draft).to_string()],
            address => self.queues_for(address).iter().map(QueueId::to_string).collect(),
        };
        BrokerStep {
            body: drafts.first().and_then(|draft| draft.body.clone()),
            places: drafts.iter().flat_map(places).collect(),
            messages,
            subject: subject.clone(),
            ..BrokerStep::new(Act::Publish, format!("publishes {} to {subject}", labels.join(", ")))
        }
    }

    pub(crate) fn apply(&mut self, command: Command) -> Result<Outcome, String> {
        let mut outcome = Outcome::default();
        match command {
            Command::Publish(drafts) if self.count + drafts.len() > MESSAGES_MAX => {
                return Err(format!("more than the limit of {MESSAGES_MAX} messages were published"));
            }
            Command::Publish(drafts)
                if self.bytes + drafts.iter().map(Draft::size).sum::<usize>() > MESSAGES_BYTES_MAX =>
            {
                return Err(format!(
                    "the messages of the setup and one run have more than the limit of {} MiB; send fewer or smaller ones",
                    MESSAGES_BYTES_MAX >> 20
                ));
            }
            Command::Publish(mut drafts) => {
                self.logs.spread(&mut drafts);
                for draft in drafts {
                    let placement = self.publish(draft.clone());
                    self.published.push(Published { number: placement.number, message: draft });
                    outcome.placements.push(placement);
                }
            }
            Command::Settle(receipts, fate) => {
                if fate == Fate::Ack && receipts.iter().any(|receipt| self.queues.is_outdated(*receipt)) {
                    self.note("A DeleteMessage with an old receipt handle deleted nothing. SQS may delete the message then, which no \
                         run tried.".into());
                }
                receipts.into_iter().for_each(|receipt| self.queues.settle(receipt, fate));
            }
            Command::Commit { member, offsets } => outcome.is_refused = !self.logs.commit(&member, &offsets),
        }
        self.route_dead_letters();
        Ok(outcome)
    }

    fn publish(&mut self, draft: Draft) -> Placement {
        self.count += 1;
        self.bytes += draft.size();
        let message = Rc::new(Message { number: self.count, draft });
        if let Address::Topic { .. } = message.draft.address {
            let offset = self.logs.append(message);
            let doubts = [self.logs.placement_doubt(), self.logs.compaction_doubt()];
            doubts.into_iter().flatten().for_each(|cause| self.doubt(cause));
            return Placement { number: self.count, offset, is_routed: true };
        }
        if let Address::Exchange { name, .. } = &message.draft.address {
            self.exchanges.note_use(name);
        }
        let (queues, now) = (self.queues_for(&message.draft.address), self.queues.now());
        queues.iter().for_each(|queue| self.queues.push(queue, Rc::clone(&message), now));
        Placement { number: self.count, offset: 0, is_routed: !queues.is_empty() }
    }

    fn queues_for(&self, address: &Address) -> Vec<QueueId> {
        match address {
            Address::Queue(name) => vec![QueueId::new(Protocol::Sqs, name)],
            Address::Exchange { name, routing_key } => {
                let names = self.exchanges.route(name, routing_key);
                names.iter().map(|name| QueueId::new(Protocol::Amqp, name)).collect()
            }
            Address::Topic { .. } => Vec::new(),
        }
    }

    /// Moves on the messages that were rejected, have failed too often or have expired. Returns a step for each expiry.
    pub(crate) fn route_dead_letters(&mut self) -> Vec<BrokerStep> {
        for dead in self.queues.take_dead_letters() {
            self.route_dead_letter(dead);
        }
        let mut steps = Vec::new();
        for _ in 0..HOPS_MAX {
            self.queues.time_doubt().into_iter().for_each(|cause| self.doubt(cause));
            let expired = self.queues.expire_messages(self.is_running);
            if expired.is_empty() {
                break;
            }
            for (dead, mut step) in expired {
                let targets = Vec::from_iter(self.route_dead_letter(dead).iter().map(QueueId::to_string));
                step.title += &match targets.is_empty() {
                    true => ", and is dropped".to_owned(),
                    false => format!(", and arrives in {}", targets.join(", ")),
                };
                step.places.extend(targets);
                steps.push(step);
            }
        }
        steps
    }

    /// Returns the queues that took it.
    fn route_dead_letter(&mut self, dead: DeadLetter) -> Vec<QueueId> {
        let mut message = Message::clone(&dead.message);
        match dead.target {
            None => return Vec::new(),
            Some(DeadLetters::Queue(name)) => {
                message.draft.address = Address::Queue(name);
                if let Envelope::Sqs { delay, .. } = &mut message.draft.envelope {
                    *delay = None;
                }
            }
            Some(DeadLetters::Exchange { name, routing_key }) => {
                let properties = dead_letter(&message, &dead.queue.name, dead.reason);
                let own_key = match &message.draft.address {
                    Address::Exchange { routing_key, .. } => routing_key.clone(),
                    _ => String::new(),
                };
                message.draft.envelope = Envelope::Amqp(Box::new(properties));
                message.draft.address =
                    Address::Exchange { name, routing_key: routing_key.unwrap_or(own_key) };
            }
        }
        let mut queues = self.queues_for(&message.draft.address);
        queues.retain(|queue| queue.protocol != Protocol::Amqp || !is_in_a_cycle(&message, &queue.name));
        let message = Rc::new(message);
        queues.iter().for_each(|queue| self.queues.push(queue, Rc::clone(&message), dead.arrives));
        queues
    }

    /// Goes from deadline to deadline, so that messages arrive in the order in which they are due.
    pub(crate) fn age(&mut self, by: Duration) -> Vec<BrokerStep> {
        let end = self.queues.now().saturating_add(by);
        let mut steps = Vec::new();
        for _ in 0..DEADLINES_MAX {
            let next = self.queues.next_deadline().map(|next| self.queues.now().saturating_add(next.after));
            let Some(next) = next.filter(|next| *next < end) else { break };
            steps.extend(self.queues.advance_to(next));
            steps.extend(self.route_dead_letters());
        }
        steps.extend(self.queues.advance_to(end));
        steps.extend(self.route_dead_letters());
        steps
    }

    pub(crate) fn deliveries(&self, process: Process) -> Vec<Delivery> {
        let mut deliveries = self.queues.deliveries(process);
        deliveries.extend(self.logs.deliveries(process));
        deliveries.sort_by_key(|delivery| (delivery.delay, delivery.step.messages.first().copied()));
        // A consumer without a copy has every partition from the start. With copies, that must cost no preemption.
        deliveries.sort_by_key(|delivery| delivery.step.act != Act::Assign);
        deliveries
    }

    pub(crate) fn successor(&self, delivery: &Delivery) -> Option<Delivery> {
        let next = match &delivery.source {
            Source::Queue(queue, number) => self.queues.next_of_group(queue, *number, delivery.process),
            Source::Log { member, partition, index } => self.logs.delivery(member, partition, index + 1),
        };
        next.filter(|next| delivery.step.is_delivery() && next.step.is_delivery())
            .map(|next| Delivery { is_successor: true, ..next })
    }

    pub(crate) fn can_share_a_batch(&self, one: &Delivery, other: &Delivery) -> bool {
        match (&one.source, &other.source) {
            _ if !one.step.is_delivery() || !other.step.is_delivery() => false,
            (Source::Log { member: one, .. }, Source::Log { member: other, .. }) => one == other,
            (Source::Queue(queue, _), Source::Queue(other, _)) => {
                queue == other && self.queues.takes_batches(queue, one.process)
            }
            _ => false,
        }
    }

    pub(crate) fn debt(&self, process: Process, has_parked_poll: bool) -> Option<Debt> {
        self.queues.debt(process, has_parked_poll).or_else(|| self.logs.debt(process))
    }

    pub(crate) fn end_job(&mut self, process: Process) {
        self.queues.release(|lease| lease.process == process && lease.queue.protocol == Protocol::Sqs, true);
        self.logs.end_job(process);
        self.route_dead_letters();
    }

    pub(crate) fn note_effect(&mut self, consumer: Option<Process>) {
        self.queues.revive(consumer);
        self.logs.note_effect(consumer);
    }

    pub(crate) fn expire(&mut self, process: Process) -> Option<BrokerStep> {
        let mut step = BrokerStep::new(Act::Lose, String::new());
        let mut lost = self.queues.expire(process, &mut step);
        lost.extend(self.logs.expire(process, &mut step));
        self.route_dead_letters();
        step.title = format!("the broker takes back {}, and does not tell the consumer", lost.join(", "));
        (!lost.is_empty()).then_some(step)
    }

    pub(crate) fn disconnect(&mut self, id: ConnectionId) {
        self.close_channels(id, None);
        self.queues.remove_exclusive(id).iter().for_each(|name| self.exchanges.unbind_queue(name));
        self.logs.disconnect(id);
    }

    /// Closes one channel of AMQP, or all, against the will of its process. A consumer among them must consume again.
    pub(crate) fn cut_off(&mut self, process: Process, id: ConnectionId, channel: Option<u16>) {
        self.queues.note_failure(process, |of| of.0 == id && channel.is_none_or(|channel| of.1 == channel));
        self.close_channels(id, channel);
    }

    /// Ends the consumers and leases of one channel of AMQP, or of all.
    pub(crate) fn close_channels(&mut self, id: ConnectionId, channel: Option<u16>) {
        let is_closed = |of: (ConnectionId, u16)| of.0 == id && channel.is_none_or(|channel| of.1 == channel);
        self.queues.release(|lease| lease.channel.is_some_and(is_closed), false);
        self.cancel(|consumer| is_closed(consumer.channel));
        self.route_dead_letters();
    }

    pub(crate) fn cancel(&mut self, is_cancelled: impl Fn(&Consumer) -> bool) {
        self.queues.hand_over(&is_cancelled);
        self.queues.cancel(is_cancelled).iter().for_each(|name| self.exchanges.unbind_queue(name));
    }

    pub(crate) fn end_process(&mut self, process: Process) {
        self.queues.end_process(process);
        self.logs.end_process(process);
        self.route_dead_letters();
    }

    pub(crate) fn subscriptions(&self, process: Process, has_parked_poll: bool) -> usize {
        self.queues.subscriptions(process, has_parked_poll) + self.logs.subscriptions(process)
    }

    pub(crate) fn is_consumed(&self, address: &Address) -> bool {
        match address {
            Address::Topic { name, .. } => self.logs.is_consumed(name),
            address => self.queues_for(address).iter().any(|queue| self.queues.may_be_consumed(queue)),
        }
    }

    pub(crate) fn clear(&mut self) {
        self.saved_count = 0;
        self.saved_bytes = 0;
        self.queues.forget_saved();
        self.logs.forget_saved();
        self.restore();
    }

    pub(crate) fn save(&mut self) {
        self.saved_count = self.count;
        self.saved_bytes = self.bytes;
        self.queues.save();
        self.logs.save();
    }

    pub(crate) fn restore(&mut self) {
        self.count = self.saved_count;
        self.bytes = self.saved_bytes;
        self.is_running = false;
        self.published.clear();
        self.queues.restore();
        self.logs.restore();
    }

    pub(crate) fn begin_run(&mut self, messages: impl IntoIterator<Item = Draft>) {
        self.restore();
        self.is_running = true;
        self.logs.begin_run();
        self.file_messages.clear();
        for draft in messages {
            let number = self.publish(draft.clone()).number;
            self.file_messages.push(Message { number, draft });
        }
        self.route_dead_letters();
    }

    pub(crate) fn key_placements(&self) -> usize {
        placements::placements(&self.logs, &self.file_messages).len()
    }

    pub(crate) fn place_keys(&mut self, index: usize) {
        if let Some(placement) =
            placements::placements(&self.logs, &self.file_messages).into_iter().nth(index)
        {
            self.logs.place_keys(placement, &self.file_messages);
        }
    }
}
