//! One connection: its requests in order, of which at most one is held as a step.

use std::time::Instant;

use bytes::{Bytes, BytesMut};

use crate::limits::BACKLOG_BYTES_MAX;
use crate::model::{Command, Delivery, Model, Outcome};
use crate::{BrokerStep, ConnectionId, Draft, Process, Protocol, PublishError, sqs};

/// The first byte of a TLS handshake.
const TLS_HELLO: [u8; 1] = [0x16];

/// Why a request cannot be served, and what to do about it.
pub(crate) type Refusal = String;
/// Encodes the answer to a step.
pub(crate) type Answer = Box<dyn FnOnce(&Outcome) -> Result<Bytes, Refusal>>;

/// What a codec works with.
pub(crate) struct Wire<'a> {
    pub id: ConnectionId,
    pub process: Process,
    pub input: &'a mut BytesMut,
    pub output: &'a mut BytesMut,
    pub model: &'a mut Model,
}

/// What became of the input.
pub(crate) enum Progress {
    /// The next request is incomplete, or must wait.
    Waiting,
    Served,
    /// An ack or an offset commit.
    Held(Command, Answer),
    /// A publish, and how it fails in an outage.
    HeldPublish(Vec<Draft>, Answer, PublishError),
    Closed,
}

/// A wire protocol.
pub(crate) trait Codec {
    /// Handles the next request.
    fn next(&mut self, wire: &mut Wire<'_>) -> Result<Progress, Refusal>;

    fn can_deliver(&self, id: ConnectionId, delivery: &Delivery, model: &Model) -> bool;

    /// Sends one message, or several that can share a batch. Returns the steps of those that it has sent.
    fn deliver(&mut self, batch: &[Delivery], wire: &mut Wire<'_>) -> Result<Vec<BrokerStep>, Refusal>;

    /// Answers a parked poll as if there were no message.
    fn dismiss_poll(&mut self, wire: &mut Wire<'_>) -> Result<(), Refusal>;

    fn tick(&mut self, now: Instant, wire: &mut Wire<'_>) -> Result<(), Refusal>;

    /// When a parked poll must get its answer, if the client is strict about that.
    fn poll_due(&self) -> Option<Instant> {
        None
    }

    fn is_polling_a_queue(&self) -> bool;
}

enum State {
    Open,
    Held(Command, Answer, Option<PublishError>),
    Applied(BrokerStep, Bytes),
    /// An outage has ended the connection. The client gets these bytes as soon as it sends more.
    Lost(Bytes),
    Closed,
}

pub(crate) struct Connection {
    id: ConnectionId,
    pub process: Process,
    pub protocol: Protocol,
    codec: Box<dyn Codec>,
    input: BytesMut,
    output: BytesMut,
    state: State,
    has_spoken: bool,
    steps: u64,
}

impl Connection {
    pub(crate) fn new(id: ConnectionId, process: Process, protocol: Protocol, codec: Box<dyn Codec>) -> Self {
        let (input, output) = (BytesMut::new(), BytesMut::new());
        Self { id, process, protocol, codec, input, output, state: State::Open, has_spoken: false, steps: 0 }
    }

    pub(crate) fn receive(&mut self, bytes: &[u8], model: &mut Model) {
        if self.is_closed() {
            return;
        }
        self.input.extend_from_slice(bytes);
        if !self.has_spoken && self.input.starts_with(&TLS_HELLO) {
            return self.refuse("a client began TLS; switch TLS off for the test".into(), model);
        }
        if self.input.len().max(self.output.len()) > BACKLOG_BYTES_MAX {
            let cause =
                format!("more than the limit of {} MiB wait on one connection", BACKLOG_BYTES_MAX >> 20);
            return self.refuse(cause, model);
        }
        self.has_spoken |= !self.input.is_empty();
        self.serve(model);
    }

    fn serve(&mut self, model: &mut Model) {
        if let State::Lost(farewell) = &self.state
            && !self.input.is_empty()
        {
            self.output.extend_from_slice(farewell);
            self.state = State::Closed;
            self.input.clear();
            model.cut_off(self.process, self.id, None);
        }
        while matches!(self.state, State::Open) {
            match self.with_wire(model, |codec, wire| codec.next(wire)) {
                Some(Progress::Served) => {}
                Some(Progress::Held(command, answer)) => {
                    self.steps += 1;
                    self.state = State::Held(command, answer, None);
                }
                Some(Progress::HeldPublish(drafts, answer, error)) => {
                    self.steps += 1;
                    self.state = State::Held(Command::Publish(drafts), answer, Some(error));
                }
                Some(Progress::Closed) => self.state = State::Closed,
                Some(Progress::Waiting) | None => return,
            }
        }
    }

    fn with_wire<T>(
        &mut self,
        model: &mut Model,
        work: impl FnOnce(&mut dyn Codec, &mut Wire<'_>) -> Result<T, Refusal>,
    ) -> Option<T> {
        let Self { id, process, input, output, .. } = self;
        let mut wire = Wire { id: *id, process: *process, input, output, model };
        work(&mut *self.codec, &mut wire).map_err(|refusal| self.refuse(refusal, model)).ok()
    }

    fn refuse(&mut self, refusal: Refusal, model: &mut Model) {
        model.refuse(self.process, refusal);
        self.state = State::Closed;
        self.input.clear();
    }

    pub(crate) fn take_output(&mut self) -> Bytes {
        self.output.split().freeze()
    }

    pub(crate) fn is_closed(&self) -> bool {
        matches!(self.state, State::Closed)
    }

    pub(crate) fn held_number(&self) -> Option<u64> {
        matches!(self.state, State::Held(..) | State::Applied(..)).then_some(self.steps)
    }

    pub(crate) fn held_drafts(&self) -> &[Draft] {
        if let State::Held(Command::Publish(drafts), ..) = &self.state { drafts } else { &[] }
    }

    pub(crate) fn held(&self, model: &Model) -> Option<BrokerStep> {
        match &self.state {
            State::Held(command, ..) => Some(model.describe(command)),
            State::Applied(step, _) => Some(step.clone()),
            State::Open | State::Lost(_) | State::Closed => None,
        }
    }

    pub(crate) fn apply(&mut self, model: &mut Model) {
        match std::mem::replace(&mut self.state, State::Open) {
            State::Held(command, answer, _) => {
                let step = model.describe(&command);
                match model.apply(command).and_then(|outcome| answer(&outcome)) {
                    Ok(bytes) => self.state = State::Applied(step, bytes),
                    Err(refusal) => self.refuse(refusal, model),
                }
            }
            other => self.state = other,
        }
    }

    /// Fails the held publish as a broker that is down does. If `stays_reachable`, Kafka only loses its leader.
    pub(crate) fn go_down(&mut self, stays_reachable: bool, model: &mut Model) -> Option<PublishError> {
        let State::Held(.., Some(error)) = self.state else { return None };
        if !error.is_reported() {
            return self.fail_publish(false, model);
        } else if self.protocol == Protocol::Kafka && stays_reachable {
            return self.fail_publish(true, model).map(|_| PublishError::Down(Protocol::Kafka));
        } else if self.protocol == Protocol::Sqs {
            self.output.extend_from_slice(&sqs::unavailable());
            self.state = State::Open;
            self.serve(model);
            return Some(error);
        }
        self.state = State::Closed;
        self.input.clear();
        model.cut_off(self.process, self.id, None);
        Some(PublishError::Down(self.protocol))
    }

    pub(crate) fn fail_publish(&mut self, is_retriable: bool, model: &mut Model) -> Option<PublishError> {
        let (answer, error) = match std::mem::replace(&mut self.state, State::Open) {
            State::Held(_, answer, Some(error)) => (answer, error),
            other => {
                self.state = other;
                return None;
            }
        };
        match answer(&Outcome { has_failed: true, is_retriable, ..Outcome::default() }) {
            Ok(bytes) if error == PublishError::ConnectionClosed => self.state = State::Lost(bytes),
            Ok(bytes) => self.output.extend_from_slice(&bytes),
            Err(refusal) => self.refuse(refusal, model),
        }
        self.serve(model);
        Some(error)
    }

    pub(crate) fn answer(&mut self, model: &mut Model) {
        if let State::Applied(_, bytes) = &self.state {
            self.output.extend_from_slice(bytes);
            self.state = State::Open;
            self.serve(model);
        }
    }

    pub(crate) fn can_deliver(&self, delivery: &Delivery, model: &Model) -> bool {
        !self.is_closed() && self.codec.can_deliver(self.id, delivery, model)
    }

    pub(crate) fn deliver(&mut self, batch: &[Delivery], model: &mut Model) -> Vec<BrokerStep> {
        let steps = self.with_wire(model, |codec, wire| codec.deliver(batch, wire));
        self.serve(model);
        steps.unwrap_or_default()
    }

    pub(crate) fn dismiss_poll(&mut self, model: &mut Model) {
        self.with_wire(model, |codec, wire| codec.dismiss_poll(wire));
        self.serve(model);
    }

    pub(crate) fn tick(&mut self, now: Instant, model: &mut Model) {
        self.with_wire(model, |codec, wire| codec.tick(now, wire));
        self.serve(model);
    }

    pub(crate) fn poll_due(&self) -> Option<Instant> {
        self.codec.poll_due()
    }

    pub(crate) fn is_polling_a_queue(&self) -> bool {
        self.codec.is_polling_a_queue()
    }
}
