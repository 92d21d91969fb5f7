//! Allows, refuses or redirects each outgoing connection of one process before it is made.
//!
//! | a connection to | gets |
//! |---|---|
//! | a broker during its outage | refused; our port stays open, so that no other program can take it |
//! | our ports, DNS, and the Unix sockets of the test's processes and of the system | through |
//! | any other Unix socket | refused, unless it is reachable |
//! | any other TCP address | a port of ours, where its first bytes decide |
//! | … of PostgreSQL, Redis, AMQP, Kafka or SQS | the test's own server |
//! | … of TLS, for one of those | refused, and the test stops |
//! | … of another protocol, or none because the server speaks first | closed, unless its destination is reachable |
//!
//! A destination is *reachable* if a process of the test listens there, if `ignore_connections` names it, or if the
//! command is `build`. Any other destination never sees a connection.
//!
//! The first bytes decide, and not the port, because development servers listen anywhere.
//!
//! A datagram reaches DNS and what is reachable. Any other is dropped: see [`super::dropped`].

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashMap};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;

use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::refusals::Refusal;
use super::{Guard, Seen, is_local, sockets};
use crate::limits::{CACHED_MAX, CONNECTIONS_MAX};
use crate::process::environment::ServerKind;
use crate::process::{Decision, Peer, Policy, SideEffect, udp_sockets_at};
use crate::transport::sniff::{Opening, host_of, opening_of};
use crate::transport::{Event, Ports, Reporter};
use crate::world::driver::servers::Servers;

const DNS_PORT: u16 = 53;
const WEB_PORTS: [u16; 2] = [80, 443];
/// A client that sends nothing for this long may be waiting for a server greeting, as with MySQL or SMTP.
const SILENCE: Duration = Duration::from_millis(100);
/// How much longer the first such client of a destination may take, before its connection is closed.
const LONG_SILENCE: Duration = Duration::from_secs(1);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) struct Redirector {
    servers: Servers,
    ports: Ports,
    /// The loopback port that accepts redirected connections.
    port: Cell<u16>,
    /// The original destinations of redirected connections not yet accepted, keyed by source address.
    destinations: RefCell<HashMap<(IpAddr, u16), SocketAddr>>,
    /// Counts the open relayed connections: each holds a clone of this `Rc`.
    relays: Rc<()>,
    /// Cancels the task that intercepts the `connect` calls of the process's current instance.
    supervision: RefCell<CancellationToken>,
    /// Whether the running command is `build`, which needs registries, mirrors and proxies.
    pub is_build: Cell<bool>,
    /// The fixed port that the process tries to bind, and the free port that it gets instead.
    pub moved_port: Cell<Option<(u16, u16)>>,
    /// The free port that the process gets for each of its `other_ports`.
    pub other_ports: RefCell<BTreeMap<u16, u16>>,
}

fn kind_by_port(port: u16) -> Option<ServerKind> {
    match port {
        5432 | 6432 => Some(ServerKind::Postgres),
        6379 | 6380 => Some(ServerKind::Redis),
        5671 | 5672 => Some(ServerKind::Amqp),
        9092..=9094 | 9096 => Some(ServerKind::Kafka),
        _ => None,
    }
}

fn key_of(source: SocketAddr) -> (IpAddr, u16) {
    (source.ip().to_canonical(), source.port())
}

/// Whether `address` is one of this machine's, such as the one that its host name resolves to.
fn is_of_this_machine(address: SocketAddr) -> bool {
    is_local(address) || UdpSocket::bind((address.ip(), 0)).is_ok()
}

/// The path of a Unix socket without symbolic links. `None` if it does not exist.
fn real_path(socket: &Path) -> Option<PathBuf> {
    let is_abstract = socket.as_os_str().as_encoded_bytes().starts_with(b"@");
    if is_abstract { Some(socket.to_owned()) } else { socket.canonicalize().ok() }
}

impl Redirector {
    pub(crate) async fn listen(servers: Servers, ports: &Ports) -> io::Result<Rc<Self>> {
        let redirector = Rc::new(Self {
            servers,
            ports: ports.clone(),
            port: Cell::default(),
            destinations: RefCell::default(),
            relays: Rc::default(),
            supervision: RefCell::default(),
            is_build: Cell::default(),
            moved_port: Cell::default(),
            other_ports: RefCell::default(),
        });
        let own = Rc::clone(&redirector);
        redirector
            .port
            .set(ports.listen(move |client, reporter| Rc::clone(&own).serve(client, reporter)).await?);
        Ok(redirector)
    }

