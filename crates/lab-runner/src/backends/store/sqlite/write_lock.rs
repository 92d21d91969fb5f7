//! Tracks who holds and who awaits the write lock of a run's file, which SQLite does not report.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;
use tokio::time::timeout;

use crate::backends::store::{BackendError, LockWait, LockWatch};

/// Another process does not announce when it releases the lock, so a statement retries after this long.
const RETRY_UNKNOWN_HOLDER: Duration = Duration::from_millis(5);
/// The retry interval if one of the run's actors holds the lock, and will announce its release.
const RETRY_KNOWN_HOLDER: Duration = Duration::from_millis(100);

/// The holder and the waiters of a file's write lock. All connections to the file share it.
#[derive(Debug, Default)]
pub(super) struct WriteLock {
    freed: Notify,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    holder: Option<usize>,
    /// The start of each waiting actor's wait.
    waiting: BTreeMap<usize, Instant>,
    timeouts_restarted: Option<Instant>,
}

impl WriteLock {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Notes that an actor's open transaction has the lock.
    pub(super) fn enter(&self, actor: usize) {
        self.lock().holder = Some(actor);
    }

    /// Notes that an actor has no open transaction, and wakes one waiter.
    pub(super) fn leave(&self, actor: usize) {
        let mut state = self.lock();
        state.holder = state.holder.filter(|holder| *holder != actor);
        drop(state);
        self.freed.notify_one();
    }

    pub(crate) fn restart_timeouts(&self) {
        self.lock().timeouts_restarted = Some(Instant::now());
    }

    /// The part of a wait that counts towards its timeout.
    pub(crate) fn timed_wait(&self, begun: Instant) -> Duration {
        self.lock().timeouts_restarted.map_or(begun, |restarted| restarted.max(begun)).elapsed()
    }

    /// Waits until a retry may succeed.
    pub(super) async fn wait(&self) {
        let is_known = self.lock().holder.is_some();
        let at_most = if is_known { RETRY_KNOWN_HOLDER } else { RETRY_UNKNOWN_HOLDER };
        let _ = timeout(at_most, self.freed.notified()).await;
    }

    /// Registers an actor as waiting until the result is dropped.
    pub(super) fn queue(&self, actor: usize) -> WaitGuard<'_> {
        self.lock().waiting.insert(actor, Instant::now());
        WaitGuard { write_lock: self, actor }
    }
}

/// Keeps an actor registered as waiting until it is dropped.
pub(super) struct WaitGuard<'a> {
    write_lock: &'a WriteLock,
    actor: usize,
}

impl Drop for WaitGuard<'_> {
    fn drop(&mut self) {
        self.write_lock.lock().waiting.remove(&self.actor);
    }
}

/// Reports the waits for the write lock in a live run.
pub(super) struct WriteLockWatch(pub Arc<WriteLock>);

impl LockWatch for WriteLockWatch {
    fn waiting(&mut self) -> BoxFuture<'_, Result<Vec<LockWait>, BackendError>> {
        let state = self.0.lock();
        let for_us = |since: &Instant| u64::try_from(since.elapsed().as_micros()).unwrap_or(u64::MAX);
        // Without a known holder, the lock is free again, or another process holds it.
        let waits = state.waiting.iter().filter_map(|(&actor, since)| {
            Some(LockWait { actor, by: vec![state.holder?], for_us: for_us(since) })
        });
        let waits = waits.collect();
        Box::pin(async move { Ok(waits) })
    }

    fn settled_after_us(&self) -> u64 {
        0
    }
}
