//! The proxies and stubs that the processes connect to, through which the scheduler controls their I/O.
//!
//! Each process has its own ports, which identify the sender. Each connection or call is a [`Channel`].
//! Handshakes and settings are forwarded at once; a *step* is held until the scheduler releases it.

pub(crate) mod brokers;
pub(crate) mod calls;
pub(crate) mod http;
pub(crate) mod outside;
pub(crate) mod postgres;
pub(crate) mod queue;
pub(crate) mod redis;
pub(crate) mod registry;
pub(crate) mod sniff;

use std::cell::{Cell, RefCell};
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::Sender;
use tokio::task::spawn_local;

use crate::step::ids::{ChannelId, ProcessId};
use crate::step::{CallError, Outage, StepBody, outline_of};

/// The pause before retrying a failed `accept`, as when file descriptors run out.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

pub(crate) type SharedChannel = Rc<RefCell<dyn Channel>>;

/// A connection or HTTP call as the scheduler controls it. A channel carries one operation at a time.
pub(crate) trait Channel {
    fn stage(&self) -> Stage;

    /// Whether an operation is waiting for the scheduler, even while the proxy runs a query of its own.
    fn is_holding(&self) -> bool {
        self.stage() == Stage::Held
    }

    /// The channel's current operation, whether held, running or done. `None` if there is none.
    fn operation(&self) -> Option<Operation>;

    /// Describes the current operation as a step for the transcript, without its result.
    fn step(&self) -> Option<StepBody>;

    /// Executes the held operation. The process does not get the result until [`Self::finish`].
    fn start(&mut self);

    /// Delivers the completed operation's result to the process.
    fn finish(&mut self) -> Option<Finished>;

    /// Answers the held operation with a recorded reply, without executing it.
    fn dismiss(&mut self, reply: &Recording);

    /// Injects a lost response: the operation has taken effect, but the process gets no reply.
    fn lose_answer(&mut self) {}

    /// Fails the held call or publish without executing it. Brokers ignore `error` and use their own.
    fn fail(&mut self, _error: CallError) -> Option<Outage> {
        None
    }

    /// Fails the held call or publish as in a lasting outage, rather than a single transient error.
    fn go_down(&mut self, error: CallError) -> Option<Outage> {
        self.fail(error)
    }

    /// In how many ways the held publish can spread its records over partitions.
    fn spreads(&self) -> usize {
        1
    }

    /// The broker protocol that this connection speaks. `None` if it does not lead to a broker.
    fn protocol(&self) -> Option<fake_brokers::Protocol> {
        None
    }

    /// A copy of the held operation that can be dry-run, to see what it would return.
    fn probe(&self) -> Option<Probe> {
        None
    }

    /// Updates the `now()` that a long-held query will see. Returns false if the process must resend it.
    fn refresh(&mut self) -> bool {
        true
    }

    /// The backend's PID and transaction state, if this is a PostgreSQL connection.
    fn backend(&self) -> Option<Backend> {
        None
    }

    /// The caller, callee and progress, if this channel is an HTTP call to another service under test.
    fn call(&self) -> Option<calls::Ends> {
        None
    }

    /// Whether the caller closed its HTTP connection before the response.
    fn is_abandoned(&self) -> bool {
        false
    }

    /// Whether the process waits on this channel for pushed work: LISTEN, SUBSCRIBE or a blocking pop.
    fn listens(&self) -> bool {
        false
    }

    /// Whether the channel gets notifications, which are lost while nobody listens.
    fn gets_notifications(&self) -> bool {
        self.listens()
    }

    /// Makes the server send its pending notifications now, so that the proxy can hold them.
    fn fetch_notifications(&mut self) {}

