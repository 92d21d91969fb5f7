//! One proxied Redis connection: forwards handshakes, and holds each data command for the scheduler.

use std::collections::VecDeque;
use std::io;
use std::rc::Rc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use text::{clip_to, one_line};
use tokio::sync::mpsc::Sender;

use super::keyspace::survey;
use super::link::{Link, succeeded};
use super::request::{Class, Request, name_of};
use super::wire::{Value, Words, number, shown, words};
use super::{Server, libraries};
use crate::limits::waits;
use crate::limits::{REDIS_BACKLOG_MAX, TEXT_CHARACTERS_MAX};
use crate::step::commands::{Key, KeyChange, Reach};
use crate::step::ids::{ChannelId, ProcessId};
use crate::step::{StepBody, hash};
use crate::transport::{Channel, Effect, Finished, Operation, OperationKind, Recording, Stage};

/// The payload of a PING used as a barrier: its echo shows that all earlier pub/sub messages have arrived.
const FENCE: &str = "interleave-fence";

/// The kind of process that opened a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    Service,
    Worker,
    Setup,
}

enum State {
    Free,
    Held(Request),
    /// A blocking command that is waiting in the proxy, and its arrival time.
    Parked(Request, Instant),
    /// A blocking pop whose key now exists, so that the scheduler may release it.
    Offered(Request, Instant),
    /// The oldest pending pub/sub message is waiting for the scheduler to deliver it.
    Message,
    Done(Operation, Finished),
    Closed,
}

pub(super) struct Connection {
    id: ChannelId,
    pub process: ProcessId,
    role: Role,
    server: Rc<Server>,
    link: Link,
    to_client: Sender<Bytes>,
    inbox: VecDeque<Words>,
    state: State,
    /// The sequence number of the connection's current operation.
    number: u64,
    database: u32,
    is_logged_in: bool,
    /// Checks whether the client may skip the password. Lazy, because the check takes milliseconds.
    is_trusted: Box<dyn Fn() -> bool>,
    has_departed: bool,
    /// The commands queued since MULTI. `None` outside a transaction.
    queued: Option<Vec<Request>>,
    watched: Vec<Key>,
    has_subscribed: bool,
    /// Whether the client has subscribed to any channel other than Celery's control and event channels.
    awaits_messages: bool,
    messages: VecDeque<Value>,
}

/// The channel and the payload, if the value is a message to a subscriber.
fn message_of(value: &Value) -> Option<(Bytes, Bytes)> {
    let [kind, .., channel, payload] = value.items() else { return None };
    let is_message = matches!(&kind.bytes()[..], b"message" | b"pmessage" | b"smessage");
    is_message.then(|| (channel.bytes(), payload.bytes()))
}

impl Connection {
    pub(super) fn open(
        id: ChannelId,
        process: ProcessId,
        role: Role,
        server: &Rc<Server>,
        to_client: Sender<Bytes>,
        is_trusted: Box<dyn Fn() -> bool>,
    ) -> Option<Self> {
        Some(Self {
            id,
            process,
            role,
            link: server.attempt(|| server.link())?,
            server: Rc::clone(server),
            to_client,
            inbox: VecDeque::new(),
            state: State::Free,
            number: 0,
            database: 0,
            is_logged_in: false,
            is_trusted,
            has_departed: false,
            queued: None,
            watched: Vec::new(),
            has_subscribed: false,
            awaits_messages: false,
            messages: VecDeque::new(),
        })
    }

    pub(super) fn receive(&mut self, commands: Vec<Words>) {
        self.inbox.extend(commands);
        if matches!(self.state, State::Message) {
            self.state = State::Free;
        }
        self.advance();
    }

    /// Handles the client's disconnect. Commands that it has already sent are still processed.
    pub(crate) fn note_departure(&mut self) {
        self.has_departed = true;
        self.receive(Vec::new());
    }

    pub(super) fn watches(&self, keys: &[Key]) -> bool {
        // A held EXEC now owns the list of watched keys, so check its keys too.
        let executed = match &self.state {
            State::Held(request) if request.is_watching => &request.command.keys[..],
            _ => &[],
        };
        self.watched.iter().chain(executed).any(|key| keys.contains(key))
    }

    pub(crate) fn is_popping(&self) -> bool {
        matches!(&self.state, State::Parked(request, _) | State::Offered(request, _) if !libraries::is_noise(request))
    }

