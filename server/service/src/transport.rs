//! What a process talks to, and the one seam through which the scheduler holds it.
//!
//! A transport listens on a port for each process, so the port says who sent something. It gives the scheduler a
//! [`Channel`] for each connection or call. Handshakes and settings pass by themselves; a step waits in its channel.

pub mod brokers;
pub mod calls;
pub mod http;
pub mod outside;
pub mod postgres;
pub mod queue;
pub mod redis;
pub mod registry;
pub mod sniff;

use std::cell::{Cell, RefCell};
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::Sender;
use tokio::task::spawn_local;

use crate::step::{CallError, Outage, StepBody, outline_of};

/// After `accept` has failed, as without free file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

pub type ChannelId = usize;
pub type SharedChannel = Rc<RefCell<dyn Channel>>;

/// A connection or a call, which carries one operation at a time.
pub trait Channel {
    fn stage(&self) -> Stage;

    /// Whether it has an operation that waits for the scheduler, even if it is busy with something of ours.
    fn is_holding(&self) -> bool {
        self.stage() == Stage::Held
    }

    /// The operation that is held, running or done.
    fn operation(&self) -> Option<Operation>;

    /// That operation as a step, without its result.
    fn step(&self) -> Option<StepBody>;

    /// Lets the held operation take effect. The process is not told until [`Self::finish`].
    fn start(&mut self);

    /// Gives the process the result of the operation that is done.
    fn finish(&mut self) -> Option<Finished>;

    /// Answers the held operation with an earlier reply, and lets nothing take effect.
    fn dismiss(&mut self, reply: &Recording);

    /// Ends the operation that is done without an answer.
    fn lose_answer(&mut self) {}

    /// Fails the held call or publish, and lets nothing take effect. A broker has its own way to fail, and ignores `error`.
    fn fail(&mut self, _error: CallError) -> Option<Outage> {
        None
    }

    /// Fails the held call or publish as a server does that stays down.
    fn go_down(&mut self, error: CallError) -> Option<Outage> {
        self.fail(error)
    }

    /// The broker, if this is a connection to one.
    fn protocol(&self) -> Option<broker::Protocol> {
        None
    }

    /// The held operation in a form that can be tried out without effect.
    fn probe(&self) -> Option<Probe> {
        None
    }

    /// Prepares an operation that has been held for long. It fails if the process must send it again.
    fn refresh(&mut self) -> bool {
        true
    }

    /// The server's side, if it is a connection to PostgreSQL.
    fn backend(&self) -> Option<Backend> {
        None
    }

    /// Present for a call to another service.
    fn call(&self) -> Option<calls::Ends> {
        None
    }

    /// Whether the process has hung up on its call.
    fn is_abandoned(&self) -> bool {
        false
    }

    /// Whether its process gets work through it without asking.
    fn listens(&self) -> bool {
        false
    }

    /// Whether the channel gets notifications, which are lost while nobody listens.
    fn gets_notifications(&self) -> bool {
        self.listens()
    }

    /// Makes the server send the notifications that are due.
    fn fetch_notifications(&mut self) {}

    /// Drops what a run has left behind, such as an open transaction.
    fn end_run(&mut self) {}
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    Idle,
    /// It passes something on that is no step.
    Busy,
    Held,
    Running,
    Done,
    Closed,
}

/// What the scheduler knows of a step before it runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Operation {
    /// It counts the operations of its channel.
    pub number: u64,
    pub kind: OperationKind,
    /// A hash without values, which names the step in every run.
    pub shape: u64,
    /// A hash of the shape and of the values that are no numbers, times or ids. It identifies a poll.
    pub key: u64,
    pub effect: Effect,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OperationKind {
    Statement,
    /// Several statements that cannot be sent one at a time.
    Batch,
    /// It prepares a statement, which the next operation executes.
    Preparation,
    /// To `{{outside}}`.
    Call,
    ServiceCall,
    /// The answer of the service that was called.
    ServiceAnswer,
    Notification,
    /// A publish, an ack or an offset commit.
    Broker,
}

/// The most that an operation can do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    Reads,
    /// It writes or locks, and a crash undoes that.
    Tentative,
    /// It ends a transaction that has changed nothing.
    Releases,
    /// It commits a write, or calls out.
    Durable,
}

/// The result of an operation.
pub struct Finished {
    pub step: StepBody,
    /// A hash of what the process was told.
    pub answer: u64,
    pub reply: Recording,
    /// It committed changed rows, or called out.
    pub has_effect: bool,
}

