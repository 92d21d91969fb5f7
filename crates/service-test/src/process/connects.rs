//! Starts a command on Linux so that each of its `connect` calls blocks until a [`Policy`] decides it. The
//! same goes for calls that send to an address: see [`datagrams`].
//!
//! To redirect, we connect a duplicate of the process's socket. Where duplicating is forbidden, as by
//! Docker's default profile, we replace the socket. A call that cannot be inspected fails.
//!
//! This uses seccomp, because Ubuntu and Docker deny network namespaces to ordinary users. Calls are answered
//! on the scheduler's thread, so that a process blocked in one is not mistaken for idle.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV6};
use std::os::fd::{AsFd, BorrowedFd, RawFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::process::Stdio;
use std::rc::Rc;
use std::sync::OnceLock;

use rustix::fs::{OFlags, fcntl_getfl, fcntl_setfl};
use rustix::process::{Pid, PidfdFlags, PidfdGetfdFlags, pidfd_getfd, pidfd_open};
use socket2::{Domain, Socket, Type};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;
use tokio::process::{Child, Command};
use tracing::debug;

use super::seccomp::{Answer, Call, CallKind, Listener};
use super::sockets::may_be_tcp;
use super::{Decision, Peer, Policy, SideEffect, datagrams};

/// The size of `sockaddr_storage`.
pub(super) const ADDRESS_BYTES_MAX: usize = 128;

/// Checks once whether this system lets us intercept `connect`. The error says why not.
pub(crate) fn support() -> Result<(), String> {
    static SUPPORT: OnceLock<Result<(), String>> = OnceLock::new();
    SUPPORT.get_or_init(probe).clone()
}

fn probe() -> Result<(), String> {
    let mut command = std::process::Command::new("/bin/sh");
    command.args(["-c", "read -r _"]).stdin(Stdio::piped());
    let (listener, mut child) = filtered(false, || command.spawn()).map_err(|error| why_no_filter(&error))?;
    let memory = File::open(format!("/proc/{}/mem", child.id()));
    let can_redirect = copy_of(child.id(), 0).is_ok() || listener.can_replace_sockets();
    // `wait` first closes the child's stdin, which makes its `read` return.
    drop(child.wait());
    memory.map_err(|error| format!("the memory of a child process cannot be read: {error}"))?;
    can_redirect.then_some(()).ok_or_else(|| "it needs Linux 5.9 or newer".into())
}

fn why_no_filter(error: &io::Error) -> String {
    match error.raw_os_error() {
        // The kernel allows only one seccomp listener per process.
        Some(libc::EBUSY) => {
            "another program already decides system calls with seccomp, as WSL does with mirrored \
                              networking; there, set networkingMode=nat in .wslconfig"
                .into()
        }
        _ => format!("seccomp cannot be used: {error}"),
    }
}

/// Installs the seccomp filter and calls `spawn` on a temporary thread, since a filter cannot be removed.
fn filtered<T: Send>(
    reports_bind: bool,
    spawn: impl FnOnce() -> io::Result<T> + Send,
) -> io::Result<(Listener, T)> {
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new()
            .spawn_scoped(scope, || Ok((Listener::install(reports_bind)?, spawn()?)))?;
        thread.join().map_err(|_| io::Error::other("the thread that starts it has failed"))?
    })
}

/// Spawns `command` under `policy`, which applies until all its processes exit or its token is cancelled.
pub(crate) fn spawn(command: &mut Command, policy: Rc<dyn Policy>) -> io::Result<Child> {
    let runtime = tokio::runtime::Handle::current();
    let (listener, child) = filtered(!policy.moved_ports().is_empty(), || {
        let _context = runtime.enter();
        command.spawn()
    })?;
    let supervision = policy.begin().run_until_cancelled_owned(supervise(listener.register()?, policy));
    tokio::task::spawn_local(supervision);
    Ok(child)
}

async fn supervise(listener: AsyncFd<Listener>, policy: Rc<dyn Policy>) {
    let mut previous = None;
    loop {
        let call = match listener.async_io(Interest::READABLE, Listener::receive).await {
            Ok(Some(call)) => call,
            Ok(None) => return,
            // The calling thread was killed or interrupted before we received its system call.
            Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::Interrupted) => {
                continue;
            }
            Err(error) => return policy.note_failure(&error),
        };
        let follows_interruption = previous.replace(call).is_some_and(|previous| !call.follows(&previous));
        // Clients repeat an interrupted send at once, and it does no harm.
        if follows_interruption && !matches!(call.kind, CallKind::Send(_)) {
            policy.note_side_effect(SideEffect::InterruptedCall);
        }
        let listener = listener.get_ref();
        let answer = decide(listener, &call, &*policy).unwrap_or_else(|error| {
            if listener.is_waiting(&call) {
                policy.note_failure(&error);
            }
            Answer::Fail(libc::EPERM)
        });
        listener.answer(&call, answer);
    }
}

