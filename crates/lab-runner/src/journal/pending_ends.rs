//! Remembers runs whose end could not be written to the file.
//!
//! They are reported as ended meanwhile, and are written as soon as the file accepts writes again.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;

use super::{FIRST_OPEN_MAX, RUNS_OPEN_MAX};

/// The most runs that are remembered: as many as may be running or queued. A restart would find them all.
const RUNS_MAX: usize = RUNS_OPEN_MAX + FIRST_OPEN_MAX;

/// The runs whose end is not written yet.
#[derive(Debug, Clone, Default)]
pub(super) struct PendingEnds {
    runs: Arc<Mutex<Vec<String>>>,
    /// Whether the last write to the file failed.
    refused: Arc<AtomicBool>,
}

impl PendingEnds {
    /// Remembers a run.
    pub(super) fn add(&self, run: &str) {
        let mut runs = self.runs.lock();
        if runs.len() < RUNS_MAX && !runs.iter().any(|pending| pending == run) {
            runs.push(run.to_owned());
        }
    }

    /// Notes whether a write to the file failed.
    pub(super) fn note(&self, refused: bool) {
        self.refused.store(refused, Ordering::Relaxed);
    }

    /// Whether the last write failed, so that the file is not known to be writable.
    pub(crate) fn is_in_doubt(&self) -> bool {
        self.refused.load(Ordering::Relaxed)
    }

    /// Returns one of the runs, if there are any.
    pub(super) fn next(&self) -> Option<String> {
        self.runs.lock().last().cloned()
    }

    /// Removes a run once the file has its end, or it was deleted.
    pub(super) fn settle(&self, run: &str) {
        self.runs.lock().retain(|pending| pending != run);
    }

    /// Whether a run's end is not written yet.
    pub(super) fn holds(&self, run: &str) -> bool {
        self.runs.lock().iter().any(|pending| pending == run)
    }
}
