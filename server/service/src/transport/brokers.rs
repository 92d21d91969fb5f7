//! Serves `{{amqp_url}}`, `{{kafka_brokers}}` and `{{sqs_url}}`: it moves bytes between sockets and the crate `broker`.
//!
//! A connection holds one step at a time, because an ack must not overtake the publish before it. Neither need wait for its
//! answer, so a broker's step comes before a statement that arrived with it, and the other order costs a preemption.

#[cfg(test)]
pub mod scripted;

use std::cell::{Cell, Ref, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use broker::{Act, Broker, ConnectionId, Protocol};
use bytes::{Buf, Bytes, BytesMut};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::watch;

use super::{
    Channel, Effect, Event, Finished, Operation, OperationKind, Recording, Reporter, Stage, is_steady,
};
use crate::step::{CallError, Outage, StepBody, hash};

/// Each protocol with its placeholder.
pub const PLACEHOLDERS: [(Protocol, &str); 3] =
    [(Protocol::Amqp, "amqp_url"), (Protocol::Kafka, "kafka_brokers"), (Protocol::Sqs, "sqs_url")];
const TICK: Duration = Duration::from_millis(250);
const READ_BYTES: usize = 16 * 1024;

/// The stand-ins of one test.
pub struct Brokers {
    broker: RefCell<Broker>,
    /// Wakes the connections, any of which may have something to send.
    changes: watch::Sender<()>,
    /// Those that the file implies, and those that a process has spoken.
    pub protocols: RefCell<BTreeSet<Protocol>>,
    /// A step that came on a timer was let through.
    pub has_unscheduled_step: Cell<bool>,
}

impl Brokers {
    pub fn new(protocols: BTreeSet<Protocol>) -> Self {
        Self {
            protocols: RefCell::new(protocols),
            broker: RefCell::default(),
            changes: watch::Sender::new(()),
            has_unscheduled_step: Cell::new(false),
        }
    }

    pub fn read(&self) -> Ref<'_, Broker> {
        self.broker.borrow()
    }

    pub fn change<T>(&self, work: impl FnOnce(&mut Broker) -> T) -> T {
        self.changes.send_replace(());
        work(&mut self.broker.borrow_mut())
    }
}

/// Names a step in every run. A part of its destination that may be an id is left out.
pub fn shape_of(step: &broker::Step) -> u64 {
    let steady_parts = Vec::from_iter(step.subject.split(['.', '-', ':']).filter(|part| is_steady(part)));
    hash(("broker", step.act, steady_parts))
}

/// The key of every offset commit.
pub fn commit_key() -> u64 {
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

    /// What the client sends next waits behind it, so it cannot be left out.
    fn dismiss(&mut self, _: &Recording) {
        self.brokers.has_unscheduled_step.set(true);
        self.start();
        self.finish();
    }
}

/// An ack gets no answer, so TCP would confirm its bytes 40 ms late, and a client with Nagle's algorithm would hold back
/// its next step for that long.
fn confirm_at_once(stream: &TcpStream) {
    #[cfg(target_os = "linux")]
    drop(stream.set_quickack(true));
    #[cfg(not(target_os = "linux"))]
    let _ = stream;
}

pub async fn serve(mut stream: TcpStream, reporter: Reporter, brokers: Rc<Brokers>, protocol: Protocol) {
    let Ok(address) = stream.local_addr() else { return };
    brokers.protocols.borrow_mut().insert(protocol);
    let id = brokers.broker.borrow_mut().connect(protocol, reporter.origin.process, address);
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
        // A client may leave right after a publish that needs no answer.
        let has_left = !is_open && brokers.read().held_number(id).is_none();
        if has_left || output.is_empty() && brokers.read().is_closed(id) {
            break;
        }
        input.reserve(READ_BYTES);
        // One that is overdue is left to the ticks, so that this loop cannot spin.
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
                confirm_at_once(reader.as_ref());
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
}
