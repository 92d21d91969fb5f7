//! Tracks who uses a shop: its visible pages, its other watchers, and the callers of its API.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// The users of one shop.
pub(crate) struct Audience(Mutex<State>);

struct State {
    /// The watchers, without the pages that are hidden.
    viewers: usize,
    /// Whether a watcher has ever reported that it is a page.
    has_had_page: bool,
    /// Whether a watcher's connection has broken, and no watcher has joined since.
    has_lost_watcher: bool,
    /// The time of the last request, or at which the last viewer left.
    last_seen: Instant,
}

/// Counts as a viewer until it is dropped.
pub(crate) struct Viewer(Arc<Audience>);

impl Audience {
    pub(crate) fn new() -> Self {
        Self(Mutex::new(State {
            viewers: 0,
            has_had_page: false,
            has_lost_watcher: false,
            last_seen: Instant::now(),
        }))
    }

    pub(crate) fn join(self: &Arc<Self>) -> Viewer {
        let mut state = self.0.lock();
        state.viewers += 1;
        state.has_lost_watcher = false;
        Viewer(self.clone())
    }

    pub(crate) fn note_page(&self) {
        self.0.lock().has_had_page = true;
    }

    pub(crate) fn note_lost_watcher(&self) {
        self.0.lock().has_lost_watcher = true;
    }

    pub(crate) fn has_lost_watcher(&self) -> bool {
        self.0.lock().has_lost_watcher
    }

    pub(crate) fn note_request(&self) {
        self.0.lock().last_seen = Instant::now();
    }

    /// Whether the shop has had no viewer and no request for this long. A shop that never had a page belongs to a
    /// program, which may be waiting for the traffic's effect.
    pub(crate) fn has_left_for(&self, duration: Duration) -> bool {
        let state = self.0.lock();
        state.has_had_page && state.viewers == 0 && state.last_seen.elapsed() >= duration
    }
}

impl Drop for Viewer {
    fn drop(&mut self) {
        let mut state = self.0.0.lock();
        state.viewers -= 1;
        state.last_seen = Instant::now();
    }
}