fn decide(listener: &Listener, call: &Call, policy: &dyn Policy) -> io::Result<Answer> {
    if let CallKind::Send(sending) = call.kind {
        return datagrams::decide_send(call, sending, policy);
    }
    let mut bytes = vec![0; call.address_bytes.min(ADDRESS_BYTES_MAX)];
    if File::open(format!("/proc/{}/mem", call.thread))?.read_exact_at(&mut bytes, call.address).is_err() {
        return Ok(Answer::Fail(libc::EFAULT));
    }
    let Some(peer) = peer_of(&bytes, call.thread) else { return Ok(Answer::Continue) };
    if call.kind == CallKind::Bind {
        return move_port(listener, call, family_of(&bytes) == Some(libc::AF_INET6), &peer, policy);
    }
    if let Peer::Tcp(destination) = peer
        && let Some(domain) = datagrams::udp_domain(call)
    {
        return datagrams::decide_connect(listener, call, domain, destination, policy);
    }
    let decision = policy.decide(&peer);
    debug!(%peer, ?decision, "connection decided");
    let descriptor = call.descriptor();
    let (port, destination) = match (decision, peer) {
        (Decision::Refuse, _) => return Ok(Answer::Fail(libc::ECONNREFUSED)),
        (Decision::Redirect(port), Peer::Tcp(destination)) if may_be_tcp(&descriptor) => (port, destination),
        _ => return Ok(Answer::Continue),
    };
    if fs::symlink_metadata(&descriptor).is_err() {
        return Ok(Answer::Fail(libc::EBADF));
    }
    let is_v6 = family_of(&bytes) == Some(libc::AF_INET6);
    let copy = copy_of(call.thread, call.socket).ok().filter(|_| listener.is_waiting(call));
    let is_replaced = copy.is_none();
    if is_replaced && is_registered_with_epoll(call) {
        policy.note_side_effect(SideEffect::LostRegistration);
    }
    let socket = copy.map_or_else(|| replacement(listener, call, is_v6), Ok)?;
    let answer = match connect(&socket, is_v6, port)? {
        // Report success, or a client may repeat `connect` and have its socket replaced again.
        Answer::Fail(libc::EINPROGRESS) if is_replaced => Answer::Return(0),
        answer => answer,
    };
    if let Some(source) = socket.local_addr()?.as_socket() {
        policy.note_redirect(source, destination);
    }
    Ok(answer)
}

/// Handles an intercepted `bind`: if it asks for a remapped port, binds to the substitute port instead.
fn move_port(
    listener: &Listener,
    call: &Call,
    is_v6: bool,
    asked: &Peer,
    policy: &dyn Policy,
) -> io::Result<Answer> {
    let descriptor = call.descriptor();
    let Peer::Tcp(asked) = asked else { return Ok(Answer::Continue) };
    let moved = policy.moved_ports().get(&asked.port()).copied().filter(|_| may_be_tcp(&descriptor));
    let address = match (asked.ip(), moved) {
        (_, None) => return Ok(Answer::Continue),
        (IpAddr::V4(ip), Some(port)) if is_v6 => SocketAddr::from((ip.to_ipv6_mapped(), port)),
        (ip, Some(port)) => SocketAddr::new(ip, port),
    };
    let copy = copy_of(call.thread, call.socket).ok().filter(|_| listener.is_waiting(call));
    let socket = copy.map_or_else(|| replacement(listener, call, is_v6), Ok)?;
    Ok(socket
        .bind(&address.into())
        .err()
        .and_then(|error| error.raw_os_error())
        .map_or(Answer::Return(0), Answer::Fail))
}

fn family_of(address: &[u8]) -> Option<i32> {
    address.first_chunk().map(|family| u16::from_ne_bytes(*family).into())
}

