//! Stand-ins for RabbitMQ, Kafka and SQS: one model of queues, leases and logs behind their wire protocols, without I/O.
//!
//! - Handshakes, declarations and heartbeats are answered at once.
//! - A publish, an ack and an offset commit are *held* on their connection until the caller applies them.
//! - Nothing is delivered unless the caller picks one of [`Broker::deliveries`]. Until then, polls are parked.
//! - Time is logical, and passes only in [`Broker::age`].
//! - An operation that the model lacks is a [`Broker::refusal`], which names it.

mod amqp;
mod connection;
mod kafka;
pub mod limits;
mod message;
mod model;
mod outage;
mod sqs;
mod step;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use bytes::Bytes;
use connection::{Codec, Connection};
pub use message::{Address, Draft, Published};
use model::Model;
pub use model::{Deadline, Debt, Delivery, Repeat};
pub use outage::PublishError;
pub use step::{Act, BrokerStep};

/// The caller's number for a process, which stays the same when the process is restarted.
pub type Process = usize;
/// The number of a connection.
pub type ConnectionId = usize;

/// The broker that a connection expects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Protocol {
    /// AMQP 0-9-1, as RabbitMQ speaks it.
    Amqp,
    /// Kafka, with the classic group protocol.
    Kafka,
    /// The JSON protocol of SQS.
    Sqs,
}

impl Protocol {
    /// The broker that it stands in for.
    pub fn name(self) -> &'static str {
        match self {
            Self::Amqp => "RabbitMQ",
            Self::Kafka => "Kafka",
            Self::Sqs => "SQS",
        }
    }
}

/// A message that failed, and succeeded only after other work was done.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Spared {
    /// The message's number, as in [`BrokerStep::messages`].
    pub message: usize,
    /// The broker that has it.
    pub protocol: Protocol,
    /// The name of its queue or topic.
    pub queue: String,
    /// Whether the queue has a delivery limit.
    pub has_limit: bool,
    /// Whether it failed more than once, and so had to wait for that work.
    pub was_deferred: bool,
    /// Whether it had to wait for work that its own consumer did not do.
    pub has_awaited_others: bool,
}

/// The three stand-ins, with the connections of all processes.
#[derive(Default)]
pub struct Broker {
    model: Model,
    connections: BTreeMap<ConnectionId, Connection>,
    opened: ConnectionId,
    served: BTreeSet<Process>,
    /// The process that cannot reach a broker, during an outage.
    outage: Option<(Process, Protocol)>,
    /// Whether the outage fails publishes, but no new connections.
    stays_reachable: bool,
}

/// The connections.
impl Broker {
    /// `address` is where the process has reached us.
    pub fn connect(&mut self, protocol: Protocol, process: Process, address: SocketAddr) -> ConnectionId {
        let codec: Box<dyn Codec> = match protocol {
            Protocol::Amqp => Box::new(amqp::Amqp::default()),
            Protocol::Kafka => Box::new(kafka::Kafka::new(address)),
            Protocol::Sqs => Box::new(sqs::Sqs::new(address)),
        };
        self.opened += 1;
        self.served.insert(process);
        if self.is_down(process, protocol) {
            // A connection that is not kept counts as closed.
            return self.opened;
        }
        if self.connections.len() < limits::CONNECTIONS_MAX {
            self.connections.insert(self.opened, Connection::new(self.opened, process, protocol, codec));
        } else {
            let cause = format!("more than the limit of {} connections are open", limits::CONNECTIONS_MAX);
            self.model.refuse(process, cause);
        }
        self.opened
    }

    /// Takes in what the client has sent.
    pub fn receive(&mut self, id: ConnectionId, bytes: &[u8]) {
        self.with(id, |connection, model| connection.receive(bytes, model));
    }

    /// What is to be sent to the client.
    pub fn take_output(&mut self, id: ConnectionId) -> Bytes {
        self.with(id, |connection, _| connection.take_output()).unwrap_or_default()
    }

    /// Sends heartbeats, and answers the polls that have waited for long. Call it several times a second.
    pub fn tick(&mut self, id: ConnectionId, now: Instant) {
        self.with(id, |connection, model| connection.tick(now, model));
    }

