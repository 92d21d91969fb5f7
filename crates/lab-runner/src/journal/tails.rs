//! Maps each active run to its in-memory tail.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;

use super::tail::Tail;

/// The tail of each active run, by run id.
#[derive(Debug, Clone, Default)]
pub(super) struct Tails {
    by_run: Arc<Mutex<HashMap<String, Arc<Tail>>>>,
}

impl Tails {
    /// Adds a tail for a new run.
    pub(super) fn add(&self, run: &str) {
        self.by_run.lock().insert(run.to_owned(), Arc::new(Tail::new()));
    }

    /// Returns the tail of an active run.
    pub(super) fn get(&self, run: &str) -> Option<Arc<Tail>> {
        self.by_run.lock().get(run).cloned()
    }

    /// Whether a run is active, and all its entries so far were stored.
    pub(crate) fn accepts_entries(&self, run: &str) -> bool {
        self.get(run).is_some_and(|tail| tail.is_whole())
    }

    /// Closes and drops the tail of a run that is over; feeds that hold it read on to the end.
    pub(super) fn close(&self, run: &str) {
        if let Some(tail) = self.by_run.lock().remove(run) {
            tail.close();
        }
    }
}