    /// Makes a blocked pop schedulable if its key now exists, or else the next pending pub/sub message.
    pub(super) fn offer(&mut self) -> ChannelId {
        self.attempt(Self::fetch_messages);
        let has_work = |request: &Request| {
            let keyspace = self.server.keyspace.borrow();
            let (sources, _) = request.sources_and_target();
            request.class == Class::Pop && sources.iter().any(|key| keyspace.has(key))
        };
        let was_held = self.stage() == Stage::Held;
        self.state = match std::mem::replace(&mut self.state, State::Free) {
            State::Parked(request, since) | State::Offered(request, since) => {
                if has_work(&request) && !libraries::is_noise(&request) {
                    State::Offered(request, since)
                } else {
                    State::Parked(request, since)
                }
            }
            State::Free if !self.messages.is_empty() => State::Message,
            other => other,
        };
        self.number += u64::from(!was_held && self.stage() == Stage::Held);
        self.id
    }

    /// How long a blocked pop has yet to wait, with its timeout capped at `longest`. `None` if there is no pop, or if it
    /// has no timeout.
    pub(crate) fn time_left_in_pop(&self, longest: Duration) -> Option<Duration> {
        let State::Parked(request, since) = &self.state else { return None };
        let timeout = (request.class == Class::Pop).then(|| request.timeout())??;
        Some(timeout.min(longest).saturating_sub(since.elapsed()))
    }

    /// Answers a blocking pop with nil after its timeout or `longest`, and then returns the channel's id.
    pub(crate) fn time_out(&mut self, longest: Duration) -> Option<ChannelId> {
        if !self.time_left_in_pop(longest)?.is_zero() {
            return None;
        }
        self.state = State::Free;
        self.attempt(|connection| {
            // Pop a key that does not exist, to get a nil reply in this connection's RESP version.
            let nothing = connection.without_waiting(words(&["BLPOP", FENCE, "1"]))?;
            connection.reply(nothing.encode())
        });
        self.advance();
        Some(self.id)
    }

    /// Times out a blocking pop on Celery's control keys in real time, since no run ever pushes to them.
    pub(crate) fn time_out_noise(&mut self) -> Option<ChannelId> {
        let is_noise = matches!(&self.state, State::Parked(request, _) if libraries::is_noise(request));
        if is_noise { self.time_out(waits::PARKED_POP) } else { None }
    }

    fn attempt(&mut self, work: impl FnOnce(&mut Self) -> io::Result<()>) {
        if Rc::clone(&self.server).attempt(|| work(self)).is_none() {
            self.state = State::Closed;
        }
    }

    fn reply(&mut self, bytes: Bytes) -> io::Result<()> {
        if self.to_client.try_send(bytes).is_err() {
            self.check_backlog(REDIS_BACKLOG_MAX - self.to_client.capacity())?;
        }
        Ok(())
    }

    fn check_backlog(&self, length: usize) -> io::Result<()> {
        if length < REDIS_BACKLOG_MAX || self.to_client.is_closed() {
            return Ok(());
        }
        let cause = format!("the limit of {REDIS_BACKLOG_MAX} commands or replies wait on one connection");
        Err(io::Error::other(cause))
    }

    /// Processes buffered commands until one must wait for the scheduler, or none is left.
    fn advance(&mut self) {
        while matches!(self.state, State::Free)
            && let Some(words) = self.inbox.pop_front()
        {
            self.attempt(|connection| connection.admit(words));
        }
        let queued = self.queued.as_ref().map_or(0, Vec::len);
        self.attempt(|connection| connection.check_backlog(connection.inbox.len() + queued));
        if self.has_departed && matches!(self.state, State::Free | State::Parked(..) | State::Offered(..)) {
            self.state = State::Closed;
        }
    }