    /// When [`Self::tick`] should be called, so that a poll is answered in time.
    pub fn poll_due(&self, id: ConnectionId) -> Option<Instant> {
        self.connections.get(&id)?.poll_due()
    }

    /// Whether the socket should be closed, once the output has been sent.
    pub fn is_closed(&self, id: ConnectionId) -> bool {
        self.connections.get(&id).is_none_or(Connection::is_closed)
    }

    /// Forgets a connection. The messages that it had not acknowledged can come again.
    pub fn disconnect(&mut self, id: ConnectionId) {
        if self.connections.remove(&id).is_some() {
            self.model.disconnect(id);
        }
    }

    /// Forgets everything that a process holds.
    pub fn end_process(&mut self, process: Process) {
        self.connections_of(process).into_iter().for_each(|id| self.disconnect(id));
        self.model.end_process(process);
    }

    /// Whether a process has ever connected.
    pub fn has_served(&self, process: Process) -> bool {
        self.served.contains(&process)
    }

    /// If a connection has a held step: how many it has had with this one.
    pub fn held_number(&self, id: ConnectionId) -> Option<u64> {
        self.connections.get(&id)?.held_number()
    }

    /// That step.
    pub fn held(&self, id: ConnectionId) -> Option<BrokerStep> {
        self.connections.get(&id)?.held(&self.model)
    }

    /// In how many ways the held publish can spread its Kafka records without a key over partitions.
    pub fn spreads(&self, id: ConnectionId) -> usize {
        let drafts = self.connections.get(&id).map_or(&[][..], Connection::held_drafts);
        self.model.logs.spreads(drafts).unwrap_or(1)
    }

    /// Chooses one of those ways for the next publish. The default is 0.
    pub fn choose_spread(&mut self, spread: usize) {
        self.model.logs.next_spread = spread;
    }

    /// Lets the held step take effect. The client is not told until [`Self::answer`].
    pub fn apply(&mut self, id: ConnectionId) {
        self.with(id, Connection::apply);
    }

    /// Answers the step that was applied, and goes on with what the client has sent since.
    pub fn answer(&mut self, id: ConnectionId) {
        self.with(id, Connection::answer);
    }

    /// The broker that a connection is to.
    pub fn protocol_of(&self, id: ConnectionId) -> Option<Protocol> {
        Some(self.connections.get(&id)?.protocol)
    }

    /// Fails the held publish as a broker that is down does. If that drops the connection, the process gets no new one
    /// until [`Self::end_outage`]. None if no publish is held.
    pub fn begin_outage(&mut self, id: ConnectionId) -> Option<PublishError> {
        let connection = self.connections.get_mut(&id)?;
        let error = connection.go_down(self.stays_reachable, &mut self.model)?;
        if let PublishError::Down(protocol) = error {
            self.outage = Some((connection.process, protocol));
        }
        Some(error)
    }

    /// Whether an outage keeps a process from reaching this broker, so that its connections should be refused.
    pub fn is_down(&self, process: Process, protocol: Protocol) -> bool {
        self.outage == Some((process, protocol)) && !self.stays_reachable
    }

    /// Advice on the settings with which the client of a process gives up on a publish within seconds.
    pub fn way_to_give_up(&self, process: Process, protocol: Protocol) -> &'static str {
        outage::way_to_give_up(protocol, self.model.producers.get(&process).map_or("", String::as_str))
    }

    /// Keeps accepting connections until [`Self::end_outage`], so that the caller sees each retry and can fail it.
    pub fn stay_reachable(&mut self) {
        self.stays_reachable = true;
    }

    /// Accepts connections again.
    pub fn end_outage(&mut self) {
        self.outage = None;
        self.stays_reachable = false;
    }

    /// Answers the held publish with an error that few clients retry, and lets nothing take effect. None if no publish is held.
    pub fn fail_publish(&mut self, id: ConnectionId) -> Option<PublishError> {
        self.with(id, |connection, model| connection.fail_publish(false, model))?
    }

    fn with<T>(
        &mut self,
        id: ConnectionId,
        work: impl FnOnce(&mut Connection, &mut Model) -> T,
    ) -> Option<T> {
        self.connections.get_mut(&id).map(|connection| work(connection, &mut self.model))
    }

    fn connections_of(&self, process: Process) -> Vec<ConnectionId> {
        let own = self.connections.iter().filter(|(_, connection)| connection.process == process);
        own.map(|(id, _)| *id).collect()
    }
}

