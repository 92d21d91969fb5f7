//! Bindings to seccomp's user notifications, with which we intercept socket calls; see seccomp_unotify(2).
//!
//! No crate offers them without the C library libseccomp, and the build needs no system library.
#![expect(unsafe_code, reason = "neither std nor rustix has seccomp's notifications")]

use std::io;
use std::mem::offset_of;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, FromRawFd, OwnedFd, RawFd};
use std::path::PathBuf;

use libc::{c_long, c_ulong, seccomp_data, seccomp_notif, sock_filter};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;

/// This build's `AUDIT_ARCH_*` value. Programs of another architecture bypass the filter.
const ARCHITECTURE: u32 = if cfg!(target_arch = "x86_64") { 0xc000_003e } else { 0xc000_00b7 };

/// Receives the system calls that one seccomp filter intercepts. Once it is closed, they fail with ENOSYS.
pub(super) struct Listener(OwnedFd);

/// An intercepted system call, whose thread is blocked until we answer.
#[derive(Clone, Copy)]
pub(super) struct Call {
    id: u64,
    pub kind: CallKind,
    pub thread: u32,
    pub socket: RawFd,
    /// The pointer to the `sockaddr` argument, in the calling thread's memory. 0 if the call has none.
    pub address: u64,
    pub address_bytes: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CallKind {
    Connect,
    Bind,
    Send(Sending),
}

/// The arguments of a call that may send to an address. The pointers are into the calling thread's memory.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Sending {
    /// `sendto`, with the size of its data.
    To { bytes: u64 },
    /// `sendmsg`, with the pointer to its `msghdr`.
    Message { header: u64 },
    /// `sendmmsg`, with the pointer to its array of `mmsghdr`.
    Messages { headers: u64, count: usize },
}

impl Call {
    fn of(notification: &seccomp_notif) -> Self {
        let [socket, second, third, _, fifth, sixth] = notification.data.args;
        let (kind, address, address_bytes) = match c_long::from(notification.data.nr) {
            libc::SYS_bind => (CallKind::Bind, second, third),
            libc::SYS_sendto => (CallKind::Send(Sending::To { bytes: third }), fifth, sixth),
            libc::SYS_sendmsg => (CallKind::Send(Sending::Message { header: second }), 0, 0),
            libc::SYS_sendmmsg => {
                (CallKind::Send(Sending::Messages { headers: second, count: third as u32 as usize }), 0, 0)
            }
            _ => (CallKind::Connect, second, third),
        };
        Self {
            id: notification.id,
            kind,
            thread: notification.pid,
            socket: socket as RawFd,
            address,
            address_bytes: address_bytes as u32 as usize,
        }
    }

    /// The path of the call's socket in `/proc`.
    pub(super) fn descriptor(&self) -> PathBuf {
        format!("/proc/{}/fd/{}", self.thread, self.socket).into()
    }

    /// Whether this call directly follows `earlier`. A gap in the ids means that a signal interrupted a call.
    pub(super) fn follows(&self, earlier: &Self) -> bool {
        self.id == earlier.id.wrapping_add(1)
    }
}

pub(super) enum Answer {
    /// The kernel executes the system call unchanged.
    Continue,
    /// The system call is not executed, and succeeds with this result.
    Return(u64),
    Fail(i32),
}

fn checked(result: impl Into<c_long>) -> io::Result<c_long> {
    Some(result.into()).filter(|result| *result >= 0).ok_or_else(io::Error::last_os_error)
}

/// Builds the BPF filter that intercepts `connect`, the calls that may send to an address, and optionally `bind`.
/// The filter also denies io_uring, which could connect unseen; its users then fall back to epoll.
fn program(reports_bind: bool) -> [sock_filter; 19] {
    let instruction = |code: u32, k: u32, jt: u8, jf: u8| sock_filter { code: code as u16, jt, jf, k };
    let load = |offset: usize| instruction(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, offset as u32, 0, 0);
    let skip_unless = |value: u32, count: u8| instruction(libc::BPF_JMP | libc::BPF_JEQ, value, 0, count);
    let end = |action: u32| instruction(libc::BPF_RET, action, 0, 0);
    // The low half of the sixth argument of `sendto`. It is 0 for `send`, which has no address.
    let address_length = offset_of!(seccomp_data, args) + 5 * size_of::<u64>();
    [
        load(offset_of!(seccomp_data, arch)),
        skip_unless(ARCHITECTURE, 16),
        load(offset_of!(seccomp_data, nr)),
        skip_unless(libc::SYS_connect as u32, 1),
        end(libc::SECCOMP_RET_USER_NOTIF),
        skip_unless(libc::SYS_sendmsg as u32, 1),
        end(libc::SECCOMP_RET_USER_NOTIF),
        skip_unless(libc::SYS_sendmmsg as u32, 1),
        end(libc::SECCOMP_RET_USER_NOTIF),
        skip_unless(libc::SYS_sendto as u32, 4),
        load(address_length),
        skip_unless(0, 1),
        end(libc::SECCOMP_RET_ALLOW),
        end(libc::SECCOMP_RET_USER_NOTIF),
        skip_unless(libc::SYS_bind as u32, 1),
        end(if reports_bind { libc::SECCOMP_RET_USER_NOTIF } else { libc::SECCOMP_RET_ALLOW }),
        skip_unless(libc::SYS_io_uring_setup as u32, 1),
        end(libc::SECCOMP_RET_ERRNO | libc::ENOSYS as u32),
        end(libc::SECCOMP_RET_ALLOW),
    ]
}

