//! Runs a command in its own process group, keeps the tail of its output, monitors it, and kills the group.

#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
pub(crate) mod connects;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod datagrams;
pub(crate) mod environment;
mod family;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod seccomp;
mod sockets;
mod unix_sockets;

use std::cell::{Ref, RefCell};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{ExitStatus, Stdio};
use std::rc::{Rc, Weak};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};
use tokio::io::AsyncReadExt;
use tokio::process::{ChildStdin, Command};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

pub(crate) use self::family::Activity;
use self::family::Family;
use self::sockets::Sockets;
pub(crate) use self::sockets::{Peer, can_watch_sockets, is_of_our_user, is_redis_at, udp_sockets_at};
use crate::limits::OUTPUT_BYTES_MAX;

/// A shell script that runs `$0` beside a watchdog, which kills the process group when our pipe closes, even
/// after our own SIGKILL. The watchdog also keeps the group's id from being reused.
const WRAPPER: &str = r#"exec 3<&0 </dev/null 2>&1
( (trap '' TERM INT HUP; read -r _ <&3; kill -s KILL 0) >/dev/null 2>&1 & )
exec /bin/sh -c "$0" 3<&-"#;
/// Begins the quote of a process's output in a message.
pub(crate) const OUTPUT_HEADING: &str = "Its last output";
/// The most lines of a process's output that an error message quotes.
const LINES_SHOWN: usize = 30;
/// The most consecutive stack frames quoted. More would push the error itself out of the message.
const FRAMES_SHOWN: usize = 3;
/// The most characters shown from the start of a long output line.
const LINE_CHARACTERS_MAX: usize = 400;
const LINE_END_BYTES: usize = 300;
/// How long a process gets to end by itself at the end of a test, and for its last output to arrive.
const GRACE: Duration = Duration::from_millis(300);

/// A stub for platforms on which `connect` cannot be intercepted.
#[cfg(not(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64"))))]
pub mod connects {
    use super::{Command, Policy, Rc, io};

    pub fn support() -> Result<(), String> {
        Err("the guard needs Linux on x86-64 or ARM64".into())
    }

    pub fn spawn(_: &mut Command, _: Rc<dyn Policy>) -> io::Result<tokio::process::Child> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

/// Decides whether each outgoing connection of a command is allowed, refused or redirected.
pub(crate) trait Policy {
    /// Called when a command starts. Once the returned token is cancelled, all its `connect` calls fail.
    fn begin(&self) -> CancellationToken;

    /// Decides a `connect` to `peer`, unless its socket is for UDP.
    fn decide(&self, peer: &Peer) -> Decision;

    /// Whether datagrams may reach `peer`. Otherwise they are dropped, and their sender sees no error.
    fn lets_datagram_pass(&self, peer: &Peer) -> bool;

    fn note_dropped_datagram(&self, peer: Peer);

    /// The address to which a UDP socket is connected in place of a `destination` that it must not reach.
    fn datagram_sink(&self, destination: SocketAddr) -> io::Result<SocketAddr>;

    /// Records that the socket on `source_port` was connected to a sink, and was meant for `destination`.
    fn note_sunk_socket(&self, source_port: u16, destination: SocketAddr);

    /// Maps each fixed port that the command tries to bind to the port that it gets instead.
    fn moved_ports(&self) -> BTreeMap<u16, u16>;

    /// Records that the connection from `source` was redirected, and was meant for `destination`.
    fn note_redirect(&self, source: SocketAddr, destination: SocketAddr);

    /// Reports that a `connect` was refused because inspecting it failed with `error`.
    fn note_failure(&self, error: &io::Error);

    fn note_side_effect(&self, effect: SideEffect);
}

/// A way in which intercepting `connect` has changed the behaviour that a client sees.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SideEffect {
    /// A signal interrupted a `connect` while it waited for our decision, so no connection was started.
    InterruptedCall,
    /// A socket was replaced after the client had registered it with epoll.
    LostRegistration,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Decision {
    Allow,
    Refuse,
    /// Connect the socket to this loopback port instead of its destination.
    Redirect(u16),
}

/// A weak handle to the OS processes of a running command. Empty once its [`Process`] is dropped.
#[derive(Default)]
pub(crate) struct Members(Weak<RefCell<Family>>);

impl Members {
    fn ids(&self) -> BTreeSet<i32> {
        self.0.upgrade().and_then(|family| family.borrow_mut().processes().ok()).unwrap_or_default()
    }