/// Deliveries.
impl Broker {
    /// The messages that a process could get next, the broker's usual choice first.
    pub fn deliveries(&self, process: Process) -> Vec<Delivery> {
        self.model.deliveries(process)
    }

    /// The next message of the same partition or FIFO group, if one poll may get both.
    pub fn successor(&self, delivery: &Delivery) -> Option<Delivery> {
        self.model.successor(delivery)
    }

    /// Whether one poll may get both messages: those of two partitions, or two of a queue of SQS.
    pub fn can_share_a_batch(&self, one: &Delivery, other: &Delivery) -> bool {
        self.model.can_share_a_batch(one, other)
    }

    /// Whether the process's consumer or its parked poll can take these messages now.
    pub fn can_deliver(&self, batch: &[Delivery]) -> bool {
        self.receiver(batch).is_some()
    }

    /// Sends the messages if [`Self::can_deliver`], and returns a step for each.
    pub fn deliver(&mut self, batch: &[Delivery]) -> Vec<BrokerStep> {
        let steps = self
            .receiver(batch)
            .and_then(|id| self.with(id, |connection, model| connection.deliver(batch, model)));
        // The next message may have expired behind these.
        self.model.route_dead_letters();
        steps.unwrap_or_default()
    }

    fn receiver(&self, batch: &[Delivery]) -> Option<ConnectionId> {
        let takes = |id: &ConnectionId| {
            batch.iter().all(|delivery| self.connections[id].can_deliver(delivery, &self.model))
        };
        self.connections_of(batch.first()?.process).into_iter().find(takes)
    }

    /// Answers the parked polls of a process as if there were no message, so that it polls again.
    pub fn dismiss_polls(&mut self, process: Process) {
        for id in self.connections_of(process) {
            self.with(id, Connection::dismiss_poll);
        }
    }

    /// The same for its fetches of Kafka alone.
    pub fn dismiss_fetches(&mut self, process: Process) {
        for id in self.connections_of(process) {
            if !self.connections[&id].is_polling_a_queue() {
                self.with(id, Connection::dismiss_poll);
            }
        }
    }

    /// Says that a process seems to have handled its messages. A consumer of Kafka must now fetch again, which shows
    /// that it is back in its loop, and whether it asks for a message once more.
    pub fn expect_fetch(&mut self, process: Process) {
        if self.model.logs.expect_fetch(process) {
            self.dismiss_fetches(process);
        }
    }

    /// What a process must still send before its job has ended.
    pub fn debt(&self, process: Process) -> Option<Debt> {
        self.model.debt(process, self.has_parked_poll(process))
    }

    /// Ends the job of a process. A message of SQS that it has not deleted becomes visible again.
    pub fn end_job(&mut self, process: Process) {
        self.model.end_job(process);
    }

    /// Says that rows have changed or a call was made, so a message that kept failing may now succeed. `consumer` is the
    /// process in whose job that happened.
    pub fn note_effect(&mut self, consumer: Option<Process>) {
        self.model.note_effect(consumer);
    }

    /// How many queues and topics a process consumes, and is ready for.
    pub fn subscriptions(&self, process: Process) -> usize {
        self.model.subscriptions(process, self.has_parked_poll(process))
    }

    /// Whether a process has polled a queue before, and has yet to send its next poll.
    pub fn owes_a_queue_poll(&self, process: Process) -> bool {
        self.model.queues.has_polled(process) && !self.has_parked_poll(process)
    }

    /// Whether a process waits for the answer to a receive from SQS, or to a `basic.get`.
    pub fn has_parked_poll(&self, process: Process) -> bool {
        self.connections_of(process).iter().any(|id| self.connections[id].is_polling_a_queue())
    }

