//! Connects the sockets of `{{amqp_url}}`, `{{kafka_brokers}}` and `{{sqs_url}}` to the crate `broker`.
//!
//! A connection holds one step at a time, so that an ack cannot overtake a publish. Clients need not await
//! either, so a broker step precedes SQL that arrived with it, and the other order costs a preemption.

#[cfg(test)]
pub(crate) mod scripted;

use std::cell::{Cell, Ref, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use bytes::{Buf, Bytes, BytesMut};
use fake_brokers::{Act, Broker, BrokerStep, ConnectionId, Protocol};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::watch;

use super::{
    Channel, Effect, Event, Finished, Operation, OperationKind, Recording, Reporter, Stage, is_steady,
};
use crate::step::{CallError, Outage, StepBody, hash};

/// Each broker protocol, with the test file's placeholder for that broker's address.
pub(crate) const PLACEHOLDERS: [(Protocol, &str); 3] =
    [(Protocol::Amqp, "amqp_url"), (Protocol::Kafka, "kafka_brokers"), (Protocol::Sqs, "sqs_url")];
const TICK: Duration = Duration::from_millis(250);
const READ_BYTES: usize = 16 * 1024;

/// The simulated RabbitMQ, Kafka and SQS of one test, shared by all their connections.
pub(crate) struct Brokers {
    broker: RefCell<Broker>,
    /// Wakes all connection tasks when the broker's state changes, since any may now have output.
    changes: watch::Sender<()>,
    /// The broker protocols that the test file implies or that a process has connected with.
    pub protocols: RefCell<BTreeSet<Protocol>>,
    /// Whether a broker operation sent on a timer took effect outside the scheduler's control.
    pub has_unscheduled_step: Cell<bool>,
}

impl Brokers {
    pub(crate) fn new(protocols: BTreeSet<Protocol>) -> Self {
        Self {
            protocols: RefCell::new(protocols),
            broker: RefCell::default(),
            changes: watch::Sender::new(()),
            has_unscheduled_step: Cell::new(false),
        }
    }

    pub(crate) fn read(&self) -> Ref<'_, Broker> {
        self.broker.borrow()
    }

    /// Waits until a [`Self::change`] has made `condition` true.
    pub(crate) async fn wait_until(&self, condition: impl Fn(&Broker) -> bool) {
        drop(self.changes.subscribe().wait_for(|()| condition(&self.read())).await);
    }

    pub(crate) fn change<T>(&self, work: impl FnOnce(&mut Broker) -> T) -> T {
        self.changes.send_replace(());
        work(&mut self.broker.borrow_mut())
    }
}

/// A hash that identifies a broker operation across runs. Omits the id-like parts of its destination.
pub(crate) fn shape_of(step: &BrokerStep) -> u64 {
    let steady_parts: Vec<_> = step.subject.split(['.', '-', ':']).filter(|part| is_steady(part)).collect();
    hash(("broker", step.act, steady_parts))
}

/// The identifying hash that all Kafka offset commits share, whatever their topic.
pub(crate) fn commit_key() -> u64 {
    hash("offset commit")
}

struct Connection {
    brokers: Rc<Brokers>,
    id: ConnectionId,
    is_applied: bool,
}

impl Channel for Connection {
    fn stage(&self) -> Stage {
        let broker = self.brokers.read();
        match broker.held_number(self.id) {
            Some(_) if self.is_applied => Stage::Done,
            Some(_) => Stage::Held,
            None if broker.is_closed(self.id) => Stage::Closed,
            None => Stage::Idle,
        }
    }

    fn operation(&self) -> Option<Operation> {
        let broker = self.brokers.read();
        let (number, step) = broker.held_number(self.id).zip(broker.held(self.id))?;
        let shape = shape_of(&step);
        let key = if step.act == Act::Commit { commit_key() } else { shape };
        Some(Operation { number, kind: OperationKind::Broker, shape, key, effect: Effect::Durable })
    }

    fn step(&self) -> Option<StepBody> {
        self.brokers.read().held(self.id).map(StepBody::from)
    }

    fn spreads(&self) -> usize {
        self.brokers.read().spreads(self.id)
    }

