//! Starts a command in a process group of its own, keeps the end of its output, watches it, and ends the whole group.

#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
pub mod connects;
pub mod environment;
mod family;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod seccomp;
mod sockets;
mod unix_sockets;

use std::cell::{Ref, RefCell};
use std::collections::{BTreeSet, VecDeque};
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

pub use self::family::Activity;
use self::family::Family;
use self::sockets::Sockets;
pub use self::sockets::{Peer, can_watch_sockets, is_of_our_user, redis_process_at};
use crate::limits::OUTPUT_BYTES_MAX;

/// Runs `$0` beside a watchdog that kills the group when our end of its pipe closes, so also after our own SIGKILL. While
/// the watchdog lives, no stranger can get the group's id.
const WRAPPER: &str = r#"exec 3<&0 </dev/null 2>&1
( (trap '' TERM INT HUP; read -r _ <&3; kill -s KILL 0) >/dev/null 2>&1 & )
exec /bin/sh -c "$0" 3<&-"#;
/// Lines of output in a message.
const LINES_SHOWN: usize = 30;
/// Frames of a stack trace that are kept in a row. More would push the error itself out of the message.
const FRAMES_SHOWN: usize = 3;
/// The start and the end that are shown of a long line.
const LINE_CHARACTERS_MAX: usize = 400;
const LINE_END_BYTES: usize = 300;
/// How long a process gets to end by itself at the end of a test, and for its last output to arrive.
const GRACE: Duration = Duration::from_millis(300);

/// Other systems cannot report a `connect` before it happens.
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

/// Decides the connections of a command's processes before they are made.
pub trait Policy {
    /// A command starts. Once the token is cancelled, its processes can connect to nothing.
    fn begin(&self) -> CancellationToken;

    /// A datagram socket is asked about too, but is never redirected.
    fn decide(&self, peer: &Peer) -> Decision;

    /// A port that the command's processes ask for, and the one on which they listen instead.
    fn moved_port(&self) -> Option<(u16, u16)>;

    /// A connection for `destination` was redirected, and comes from `source`.
    fn note_redirect(&self, source: SocketAddr, destination: SocketAddr);

    /// A connection was refused because it could not be examined.
    fn note_failure(&self, error: &io::Error);

    fn note_side_effect(&self, effect: SideEffect);
}

/// A way in which deciding a connection has changed what its client sees.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SideEffect {
    /// A signal ended a `connect` that waited for its decision, so the connection was never begun.
    InterruptedCall,
    /// A socket was replaced after the client had registered it with epoll.
    LostRegistration,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decision {
    Allow,
    Refuse,
    /// To this port on loopback.
    Redirect(u16),
}

/// The processes of a command, as long as it runs.
#[derive(Default)]
pub struct Members(Weak<RefCell<Family>>);

impl Members {
    fn ids(&self) -> BTreeSet<i32> {
        self.0.upgrade().and_then(|family| family.borrow_mut().processes().ok()).unwrap_or_default()
    }

    pub fn contain(&self, process: i32) -> bool {
        self.ids().contains(&process)
    }

    pub fn listen_on(&self, port: u16) -> bool {
        let mut sockets = Sockets::default();
        sockets.refresh(&self.ids());
        sockets.listens_on(port)
    }
}

/// The end of what the processes of one slot printed.
#[derive(Clone, Default)]
pub struct Log(Rc<RefCell<Tail>>);

#[derive(Default)]
struct Tail {
    kept: VecDeque<u8>,
    /// Bytes before those.
    dropped: u64,
    /// What [`Log::last_output`] said when the log was last cleared and had something to say.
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

    /// Begins the output of another run.
    pub fn clear(&self) {
        if !self.0.borrow().kept.is_empty() {
            let earlier = Some(self.last_output());
            self.0.replace(Tail { earlier, ..Tail::default() });
        }
    }

    /// Without the escape sequences that colour it.
    pub fn text(&self) -> String {
        let Tail { kept, dropped, .. } = &mut *self.0.borrow_mut();
        let raw = String::from_utf8_lossy(kept.make_contiguous()).replace("\r\n", "\n");
        let text = anstream::adapter::strip_str(&raw).to_string();
        if *dropped == 0 {
            return text;
        }
        // The cut may have split a secret, which could then not be masked.
        let whole_lines = text.split_once('\n').map_or("", |(_, rest)| rest);
        format!("({dropped} bytes of earlier output were dropped)\n{whole_lines}")
    }