    /// Whether a process has several members in one group, which the real broker would give a partition each.
    pub fn has_idle_member(&self, process: Process) -> bool {
        self.model.logs.has_idle_member(process)
    }

    /// Whether a message for this address would reach a consumer.
    pub fn is_consumed(&self, address: &Address) -> bool {
        self.model.is_consumed(address)
    }
}

/// The rebalances of Kafka's groups.
impl Broker {
    /// Says that another process runs the same command. Call it before the process starts.
    pub fn expect_copy(&mut self, process: Process) {
        self.model.logs.copies.insert(process);
    }

    /// Tells whether the consumer must join its group again before this delivery, and asks it to. It then owes a
    /// [`Debt::Rejoin`]. A delivery for which [`Act::is_rebalance`] holds is nothing but that.
    pub fn begin_rebalance(&mut self, delivery: &Delivery) -> bool {
        self.model.logs.begin_rebalance(delivery)
    }

    /// Learns whether a process has sent an operation in that rebalance. The first time that one has is news.
    pub fn learn_listener(&mut self, process: Process, has_acted: bool) {
        self.model.logs.learn_listener(process, has_acted);
    }

    /// Whether a consumer takes a partition over with this delivery, in a group whose listener is not known to matter.
    pub fn is_silent_takeover(&self, delivery: &Delivery) -> bool {
        self.model.logs.is_silent_takeover(delivery)
    }

    /// Until [`Self::restore`], such a takeover needs a rebalance too.
    pub fn rebalance_at_takeovers(&mut self) {
        self.model.logs.rebalances_at_takeovers = true;
    }

    /// From now on, each assignment in the groups of this process is a step. Tells whether that is new.
    pub fn activate_listeners(&mut self, process: Process) -> bool {
        self.model.logs.activate_listeners(process)
    }

    /// Whether the next run needs new consumers, because these must not keep their partitions or have paused one.
    pub fn needs_new_consumers(&self) -> bool {
        self.model.logs.has_old_assignment() || self.model.logs.has_pause()
    }
}

/// Consumers of Kafka that pause and seek.
impl Broker {
    /// Whether a process has a record that it has not committed, or a paused partition.
    pub fn may_seek(&self, process: Process) -> bool {
        self.model.logs.may_seek(process)
    }

    /// Whether a process has yet to fetch a partition of its job, or a paused one, since [`Self::expect_fetch`].
    pub fn owes_fetch(&self, process: Process) -> bool {
        self.model.logs.owes_fetch(process)
    }

    /// Whether a process owes such a fetch, and keeps fetching other partitions.
    pub fn omits_a_partition(&self, process: Process) -> bool {
        self.model.logs.omits_a_partition(process)
    }

    /// Takes the partitions that a process omits to be paused, until it fetches them again.
    pub fn note_pause(&mut self, process: Process) {
        self.model.logs.note_pause(process);
    }

    /// The consumer and the name of each paused partition that has uncommitted records.
    pub fn paused_backlogs(&self) -> Vec<(Process, String)> {
        self.model.logs.paused_backlogs()
    }
}

/// Queues, exchanges and topics that a client has asked for, and was told are missing.
impl Broker {
    /// Whether no client has created one of them since.
    pub fn has_missing(&self) -> bool {
        self.model.has_missing()
    }

    /// Takes them to have been created elsewhere.
    pub fn assume_missing(&mut self) {
        self.model.assume_missing();
    }

    /// From now on, whatever a client asks for exists.
    pub fn assume_everything(&mut self) {
        self.model.lookups.is_closed = true;
    }
}

/// Faults, and offsets that a timer commits.
impl Broker {
    /// Whether a process has a message or a partition that it could lose while it lives.
    pub fn can_expire(&self, process: Process) -> bool {
        self.model.queues.has_lease(process) || self.model.logs.can_expire(process)
    }

    /// Gives the messages and partitions of a process back, and does not tell it.
    pub fn expire(&mut self, process: Process) -> Option<BrokerStep> {
        self.model.expire(process)
    }

    /// Says that a process is about to stop. It may close cleanly, as in a deployment, so the next consumer of a queue
    /// with a single active consumer may get later messages before those that the process holds.
    pub fn announce_stop(&mut self, process: Process) {
        self.model.queues.hand_over(|consumer| consumer.process == process);
    }