    fn start(&mut self) {
        self.brokers.change(|broker| broker.apply(self.id));
        self.is_applied = true;
    }

    fn finish(&mut self) -> Option<Finished> {
        let step = self.brokers.read().held(self.id)?;
        self.brokers.change(|broker| broker.answer(self.id));
        self.is_applied = false;
        let has_effect = step.act == Act::Publish;
        Some(Finished {
            answer: hash(&step.title),
            step: step.into(),
            reply: Recording::default(),
            has_effect,
        })
    }

    fn fail(&mut self, _: CallError) -> Option<Outage> {
        let publish = self.brokers.read().held(self.id)?;
        let error = self.brokers.change(|broker| broker.fail_publish(self.id))?;
        Some(Outage::Publish(publish, error))
    }

    fn go_down(&mut self, _: CallError) -> Option<Outage> {
        let publish = self.brokers.read().held(self.id)?;
        let error = self.brokers.change(|broker| broker.begin_outage(self.id))?;
        Some(Outage::Publish(publish, error))
    }

    fn protocol(&self) -> Option<Protocol> {
        self.brokers.read().protocol_of(self.id)
    }

    /// Executes the held broker operation instead of skipping it, since the client's next ones depend on it.
    fn dismiss(&mut self, _: &Recording) {
        self.brokers.has_unscheduled_step.set(true);
        self.start();
        self.finish();
    }
}

/// Sets `TCP_QUICKACK`. A broker ack gets no reply, so TCP's delayed ACK would make a client that uses
/// Nagle's algorithm hold back its next operation for 40 ms.
fn disable_delayed_ack(stream: &TcpStream) {
    #[cfg(target_os = "linux")]
    drop(stream.set_quickack(true));
    #[cfg(not(target_os = "linux"))]
    let _ = stream;
}

pub(crate) async fn serve(
    mut stream: TcpStream,
    reporter: Reporter,
    brokers: Rc<Brokers>,
    protocol: Protocol,
) {
    let Ok(address) = stream.local_addr() else { return };
    brokers.protocols.borrow_mut().insert(protocol);
    let id = brokers.broker.borrow_mut().connect(protocol, reporter.origin.process.get(), address);
    let channel = reporter.new_channel();
    let connection = Connection { brokers: Rc::clone(&brokers), id, is_applied: false };
    reporter.send(Event::Opened(channel, Rc::new(RefCell::new(connection)))).await;

    let (mut reader, mut writer) = stream.split();
    let (mut changes, mut ticks) = (brokers.changes.subscribe(), tokio::time::interval(TICK));
    let (mut input, mut output) = (BytesMut::new(), Bytes::new());
    let mut is_open = true;
    loop {
        if output.is_empty() || !is_open {
            output = brokers.broker.borrow_mut().take_output(id);
        }
        // Keep a closed connection while it holds a step: a client may leave right after it publishes.
        let has_left = !is_open && brokers.read().held_number(id).is_none();
        if has_left || output.is_empty() && brokers.read().is_closed(id) {
            break;
        }
        input.reserve(READ_BYTES);
        // Wake up for a long poll's deadline, unless it has passed, which would make this loop spin.
        let due = brokers.read().poll_due(id).filter(|due| *due > std::time::Instant::now());
        if let Some(due) = due.filter(|due| *due < std::time::Instant::now() + TICK) {
            ticks.reset_at(due.into());
        }
        tokio::select! {
            biased;
            written = writer.write(&output), if is_open && !output.is_empty() => {
                output.advance(written.unwrap_or(output.len()));
            }
            read = reader.read_buf(&mut input), if is_open => {
                is_open = read.is_ok_and(|count| count > 0);
                disable_delayed_ack(reader.as_ref());
                brokers.broker.borrow_mut().receive(id, &input);
                input.clear();
                reporter.send(Event::Changed(channel)).await;
            }
            _ = changes.changed() => {}
            now = ticks.tick() => brokers.broker.borrow_mut().tick(id, now.into_std()),
        }
    }
    brokers.broker.borrow_mut().disconnect(id);
    reporter.send(Event::Changed(channel)).await;
    // In an outage, the port must close before the client learns that its connection is lost.
    tokio::task::yield_now().await;
}