    fn admit(&mut self, mut words: Words) -> io::Result<()> {
        let name = name_of(&words);
        if name == "QUIT" {
            self.state = State::Closed;
            return self.reply(Value::ok().encode());
        } else if !self.is_logged_in && !self.log_in(&words)? {
            return self.reply("-NOAUTH Authentication required.\r\n".into());
        }
        self.replace_login(&name, &mut words);
        let mut request = Request::read(words, self.database, self.id, &self.server)?;
        // BullMQ's stalled-job check needs no scheduling: we run it ourselves when we expire a lock.
        let is_noise = libraries::is_noise(&request) || self.server.knows_sweep(&request);
        self.server.note_request(&request);
        self.note_doubts(&request);
        if request.class == Class::Refused {
            return self.reply(Value::error(&format!("interleave test does not allow {name}")).encode());
        }
        if name == "EXEC" {
            request.absorb(&self.queued.take().unwrap_or_default(), std::mem::take(&mut self.watched));
            // Restoring the real TTLs would modify the watched keys, and so abort this EXEC.
            if request.is_watching && std::mem::take(&mut request.reads_lifetimes) {
                self.server.doubt("a MULTI after WATCH reads a time to live, and got a wrong one".into());
            }
            return self.hold_unless(libraries::is_noise(&request), request);
        } else if let Some(queued) = self.queued.as_mut().filter(|_| name != "DISCARD") {
            queued.push(request.clone());
            let reply = self.link.call(request.words)?;
            return self.reply(reply.encode());
        }
        match request.class {
            Class::Passes => self.pass(&name, request.words),
            Class::Pop | Class::Wait if self.role != Role::Setup && !request.command.keys.is_empty() => {
                if !is_noise {
                    self.server.note_pop(self.process, &request);
                }
                self.state = State::Parked(request, Instant::now());
                Ok(())
            }
            _ => self.hold_unless(is_noise, request),
        }
    }

    /// Authenticates the client if `command` has the password or the client is trusted. Returns success.
    fn log_in(&mut self, command: &[Bytes]) -> io::Result<bool> {
        if command.iter().any(|word| *word == self.server.password) || (self.is_trusted)() {
            self.link.require(words(&["AUTH", &self.server.password]))?;
            self.is_logged_in = true;
        }
        Ok(self.is_logged_in)
    }

    /// Puts our credentials into AUTH or HELLO, since a redirected client sends those of its real server.
    fn replace_login(&self, name: &str, command: &mut Words) {
        let is_auth = |word: &Bytes| word.eq_ignore_ascii_case(b"AUTH");
        if let ("AUTH" | "HELLO", Some(at)) = (name, command.iter().position(is_auth)) {
            command.splice(at + 1..command.len().min(at + 3), words(&["default", &self.server.password]));
        }
    }

    fn note_doubts(&self, request: &Request) {
        let name = &request.command.name;
        let cause = match request.class {
            _ if self.role == Role::Setup => return,
            _ if request.doubt.is_some() => request.doubt.clone().unwrap_or_default(),
            Class::Refused => {
                format!("`{name}` was refused, since the test could not schedule Redis after it")
            }
            Class::Wait => {
                format!("`{name}` waits in Redis in a way that is not scheduled, so it got no answer")
            }
            Class::Unforeseeable => format!(
                "`{name}` is not scheduled: Redis does not know it, or its result depends on chance or on the clock"
            ),
            Class::Pop if self.role == Role::Service && !libraries::is_noise(request) => format!(
                "`{name}` waits in the service's process, where it cannot be told from a request; run the consumer as a \
                 [[worker]]"
            ),
            Class::Passes if name == "SELECT" && self.queued.is_some() => {
                "`SELECT` inside MULTI is not scheduled".to_owned()
            }
            _ => return,
        };
        self.server.doubt(cause);
    }

    fn hold_unless(&mut self, is_noise: bool, request: Request) -> io::Result<()> {
        if is_noise {
            let Recording(replies) = self.execute(&request)?.reply;
            return replies.into_iter().try_for_each(|reply| self.reply(reply));
        }
        self.server.note_step(&request);
        self.number += 1;
        self.state = State::Held(request);
        Ok(())
    }

    fn pass(&mut self, name: &str, words: Words) -> io::Result<()> {
        self.fetch_messages()?;
        let reply = match name {
            // Only pretend to flush, because a reset could not restore the loaded scripts.
            "SCRIPT FLUSH" => Value::ok(),
            "WAIT" => Value::integer(0),
            _ => self.link.call(words.clone())?,
        };
        match (name, words.last()) {
            _ if reply.is_error() => {}
            ("SELECT", Some(database)) => self.database = number(database).unwrap_or_default(),
            ("SCRIPT LOAD", Some(source)) => drop(self.server.load_script(source)?),
            ("MULTI", _) => self.queued = Some(Vec::new()),
            ("DISCARD" | "UNWATCH", _) => {
                self.queued = None;
                self.watched.clear();
            }
            _ => {}
        }
        self.reply(reply.encode())
    }

