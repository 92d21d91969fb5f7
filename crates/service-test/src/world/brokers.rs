//! The simulated message brokers, and the consumer behaviour observed across runs.
//!
//! This module only touches the in-memory broker model, and never waits. A real broker behind a proxy would
//! make nondeterministic choices, so runs could not be replayed.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use fake_brokers::{Address, Broker, Debt, Delivery, Draft, Protocol};
use text::clip;
use typed_index_collections::TiVec;

use crate::file::cast::Cast;
use crate::file::template::{Variables, fill, fill_json};
use crate::file::{Body, Destination, Message, Parts};
use crate::report::doubt::{Doubt, Reason};
use crate::step::hash;
use crate::step::ids::ProcessId;
use crate::transport::brokers::{Brokers, PLACEHOLDERS, shape_of};

/// Once a busy consumer has left this many messages of a queue waiting, we assume that it always does.
const DEFERRALS_TO_GENERALIZE: usize = 3;
/// The most queues, topics or exchanges that a report lists as having no consumer.
const UNREAD_MAX: usize = 3;

/// Creates the simulated brokers, even if the file names none: the guard may redirect a connection to one.
pub(crate) fn start(file: &Parts) -> Rc<Brokers> {
    let named = PLACEHOLDERS.into_iter().filter(|(_, placeholder)| file.names_broker(placeholder));
    let of_messages = file.messages.iter().filter_map(|message| match message.destination {
        Destination::Topic { .. } => Some(Protocol::Kafka),
        Destination::Exchange { .. } => Some(Protocol::Amqp),
        Destination::Queue(_) => None,
    });
    let of_topics = (!file.topics.is_empty() || !file.cdc.is_empty()).then_some(Protocol::Kafka);
    let brokers =
        Brokers::new(named.map(|(protocol, _)| protocol).chain(of_messages).chain(of_topics).collect());
    for topic in &file.topics {
        brokers.change(|broker| broker.create_topic(&topic.name, topic.partitions));
        if let Some(bytes) = topic.max_message_bytes {
            brokers.change(|broker| broker.limit_topic(&topic.name, bytes));
        }
    }
    let cast = Cast::of(file);
    for process in cast.processes().filter(|process| cast.has_twin(*process)) {
        brokers.change(|broker| broker.expect_copy(process.get()));
    }
    Rc::new(brokers)
}

pub(crate) struct StandIns {
    file: Arc<Parts>,
    cast: Cast,
    shared: Rc<Brokers>,
    /// The highest number of queues and topics that each process has subscribed to.
    subscriptions: TiVec<ProcessId, usize>,
    /// The names of messages that a consumer left waiting while it handled another, by [`Self::overlap`].
    left_waiting: BTreeMap<u64, Vec<Option<String>>>,
    /// The destinations that were published to, but that no process consumes.
    unread: BTreeSet<String>,
}

impl StandIns {
    pub(super) fn new(file: Arc<Parts>, shared: Rc<Brokers>) -> Self {
        let cast = Cast::of(&file);
        let subscriptions = cast.processes_with_setup().map(|_| 0).collect();
        Self { file, cast, shared, subscriptions, left_waiting: BTreeMap::new(), unread: BTreeSet::new() }
    }

    pub(super) fn forget_consumers(&mut self) {
        self.subscriptions.fill(0);
        self.left_waiting.clear();
    }

    pub(crate) fn ask<T>(&self, question: impl FnOnce(&Broker) -> T) -> T {
        question(&self.shared.read())
    }

    pub(crate) fn change<T>(&self, work: impl FnOnce(&mut Broker) -> T) -> T {
        self.shared.change(work)
    }

    /// The ack, commit or fetch that a process must still send before its job has ended.
    pub(crate) fn debt(&self, process: ProcessId) -> Option<Debt> {
        self.ask(|broker| broker.debt(process.get()))
    }

    /// Whether the file implies a broker, or a process has connected to one.
    pub(crate) fn are_used(&self) -> bool {
        !self.shared.protocols.borrow().is_empty() || !self.file.messages.is_empty()
    }

    pub(crate) fn has_kafka(&self) -> bool {
        self.shared.protocols.borrow().contains(&Protocol::Kafka)
    }

    /// Whether the broker has learned how a Kafka consumer commits offsets since the last call.
    pub(crate) fn take_news(&self) -> bool {
        self.ask(Broker::has_news) && self.change(Broker::take_news)
    }

