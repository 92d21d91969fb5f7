//! Finds out, on Linux, what the sockets of some processes are connected to.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::OwnedFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{fmt, fs};

use socket2::{Domain, SockAddr, Socket, Type};
use tokio::net::UnixStream;

use super::unix_sockets;

/// States of TCP, as the kernel numbers them.
const ESTABLISHED: u8 = 1;
const SYN_SENT: u8 = 2;
const LISTEN: u8 = 10;
const TCP_TABLES: [&str; 2] = ["/proc/net/tcp", "/proc/net/tcp6"];
/// These have the columns of [`TCP_TABLES`].
const UDP_TABLES: [&str; 2] = ["/proc/net/udp", "/proc/net/udp6"];

/// The other end of a connection.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Peer {
    /// A TCP address, or the UDP address of a datagram. IPv4-mapped IPv6 addresses are normalized to IPv4.
    Tcp(SocketAddr),
    /// The path of a Unix socket. An abstract name starts with `@`.
    Unix(PathBuf),
}

impl fmt::Display for Peer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Tcp(address) => address.fmt(formatter),
            Self::Unix(path) => path.display().fmt(formatter),
        }
    }
}

/// The sockets that some processes have open.
#[derive(Default)]
pub(super) struct Sockets {
    not_tcp: BTreeSet<u64>,
    tcp: Vec<Tcp>,
}

struct Tcp {
    local: SocketAddr,
    remote: SocketAddr,
    state: u8,
    user: u32,
    inode: u64,
}

impl Sockets {
    /// Lists the sockets of `processes` again. Reads the kernel's slow TCP tables only if a socket is new.
    pub(super) fn refresh(&mut self, processes: &BTreeSet<i32>) {
        let mut maybe_tcp = BTreeSet::new();
        self.not_tcp.clear();
        for (inode, path) in processes.iter().flat_map(|process| open_sockets(*process)) {
            if may_be_tcp(&path) {
                maybe_tcp.insert(inode);
            } else {
                self.not_tcp.insert(inode);
            }
        }
        self.tcp.retain(|socket| maybe_tcp.contains(&socket.inode));
        if self.tcp.len() < maybe_tcp.len() {
            self.tcp.clear();
            for table in TCP_TABLES {
                let text = fs::read_to_string(table).unwrap_or_default();
                // A table that changes while it is read may list a socket twice.
                self.tcp.extend(
                    text.lines().filter_map(Tcp::parse).filter(|socket| maybe_tcp.remove(&socket.inode)),
                );
            }
        }
    }

    pub(crate) fn listens_on(&self, port: u16) -> bool {
        self.listeners().any(|listener| listener.port() == port)
    }

    pub(super) fn listeners(&self) -> impl Iterator<Item = SocketAddr> {
        self.tcp.iter().filter(|socket| socket.state == LISTEN).map(|socket| socket.local)
    }

    /// The distinct peers of the processes' outgoing connections, except connections among themselves.
    pub(super) fn peers(&self) -> Vec<Peer> {
        let is_listened_on = |address: SocketAddr| {
            self.listeners().any(|listener| {
                listener.port() == address.port() && (listener.ip().is_unspecified() || listener == address)
            })
        };
        let mut peers = BTreeSet::new();
        for socket in self.tcp.iter().filter(|socket| matches!(socket.state, ESTABLISHED | SYN_SENT)) {
            let was_accepted = is_listened_on(socket.local);
            let awaits_own_accept = socket.remote.ip().is_loopback() && is_listened_on(socket.remote);
            let has_own_peer =
                self.tcp.iter().any(|other| other.local == socket.remote && other.remote == socket.local);
            if !was_accepted && !awaits_own_accept && !has_own_peer {
                peers.insert(Peer::Tcp(socket.remote));
            }
        }
        if !self.not_tcp.is_empty() {
            // Ignore errors, because not every kernel supports sock_diag for Unix sockets.
            peers.extend(
                unix_sockets::peers_of(&self.not_tcp).unwrap_or_default().into_iter().map(Peer::Unix),
            );
        }
        peers.into_iter().collect()
    }
}

/// Whether this system shows the sockets of a process. macOS has no `/proc`.
pub(crate) fn can_watch_sockets() -> bool {
    Path::new("/proc/self/fd").is_dir() && Path::new(TCP_TABLES[0]).exists()
}

/// The inode and the `/proc/PID/fd` path of each socket that a process has open.
pub(super) fn open_sockets(process: i32) -> impl Iterator<Item = (u64, PathBuf)> {
    let entries = fs::read_dir(format!("/proc/{process}/fd")).into_iter().flatten().flatten();
    entries.filter_map(|entry| {
        let target = fs::read_link(entry.path()).ok()?;
        let inode = target.to_str()?.strip_prefix("socket:[")?.strip_suffix(']')?.parse().ok()?;
        Some((inode, entry.path()))
    })
}

/// Whether an accepted TCP connection comes from a process of our own OS user. Always true without `/proc`.
pub(crate) fn is_of_our_user(source: SocketAddr, destination: SocketAddr) -> bool {
    let is_it = |socket: &Tcp| socket.local == source && socket.remote == destination;
    let mut tables = TCP_TABLES.into_iter().filter_map(|table| fs::read_to_string(table).ok()).peekable();
    let is_ours = |socket: Tcp| socket.user == rustix::process::geteuid().as_raw();
    tables.peek().is_none()
        || tables.any(|text| text.lines().filter_map(Tcp::parse).find(is_it).is_some_and(is_ours))
}

