//! Decides the intercepted calls that send datagrams, so that those to other servers are dropped without an error.
//!
//! A call that names its destination is answered as if it had sent everything. A UDP socket that connects to such a
//! destination is connected to a port of ours instead, because its later writes are not intercepted.

use std::fs::{File, OpenOptions};
use std::io;
use std::mem::offset_of;
use std::net::SocketAddr;
use std::os::fd::AsFd;
use std::os::unix::fs::FileExt;

use libc::{iovec, mmsghdr, msghdr};
use socket2::{Domain, Socket, Type};

use super::connects::{ADDRESS_BYTES_MAX, copy_of, peer_of, take_place};
use super::seccomp::{Answer, Call, Listener, Sending};
use super::sockets::{may_be_tcp, protocol_of};
use super::{Peer, Policy};

/// The kernel's limit on the messages of one `sendmmsg`, and on the buffers of one message.
const VECTOR_LENGTH_MAX: usize = 1024;

/// Decides a `sendto` with an address, a `sendmsg` or a `sendmmsg`.
pub(super) fn decide_send(call: &Call, sending: Sending, policy: &dyn Policy) -> io::Result<Answer> {
    // Some clients send everything with `sendmsg`, so TCP passes before any memory is read.
    if may_be_tcp(&call.descriptor()) {
        return Ok(Answer::Continue);
    }
    let memory = OpenOptions::new().read(true).write(true).open(format!("/proc/{}/mem", call.thread))?;
    let sender = Sender { memory, thread: call.thread, policy };
    let answer = match sending {
        Sending::To { bytes } => sender.send_to(call.address, call.address_bytes, bytes),
        Sending::Message { header } => sender.send_message(header),
        Sending::Messages { headers, count } => sender.send_messages(headers, count),
    };
    Ok(answer.unwrap_or(Answer::Fail(libc::EFAULT)))
}

/// The thread that sends. Its methods fail if the thread has passed a bad pointer.
struct Sender<'a> {
    memory: File,
    thread: u32,
    policy: &'a dyn Policy,
}

impl Sender<'_> {
    fn send_to(&self, address: u64, address_bytes: usize, bytes: u64) -> io::Result<Answer> {
        Ok(if self.drops(address, address_bytes)? { Answer::Return(bytes) } else { Answer::Continue })
    }

    fn send_message(&self, header: u64) -> io::Result<Answer> {
        if !self.drops_message(header)? {
            return Ok(Answer::Continue);
        }
        Ok(Answer::Return(self.bytes_of_message(header)?))
    }

    /// A call cannot be shortened, so all its messages are dropped if one of them must be.
    fn send_messages(&self, first: u64, count: usize) -> io::Result<Answer> {
        let count = count.min(VECTOR_LENGTH_MAX);
        let headers = (0..count).map(|index| after(first, index * size_of::<mmsghdr>()));
        let mut drops_any = false;
        for header in headers.clone() {
            drops_any |= self.drops_message(header)?;
        }
        if !drops_any {
            return Ok(Answer::Continue);
        }
        for header in headers {
            let bytes = self.bytes_of_message(header)? as u32;
            self.memory.write_all_at(&bytes.to_ne_bytes(), after(header, offset_of!(mmsghdr, msg_len)))?;
        }
        Ok(Answer::Return(count as u64))
    }

    fn drops_message(&self, header: u64) -> io::Result<bool> {
        let address = u64::from_ne_bytes(self.read(header, offset_of!(msghdr, msg_name))?);
        let address_bytes = u32::from_ne_bytes(self.read(header, offset_of!(msghdr, msg_namelen))?);
        self.drops(address, address_bytes as usize)
    }

    /// Whether a datagram to the `sockaddr` at `address` must be dropped. If so, tells the policy that it was.
    fn drops(&self, address: u64, address_bytes: usize) -> io::Result<bool> {
        // A message without an address goes where the socket is connected, which `connect` has decided.
        if address == 0 {
            return Ok(false);
        }
        let mut bytes = vec![0; address_bytes.min(ADDRESS_BYTES_MAX)];
        self.memory.read_exact_at(&mut bytes, address)?;
        let Some(peer) = peer_of(&bytes, self.thread) else { return Ok(false) };
        if self.policy.lets_datagram_pass(&peer) {
            return Ok(false);
        }
        self.policy.note_dropped_datagram(peer);
        Ok(true)
    }

    fn bytes_of_message(&self, header: u64) -> io::Result<u64> {
        let buffers = u64::from_ne_bytes(self.read(header, offset_of!(msghdr, msg_iov))?);
        let count = usize::from_ne_bytes(self.read(header, offset_of!(msghdr, msg_iovlen))?);
        let mut total = 0_u64;
        for index in 0..count.min(VECTOR_LENGTH_MAX) {
            let length = self.read(buffers, index * size_of::<iovec>() + offset_of!(iovec, iov_len))?;
            total = total.saturating_add(u64::from_ne_bytes(length));
        }
        Ok(total)
    }

    fn read<const BYTES: usize>(&self, pointer: u64, offset: usize) -> io::Result<[u8; BYTES]> {
        let mut bytes = [0; BYTES];
        self.memory.read_exact_at(&mut bytes, after(pointer, offset))?;
        Ok(bytes)
    }
}

fn after(pointer: u64, offset: usize) -> u64 {
    pointer.saturating_add(offset as u64)
}

/// The address family of the call's socket, if that is a UDP socket.
pub(super) fn udp_domain(call: &Call) -> Option<Domain> {
    match protocol_of(&call.descriptor())?.as_str() {
        "UDP" => Some(Domain::IPV4),
        "UDPv6" => Some(Domain::IPV6),
        _ => None,
    }
}

/// Decides the `connect` of a UDP socket.
pub(super) fn decide_connect(
    listener: &Listener,
    call: &Call,
    domain: Domain,
    destination: SocketAddr,
    policy: &dyn Policy,
) -> io::Result<Answer> {
    if policy.lets_datagram_pass(&Peer::Tcp(destination)) {
        return Ok(Answer::Continue);
    }
    let socket = match copy_of(call.thread, call.socket) {
        Ok(copy) if listener.is_waiting(call) => copy,
        _ => {
            // The C library connects IPv6 sockets to IPv4 addresses, and aborts if a socket's family changes.
            let socket = Socket::new(domain, Type::DGRAM, None)?;
            take_place(listener, call, socket.as_fd())?;
            socket
        }
    };
    let connected = policy.datagram_sink(destination).and_then(|sink| match sink {
        SocketAddr::V4(sink) if domain == Domain::IPV6 => {
            socket.connect(&SocketAddr::from((sink.ip().to_ipv6_mapped(), sink.port())).into())
        }
        _ => socket.connect(&sink.into()),
    });
    // This fails where the process's own call would, as on a machine without IPv6.
    if let Err(error) = connected {
        return Ok(Answer::Fail(error.raw_os_error().unwrap_or(libc::ENETUNREACH)));
    }
    if let Some(source) = socket.local_addr()?.as_socket() {
        policy.note_sunk_socket(source.port(), destination);
    }
    Ok(Answer::Return(0))
}
