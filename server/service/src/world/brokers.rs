//! Keeps the stand-in brokers in step with the database, and knows when a consumer is ready.

use std::rc::Rc;

use broker::{Address, Broker, Debt, Delivery, Draft, Protocol};
use script::Failure;
use script::text::clip;
use tokio::time::Instant;

use super::{Cast, World};
use crate::file::template::{fill, fill_json};
use crate::file::{Body, Destination, Message, Parts};
use crate::limits::waits;
use crate::report::doubt::{Doubt, Reason};
use crate::transport::brokers::{Brokers, PLACEHOLDERS, shape_of};

const CASES_OF_A_RULE: usize = 3;
/// Destinations without a consumer that a report names.
const UNREAD_MAX: usize = 3;

/// The stand-ins are always there, since a process may reach one by an address of its own.
pub fn start(file: &Parts) -> Rc<Brokers> {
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
        brokers.change(|broker| broker.expect_copy(process));
    }
    Rc::new(brokers)
}

impl World {
    pub fn ask_broker<T>(&self, question: impl FnOnce(&Broker) -> T) -> T {
        question(&self.links.brokers.read())
    }

    pub fn change_broker<T>(&self, work: impl FnOnce(&mut Broker) -> T) -> T {
        self.links.brokers.change(work)
    }

    /// Whether the file implies a broker, or a process has connected to one.
    pub fn has_brokers(&self) -> bool {
        !self.links.brokers.protocols.borrow().is_empty() || !self.file.messages.is_empty()
    }

    pub fn has_broker(&self, protocol: Protocol) -> bool {
        self.links.brokers.protocols.borrow().contains(&protocol)
    }

    pub fn has_kafka(&self) -> bool {
        self.has_broker(Protocol::Kafka)
    }

    /// Whether a run has shown how offsets are committed, which changes the moves.
    pub fn take_broker_news(&self) -> bool {
        self.ask_broker(Broker::has_news) && self.change_broker(Broker::take_news)
    }

    /// Whether a process gets messages from a broker.
    pub fn consumes(&self, process: usize) -> bool {
        self.slots[process].subscriptions > 0 || self.ask_broker(|broker| broker.subscriptions(process) > 0)
    }

    /// Whether a process is ready for all the queues and topics that it has consumed before.
    pub fn is_subscribed(&self, process: usize) -> bool {
        self.ask_broker(|broker| broker.subscriptions(process)) >= self.slots[process].subscriptions
    }

    /// Tells whether a process consumes more than before.
    pub(super) fn note_subscriptions(&mut self, process: usize) -> bool {
        let count = self.ask_broker(|broker| broker.subscriptions(process));
        let known = &mut self.slots[process].subscriptions;
        count > std::mem::replace(known, count.max(*known))
    }

    /// Whether a process is known to leave this message waiting while it handles one from the source `busy_with`. That
    /// may depend on the message, as with a mutex for each key, so only several cases make a rule. Copies share them.
    pub fn leaves_waiting(&self, process: usize, busy_with: u64, delivery: &Delivery) -> bool {
        let source = shape_of(&delivery.step);
        let cases = self.slots[self.cast.first_twin(process)]
            .left_waiting
            .iter()
            .filter(|case| case.0 == busy_with && case.1 == source);
        let names = Vec::from_iter(cases.map(|(.., name)| name));
        names.len() >= CASES_OF_A_RULE || names.contains(&&delivery.name)
    }

    pub fn note_left_waiting(&mut self, process: usize, busy_with: u64, delivery: &Delivery) {
        self.slots[self.cast.first_twin(process)].left_waiting.push((
            busy_with,
            shape_of(&delivery.step),
            delivery.name.clone(),
        ));
    }

    /// Whether every consumer of a run that was halted has come to the end of its message.
    pub(super) fn are_consumers_done(&self) -> bool {
        let is_done = |process| {
            !matches!(self.ask_broker(|broker| broker.debt(process)), Some(Debt::Ack | Debt::Rejoin))
        };
        self.cast.processes().all(is_done)
    }

    /// Whether a consumer has been turned away, or has partitions that it must not keep for the next run.
    pub(super) fn has_lost_a_consumer(&self) -> bool {
        self.ask_broker(Broker::needs_new_consumers)
            || self
                .cast
                .processes()
                .any(|process| self.ask_broker(|broker| broker.debt(process)) == Some(Debt::Rejoin))
    }

    /// Why the test cannot go on: a client has asked for something that the stand-in lacks, or a message has no consumer.
    pub fn obstacle(&self) -> Option<Doubt> {
        let refusal =
            self.ask_broker(|broker| broker.refusal().map(|(process, cause)| (process, cause.to_owned())));
        let refusal = refusal.map(|(process, cause)| Reason::Unsupported(cause).at(self.line_of(process)));
        refusal.or_else(|| self.dead_end.clone())
    }

    /// Whether a client was told that a queue, an exchange or a topic is missing, and does not create it.
    pub(super) async fn has_missing_declarations(&mut self) -> Result<bool, Failure> {
        let deadline = Instant::now() + waits::DECLARE;
        while self.ask_broker(Broker::has_missing) && Instant::now() < deadline && self.first_exit().is_none()
        {
            self.run_free(waits::START_LOOK).await?;
        }
        Ok(self.ask_broker(Broker::has_missing))
    }