    fn fetch_messages(&mut self) -> io::Result<()> {
        if self.has_subscribed && self.queued.is_none() {
            self.until_fence(Vec::new())?;
        }
        Ok(())
    }

    /// Sends `commands` and a barrier PING. Queues the pub/sub messages received, and returns other replies.
    fn until_fence(&mut self, mut commands: Vec<Words>) -> io::Result<Vec<Value>> {
        commands.push(words(&["PING", FENCE]));
        self.link.send(&commands)?;
        let mut values = std::mem::take(&mut self.link.pushed);
        loop {
            let value = self.link.read()?;
            if value.items().last().unwrap_or(&value).bytes() == FENCE {
                break;
            }
            values.push(value);
            self.check_backlog(values.len() + self.messages.len())?;
        }
        let messages = values.extract_if(.., |value| message_of(value).is_some());
        let matters = |value: &Value| {
            message_of(value).is_some_and(|(channel, _)| !libraries::is_celery_noise(&channel))
        };
        self.messages.extend(messages.filter(matters));
        Ok(values)
    }

    /// Runs a blocking command without blocking, by wrapping it in MULTI and EXEC.
    fn without_waiting(&mut self, command: Words) -> io::Result<Value> {
        self.link.send(&[words(&["MULTI"]), command, words(&["EXEC"])])?;
        self.link.reply()?;
        let queued = self.link.reply()?;
        Ok(self.link.reply()?.items().first().cloned().unwrap_or(queued))
    }

    fn execute(&mut self, request: &Request) -> io::Result<Finished> {
        let mut command = request.command.clone();
        let replies = if request.class == Class::Subscription {
            self.has_subscribed = true;
            self.awaits_messages |= !libraries::is_noise(request);
            self.until_fence(vec![request.words.clone()])?
        } else {
            let database = self.database;
            let before: Vec<_> =
                command.keys.iter().map(|key| (key.clone(), self.server.time_to_live(key))).collect();
            let (mut reply, changes) = self.call(request)?;
            request.correct_lifetimes(&mut reply, |name| {
                before.iter().find(|(key, _)| key.database == database && key.name == name)?.1
            });
            command.changes = changes;
            command.values.extend(request.values_in(&reply));
            vec![reply]
        };
        if command.name == "WATCH" {
            self.watched.extend(command.keys.iter().cloned());
        }
        command.reply =
            replies.first().map(|reply| clip_to(&one_line(&reply.to_string()), TEXT_CHARACTERS_MAX));
        Ok(Finished {
            answer: hash((&command.keys, &replies)),
            reply: Recording(replies.iter().map(Value::encode).collect()),
            has_effect: !command.changes.is_empty()
                || matches!(command.name.as_str(), "PUBLISH" | "SPUBLISH"),
            step: StepBody::Command(Box::new(command)),
        })
    }

    fn call(&mut self, request: &Request) -> io::Result<(Value, Vec<KeyChange>)> {
        let (command, server) = (&request.command, Rc::clone(&self.server));
        let mut keyspace = server.keyspace.borrow_mut();
        let left =
            command.keys.first().and_then(|key| keyspace.time_to_live(key)).map(|left| left.as_millis());
        match (command.name.as_str(), left) {
            // Answer from the tracked TTL. Restoring it in Redis would abort transactions that WATCH the key.
            ("TTL", Some(left)) => return Ok((Value::integer((left + 500) / 1_000), Vec::new())),
            ("PTTL", Some(left)) => return Ok((Value::integer(left), Vec::new())),
            ("FLUSHALL", _) => {
                let reply = self.link.call(request.words.clone())?;
                let changes = if reply.is_error() { Vec::new() } else { keyspace.clear() };
                return Ok((reply, changes));
            }
            _ if !command.may_write && !request.reads_lifetimes => {
                return Ok((self.link.call(request.words.clone())?, Vec::new()));
            }
            _ => {}
        }
        let surveyed = if command.reach == Reach::NamedKeys { &command.keys[..] } else { &[] };
        let thawed = if request.reads_lifetimes { &command.keys[..] } else { &[] };
        let thaws = keyspace.thaw(thawed);
        if !thaws.is_empty() && server.is_watched(thawed) {
            server.doubt(format!(
                "`{}` needed the time to live of a key that another client watches, which may have failed that \
                 client's EXEC; read it with TTL or PTTL",
                command.name
            ));
        }
        let (reply, found) = if matches!(request.class, Class::Pop | Class::Wait) {
            (self.without_waiting(request.words.clone())?, self.link.call(survey(surveyed))?)
        } else {
            // Restore the TTLs on the control connection, since this one may be inside MULTI.
            server.run_in(self.database, thaws)?;
            self.link.send(&[request.words.clone(), survey(surveyed)])?;
            (self.link.reply()?, self.link.reply()?)
        };
        // In RESP2's subscriber mode, Redis rejects both the command and our key-tracking script.
        if reply.is_error() && found.is_error() && self.has_subscribed {
            return Ok((reply, Vec::new()));
        }
        Ok((reply, keyspace.update(self.database, surveyed, thawed, &succeeded(found)?)))
    }
}

