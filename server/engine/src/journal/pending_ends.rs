//! Remembers runs whose end could not be written to the file.
//!
//! They are reported as ended meanwhile, and are written as soon as the file accepts writes again.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::{FIRST_OPEN_MAX, RUNS_OPEN_MAX};

/// How many are remembered: as many as may go on or wait. A restart would find them all.
const RUNS_MAX: usize = RUNS_OPEN_MAX + FIRST_OPEN_MAX;

/// These runs.
#[derive(Debug, Clone, Default)]
pub(super) struct PendingEnds {
    runs: Arc<Mutex<Vec<String>>>,
    /// Whether the file did not take what it was given last.
    refused: Arc<AtomicBool>,
}

impl PendingEnds {
    /// Remembers a run.
    pub fn add(&self, run: &str) {
        let mut runs = self.lock();
        if runs.len() < RUNS_MAX && !runs.iter().any(|owed| owed == run) {
            runs.push(run.to_owned());
        }
    }

    /// Remembers whether the file took what it was given.
    pub fn note(&self, refused: bool) {
        self.refused.store(refused, Ordering::Relaxed);
    }

    /// Whether nobody knows that the file takes anything now.
    pub fn is_in_doubt(&self) -> bool {
        self.refused.load(Ordering::Relaxed)
    }

    /// One of them, if there are any.
    pub fn next(&self) -> Option<String> {
        self.lock().last().cloned()
    }

    /// Forgets a run: the file says that it is over, or it is gone.
    pub fn settle(&self, run: &str) {
        self.lock().retain(|owed| owed != run);
    }

    /// Whether a run is one of them.
    pub fn holds(&self, run: &str) -> bool {
        self.lock().iter().any(|owed| owed == run)
    }

    fn lock(&self) -> MutexGuard<'_, Vec<String>> {
        self.runs.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