    /// Drops what a run has left behind, such as an open transaction.
    fn end_run(&mut self) {}
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stage {
    Idle,
    /// The channel is forwarding traffic that is not scheduled, such as a SET or a ping.
    Busy,
    Held,
    Running,
    Done,
    Closed,
}

/// A statement, command or call as the scheduler sees it before it runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Operation {
    /// The operation's sequence number within its channel.
    pub number: u64,
    pub kind: OperationKind,
    /// A hash of the operation without its values, which identifies the same step across runs.
    pub shape: u64,
    /// A hash of the operation with its stable values (not numbers, times or ids), to recognize a repeat.
    pub key: u64,
    pub effect: Effect,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum OperationKind {
    Statement,
    /// Several statements that cannot be sent one at a time.
    Batch,
    /// A request that only prepares a SQL statement, which a later operation executes.
    Preparation,
    /// An HTTP call to `{{outside}}`, the stub for external APIs.
    Call,
    ServiceCall,
    /// The HTTP response to a call from one service under test to another.
    ServiceAnswer,
    Notification,
    /// A publish, an ack or an offset commit.
    Broker,
}

/// The strongest effect that an operation can have on shared state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Effect {
    Reads,
    /// The operation writes or locks without committing, so a crash would undo it.
    Tentative,
    /// The operation leaves no lasting change, like a rollback or the commit of a read-only transaction.
    Releases,
    /// The operation commits a write or calls another system, so a crash would not undo it.
    Durable,
}

pub(crate) struct Finished {
    pub step: StepBody,
    /// A hash of the reply that the process received, for comparing results.
    pub answer: u64,
    pub reply: Recording,
    /// Whether the operation committed a change, published a message or called an external API.
    pub has_effect: bool,
}

/// The bytes with which a server answered an operation.
#[derive(Debug, Clone, Default)]
pub(crate) struct Recording(pub Vec<Bytes>);

/// A copy of a process's query that we can dry-run, to see whether it would find work.
#[derive(Clone)]
pub(crate) enum Probe {
    Sql(Rc<postgres::SqlProbe>),
}

impl std::fmt::Debug for Probe {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self::Sql(probe) = self;
        out.write_str(&outline_of(&probe.source))
    }
}

impl Probe {
    /// Whether two polls differ in SQL or parameters. False if this one contains the current time.
    pub(crate) fn has_other_values(&self, other: &Self) -> bool {
        let (Self::Sql(one), Self::Sql(other)) = (self, other);
        one.has_other_values(other)
    }
}

/// The state of a connection to PostgreSQL.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Backend {
    pub pid: i32,
    /// The connection has sent BEGIN, which has fixed the value of `now()`.
    pub has_begun: bool,
    /// Whether a transaction is open and has run at least one scheduled statement.
    pub is_in_transaction: bool,
    pub may_hold_locks: bool,
    pub has_uncommitted_writes: bool,
    pub has_lock_timeout: bool,
    /// A hash of the database that the client meant: its name, its server, and the variable that configured
    /// it. Several such databases may be redirected to one scratch database.
    pub asked_database: u64,
}

/// The sender of an event: a process and its restart count, so that stale events can be dropped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Origin {
    pub process: ProcessId,
    pub start: u64,
}

/// A message from a proxy or stub to the scheduler's event loop.
pub(crate) enum Event {
    /// A connection has begun to log in. `Connected` follows.
    Connecting,
    /// A login has finished. `refusal` is the message for the user if it failed for a reason worth reporting.
    Connected {
        refusal: Option<String>,
    },
    Opened(ChannelId, SharedChannel),
    Changed(ChannelId),
    /// The process asks to cancel the running statement of the PostgreSQL backend with this PID.
    Cancel(i32),
    /// Wakes the event loop so that it checks its wait condition again, as after a response or an exit.
    Woken,
}

/// Sends events to the scheduler, tagged with the process instance that caused them.
#[derive(Clone)]
pub(crate) struct Reporter {
    origin: Origin,
    events: Sender<(Origin, Event)>,
    channels: Rc<Cell<ChannelId>>,
}