/// The bytes with which a server answered an operation.
#[derive(Debug, Clone, Default)]
pub struct Recording(pub Vec<Bytes>);

/// An operation that we can send ourselves, to see what it would find.
#[derive(Clone)]
pub enum Probe {
    Sql(Rc<postgres::SqlProbe>),
}

impl std::fmt::Debug for Probe {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self::Sql(probe) = self;
        out.write_str(&outline_of(&probe.source))
    }
}

impl Probe {
    /// Whether the two differ in more than the process's clock.
    pub fn has_other_values(&self, other: &Self) -> bool {
        let (Self::Sql(one), Self::Sql(other)) = (self, other);
        one.has_other_values(other)
    }
}

/// The state of a connection to PostgreSQL.
#[derive(Debug, Clone, Copy)]
pub struct Backend {
    pub pid: i32,
    /// The connection has sent BEGIN, which has fixed the value of `now()`.
    pub has_begun: bool,
    /// Its transaction has had a step.
    pub is_in_transaction: bool,
    pub may_hold_locks: bool,
    pub has_uncommitted_writes: bool,
    pub has_lock_timeout: bool,
    /// A hash of the database that the client means: its name, its server, and the setting that gave the login. Several
    /// may lead to one scratch database.
    pub asked_database: u64,
}

/// One start of a process. What an earlier start has sent is dropped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Origin {
    pub process: usize,
    pub start: u64,
}

/// What a transport tells the scheduler.
pub enum Event {
    /// A connection has begun to log in. `Connected` follows.
    Connecting,
    /// The login is over. The cause is present if it failed, and the user should know why.
    Connected {
        refusal: Option<String>,
    },
    Opened(ChannelId, SharedChannel),
    Changed(ChannelId),
    /// The process asks to interrupt this backend.
    Cancel(i32),
    /// Something that only ends a wait.
    Woken,
}

/// Sends the events of one start of a process.
#[derive(Clone)]
pub struct Reporter {
    origin: Origin,
    events: Sender<(Origin, Event)>,
    channels: Rc<Cell<ChannelId>>,
}

impl Reporter {
    pub async fn send(&self, event: Event) {
        // The receiver is gone only when the test has ended.
        drop(self.events.send((self.origin, event)).await);
    }

    pub fn new_channel(&self) -> ChannelId {
        self.channels.update(|count| count + 1);
        self.channels.get()
    }
}

/// The ports of one process.
#[derive(Clone)]
pub struct Ports {
    origin: Rc<Cell<Origin>>,
    events: Sender<(Origin, Event)>,
    channels: Rc<Cell<ChannelId>>,
}

impl Ports {
    /// `channels` counts the channels of all processes.
    pub fn new(process: usize, events: Sender<(Origin, Event)>, channels: Rc<Cell<ChannelId>>) -> Self {
        Self { origin: Rc::new(Cell::new(Origin { process, start: 0 })), events, channels }
    }

    pub fn origin(&self) -> Origin {
        self.origin.get()
    }

    pub fn next_start(&self) {
        self.origin.update(|origin| Origin { start: origin.start + 1, ..origin });
    }

    pub fn reporter(&self) -> Reporter {
        Reporter { origin: self.origin(), events: self.events.clone(), channels: Rc::clone(&self.channels) }
    }

    /// Serves a new port on loopback until the test ends, and returns it.
    pub async fn listen<F>(&self, serve: impl Fn(TcpStream, Reporter) -> F + 'static) -> io::Result<u16>
    where
        F: Future<Output = ()> + 'static,
    {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let port = listener.local_addr()?.port();
        let ports = self.clone();
        spawn_local(async move {
            loop {
                match listener.accept().await {
                    Ok((stream, _)) => {
                        drop(stream.set_nodelay(true));
                        spawn_local(serve(stream, ports.reporter()));
                    }
                    Err(_) => tokio::time::sleep(ACCEPT_PAUSE).await,
                }
            }
        });
        Ok(port)
    }
}

/// Whether a value is likely to be the same each time that a poll is sent, unlike a time, an id or a cursor.
pub fn is_steady(value: &str) -> bool {
    const DIGITS_MAX: usize = 2;
    let digits = value.bytes().filter(u8::is_ascii_digit).count();
    digits == 0 || digits <= DIGITS_MAX && value.contains(char::is_alphabetic)
}

/// What tells the server at an address from others. `localhost` has several addresses.
pub fn server_at(address: SocketAddr) -> (Option<IpAddr>, u16) {
    let host = Some(address.ip().to_canonical()).filter(|ip| !ip.is_loopback() && !ip.is_unspecified());
    (host, address.port())
}
