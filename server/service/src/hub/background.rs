//! Learns what the service does without a request, such as polling an outbox, and how long to wait for it.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use tokio::time::Instant;

use crate::limits::CACHED_MAX;

/// Added to the time that background work must be quiet, for the work itself.
const MARGIN: Duration = Duration::from_millis(30);
/// What a process does once in this time after its start belongs to the start.
const STARTUP: Duration = Duration::from_millis(250);

#[derive(Default, PartialEq, Eq)]
enum Stage {
    #[default]
    Setup,
    /// No request runs, and none has left work behind.
    Idle,
    Runs,
}

#[derive(Default)]
pub struct Background {
    stage: Stage,
    /// The shapes with which background work begins a transaction or makes a call.
    shapes: HashSet<u64>,
    /// The shapes of sessions. A relay may send one of them too, but only after a poll, which is held.
    session_shapes: HashSet<u64>,
    /// Writes and calls that happen without any request, and so never end.
    heartbeats: HashSet<u64>,
    /// In the idle moment: when each process last sent each shape.
    sightings: HashMap<(usize, u64), Instant>,
    /// When it was released, and when it last wrote or called since then.
    released: Option<Instant>,
    last_effect: Option<Instant>,
    /// The longest time between two polls, or before a write or a call.
    pub longest_pause: Duration,
    pub is_present: bool,
    /// The shapes that were repeated in the idle moment.
    pollers: HashSet<u64>,
    /// The service has got a notification, so it need not poll often.
    pub listens: bool,
    /// Something came between two waits for it, and is no known poller's.
    pub is_too_slow: bool,
}

impl Background {
    pub fn begin_idle(&mut self) {
        (self.stage, self.released) = (Stage::Idle, Some(Instant::now()));
    }

    /// Whether something was seen only once, and too late to belong to the start.
    pub fn may_have_slow_poller(&self) -> bool {
        let is_late = |seen: &Instant| self.released.is_some_and(|released| *seen > released + STARTUP);
        self.sightings.iter().any(|((_, shape), seen)| !self.shapes.contains(shape) && is_late(seen))
    }

    pub fn end_idle(&mut self) {
        (self.stage, self.released) = (Stage::Runs, None);
        self.pollers.clone_from(&self.shapes);
    }

    pub fn has_pollers(&self) -> bool {
        !self.pollers.is_empty()
    }

    /// Notes a call or a transaction that came while background work was held.
    pub fn note_unawaited(&mut self, shape: u64) {
        self.is_too_slow |= self.stage == Stage::Runs && !self.listens && !self.pollers.contains(&shape);
    }

    pub fn claims(&self, shape: u64) -> bool {
        self.shapes.contains(&shape)
    }

    pub fn note_session_step(&mut self, shape: u64) {
        if self.session_shapes.len() < CACHED_MAX {
            self.session_shapes.insert(shape);
        }
    }

    /// Notes a call, or the first statement of a transaction, that belongs to no session.
    pub fn note_start(&mut self, process: usize, shape: u64) {
        match self.stage {
            _ if self.shapes.len().max(self.sightings.len()) >= CACHED_MAX => return,
            Stage::Setup => return,
            Stage::Idle => {
                let Some(earlier) = self.sightings.insert((process, shape), Instant::now()) else { return };
                // A loop of the start, such as one that inserts rows, is no poller.
                if self.released.is_some_and(|released| released.elapsed() < STARTUP) {
                    return;
                }
                self.longest_pause = self.longest_pause.max(earlier.elapsed());
            }
            Stage::Runs => {}
        }
        self.is_present = true;
        if !self.session_shapes.contains(&shape) {
            self.shapes.insert(shape);
        }
    }

    /// Notes a write or a call that belongs to no session, and tells whether it belongs to a run.
    pub fn note_effect(&mut self, shape: u64, is_after: bool) -> bool {
        if self.stage == Stage::Idle
            && self.released.is_some_and(|released| released.elapsed() >= STARTUP)
            && self.heartbeats.len() < CACHED_MAX
        {
            self.heartbeats.insert(shape);
        }
        if self.stage != Stage::Runs || self.heartbeats.contains(&shape) {
            return false;
        }
        if let Some(since) = self.last_effect.or(self.released).filter(|_| !is_after) {
            self.longest_pause = self.longest_pause.max(since.elapsed());
            self.last_effect = Some(Instant::now());
        }
        true
    }

    pub fn begin_settling(&mut self) {
        (self.released, self.last_effect) = (Some(Instant::now()), None);
    }

    /// When it will have been quiet for long enough. `given` is the file's `settle_ms`.
    pub fn settles_at(&self, given: Option<Duration>) -> Option<Instant> {
        let quiet = given.or(self.is_present.then(|| 2 * self.longest_pause + MARGIN))?;
        Some(self.last_effect.or(self.released)? + quiet)
    }

    pub fn end_settling(&mut self) {
        (self.released, self.last_effect) = (None, None);
    }
}