    /// The ways in which a sender may publish a message of the test file again, each with the
    /// [`BrokerStep::places`] of that message.
    pub fn repeats(&self) -> Vec<(Repeat, Vec<String>)> {
        self.model.repeats()
    }

    /// The step that [`Self::repeat`] would make.
    pub fn describe_repeat(&self, repeat: Repeat) -> BrokerStep {
        self.model.describe_repeat(repeat)
    }

    /// Publishes the copy. Call it before the run's first delivery.
    pub fn repeat(&mut self, repeat: Repeat) -> BrokerStep {
        let step = self.model.describe_repeat(repeat);
        self.model.repeat(repeat);
        step
    }

    /// Whether a process has been told that it lost its partitions.
    pub fn was_evicted(&self, process: Process) -> bool {
        self.model.logs.was_evicted(process)
    }

    /// Learns that the offsets of a process's groups are committed by a timer. Such commits are no steps.
    pub fn learn_timer(&mut self, process: Process) {
        self.model.logs.learn_timer(process);
    }

    /// Whether something was learned that changes which steps and faults there are.
    pub fn has_news(&self) -> bool {
        self.model.logs.has_news
    }

    /// The same, after which it is no news.
    pub fn take_news(&mut self) -> bool {
        std::mem::take(&mut self.model.logs.has_news)
    }

    /// Whether a process handles a record of Kafka whose offset it has not tried to commit.
    pub fn has_uncommitted_record(&self, process: Process) -> bool {
        self.model.logs.has_uncommitted_record(process)
    }

    /// Whether a timer has yet to commit records that a process has handled.
    pub fn awaits_timer(&self, process: Process) -> bool {
        !self.model.logs.timer_offsets(process, model::Extent::All).is_empty()
    }

    /// Commits all of those.
    pub fn run_timer(&mut self, process: Process) -> Option<BrokerStep> {
        self.model.logs.run_timer(process, model::Extent::All)
    }

    /// Whether a timer could have committed something that matters to a crash at this moment.
    pub fn can_commit_before_crash(&self, process: Process) -> bool {
        !self.model.logs.timer_offsets(process, model::Extent::BeforeCrash).is_empty()
    }

    /// Commits that.
    pub fn commit_before_crash(&mut self, process: Process) -> Option<BrokerStep> {
        self.model.logs.run_timer(process, model::Extent::BeforeCrash)
    }

    /// Whether a process has got a record that its real timer has not yet tried to commit.
    pub fn owes_timer_commit(&self, process: Process) -> bool {
        self.model.logs.owes_timer_commit(process)
    }

    /// Commits what a process with a timer has asked for last. Call it when the process ends.
    pub fn commit_at_close(&mut self, process: Process) -> Option<BrokerStep> {
        self.model.logs.commit_dropped(process)
    }

    /// Whether this run has repeated a record that the real broker would not have, because a commit was dropped.
    pub fn has_ignored_a_commit(&self) -> bool {
        self.model.logs.has_ignored_a_commit
    }

    /// A group that has got records, and has never been seen to commit an offset.
    pub fn group_without_commits(&self) -> Option<&str> {
        self.model.logs.group_without_commits()
    }
}

/// The logical time, which [`Broker::begin_run`] and [`Broker::restore`] reset.
impl Broker {
    /// The earliest moment at which time alone makes a message deliverable or dead. A delay of a few seconds is no
    /// deadline: its message is among the [`Self::deliveries`] at once, with a [`Delivery::delay`].
    pub fn next_deadline(&self) -> Option<Deadline> {
        self.model.queues.next_deadline()
    }

    /// Advances the time, and returns a step for each message that has expired, arrived or become visible.
    pub fn age(&mut self, by: Duration) -> Vec<BrokerStep> {
        self.model.age(by)
    }
}

/// The state between runs.
impl Broker {
    /// Creates a topic, unless it exists.
    pub fn create_topic(&mut self, name: &str, partitions: usize) {
        self.model.logs.create_topic(name, partitions);
    }

