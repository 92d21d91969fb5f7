//! Limits how many runs execute at the same time.
//!
//! Runs that people watch or step are mostly idle, so a class can have many at once. Runs at full speed compete for the
//! processor.

use std::sync::Arc;

use lab::spec::{Pace, Spec};
use tokio::sync::Semaphore;

use super::Lab;
use super::provisioning::connections;

/// How many actors all runs together have that are slow enough to be watched: a class that presses the same button at once. Each
/// has connections, and so open files.
const WATCHED_ACTORS_MAX: u32 = 128;
/// How many runs go on that are as fast as their engine.
const QUICK_MAX: u32 = 4;
/// How many actors all runs together have that go ahead of a queue: as many as one run can have.
const AHEAD_ACTORS_MAX: u32 = 64;

/// The runs among which one waits for its turn.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Queue {
    /// Manual runs.
    ByHand,
    /// Runs that are slowed down.
    Watched,
    /// All others.
    Quick,
    /// Runs of any kind that must not wait behind those of others.
    Ahead,
}

/// What a run waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Turn {
    /// Where.
    pub queue: Queue,
    /// How much of what there is.
    pub weight: u32,
}

impl Turn {
    /// What a run of this spec waits for.
    pub fn of(spec: &Spec) -> Self {
        let actors = |most: u32| actors(spec, most);
        match spec.pace {
            _ if spec.schedule.is_by_hand() => {
                Self { queue: Queue::ByHand, weight: actors(Lab::BY_HAND_ACTORS_MAX) }
            }
            Pace::Instant => Self { queue: Queue::Quick, weight: 1 },
            Pace::Watch | Pace::Brisk => Self { queue: Queue::Watched, weight: actors(WATCHED_ACTORS_MAX) },
        }
    }

    /// The same if it goes ahead. Of those that share the processor no more do than go on anyway.
    pub fn ahead(spec: &Spec) -> Self {
        let least = if Self::of(spec).queue == Queue::Quick { AHEAD_ACTORS_MAX / QUICK_MAX } else { 1 };
        Self { queue: Queue::Ahead, weight: actors(spec, AHEAD_ACTORS_MAX).max(least) }
    }
}

fn actors(spec: &Spec, most: u32) -> u32 {
    u32::try_from(connections(spec)).unwrap_or(most).clamp(1, most)
}

/// The turns of all queues.
#[derive(Debug)]
pub(super) struct Turns {
    by_hand: Arc<Semaphore>,
    watched: Arc<Semaphore>,
    quick: Arc<Semaphore>,
    ahead: Arc<Semaphore>,
}

impl Turns {
    /// All of them free.
    pub fn new() -> Self {
        let free = |turns: u32| Arc::new(Semaphore::new(turns as usize));
        Self {
            by_hand: free(Lab::BY_HAND_ACTORS_MAX),
            watched: free(WATCHED_ACTORS_MAX),
            quick: free(QUICK_MAX),
            ahead: free(AHEAD_ACTORS_MAX),
        }
    }

    /// Those of one queue.
    pub fn of(&self, queue: Queue) -> &Arc<Semaphore> {
        match queue {
            Queue::ByHand => &self.by_hand,
            Queue::Watched => &self.watched,
            Queue::Quick => &self.quick,
            Queue::Ahead => &self.ahead,
        }
    }
}