    /// Whether a process gets messages from a broker.
    pub(crate) fn consumes(&self, process: ProcessId) -> bool {
        self.subscriptions[process] > 0 || self.ask(|broker| broker.subscriptions(process.get()) > 0)
    }

    /// Whether any consumer could get a message that has not kept failing.
    pub(crate) fn has_delivery(&self) -> bool {
        let mut all =
            self.cast.processes().flat_map(|process| self.ask(|broker| broker.deliveries(process.get())));
        all.any(|next| next.step.is_delivery() && !next.is_deferred)
    }

    /// Whether a restarted process has subscribed to as many queues and topics as before.
    pub(crate) fn is_subscribed(&self, process: ProcessId) -> bool {
        self.ask(|broker| broker.subscriptions(process.get())) >= self.subscriptions[process]
    }

    /// Records how many queues and topics a process consumes. Returns whether that number has grown.
    pub(super) fn note_subscriptions(&mut self, process: ProcessId) -> bool {
        let count = self.ask(|broker| broker.subscriptions(process.get()));
        let known = &mut self.subscriptions[process];
        count > std::mem::replace(known, count.max(*known))
    }

    /// A cache key for "this consumer gets `next` while it handles a message from the queue `busy_with`".
    fn overlap(&self, process: ProcessId, busy_with: u64, next: &Delivery) -> u64 {
        hash((self.cast.first_twin(process), busy_with, shape_of(&next.step)))
    }

    /// Whether a consumer is known to leave `next` waiting while it handles a message from the queue or topic
    /// `busy_with`. This may depend on the message, as with a mutex per key, so one case does not prove all.
    pub(crate) fn leaves_waiting(&self, process: ProcessId, busy_with: u64, next: &Delivery) -> bool {
        let names = self.left_waiting.get(&self.overlap(process, busy_with, next));
        names.is_some_and(|names| names.len() >= DEFERRALS_TO_GENERALIZE || names.contains(&next.name))
    }

    pub(crate) fn note_left_waiting(&mut self, process: ProcessId, busy_with: u64, next: &Delivery) {
        self.left_waiting.entry(self.overlap(process, busy_with, next)).or_default().push(next.name.clone());
    }

    /// Whether every consumer has finished its message: none still has to ack, commit or rejoin its group.
    pub(super) fn are_consumers_done(&self) -> bool {
        self.cast
            .processes()
            .all(|process| !matches!(self.debt(process), Some(Debt::Ack | Debt::Commit | Debt::Rejoin)))
    }

    /// Whether Kafka consumers need a restart: one has yet to rejoin its group, or has outdated partitions.
    pub(super) fn has_lost_a_consumer(&self) -> bool {
        self.ask(Broker::needs_new_consumers)
            || self.cast.processes().any(|process| self.debt(process) == Some(Debt::Rejoin))
    }

    /// The reason for an inconclusive verdict, if a client used a feature that the simulated broker lacks.
    pub(super) fn refusal(&self) -> Option<Doubt> {
        let broker = self.shared.read();
        let (process, cause) = broker.refusal()?;
        Some(Reason::Unsupported(cause.to_owned()).at(self.cast.line_of(process.into())))
    }

    pub(super) fn is_consumed(&self, message: &Message) -> bool {
        self.ask(|broker| broker.is_consumed(&self.address_of(message)))
    }

    fn address_of(&self, message: &Message) -> Address {
        let is_amqp = |name: &str| {
            !self.shared.protocols.borrow().contains(&Protocol::Sqs)
                || self.ask(|broker| broker.has_amqp_queue(name))
        };
        match &message.destination {
            Destination::Topic { name, partition } => {
                Address::Topic { name: name.clone(), partition: *partition }
            }
            Destination::Queue(name) if !is_amqp(name) => Address::Queue(name.clone()),
            Destination::Queue(name) => Address::Exchange { name: String::new(), routing_key: name.clone() },
            Destination::Exchange { name, routing_key } => {
                Address::Exchange { name: name.clone(), routing_key: routing_key.clone() }
            }
        }
    }

    /// Publishes the test file's messages for a new run. Returns whether a process has new subscriptions.
    pub(super) fn begin_run(&mut self, variables: &Variables) -> bool {
        let mut has_news = false;
        for process in self.cast.processes() {
            has_news |= self.note_subscriptions(process);
        }
        let draft = |message: &Message| {
            let body = match &message.body {
                Body::Json(json) => fill_json(json, variables).to_string(),
                Body::Text(text) => fill(text, variables),
                _ => String::new(),
            };
            let mut draft = Draft::new(self.address_of(message), body.into());
            draft.name = Some(message.name.clone());
            draft.may_repeat = message.may_repeat;
            draft.key = message.key.as_ref().map(|key| fill(key, variables).into());
            for (name, value) in &message.headers {
                draft.headers.push((name.clone(), fill(value, variables).into()));
            }
            draft
        };
        let drafts: Vec<_> = self.file.messages.iter().map(draft).collect();
        self.change(|broker| broker.begin_run(drafts));
        has_news
    }