    /// Sets a topic's `max.message.bytes`.
    pub fn limit_topic(&mut self, name: &str, bytes: usize) {
        self.model.logs.size_limits.insert(name.to_owned(), bytes);
    }

    /// Whether an AMQP client has declared or named this queue.
    pub fn has_amqp_queue(&self, name: &str) -> bool {
        self.model.queues.exists(&model::QueueId::new(Protocol::Amqp, name))
    }

    /// Drops every message.
    pub fn clear(&mut self) {
        self.end_outage();
        self.model.clear();
    }

    /// Makes the present messages those with which each run begins.
    pub fn save(&mut self) {
        self.model.save();
    }

    /// Brings the saved messages back. Declarations and consumers stay.
    pub fn restore(&mut self) {
        self.end_outage();
        self.model.restore();
    }

    /// Publishes the messages of a test file.
    pub fn begin_run(&mut self, messages: impl IntoIterator<Item = Draft>) {
        self.model.begin_run(messages);
    }

    /// How many other placements of those messages it takes until any two keys of a Kafka topic have been on different
    /// partitions.
    pub fn key_placements(&self) -> usize {
        self.model.key_placements()
    }

    /// Moves the keys to one of those placements, for this run. Call it directly after [`Self::begin_run`].
    pub fn place_keys(&mut self, placement: usize) {
        self.model.place_keys(placement);
    }

    /// Publishes a message that comes from no connection.
    ///
    /// # Errors
    /// A limit was reached.
    pub fn publish(&mut self, message: Draft) -> Result<BrokerStep, String> {
        if let Address::Topic { name, .. } = &message.address
            && message.size() > self.model.logs.size_limit(name)
        {
            self.model.doubt(format!("a record for {name} is larger than Kafka takes, which stops a real connector unless it compresses; if your \
                 limit is higher, set max_message_bytes in a [[topic]]"));
        }
        let command = model::Command::Publish(vec![message]);
        let step = self.model.describe(&command);
        self.model.apply(command).map(|_| step)
    }

    /// What the processes have published since [`Self::begin_run`].
    pub fn published(&self) -> &[Published] {
        &self.model.published
    }

    /// The process of the first operation that could not be served, with its name and what to do about it.
    pub fn refusal(&self) -> Option<(Process, &str)> {
        self.model.refusal.as_ref().map(|(process, cause)| (*process, cause.as_str()))
    }

    /// Whether this run's result depends on whether `basic.nack` counts as a failed delivery, as before RabbitMQ 4.3.
    pub fn depends_on_nack_count(&self) -> bool {
        self.model.queues.depends_on_nack_count
    }

    /// The messages of this run whose attempts could have run out, had other work come later.
    pub fn spared_messages(&self) -> Vec<Spared> {
        [&self.model.queues.spared[..], &self.model.logs.spared].concat()
    }

    /// Whether a run has called `SendMessageBatch` of SQS, whose entries never fail here.
    pub fn has_sent_a_batch(&self) -> bool {
        self.model.has_sent_a_batch
    }

    /// Sentences on what the stand-ins did where a real broker's answer depends on its configuration or on chance.
    pub fn notes(&self) -> Vec<String> {
        let exchanges = Vec::from_iter(self.model.exchanges.undeclared()).join(", ");
        let undeclared = (!exchanges.is_empty()).then(|| format!("No process declares these exchanges, so they were assumed to exist: {exchanges}. RabbitMQ answers 404 for \
                 one that is missing."));
        let mut notes: Vec<_> = self.model.notes.iter().cloned().chain(undeclared).collect();
        if self.model.queues.has_reordered_a_takeover {
            notes.push("Later messages could overtake those of a single active consumer that stopped. RabbitMQ 4 does that \
                 if the consumer closes cleanly, as in a deployment.".into());
        }
        notes
    }

    /// Why the runs so far prove nothing about the order of two Kafka keys, if their hashes always collided.
    pub fn collision_doubt(&self) -> Option<String> {
        self.model.logs.collision_doubt()
    }

    /// What the real broker may do and no run does.
    pub fn doubts(&self) -> impl Iterator<Item = &str> {
        self.model.doubts.iter().map(String::as_str)
    }
}