    /// Waits until each message of the file has a consumer.
    pub(super) async fn await_consumers(&mut self) -> Result<(), Failure> {
        let file = self.file.clone();
        let longest = file.launches().map(|launch| launch.start_timeout).max().unwrap_or_default();
        let mut deadline = Instant::now() + longest;
        let is_consumed = |world: &Self, message: &Message| {
            world.ask_broker(|broker| broker.is_consumed(&world.address_of(message)))
        };
        while let Some(message) = file.messages.iter().find(|message| !is_consumed(self, message)) {
            if self.has_missing_declarations().await? {
                return Err(self.give_up(Reason::Unsupported(unconsumed(message, true)).at(message.line)));
            }
            self.check_exits("while it was idle")?;
            if self.cast.processes().any(|process| self.consumes(process)) {
                deadline = deadline.min(Instant::now() + waits::SUBSCRIBE);
            }
            if Instant::now() > deadline {
                let is_served =
                    self.cast.processes().any(|process| self.ask_broker(|broker| broker.has_served(process)));
                return Err(
                    self.give_up(Reason::Unsupported(unconsumed(message, is_served)).at(message.line))
                );
            }
            self.run_free(waits::START_LOOK).await?;
        }
        for process in self.cast.processes() {
            self.note_subscriptions(process);
        }
        Ok(())
    }

    fn address_of(&self, message: &Message) -> Address {
        let is_amqp = |name: &str| {
            !self.has_broker(Protocol::Sqs) || self.ask_broker(|broker| broker.has_amqp_queue(name))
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

    /// Publishes the messages of the file, as a run begins.
    pub(super) fn publish_messages(&mut self) {
        for process in self.cast.processes() {
            self.router.background.has_news |= self.note_subscriptions(process);
        }
        let variables = &self.client.variables;
        let draft = |message: &Message| {
            let body = match &message.body {
                Body::Json(json) => fill_json(json, variables).to_string(),
                Body::Text(text) => fill(text, variables),
                _ => String::new(),
            };
            let mut draft = Draft::new(self.address_of(message), body.into());
            draft.name = Some(message.name.clone());
            draft.key = message.key.as_ref().map(|key| fill(key, variables).into());
            draft.headers = message
                .headers
                .iter()
                .map(|(name, value)| (name.clone(), fill(value, variables).into()))
                .collect();
            draft
        };
        let drafts = Vec::from_iter(self.file.messages.iter().map(draft));
        self.change_broker(|broker| broker.begin_run(drafts));
    }

    /// Remembers, for the report, where a run has published without a consumer.
    pub fn note_unread_messages(&mut self) {
        let unread = self.ask_broker(|broker| {
            let addresses = broker.published().iter().map(|published| &published.message.address);
            let unread = addresses.filter(|address| !broker.is_consumed(address));
            Vec::from_iter(unread.map(|address| clip(address.destination())))
        });
        for destination in unread {
            if self.unread.len() < UNREAD_MAX {
                self.unread.insert(destination);
            }
        }
    }

    /// What the report says about the stand-ins.
    pub fn broker_notes(&self) -> Vec<String> {
        let stand_in = |protocol: &Protocol| {
            let proof = match protocol {
                Protocol::Amqp => "Our tests compare its traces with those of RabbitMQ 3.10",
                Protocol::Kafka => "Our tests compare its traces with those of Apache Kafka 4",
                _ => "It follows the documentation of SQS, and was compared with no real server",
            };
            format!("{} was a stand-in. {proof}.", protocol.name())
        };
        let mut notes = Vec::from_iter(self.links.brokers.protocols.borrow().iter().map(stand_in));
        notes.splice(..0, self.links.brokers.read().notes());
        let unread = Vec::from_iter(self.unread.iter().map(String::as_str)).join(", ");
        notes.extend(
            (!unread.is_empty())
                .then(|| format!("No process of the test consumes what was published to {unread}.")),
        );
        notes
    }

    /// Why runs with these brokers prove nothing.
    pub fn broker_doubts(&self) -> Vec<Reason> {
        let brokers = &self.links.brokers;
        let mut reasons =
            Vec::from_iter(brokers.read().doubts().map(|text| Reason::Unsupported(text.into())));
        reasons.extend(brokers.has_unscheduled_step.get().then_some(Reason::PublishOnTimer));
        let mut alone = self.cast.processes().filter(|process| !self.cast.has_twin(*process));
        let idle = alone.find(|process| brokers.read().has_idle_member(*process));
        reasons.extend(idle.map(|process| Reason::IdleGroupMember {
            process: self.cast.title(process),
            remedy: self.cast.way_to_a_twin(&self.file, process),
        }));
        reasons
    }
}

/// `is_served` says that some process has connected to a stand-in.
fn unconsumed(message: &Message, is_served: bool) -> String {
    let (place, advice) = match &message.destination {
        Destination::Topic { name, .. } => (format!("the topic {}", clip(name)), "check its name"),
        Destination::Queue(name) => (format!("the queue {}", clip(name)), "check its name"),
        Destination::Exchange { name, routing_key } => (
            format!("the key {:?} of the exchange {}", clip(routing_key), clip(name)),
            "check both, and that a process or the setup binds a queue",
        ),
    };
    let advice = match is_served {
        true => advice,
        false => {
            "none has connected to a broker. Give it {{amqp_url}}, {{kafka_brokers}} or {{sqs_url}} in its env"
        }
    };
    format!(
        "no process consumes {place}, so the message {:?} would never be delivered; {advice}",
        message.name
    )
}