/// Parses a `sockaddr`. `None` if it is too short, or not an IPv4, IPv6 or Unix address.
pub(super) fn peer_of(address: &[u8], thread: u32) -> Option<Peer> {
    let port = || Some(u16::from_be_bytes(*address.get(2..)?.first_chunk()?));
    match family_of(address)? {
        libc::AF_INET => {
            let ip = Ipv4Addr::from(*address.get(4..)?.first_chunk::<4>()?);
            Some(Peer::Tcp((ip, port()?).into()))
        }
        libc::AF_INET6 => {
            let ip = Ipv6Addr::from(*address.get(8..)?.first_chunk::<16>()?);
            let scope = address.get(24..)?.first_chunk().map_or(0, |scope| u32::from_ne_bytes(*scope));
            Some(Peer::Tcp(match ip.to_ipv4_mapped() {
                Some(ip) => (ip, port()?).into(),
                None => SocketAddrV6::new(ip, port()?, 0, scope).into(),
            }))
        }
        libc::AF_UNIX => Some(Peer::Unix(match address.get(2..)? {
            [0, name @ ..] => format!("@{}", String::from_utf8_lossy(name).trim_end_matches('\0')).into(),
            path => {
                let path = Path::new(OsStr::from_bytes(path.split(|byte| *byte == 0).next()?));
                fs::read_link(format!("/proc/{thread}/cwd")).unwrap_or_default().join(path)
            }
        })),
        _ => None,
    }
}

/// The value of a line such as `Tgid: 7` in a file of `/proc`.
fn field(path: &str, name: &str, radix: u32) -> io::Result<i32> {
    let text = fs::read_to_string(path)?;
    let value =
        text.lines().find_map(|line| i32::from_str_radix(line.strip_prefix(name)?.trim(), radix).ok());
    value.ok_or_else(|| io::Error::other(format!("{path} lacks {name}")))
}

pub(super) fn copy_of(thread: u32, descriptor: RawFd) -> io::Result<Socket> {
    let process = Pid::from_raw(field(&format!("/proc/{thread}/status"), "Tgid:", 10)?);
    let process = pidfd_open(process.ok_or(io::ErrorKind::NotFound)?, PidfdFlags::empty())?;
    Ok(pidfd_getfd(process, descriptor, PidfdGetfdFlags::empty())?.into())
}

fn is_registered_with_epoll(call: &Call) -> bool {
    let is_epoll = |entry: &fs::DirEntry| {
        fs::read_link(entry.path()).is_ok_and(|target| target.as_os_str() == "anon_inode:[eventpoll]")
    };
    let socket = call.socket.to_string();
    let descriptors = fs::read_dir(format!("/proc/{}/fd", call.thread)).into_iter().flatten().flatten();
    descriptors.filter(is_epoll).any(|epoll| {
        let path = format!("/proc/{}/fdinfo/{}", call.thread, epoll.file_name().display());
        let text = fs::read_to_string(path).unwrap_or_default();
        text.lines().any(|line| line.split_whitespace().take(2).eq(["tfd:", &socket]))
    })
}

/// Gives the caller a new TCP socket in place of its own.
fn replacement(listener: &Listener, call: &Call, is_v6: bool) -> io::Result<Socket> {
    let socket = Socket::new(if is_v6 { Domain::IPV6 } else { Domain::IPV4 }, Type::STREAM, None)?;
    socket.set_tcp_nodelay(true)?;
    take_place(listener, call, socket.as_fd())?;
    Ok(socket)
}

/// Swaps a new socket into the caller's descriptor. Earlier socket options and epoll registrations are lost.
pub(super) fn take_place(listener: &Listener, call: &Call, socket: BorrowedFd<'_>) -> io::Result<()> {
    let flags = field(&format!("/proc/{}/fdinfo/{}", call.thread, call.socket), "flags:", 8)?;
    if flags & libc::O_NONBLOCK != 0 {
        fcntl_setfl(socket, OFlags::NONBLOCK)?;
    }
    listener.replace_socket(call, socket, flags & libc::O_CLOEXEC != 0)
}

/// Connects `socket` to a loopback port without blocking, since this same thread must accept the connection.
fn connect(socket: &Socket, is_v6: bool, port: u16) -> io::Result<Answer> {
    let mut ip = IpAddr::from(Ipv4Addr::LOCALHOST);
    if is_v6 {
        // Allow an IPv4-mapped address. If this fails, the `connect` below reports the error.
        drop(socket.set_only_v6(false));
        ip = Ipv4Addr::LOCALHOST.to_ipv6_mapped().into();
    }
    let is_blocking = !fcntl_getfl(socket)?.contains(OFlags::NONBLOCK);
    socket.set_nonblocking(true)?;
    let result = socket.connect(&SocketAddr::new(ip, port).into());
    socket.set_nonblocking(!is_blocking)?;
    Ok(match result.err().and_then(|error| error.raw_os_error()) {
        None => Answer::Return(0),
        Some(libc::EINPROGRESS) if is_blocking => Answer::Return(0),
        Some(code) => Answer::Fail(code),
    })
}