    /// Whether one of the processes has the Unix socket at `path`, which is abstract or has no symbolic links.
    pub(crate) fn have_socket(&self, path: &Path) -> bool {
        sockets::is_bound_by(self.ids().into_iter(), path)
    }

    /// Whether one of the processes has the socket with this inode open.
    pub(crate) fn have_inode(&self, inode: u64) -> bool {
        self.ids().into_iter().flat_map(sockets::open_sockets).any(|(own, _)| own == inode)
    }

    /// The TCP ports on which the processes listen.
    pub(crate) fn ports(&self) -> BTreeSet<u16> {
        let mut sockets = Sockets::default();
        sockets.refresh(&self.ids());
        sockets.listeners().map(|address| address.port()).collect()
    }
}

/// The tail of a process's stdout and stderr, kept across its restarts.
#[derive(Clone, Default)]
pub(crate) struct Log(Rc<RefCell<Tail>>);

#[derive(Default)]
struct Tail {
    kept: VecDeque<u8>,
    /// The number of older output bytes that were discarded to stay within the size limit.
    dropped: u64,
    /// The output excerpt from before the last [`Log::clear`], shown if nothing has been printed since.
    earlier: Option<String>,
}

impl Log {
    fn add(&self, bytes: &[u8]) {
        let Tail { kept, dropped, .. } = &mut *self.0.borrow_mut();
        kept.extend(bytes);
        let excess = kept.len().saturating_sub(OUTPUT_BYTES_MAX);
        kept.drain(..excess);
        *dropped += excess as u64;
    }

    /// Empties the log for a new run, but keeps an excerpt for error messages.
    pub(crate) fn clear(&self) {
        if !self.0.borrow().kept.is_empty() {
            let earlier = Some(self.last_output());
            self.0.replace(Tail { earlier, ..Tail::default() });
        }
    }

    /// The retained output, without ANSI escape sequences.
    pub(crate) fn text(&self) -> String {
        let Tail { kept, dropped, .. } = &mut *self.0.borrow_mut();
        let raw = String::from_utf8_lossy(kept.make_contiguous()).replace("\r\n", "\n");
        let text = anstream::adapter::strip_str(&raw).to_string();
        if *dropped == 0 {
            return text;
        }
        // Drop the partial first line: it may hold part of a secret, which masking would miss.
        let whole_lines = text.split_once('\n').map_or("", |(_, rest)| rest);
        format!("({dropped} bytes of earlier output were dropped)\n{whole_lines}")
    }