fn is_redis(process: &i32) -> bool {
    let name = fs::read_to_string(format!("/proc/{process}/comm")).unwrap_or_default();
    ["redis-server", "valkey-server"].contains(&name.trim_end())
}

/// Whether a Redis server listens on the Unix socket at `path`.
pub(crate) fn is_redis_at(path: &Path) -> bool {
    // Another user's sockets cannot be listed, so connect and read the peer's credentials. Avoid that for our
    // own user: the socket may accept only one connection.
    if fs::metadata(path).is_ok_and(|socket| socket.uid() != rustix::process::geteuid().as_raw()) {
        return listener_at(path).is_some_and(|process| is_redis(&process));
    }
    let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
    let servers = processes.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).filter(is_redis);
    is_bound_by(servers, path)
}

fn listener_at(path: &Path) -> Option<i32> {
    let socket = Socket::new(Domain::UNIX, Type::STREAM, None).ok()?;
    socket.set_nonblocking(true).and_then(|()| socket.connect(&SockAddr::unix(path)?)).ok()?;
    UnixStream::from_std(OwnedFd::from(socket).into()).ok()?.peer_cred().ok()?.pid()
}

/// Whether one of `processes` has a Unix socket at `path`, which is abstract or has no symbolic links.
pub(super) fn is_bound_by(mut processes: impl Iterator<Item = i32>, path: &Path) -> bool {
    let table = fs::read("/proc/net/unix").unwrap_or_default();
    let table = String::from_utf8_lossy(&table);
    processes.any(|process| {
        let inodes: BTreeSet<_> = open_sockets(process).map(|(inode, _)| inode).collect();
        table.lines().any(|line| {
            let columns: Vec<_> = line.split_ascii_whitespace().collect();
            let [_, _, _, _, _, _, inode, name @ ..] = &columns[..] else { return false };
            let is_at_path = |name: String| {
                // The table shows each zero byte of an abstract name as `@`.
                path.as_os_str() == name.trim_end_matches('@')
                    || Path::new(&format!("/proc/{process}/cwd"))
                        .join(name)
                        .canonicalize()
                        .is_ok_and(|bound| bound == path)
            };
            inode.parse().is_ok_and(|inode| inodes.contains(&inode)) && is_at_path(name.join(" "))
        })
    })
}

/// The inodes of the UDP sockets that may receive a datagram to `address`, which is one of this machine's.
pub(crate) fn udp_sockets_at(address: SocketAddr) -> Vec<u64> {
    let text = UDP_TABLES.map(|table| fs::read_to_string(table).unwrap_or_default()).concat();
    let may_receive = |socket: &Tcp| {
        let ips = [socket.local.ip(), address.ip()];
        socket.local.port() == address.port() && (ips[0] == ips[1] || ips.iter().any(IpAddr::is_unspecified))
    };
    text.lines().filter_map(Tcp::parse).filter(may_receive).map(|socket| socket.inode).collect()
}

/// The kernel's name for the protocol of the socket at a path in `/proc/PID/fd`, such as `TCP` or `UDPv6`.
pub(super) fn protocol_of(descriptor: &Path) -> Option<String> {
    let mut name = [0; 32];
    rustix::fs::getxattr(descriptor, "system.sockprotoname", &mut name[..]).ok()?;
    Some(String::from_utf8_lossy(&name).trim_end_matches('\0').to_owned())
}

pub(super) fn may_be_tcp(descriptor: &Path) -> bool {
    protocol_of(descriptor).is_none_or(|name| name.starts_with("TCP") || name.starts_with("MPTCP"))
}

impl Tcp {
    fn parse(line: &str) -> Option<Self> {
        let columns: Vec<_> = line.split_ascii_whitespace().collect();
        let [_, local, remote, state, _, _, _, user, _, inode, ..] = columns[..] else { return None };
        // Most lines are of closed connections, which no process owns.
        let inode = inode.parse().ok().filter(|inode| *inode != 0)?;
        Some(Self {
            local: address(local)?,
            remote: address(remote)?,
            state: u8::from_str_radix(state, 16).ok()?,
            user: user.parse().ok()?,
            inode,
        })
    }
}

/// Parses an address from `/proc/net/tcp`, which prints the IP as 32-bit hex words in native byte order.
fn address(text: &str) -> Option<SocketAddr> {
    let (words, port) = text.split_once(':')?;
    let mut bytes = Vec::new();
    for start in (0..words.len()).step_by(8) {
        bytes.extend(u32::from_str_radix(words.get(start..start + 8)?, 16).ok()?.to_ne_bytes());
    }
    let ip = match <[u8; 4]>::try_from(&bytes[..]) {
        Ok(bytes) => IpAddr::from(Ipv4Addr::from(bytes)),
        Err(_) => Ipv6Addr::from(<[u8; 16]>::try_from(bytes).ok()?).to_canonical(),
    };
    Some(SocketAddr::new(ip, u16::from_str_radix(port, 16).ok()?))
}