fn set_filter(flags: c_ulong, reports_bind: bool) -> io::Result<Listener> {
    let mut instructions = program(reports_bind);
    let program = libc::sock_fprog { len: instructions.len() as u16, filter: instructions.as_mut_ptr() };
    let flags = flags | libc::SECCOMP_FILTER_FLAG_NEW_LISTENER | libc::SECCOMP_FILTER_FLAG_SPEC_ALLOW;
    // SAFETY: the kernel copies the program, which outlives the call.
    let descriptor =
        checked(unsafe { libc::syscall(libc::SYS_seccomp, libc::SECCOMP_SET_MODE_FILTER, flags, &program) })?;
    // SAFETY: the call has just opened this descriptor, and nothing else owns it.
    Ok(Listener(unsafe { OwnedFd::from_raw_fd(descriptor as RawFd) }))
}

impl Listener {
    /// Installs the filter permanently on the calling thread and its future children, but on no other thread.
    pub(super) fn install(reports_bind: bool) -> io::Result<Self> {
        // Prefer the flag from Linux 5.19 that keeps signals from interrupting a call that we have received.
        let install = || {
            set_filter(libc::SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, reports_bind)
                .or_else(|_| set_filter(0, reports_bind))
        };
        install().or_else(|_| {
            // An unprivileged user must set `no_new_privs` to install a filter, which disables sudo.
            let (on, unused): (c_ulong, c_ulong) = (1, 0);
            // SAFETY: this `prctl` option takes no pointer.
            checked(unsafe { libc::prctl(libc::PR_SET_NO_NEW_PRIVS, on, unused, unused, unused) })?;
            install()
        })
    }

    /// Registers the listener with tokio, so that intercepted calls can be awaited.
    pub(super) fn register(self) -> io::Result<AsyncFd<Self>> {
        // SAFETY: the listener owns its descriptor, and neither closes nor replaces it while it lives.
        Ok(unsafe { AsyncFd::register_with_interest(self, Interest::READABLE) }?)
    }

    /// Takes the next intercepted call. `WouldBlock` if none is pending, and `None` if all processes exited.
    pub(super) fn receive(&self) -> io::Result<Option<Call>> {
        let mut poll = libc::pollfd { fd: self.0.as_raw_fd(), events: libc::POLLIN, revents: 0 };
        // SAFETY: `poll` gets a pointer to one valid `pollfd`, and a count of 1.
        checked(unsafe { libc::poll(&mut poll, 1, 0) })?;
        if poll.revents & libc::POLLIN == 0 {
            return if poll.revents & libc::POLLHUP == 0 {
                Err(io::ErrorKind::WouldBlock.into())
            } else {
                Ok(None)
            };
        }
        let data = seccomp_data { nr: 0, arch: 0, instruction_pointer: 0, args: [0; 6] };
        let mut notification = seccomp_notif { id: 0, pid: 0, flags: 0, data };
        // SAFETY: this request fills a `seccomp_notif`.
        checked(unsafe { libc::ioctl(poll.fd, libc::SECCOMP_IOCTL_NOTIF_RECV, &mut notification) })?;
        Ok(Some(Call::of(&notification)))
    }

    /// Whether the caller is still blocked in `call`, which proves that its thread id was not reused.
    pub(crate) fn is_waiting(&self, call: &Call) -> bool {
        // SAFETY: this request reads a `u64`.
        unsafe { libc::ioctl(self.0.as_raw_fd(), libc::SECCOMP_IOCTL_NOTIF_ID_VALID, &call.id) == 0 }
    }

    /// Replaces the calling process's socket with `socket`, under the same descriptor number.
    pub(crate) fn replace_socket(
        &self,
        call: &Call,
        socket: BorrowedFd<'_>,
        closes_on_exec: bool,
    ) -> io::Result<()> {
        let request = libc::seccomp_notif_addfd {
            id: call.id,
            flags: libc::SECCOMP_ADDFD_FLAG_SETFD as u32,
            srcfd: socket.as_raw_fd().cast_unsigned(),
            newfd: call.socket.cast_unsigned(),
            newfd_flags: if closes_on_exec { libc::O_CLOEXEC as u32 } else { 0 },
        };
        // SAFETY: this request reads a `seccomp_notif_addfd`.
        checked(unsafe { libc::ioctl(self.0.as_raw_fd(), libc::SECCOMP_IOCTL_NOTIF_ADDFD, &request) })
            .map(drop)
    }

    /// Whether the kernel supports [`Self::replace_socket`]: if so, a dummy call fails with ENOENT.
    pub(crate) fn can_replace_sockets(&self) -> bool {
        let none =
            Call { id: 0, kind: CallKind::Connect, thread: 0, socket: 0, address: 0, address_bytes: 0 };
        let result = self.replace_socket(&none, self.0.as_fd(), false);
        result.is_err_and(|error| error.kind() == io::ErrorKind::NotFound)
    }

    /// Unblocks an intercepted call with `answer`. Ignores errors, since the thread may have been killed.
    pub(super) fn answer(&self, call: &Call, answer: Answer) {
        let mut response = libc::seccomp_notif_resp { id: call.id, val: 0, error: 0, flags: 0 };
        match answer {
            Answer::Continue => response.flags = libc::SECCOMP_USER_NOTIF_FLAG_CONTINUE as u32,
            Answer::Return(result) => response.val = result.cast_signed(),
            Answer::Fail(code) => response.error = -code,
        }
        // SAFETY: this request takes a `seccomp_notif_resp`.
        unsafe { libc::ioctl(self.0.as_raw_fd(), libc::SECCOMP_IOCTL_NOTIF_SEND, &mut response) };
    }
}

impl AsRawFd for Listener {
    fn as_raw_fd(&self) -> RawFd {
        self.0.as_raw_fd()
    }
}