    pub(crate) fn port(&self) -> u16 {
        self.port.get()
    }

    fn guard(&self) -> &Guard {
        &self.servers.shared.guard
    }

    fn stop(&self, cause: String) {
        self.guard().stop(self.servers.process, cause);
        let reporter = self.ports.reporter();
        tokio::task::spawn_local(async move { reporter.send(Event::Woken).await });
    }

    /// Aborts the test for a connection that cannot be redirected. `way` says why, such as "with TLS".
    fn stop_for(&self, kind: ServerKind, peer: &Peer, way: &str) {
        let setting = self.guard().server_of(peer).map(|(_, setting)| setting);
        let setting = setting.unwrap_or_else(|| "the setting that has this address".into());

        self.stop(format!(
            "tried to reach {} at {peer} {way}, which cannot be led to the test's own server, so it was refused. Nothing \
             was sent there. Change {setting} to TCP without TLS, or replace it in env with {{{{{}}}}}.",
            kind.name(),
            kind.placeholder()
        ));
    }

    /// Where the process listens in place of `address`. A gRPC gateway, for one, connects to its own process.
    fn own_moved_port(&self, address: SocketAddr) -> Option<u16> {
        self.other_ports.borrow().get(&address.port()).copied().filter(|_| is_local(address))
    }

    /// Whether a process under test listens on `address` now.
    fn is_own(&self, address: SocketAddr) -> bool {
        let guard = self.guard();
        let is_own = is_of_this_machine(address)
            && guard
                .seen
                .borrow()
                .starts
                .values()
                .any(|(_, members)| members.ports().contains(&address.port()));
        if is_own {
            guard.let_pass(Peer::Tcp(address));
        }
        is_own
    }

    /// Like [`Self::is_own`], but remembers a no, because a client may open many connections to its database.
    fn is_own_server(&self, address: SocketAddr) -> bool {
        if self.guard().seen.borrow().foreign.contains(&address) {
            return false;
        }
        let is_own = self.is_own(address);
        let foreign = &mut self.guard().seen.borrow_mut().foreign;
        if !is_own && foreign.len() < CACHED_MAX {
            foreign.insert(address);
        }
        is_own
    }

    /// Whether the process may reach `address`, if that is none of the servers that the test replaces.
    fn may_reach(&self, address: SocketAddr) -> bool {
        let (guard, peer) = (self.guard(), Peer::Tcp(address));
        self.is_build.get() || guard.is_ours(&peer) || guard.is_ignored(&peer) || self.is_own(address)
    }

    fn refusal_of(&self, peer: Peer) -> Refusal {
        let process = self.servers.process;
        Refusal { process, peer, host: None, is_in_run: self.guard().is_in_run(process), is_silent: false }
    }

    /// Whether a Unix socket is the system's, or that of a process under test. `real` has no symbolic links.
    fn is_safe_socket(&self, real: &Path, peer: &Peer) -> bool {
        let guard = self.guard();
        let is_own = || guard.seen.borrow().starts.values().any(|(_, members)| members.have_socket(real));
        let is_safe = sockets::is_of_system(real) || is_own();
        if is_safe {
            guard.let_pass(peer.clone());
        }
        is_safe
    }

    /// Whether a datagram to `address` reaches processes under test, and nothing else.
    fn is_own_udp_port(&self, address: SocketAddr) -> bool {
        if address.ip().is_multicast() || !is_of_this_machine(address) {
            return false;
        }
        let Seen { starts, own_udp_sockets, .. } = &mut *self.guard().seen.borrow_mut();
        if own_udp_sockets.len() >= CACHED_MAX {
            own_udp_sockets.clear();
        }
        let is_own = |inode: u64| {
            let look_up = || starts.values().any(|(_, members)| members.have_inode(inode));
            *own_udp_sockets.entry(inode).or_insert_with(look_up)
        };
        let receivers = udp_sockets_at(address);
        !receivers.is_empty() && receivers.into_iter().all(is_own)
    }

    fn decide_socket(&self, path: &Path, peer: &Peer) -> Decision {
        let guard = self.guard();
        // The kernel refuses a socket that does not exist.
        let Some(real) = real_path(path) else { return Decision::Allow };
        if self.is_safe_socket(&real, peer) {
            return Decision::Allow;
        }
        let named = || guard.servers.server_of(peer).map(|(kind, _)| kind);
        match sockets::server_at(path, &real).or_else(named) {
            Some(kind) if guard.allows(kind) => return Decision::Allow,
            Some(kind) => self.stop_for(kind, peer, "through a Unix socket"),
            None if self.is_build.get() || guard.is_ignored(peer) => return Decision::Allow,
            None => guard.note_refusal(self.refusal_of(peer.clone())),
        }
        Decision::Refuse
    }

