//! Tracks who uses a shop: its visible pages, its other watchers, and the callers of its API.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// The users of one shop.
pub(super) struct Audience(Mutex<Attendance>);

struct Attendance {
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
pub(super) struct Viewer(Arc<Audience>);

impl Audience {
    pub(super) fn new() -> Self {
        Self(Mutex::new(Attendance {
            viewers: 0,
            has_had_page: false,
            has_lost_watcher: false,
            last_seen: Instant::now(),
        }))
    }

    pub(super) fn join(self: &Arc<Self>) -> Viewer {
        let mut attendance = self.0.lock();
        attendance.viewers += 1;
        attendance.has_lost_watcher = false;
        Viewer(self.clone())
    }

    pub(super) fn note_page(&self) {
        self.0.lock().has_had_page = true;
    }

    pub(super) fn note_lost_watcher(&self) {
        self.0.lock().has_lost_watcher = true;
    }

    pub(super) fn has_lost_watcher(&self) -> bool {
        self.0.lock().has_lost_watcher
    }

    pub(super) fn note_request(&self) {
        self.0.lock().last_seen = Instant::now();
    }

    /// Whether the shop has had no viewer and no request for this long. A shop that never had a page belongs to a
    /// program, which may be waiting for the traffic's effect.
    pub(super) fn has_left_for(&self, duration: Duration) -> bool {
        let attendance = self.0.lock();
        attendance.has_had_page && attendance.viewers == 0 && attendance.last_seen.elapsed() >= duration
    }
}

impl Drop for Viewer {
    fn drop(&mut self) {
        let mut attendance = self.0.0.lock();
        attendance.viewers -= 1;
        attendance.last_seen = Instant::now();
    }
}