    /// The sentence that ends a message about the process.
    pub fn last_output(&self) -> String {
        let text = self.text();
        let lines = Vec::from_iter(text.lines().filter(|line| !line.trim().is_empty()));
        let is_frame =
            |line: &&str| line.starts_with(char::is_whitespace) && line.trim_start().starts_with("at ");
        let stretches = lines.chunk_by(|one, next| is_frame(one) && is_frame(next));
        let lines = Vec::from_iter(stretches.flat_map(|stretch| stretch.iter().take(FRAMES_SHOWN).copied()));
        let last = lines[lines.len().saturating_sub(LINES_SHOWN)..].iter();
        match (lines.len(), self.0.borrow().dropped) {
            (0, _) => self.0.borrow().earlier.clone().unwrap_or_else(|| "It printed nothing.".into()),
            (_, dropped) => {
                let flood =
                    if dropped > 0 { format!(", after more than {dropped} bytes") } else { String::new() };
                last.fold(format!("Its last output{flood}:"), |all, line| {
                    format!("{all}\n  {}", without_middle(line))
                })
            }
        }
    }
}

/// Shortens a long line. A tool that quotes a whole statement gives its reason last, so the end stays.
fn without_middle(line: &str) -> String {
    // The end begins with a whole word, because a secret that is cut cannot be masked.
    let mut gaps = line.match_indices(' ').map(|(index, _)| index);
    match gaps.find(|gap| line.len() - gap <= LINE_END_BYTES).map(|gap| line.split_at(gap)) {
        Some((start, end)) => script::text::clip_to(start, LINE_CHARACTERS_MAX) + end,
        None => script::text::clip_to(line, LINE_CHARACTERS_MAX),
    }
}

/// Dropping it kills the group.
pub struct Process {
    group: Option<Pid>,
    status: watch::Receiver<Option<ExitStatus>>,
    family: Option<Rc<RefCell<Family>>>,
    sockets: RefCell<Sockets>,
    _watchdog: Option<ChildStdin>,
}

impl Process {
    /// It inherits our environment without the variables `removed`, and gets `env` on top.
    ///
    /// `on_exit` is awaited when the command has ended, for whatever reason.
    pub fn start(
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
        // They would lead the service to other databases, or give it the administrator's password.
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
            // Its children may keep the pipe open.
            drop(tokio::time::timeout(GRACE / 6, reader).await);
            sender.send_replace(Some(status));
            on_exit.await;
        });
        let family = group.and_then(Family::of).map(RefCell::new).map(Rc::new);
        Ok(Self { group, status, family, sockets: RefCell::default(), _watchdog: watchdog })
    }

    /// None while it runs.
    pub fn status(&self) -> Option<ExitStatus> {
        *self.status.borrow()
    }

    /// Of all threads in its group and of its descendants. None where `/proc` does not tell.
    pub fn activity(&mut self) -> Option<Activity> {
        self.family.as_ref()?.borrow_mut().activity().ok()
    }

    pub fn members(&self) -> Members {
        Members(self.family.as_ref().map(Rc::downgrade).unwrap_or_default())
    }

    /// Where its group and its descendants have connected to, apart from each other. A Unix socket is listed if its peer
    /// has a name and has accepted. Empty where `/proc` does not tell.
    pub fn connections(&self) -> Vec<Peer> {
        self.sockets().map(|sockets| sockets.peers()).unwrap_or_default()
    }

    /// Whether one of the watched processes listens on a port. If another does, as behind `docker run`, then
    /// [`Self::activity`] and [`Self::connections`] are blind to the service.
    pub fn listens_on(&self, port: u16) -> bool {
        self.sockets().is_some_and(|sockets| sockets.listens_on(port))
    }

    fn sockets(&self) -> Option<Ref<'_, Sockets>> {
        let processes = self.family.as_ref()?.borrow_mut().processes().ok()?;
        self.sockets.borrow_mut().refresh(&processes);
        Some(self.sockets.borrow())
    }

    fn signal(&self, signal: Signal) {
        // It fails only if the group is gone.
        let _ = self.group.map(|group| kill_process_group(group, signal));
    }

    /// Asks it to end, so that a wrapper such as `docker run` can stop what it started.
    pub fn terminate(&self) {
        self.signal(Signal::TERM);
    }

    /// Waits a moment for it to end, and kills what is left.
    pub async fn end(mut self) {
        drop(tokio::time::timeout(GRACE, self.status.wait_for(Option::is_some)).await);
        self.kill().await;
    }

    pub async fn kill(mut self) {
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
