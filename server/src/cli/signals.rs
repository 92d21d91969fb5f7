//! Waits for the signals that stop a command: Ctrl-C, and SIGTERM or SIGHUP on Unix.

use std::io;

use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use super::exit::Failure;

/// Cancels `stop` on the first signal. The handlers stand when this returns: whoever has read that a server listens may
/// stop it.
pub(super) fn cancel(stop: CancellationToken) -> Result<JoinHandle<()>, Failure> {
    let heard = heard().map_err(|error| Failure::machine(format!("Signals cannot be heard: {error}.")))?;
    Ok(tokio::spawn(async move {
        heard.await;
        stop.cancel();
    }))
}

/// Makes a file that may grow no more (`ulimit -f`) an error of whoever writes it; the signal would end the program without a
/// word.
pub(super) fn outlive_file_limits() {
    #[cfg(unix)]
    {
        use tokio::signal::unix::{SignalKind, signal};
        /// Its number on Linux, macOS and the BSDs.
        const SIGXFSZ: i32 = 25;
        // The handler stays when nobody listens; without one everything is as it was.
        drop(signal(SignalKind::from_raw(SIGXFSZ)));
    }
}

#[cfg(unix)]
fn heard() -> io::Result<impl Future<Output = ()>> {
    use tokio::signal::unix::{SignalKind, signal};
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    let mut hangup = if minds_hangup() { Some(signal(SignalKind::hangup())?) } else { None };
    Ok(async move {
        let hung_up = async {
            match &mut hangup {
                Some(hangup) => drop(hangup.recv().await),
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            () = hung_up => {}
        }
    })
}

/// Whether a closed terminal ends this program. What `nohup` starts goes on, and whoever listened for the signal would undo
/// that. Linux tells which signals are ignored; elsewhere it is left as it is.
#[cfg(unix)]
fn minds_hangup() -> bool {
    let told = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let ignored = told.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    // The first signal is the first bit, and hangup is the first signal.
    ignored.and_then(|bits| u64::from_str_radix(bits.trim(), 16).ok()).is_some_and(|bits| bits & 1 == 0)
}

#[cfg(not(unix))]
fn heard() -> io::Result<impl Future<Output = ()>> {
    Ok(async {
        let _ = tokio::signal::ctrl_c().await;
    })
}
