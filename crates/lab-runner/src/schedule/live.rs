//! Samples the lock waits of a live run, so that the page can show them while they last.
//!
//! A wait that ends between two samples is not recorded.

mod crashes;
mod loads;
mod outage;
mod outage_expiry;

use std::sync::Arc;
use std::time::{Duration, Instant};

use model::journal::event::{Event, Lock, Text};
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::Error;
use crate::backends::store::{LockWait, LockWatch};
pub(crate) use crate::journal::clock::Clock;
use crate::journal::recorder::{Draft, Recorder};
pub use crashes::Crashes;
pub use loads::{Loads, Throttle, Work};
pub(crate) use outage::OutageClock;

/// The interval between samples, and the time for which a statement must have run before it is sampled.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(25);

/// A statement that the database is executing.
#[derive(Debug)]
struct RunningStatement {
    draft: Draft,
    lock: Lock,
    since: Instant,
    is_recorded: bool,
}

/// The statements of a live run that may be waiting, by actor.
#[derive(Debug, Clone)]
pub struct LockWaitSampler {
    by_actor: Arc<Mutex<Vec<Option<RunningStatement>>>>,
    /// Wakes a sampler that has found no running statement.
    registered: Arc<Notify>,
}

impl LockWaitSampler {
    /// Creates an empty slot for each actor.
    pub fn new(actors: usize) -> Self {
        Self {
            by_actor: Arc::new(Mutex::new((0..actors).map(|_| None).collect())),
            registered: Arc::default(),
        }
    }

    /// Registers a statement that may wait for this lock. The draft names its actor and step.
    pub(crate) fn take_off(&self, actor: usize, draft: Draft, lock: Lock) {
        if let Some(slot) = self.by_actor.lock().get_mut(actor) {
            *slot = Some(RunningStatement { draft, lock, since: Instant::now(), is_recorded: false });
        }
        self.registered.notify_one();
    }

    /// Unregisters the actor's statement, which has returned and so is no longer reported as waiting.
    pub(crate) fn land(&self, actor: usize) {
        if let Some(slot) = self.by_actor.lock().get_mut(actor) {
            *slot = None;
        }
    }

    /// Records lock waits for as long as the run lasts.
    ///
    /// # Errors
    /// When the database can no longer be queried.
    pub async fn watch(
        &self,
        actors: &[Text],
        mut watch: Box<dyn LockWatch>,
        recorder: &Recorder,
    ) -> Result<(), Error> {
        loop {
            if self.by_actor.lock().iter().all(Option::is_none) {
                self.registered.notified().await;
            }
            tokio::time::sleep(SAMPLE_INTERVAL).await;
            if self
                .by_actor
                .lock()
                .iter()
                .flatten()
                .any(|statement| !statement.is_recorded && statement.since.elapsed() >= SAMPLE_INTERVAL)
            {
                for wait in watch.waiting().await? {
                    self.record_wait(actors, &wait, recorder);
                }
            }
        }
    }

    /// Records a wait once. The mutex is held while the entry is written, so that the statement's result comes after
    /// it.
    fn record_wait(&self, actors: &[Text], wait: &LockWait, recorder: &Recorder) {
        let mut statements = self.by_actor.lock();
        let Some(Some(statement)) = statements.get_mut(wait.actor) else { return };
        if statement.is_recorded {
            return;
        }
        let by = wait.by.iter().filter_map(|&holder| actors.get(holder).cloned()).collect();
        let event = Event::Blocked { lock: statement.lock.clone(), by };
        statement.is_recorded = recorder.write_now(Draft { event, ..statement.draft.clone() });
    }
}