    /// Quotes the last lines of output, as text to append to an error message about the process.
    pub(crate) fn last_output(&self) -> String {
        let text = self.text();
        let lines: Vec<_> = text.lines().filter(|line| !line.trim().is_empty()).collect();
        let is_frame =
            |line: &&str| line.starts_with(char::is_whitespace) && line.trim_start().starts_with("at ");
        let stretches = lines.chunk_by(|one, next| is_frame(one) && is_frame(next));
        let lines: Vec<_> =
            stretches.flat_map(|stretch| stretch.iter().take(FRAMES_SHOWN).copied()).collect();
        let last = lines[lines.len().saturating_sub(LINES_SHOWN)..].iter();
        match (lines.len(), self.0.borrow().dropped) {
            (0, _) => self.0.borrow().earlier.clone().unwrap_or_else(|| "It printed nothing.".into()),
            (_, dropped) => {
                let flood =
                    if dropped > 0 { format!(", after more than {dropped} bytes") } else { String::new() };
                last.fold(format!("{OUTPUT_HEADING}{flood}:"), |all, line| {
                    format!("{all}\n  {}", without_middle(line))
                })
            }
        }
    }
}

/// Shortens a long line but keeps its end, where tools that quote a whole statement put the error.
fn without_middle(line: &str) -> String {
    // Cut at a space, because masking would miss a secret that is cut in two.
    let mut gaps = line.match_indices(' ').map(|(index, _)| index);
    match gaps.find(|gap| line.len() - gap <= LINE_END_BYTES).map(|gap| line.split_at(gap)) {
        Some((start, end)) => text::clip_to(start, LINE_CHARACTERS_MAX) + end,
        None => text::clip_to(line, LINE_CHARACTERS_MAX),
    }
}

/// A running shell command and its process group. Dropping it kills the group.
pub(crate) struct Process {
    group: Option<Pid>,
    status: watch::Receiver<Option<ExitStatus>>,
    family: Option<Rc<RefCell<Family>>>,
    sockets: RefCell<Sockets>,
    _watchdog: Option<ChildStdin>,
}

impl Process {
    /// Runs `command` in a shell, with our environment minus `removed` and plus `env`.
    ///
    /// `on_exit` is awaited when the command has ended, for whatever reason.
    pub(crate) fn start(
        command: &str,
        folder: &Path,
        env: &[(String, String)],
        removed: &[String],
        policy: Option<Rc<dyn Policy>>,
        log: Log,
        on_exit: impl Future<Output = ()> + 'static,
    ) -> io::Result<Self> {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", WRAPPER, command]).current_dir(folder).process_group(0);
        // Remove the variables that could point the service at a real database, or leak the admin password.
        for (name, _) in std::env::vars_os() {
            if name.to_str().is_some_and(|name| {
                name.starts_with("PG") && !name.starts_with("PG_") || name == "INTERLEAVE_ENGINE"
            }) {
                shell.env_remove(name);
            }
        }
        for name in removed {
            shell.env_remove(name);
        }
        shell.envs(env.iter().cloned()).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut child = match policy {
            Some(policy) => connects::spawn(&mut shell, policy)?,
            None => shell.spawn()?,
        };
        let group = child.id().and_then(|id| Pid::from_raw(id.cast_signed()));
        let (watchdog, output) = (child.stdin.take(), child.stdout.take());
        let reader = tokio::task::spawn_local(async move {
            let (Some(mut output), mut buffer) = (output, vec![0; OUTPUT_BYTES_MAX]) else { return };
            while let Ok(count @ 1..) = output.read(&mut buffer).await {
                log.add(&buffer[..count]);
                tokio::task::yield_now().await;
            }
        });
        let (sender, status) = watch::channel(None);
        tokio::task::spawn_local(async move {
            let status = child.wait().await.unwrap_or_default();
            // Wait only briefly for the remaining output, since child processes may keep the pipe open.
            drop(tokio::time::timeout(GRACE / 6, reader).await);
            sender.send_replace(Some(status));
            on_exit.await;
        });
        let family = group.and_then(Family::of).map(RefCell::new).map(Rc::new);
        Ok(Self { group, status, family, sockets: RefCell::default(), _watchdog: watchdog })
    }

    /// The command's exit status. `None` while it is running.
    pub(crate) fn status(&self) -> Option<ExitStatus> {
        *self.status.borrow()
    }

    /// Samples the threads of the process group and its descendants. `None` if `/proc` is unavailable.
    pub(crate) fn activity(&mut self) -> Option<Activity> {
        self.family.as_ref()?.borrow_mut().activity().ok()
    }

    pub(crate) fn members(&self) -> Members {
        Members(self.family.as_ref().map(Rc::downgrade).unwrap_or_default())
    }

    /// The external peers that the process group and its descendants are connected to. A Unix socket is
    /// listed only if its peer has a name and has accepted. Empty if `/proc` is unavailable.
    pub(crate) fn connections(&self) -> Vec<Peer> {
        self.sockets().map(|sockets| sockets.peers()).unwrap_or_default()
    }

    /// Whether the command's own processes listen on `port`. If another program does, as with `docker run`,
    /// [`Self::activity`] and [`Self::connections`] cannot see the service.
    pub(crate) fn listens_on(&self, port: u16) -> bool {
        self.sockets().is_some_and(|sockets| sockets.listens_on(port))
    }

    fn sockets(&self) -> Option<Ref<'_, Sockets>> {
        let processes = self.family.as_ref()?.borrow_mut().processes().ok()?;
        self.sockets.borrow_mut().refresh(&processes);
        Some(self.sockets.borrow())
    }

    fn signal(&self, signal: Signal) {
        // Ignore the error, which only means that the process group has already exited.
        let _ = self.group.map(|group| kill_process_group(group, signal));
    }

    /// Sends SIGTERM to the group, so that a wrapper such as `docker run` can stop what it started.
    pub(crate) fn terminate(&self) {
        self.signal(Signal::TERM);
    }

    /// Waits briefly for the command to exit, and then kills the rest of its process group.
    pub(crate) async fn end(mut self) {
        drop(tokio::time::timeout(GRACE, self.status.wait_for(Option::is_some)).await);
        self.kill().await;
    }

    pub(crate) async fn kill(mut self) {
        self.signal(Signal::KILL);
        self.group = None;
        drop(tokio::time::timeout(10 * GRACE, self.status.wait_for(Option::is_some)).await);
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.signal(Signal::KILL);
    }
}

#[cfg(test)]
mod tests;
