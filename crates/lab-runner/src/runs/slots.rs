//! Limits how many runs execute at the same time.
//!
//! Runs that people watch or step are mostly idle, so a class can have many at once. Runs at full speed compete for the
//! processor.

use std::sync::Arc;

use model::spec::{Pace, Spec};
use tokio::sync::Semaphore;

use super::LabRunner;
use super::provisioning::connections;

/// The most actors of all slowed-down runs together: enough for a class that presses the same button at once. Each
/// actor has connections, and so open files.
const WATCHED_ACTORS_MAX: u32 = 128;
/// The most runs at full speed at one time.
const QUICK_MAX: u32 = 4;
/// The most actors of all priority runs together: as many as one run can have.
const AHEAD_ACTORS_MAX: u32 = 64;

/// The queue in which a run waits for a slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Queue {
    /// Manual runs.
    Manual,
    /// Runs that are slowed down.
    Watched,
    /// Runs at full speed.
    FullSpeed,
    /// Priority runs of any kind, which must not wait behind other users' runs.
    Ahead,
}

/// The permits that a run needs before it starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct SlotRequest {
    /// The queue that grants them.
    pub queue: Queue,
    /// The number of permits.
    pub weight: u32,
}

impl SlotRequest {
    /// Returns the permits for a normal run of this spec.
    pub(super) fn of(spec: &Spec) -> Self {
        let actors = |most: u32| actors(spec, most);
        match spec.pace {
            _ if spec.schedule.is_manual() => {
                Self { queue: Queue::Manual, weight: actors(LabRunner::MANUAL_ACTORS_MAX) }
            }
            Pace::Instant => Self { queue: Queue::FullSpeed, weight: 1 },
            Pace::Watch | Pace::Brisk => Self { queue: Queue::Watched, weight: actors(WATCHED_ACTORS_MAX) },
        }
    }

    /// Returns the permits for a priority run. At most [`QUICK_MAX`] of them run at full speed at one time.
    pub(super) fn ahead(spec: &Spec) -> Self {
        let least = if Self::of(spec).queue == Queue::FullSpeed { AHEAD_ACTORS_MAX / QUICK_MAX } else { 1 };
        Self { queue: Queue::Ahead, weight: actors(spec, AHEAD_ACTORS_MAX).max(least) }
    }
}

fn actors(spec: &Spec, most: u32) -> u32 {
    u32::try_from(connections(spec)).unwrap_or(most).clamp(1, most)
}

/// The permits of all queues.
#[derive(Debug)]
pub(super) struct RunSlots {
    manual: Arc<Semaphore>,
    watched: Arc<Semaphore>,
    quick: Arc<Semaphore>,
    ahead: Arc<Semaphore>,
}

impl RunSlots {
    /// Creates the queues, with all permits free.
    pub(super) fn new() -> Self {
        let free = |permits: u32| Arc::new(Semaphore::new(permits as usize));
        Self {
            manual: free(LabRunner::MANUAL_ACTORS_MAX),
            watched: free(WATCHED_ACTORS_MAX),
            quick: free(QUICK_MAX),
            ahead: free(AHEAD_ACTORS_MAX),
        }
    }

    /// Returns the permits of one queue.
    pub(super) fn of(&self, queue: Queue) -> &Arc<Semaphore> {
        match queue {
            Queue::Manual => &self.manual,
            Queue::Watched => &self.watched,
            Queue::FullSpeed => &self.quick,
            Queue::Ahead => &self.ahead,
        }
    }
}