    /// Whether a TCP connection may go ahead without protocol detection. A reachable one to port 80 or 443 may,
    /// unless SQS or one of the user's known servers could be behind it.
    fn passes(&self, address: SocketAddr, peer: &Peer) -> bool {
        let guard = self.guard();
        let may_be_sqs = guard.servers.may_use_aws && !guard.allows(ServerKind::Sqs);
        match address.port() {
            0 | DNS_PORT => true,
            // The simulated Kafka advertises this port, which accepts only connections that we redirected.
            port if port == self.port() => false,
            _ if guard.is_ours(peer) || guard.seen.borrow().passing.contains(peer) => true,
            port => {
                WEB_PORTS.contains(&port)
                    && (self.is_build.get() || guard.is_ignored(peer))
                    && !may_be_sqs
                    && guard.server_of(peer).is_none()
            }
        }
    }

    async fn serve(self: Rc<Self>, client: TcpStream, reporter: Reporter) {
        // This port accepts any credentials, so drop connections that we did not redirect ourselves.
        let source = client.peer_addr().map(key_of);
        let Some(destination) = source.ok().and_then(|source| self.destinations.borrow_mut().remove(&source))
        else {
            return;
        };
        let (guard, peer) = (self.guard(), Peer::Tcp(destination));
        let refusal = self.refusal_of(peer.clone());
        reporter.send(Event::Woken).await;
        let named =
            guard.server_of(&peer).map(|(kind, _)| kind).or_else(|| guard.redirected_kind(destination));
        let expected = named.or_else(|| kind_by_port(destination.port()));
        let mut server = None;
        let opening = tokio::select! {
            biased;
            opening = opening_of(&client) => opening,
            opening = self.await_greeting(destination, &refusal, &mut server), if expected.is_none() => opening,
        };
        let (kind, is_tls) = match opening {
            None => return,
            Some(Opening::Plain(kind)) => (Some(kind), false),
            Some(Opening::Tls(kind)) => (kind.or(expected), true),
            // Unrecognized bytes may still be for Redis, which also accepts inline text commands.
            Some(Opening::Other) => (expected.filter(|kind| *kind == ServerKind::Redis), false),
        };
        match kind {
            Some(kind)
                if !guard.is_ours(&peer) && (guard.allows(kind) || self.is_own_server(destination)) =>
            {
                guard.withdraw_silent_refusals(destination);
                self.relay(client, server, destination).await;
            }
            Some(kind) if is_tls => self.stop_for(kind, &peer, "with TLS"),
            Some(kind) => {
                drop(server);
                if !guard.is_ours(&peer) {
                    guard.note_redirect(kind, destination);
                }
                self.servers.clone().serve(kind, client, reporter, Some(destination)).await;
            }
            None if server.is_some() || self.may_reach(destination) => {
                self.relay(client, server, destination).await;
            }
            None => match host_of(&client).await {
                // A host's addresses may have changed since `ignore_connections` was resolved.
                Some(host) if guard.is_ignored_host(&host, destination.port()) => {
                    guard.withdraw_silent_refusals(destination);
                    self.relay(client, None, destination).await;
                }
                host => guard.note_refusal(Refusal { host, ..refusal }),
            },
        }
    }

    /// Handles protocols in which the server speaks first: after a pause, connects to a reachable destination and
    /// waits for its greeting, sending nothing. Returns `None` if the connection should be closed.
    async fn await_greeting(
        &self,
        destination: SocketAddr,
        refusal: &Refusal,
        server: &mut Option<TcpStream>,
    ) -> Option<Opening> {
        let was_silent = self.guard().seen.borrow().silent.contains(&destination);
        if !was_silent {
            sleep(SILENCE).await;
        }
        if self.may_reach(destination) {
            *server = self.connect(destination).await;
        } else {
            self.guard().note_refusal(Refusal { is_silent: true, ..refusal.clone() });
        }
        let has_spoken = match server {
            Some(server) => server.peek(&mut [0]).await.is_ok_and(|count| count > 0),
            None => {
                sleep(if was_silent { SILENCE } else { LONG_SILENCE }).await;
                false
            }
        };
        let silent = &mut self.guard().seen.borrow_mut().silent;
        if silent.len() < CACHED_MAX {
            silent.insert(destination);
        }
        has_spoken.then_some(Opening::Other)
    }

