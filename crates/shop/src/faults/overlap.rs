//! Makes the orders of a burst overlap, however busy the machine is.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::{Barrier, watch};
use tokio::time::{sleep, timeout};

use crate::observe::observer::Observer;

/// How long a client of a burst waits for the others.
const WAIT_MAX: Duration = Duration::from_secs(5);
/// How often the first holder of a lock checks whether another client waits for it.
const LOOK_EVERY: Duration = Duration::from_millis(5);

/// The meeting place of one burst's clients.
pub(crate) struct Overlap {
    all_have_read: Barrier,
    has_held_lock: AtomicBool,
    /// The clients that have read the stock under a mutex.
    readers: watch::Sender<u64>,
    /// The shop's count of lock waits when the burst began.
    lock_waits_before: u64,
    wait_max: Duration,
}

impl Overlap {
    pub(crate) fn new(clients: usize, lock_waits_before: u64) -> Self {
        Self {
            all_have_read: Barrier::new(clients),
            has_held_lock: AtomicBool::new(false),
            readers: watch::Sender::new(0),
            lock_waits_before,
            wait_max: WAIT_MAX,
        }
    }

    /// Sets how long a client waits for the others.
    pub(crate) fn waiting_at_most(self, wait_max: Duration) -> Self {
        Self { wait_max, ..self }
    }

    /// Keeps each client from writing until all have read.
    pub(super) async fn until_all_have_read(&self) {
        let _ = timeout(self.wait_max, self.all_have_read.wait()).await;
    }

    /// Keeps the first holder of a mutex from writing until a second client has read. Only a client of the other
    /// replica can do that.
    pub(super) async fn until_both_replicas_have_read(&self) {
        self.readers.send_modify(|readers| *readers += 1);
        let mut readers = self.readers.subscribe();
        let _ = timeout(self.wait_max, readers.wait_for(|readers| *readers > 1)).await;
    }

    /// Has the first holder of a lock keep it until another client is seen waiting. Later holders go on at once.
    pub(super) async fn until_lock_is_contended(&self, observer: &Observer) {
        if self.has_held_lock.swap(true, Ordering::Relaxed) {
            return;
        }
        let contended = async {
            while observer.counters().lock_waits == self.lock_waits_before {
                sleep(LOOK_EVERY).await;
            }
        };
        let _ = timeout(self.wait_max / 2, contended).await;
    }
}