    /// Records, for the report, the destinations of this run's messages that no process consumes.
    pub(crate) fn note_unread_messages(&mut self) {
        let broker = self.shared.read();
        for address in broker.published().iter().map(|published| &published.message.address) {
            if !broker.is_consumed(address) && self.unread.len() < UNREAD_MAX {
                self.unread.insert(clip(address.destination()));
            }
        }
    }

    /// The report's notes on which brokers were simulated, and which messages had no consumer.
    pub(crate) fn notes(&self) -> Vec<String> {
        let stand_in = |protocol: &Protocol| {
            let proof = match protocol {
                Protocol::Amqp => "Our tests compare its traces with those of RabbitMQ 3.10",
                Protocol::Kafka => "Our tests compare its traces with those of Apache Kafka 4",
                _ => "It follows the documentation of SQS, and was compared with no real server",
            };
            format!("{} was a stand-in. {proof}.", protocol.name())
        };
        let mut notes = self.shared.read().notes();
        notes.extend(self.shared.read().group_without_commits().map(|group| {
            format!(
                "The group {group} committed no offset during the test, so its records were not acknowledged. If it \
                 commits on a timer, that timer did not fire in time."
            )
        }));
        notes.extend(self.shared.protocols.borrow().iter().map(stand_in));
        let unread = self.unread.iter().map(String::as_str).collect::<Vec<_>>().join(", ");
        if !unread.is_empty() {
            notes.push(format!("No process of the test consumes what was published to {unread}."));
        }
        notes
    }

    /// The broker-related reasons why passing runs are inconclusive, such as a publish on a timer.
    pub(crate) fn doubts(&self) -> Vec<Doubt> {
        let brokers = &self.shared;
        let mut reasons: Vec<_> =
            brokers.read().doubts().map(|text| Reason::Unsupported(text.into())).collect();
        if brokers.has_unscheduled_step.get() {
            reasons.push(Reason::PublishOnTimer);
        }
        let mut alone = self.cast.processes().filter(|process| !self.cast.has_twin(*process));
        let idle = alone.find(|process| brokers.read().has_idle_member(process.get()));
        let idle = idle.map(|process| {
            let remedy = self.cast.way_to_a_twin(&self.file, process);
            Reason::IdleGroupMember { process: self.cast.title(process), remedy }
                .at(self.cast.line_of(process))
        });
        reasons.into_iter().map(|reason| reason.at(self.cast.line_of_system())).chain(idle).collect()
    }
}

/// Explains that no process consumes `message`. `is_served` is whether any process connected to a broker.
pub(crate) fn unconsumed(message: &Message, is_served: bool) -> Doubt {
    let (place, advice) = match &message.destination {
        Destination::Topic { name, .. } => (format!("the topic {}", clip(name)), "check its name"),
        Destination::Queue(name) => (format!("the queue {}", clip(name)), "check its name"),
        Destination::Exchange { name, routing_key } => (
            format!("the key {:?} of the exchange {}", clip(routing_key), clip(name)),
            "check both, and that a process or the setup binds a queue",
        ),
    };
    let advice = if is_served {
        advice
    } else {
        "none has connected to a broker. Give it {{amqp_url}}, {{kafka_brokers}} or {{sqs_url}} in its env"
    };
    let name = &message.name;
    let cause =
        format!("no process consumes {place}, so the message {name:?} would never be delivered; {advice}");
    Reason::Unsupported(cause).at(message.line)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::world::fixture::*;

    #[test]
    fn a_few_destinations_without_a_consumer_are_remembered() {
        with_world("", job_queue(0), async |world| {
            let brokers = &mut world.testbed.brokers;
            brokers.begin_run(&Variables::new());
            for queue in 0..=UNREAD_MAX {
                let draft = Draft::new(Address::Queue(format!("queue-{queue}")), "paid".into());
                brokers.change(|broker| broker.publish(draft)).unwrap();
            }
            brokers.note_unread_messages();
            assert_eq!(brokers.unread.len(), UNREAD_MAX);
        });
    }
}