    /// Connects to the real destination. Tries both IPv4 and IPv6 for loopback, as the client no longer can.
    async fn connect(&self, destination: SocketAddr) -> Option<TcpStream> {
        let loopback = [IpAddr::from(Ipv4Addr::LOCALHOST), Ipv6Addr::LOCALHOST.into()];
        let others =
            loopback.into_iter().filter(|ip| loopback.contains(&destination.ip()) && *ip != destination.ip());
        let addresses: Vec<_> =
            [destination].into_iter().chain(others.map(|ip| (ip, destination.port()).into())).collect();
        let server = timeout(CONNECT_TIMEOUT, TcpStream::connect(&addresses[..])).await.ok()?.ok()?;
        drop(server.set_nodelay(true));
        Some(server)
    }

    async fn relay(&self, mut client: TcpStream, server: Option<TcpStream>, destination: SocketAddr) {
        let relays = Rc::clone(&self.relays);
        if Rc::strong_count(&relays) > CONNECTIONS_MAX + 1 {
            return self.stop(format!(
                "has more than the limit of {CONNECTIONS_MAX} connections to other servers, the last to {destination}."
            ));
        }
        let server = if server.is_some() { server } else { self.connect(destination).await };
        if let Some(mut server) = server {
            // Ignore I/O errors: the client sees its connection close.
            drop(tokio::io::copy_bidirectional(&mut client, &mut server).await);
        }
    }
}

impl Policy for Redirector {
    /// Called when the process starts. Blocks new connections from leftover children of its previous start.
    fn begin(&self) -> CancellationToken {
        self.supervision.take().cancel();
        self.supervision.borrow().clone()
    }

    fn decide(&self, peer: &Peer) -> Decision {
        match peer {
            Peer::Tcp(address) if self.servers.is_down(*address) => Decision::Refuse,
            Peer::Tcp(address) if let Some(port) = self.own_moved_port(*address) => Decision::Redirect(port),
            Peer::Tcp(address) if self.passes(*address, peer) => Decision::Allow,
            Peer::Tcp(_) => Decision::Redirect(self.port()),
            Peer::Unix(_) if self.guard().seen.borrow().passing.contains(peer) => Decision::Allow,
            Peer::Unix(path) => self.decide_socket(path, peer),
        }
    }

    fn lets_datagram_pass(&self, peer: &Peer) -> bool {
        let guard = self.guard();
        if self.is_build.get() || guard.is_ours(peer) || guard.is_ignored(peer) {
            return true;
        }
        match peer {
            Peer::Tcp(address) => matches!(address.port(), 0 | DNS_PORT) || self.is_own_udp_port(*address),
            Peer::Unix(_) if guard.seen.borrow().passing.contains(peer) => true,
            // The kernel refuses a socket that does not exist.
            Peer::Unix(path) => real_path(path).is_none_or(|real| self.is_safe_socket(&real, peer)),
        }
    }

    fn note_dropped_datagram(&self, peer: Peer) {
        self.guard().dropped.add(peer);
    }

    fn datagram_sink(&self, destination: SocketAddr) -> io::Result<SocketAddr> {
        self.guard().dropped.sink(destination)
    }

    fn note_sunk_socket(&self, source_port: u16, destination: SocketAddr) {
        self.guard().dropped.note_sunk_socket(source_port, destination);
    }

    fn moved_ports(&self) -> BTreeMap<u16, u16> {
        self.other_ports.borrow().clone().into_iter().chain(self.moved_port.get()).collect()
    }

    fn note_redirect(&self, source: SocketAddr, destination: SocketAddr) {
        if self.own_moved_port(destination).is_some() {
            return;
        }
        let mut destinations = self.destinations.borrow_mut();
        if destinations.len() >= CACHED_MAX {
            destinations.clear();
        }
        destinations.insert(key_of(source), destination);
    }

    fn note_failure(&self, error: &io::Error) {
        let reason = match error.kind() {
            io::ErrorKind::PermissionDenied => {
                " With kernel.yama.ptrace_scope = 1, as on Ubuntu, a process whose parent has ended cannot be examined."
            }
            _ => "",
        };
        self.stop(format!(
            "made a connection that could not be examined ({error}), so it was refused.{reason} Keep its processes in \
             the foreground and under your own user."
        ));
    }

    fn note_side_effect(&self, effect: SideEffect) {
        self.guard().seen.borrow_mut().side_effects.insert((self.servers.process, effect));
    }
}