impl Channel for Connection {
    fn stage(&self) -> Stage {
        match self.state {
            State::Free | State::Parked(..) => Stage::Idle,
            State::Held(_) | State::Offered(..) | State::Message => Stage::Held,
            State::Done(..) => Stage::Done,
            State::Closed => Stage::Closed,
        }
    }

    fn operation(&self) -> Option<Operation> {
        let of_request = |request: &Request, kind: OperationKind| {
            let effect = if request.command.may_write { Effect::Durable } else { Effect::Reads };
            Operation { number: self.number, kind, shape: request.shape, key: request.key(), effect }
        };
        match &self.state {
            State::Held(request) => Some(of_request(request, OperationKind::Statement)),
            State::Offered(request, _) => Some(of_request(request, OperationKind::Notification)),
            State::Message => Some(Operation {
                number: self.number,
                kind: OperationKind::Notification,
                shape: hash("message"),
                key: hash(("message", message_of(self.messages.front()?)?.0)),
                effect: Effect::Releases,
            }),
            State::Done(operation, _) => Some(*operation),
            State::Free | State::Parked(..) | State::Closed => None,
        }
    }

    fn step(&self) -> Option<StepBody> {
        match &self.state {
            State::Held(request) | State::Offered(request, _) => {
                Some(StepBody::Command(Box::new(request.command.clone())))
            }
            State::Message => {
                let (channel, payload) = message_of(self.messages.front()?)?;
                Some(StepBody::Notification { channel: shown(&channel), payload: shown(&payload) })
            }
            State::Done(_, finished) => Some(finished.step.clone()),
            State::Free | State::Parked(..) | State::Closed => None,
        }
    }

    fn start(&mut self) {
        let (Some(operation), Some(step)) = (self.operation(), self.step()) else { return };
        match std::mem::replace(&mut self.state, State::Free) {
            State::Held(request) | State::Offered(request, _) => self.attempt(|connection| {
                connection.state = State::Done(operation, connection.execute(&request)?);
                Ok(())
            }),
            State::Message => {
                let reply = Recording(self.messages.pop_front().iter().map(Value::encode).collect());
                self.state = State::Done(operation, Finished { step, answer: 0, reply, has_effect: false });
            }
            other => self.state = other,
        }
    }

    fn finish(&mut self) -> Option<Finished> {
        match std::mem::replace(&mut self.state, State::Free) {
            State::Done(_, finished) => {
                self.dismiss(&finished.reply);
                Some(finished)
            }
            other => {
                self.state = other;
                None
            }
        }
    }

    fn dismiss(&mut self, Recording(replies): &Recording) {
        let is_exec = matches!(&self.state, State::Held(request) if request.command.name == "EXEC");
        self.state = State::Free;
        self.attempt(|connection| {
            if is_exec {
                connection.link.call(words(&["DISCARD"]))?;
            }
            replies.iter().try_for_each(|reply| connection.reply(reply.clone()))
        });
        self.advance();
    }

    fn listens(&self) -> bool {
        self.is_popping() || self.awaits_messages
    }

    fn gets_notifications(&self) -> bool {
        self.awaits_messages
    }

    fn end_run(&mut self) {
        self.attempt(Self::fetch_messages);
        self.messages.clear();
        self.state = match std::mem::replace(&mut self.state, State::Free) {
            State::Offered(request, since) => State::Parked(request, since),
            State::Message => State::Free,
            other => other,
        };
    }
}