impl Reporter {
    pub(crate) async fn send(&self, event: Event) {
        // The receiver is gone only when the test has ended.
        drop(self.events.send((self.origin, event)).await);
    }

    pub(crate) fn new_channel(&self) -> ChannelId {
        self.channels.update(|count| count + 1);
        self.channels.get()
    }
}

/// Opens the ports that one process connects to, and attributes their connections to that process.
#[derive(Clone)]
pub(crate) struct Ports {
    origin: Rc<Cell<Origin>>,
    events: Sender<(Origin, Event)>,
    channels: Rc<Cell<ChannelId>>,
}

impl Ports {
    /// Creates the listener factory for `process`. `channels` is the id counter shared by all processes.
    pub(crate) fn new(
        process: ProcessId,
        events: Sender<(Origin, Event)>,
        channels: Rc<Cell<ChannelId>>,
    ) -> Self {
        Self { origin: Rc::new(Cell::new(Origin { process, start: 0 })), events, channels }
    }

    pub(crate) fn origin(&self) -> Origin {
        self.origin.get()
    }

    pub(crate) fn next_start(&self) {
        self.origin.update(|origin| Origin { start: origin.start + 1, ..origin });
    }

    pub(crate) fn reporter(&self) -> Reporter {
        Reporter { origin: self.origin(), events: self.events.clone(), channels: Rc::clone(&self.channels) }
    }

    /// Listens on a new loopback port, spawning `serve` for each connection. Returns the port number.
    pub(crate) async fn listen<F>(
        &self,
        serve: impl Fn(TcpStream, Reporter) -> F + 'static,
    ) -> io::Result<u16>
    where
        F: Future<Output = ()> + 'static,
    {
        self.listen_between_outages(serve, async |_| std::future::pending().await).await
    }

    /// Like [`Self::listen`], but closes the port during an outage, so that connections are refused.
    /// `await_outage` returns once one has begun (`true`) or ended (`false`).
    pub(crate) async fn listen_between_outages<F>(
        &self,
        serve: impl Fn(TcpStream, Reporter) -> F + 'static,
        await_outage: impl AsyncFn(bool) + 'static,
    ) -> io::Result<u16>
    where
        F: Future<Output = ()> + 'static,
    {
        let mut listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let (address, ports) = (listener.local_addr()?, self.clone());
        spawn_local(async move {
            loop {
                let accepted = tokio::select! {
                    accepted = listener.accept() => Some(accepted),
                    () = await_outage(true) => None,
                };
                match accepted {
                    Some(Ok((stream, _))) => {
                        drop(stream.set_nodelay(true));
                        spawn_local(serve(stream, ports.reporter()));
                    }
                    Some(Err(_)) => tokio::time::sleep(ACCEPT_PAUSE).await,
                    None => {
                        drop(listener);
                        await_outage(false).await;
                        listener = reopen(address).await;
                    }
                }
            }
        });
        Ok(address.port())
    }
}

/// Listens again at `address`. A process that is being started may hold the old socket for a moment.
async fn reopen(address: SocketAddr) -> TcpListener {
    loop {
        match TcpListener::bind(address).await {
            Ok(listener) => return listener,
            Err(_) => tokio::time::sleep(ACCEPT_PAUSE).await,
        }
    }
}

/// Whether a value is likely to be the same in every poll, unlike a timestamp, an id or a cursor.
pub(crate) fn is_steady(value: &str) -> bool {
    const DIGITS_MAX: usize = 2;
    let digits = value.bytes().filter(u8::is_ascii_digit).count();
    digits == 0 || digits <= DIGITS_MAX && value.contains(char::is_alphabetic)
}

/// Normalizes an address for comparing servers: all addresses of `localhost` get the host `None`.
pub(crate) fn server_at(address: SocketAddr) -> (Option<IpAddr>, u16) {
    let host = Some(address.ip().to_canonical()).filter(|ip| !ip.is_loopback() && !ip.is_unspecified());
    (host, address.port())
}
