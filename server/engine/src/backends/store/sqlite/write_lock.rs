//! Tracks who holds and who awaits the write lock of a run's file, which SQLite does not report.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use tokio::sync::Notify;
use tokio::time::timeout;

use crate::backends::store::{LockWatch, PortError, Waiting};

/// Another process does not announce when it releases the lock, so a statement retries after this long.
const LOOK_AGAIN: Duration = Duration::from_millis(5);
/// The same if one of the run's actors holds the lock, and will announce its release.
const LOOK_AT_HOLDER_AGAIN: Duration = Duration::from_millis(100);

/// Shared by all connections to a file.
#[derive(Debug, Default)]
pub(super) struct WriteLock {
    freed: Notify,
    inside: Mutex<Inside>,
}

#[derive(Debug, Default)]
struct Inside {
    holder: Option<usize>,
    /// By actor: since when.
    waiting: BTreeMap<usize, Instant>,
}

impl WriteLock {
    fn lock(&self) -> MutexGuard<'_, Inside> {
        self.inside.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// An actor's open transaction has written.
    pub fn enter(&self, actor: usize) {
        self.lock().holder = Some(actor);
    }

    /// An actor has no transaction open: one of those who wait may look.
    pub fn leave(&self, actor: usize) {
        let mut inside = self.lock();
        inside.holder = inside.holder.filter(|holder| *holder != actor);
        drop(inside);
        self.freed.notify_one();
    }

    /// Waits until it is worth asking again.
    pub async fn wait(&self) {
        let is_known = self.lock().holder.is_some();
        let at_most = if is_known { LOOK_AT_HOLDER_AGAIN } else { LOOK_AGAIN };
        let _ = timeout(at_most, self.freed.notified()).await;
    }

    /// Registers an actor as waiting until the result is dropped.
    pub fn queue(&self, actor: usize) -> InLine<'_> {
        self.lock().waiting.insert(actor, Instant::now());
        InLine { write_lock: self, actor }
    }
}

/// A waiting actor.
pub(super) struct InLine<'a> {
    write_lock: &'a WriteLock,
    actor: usize,
}

impl Drop for InLine<'_> {
    fn drop(&mut self) {
        self.write_lock.lock().waiting.remove(&self.actor);
    }
}

/// Sees who waits for whom in a live run.
pub(super) struct WriteLockWatch(pub Arc<WriteLock>);

impl LockWatch for WriteLockWatch {
    fn waiting(&mut self) -> BoxFuture<'_, Result<Vec<Waiting>, PortError>> {
        let inside = self.0.lock();
        let for_us = |since: &Instant| u64::try_from(since.elapsed().as_micros()).unwrap_or(u64::MAX);
        // Without a known holder, the lock is free again, or another process holds it.
        let waits = inside.waiting.iter().filter_map(|(&actor, since)| {
            Some(Waiting { actor, by: vec![inside.holder?], for_us: for_us(since) })
        });
        let waits = waits.collect();
        Box::pin(async move { Ok(waits) })
    }

    fn settled_after_us(&self) -> u64 {
        0
    }
}
