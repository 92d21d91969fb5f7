//! Sleep sets: the actors that were passed over, and whose steps would only repeat another run until a conflict wakes them.

use std::collections::HashSet;
use std::sync::Arc;

use crate::conflicts::Conflicts;
use crate::point::{Choice, Key};

/// The moves that each actor has taken so far in a run.
pub(crate) type Executed = HashSet<(usize, Key)>;

#[derive(Debug, Clone)]
struct Sleeper {
    actor: usize,
    /// The steps that wake it.
    wakers: Arc<HashSet<Key>>,
    /// A fault before its step gives another result than one after it.
    awaits_fault: bool,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct SleepSet {
    sleepers: Vec<Sleeper>,
}

impl SleepSet {
    pub(crate) fn contains(&self, actor: usize) -> bool {
        self.sleepers.iter().any(|sleeper| sleeper.actor == actor)
    }

    /// Lets an actor sleep until something conflicts with one of `steps`.
    pub(crate) fn add(&mut self, actor: usize, steps: &[Key], awaits_fault: bool, conflicts: &Conflicts) {
        let wakers = Arc::new(steps.iter().flat_map(|step| conflicts.of(*step)).collect());
        self.sleepers.push(Sleeper { actor, wakers, awaits_fault });
    }

    /// Wakes those that a move conflicts with. A fault wakes all.
    pub(crate) fn wake(&mut self, taken: &Choice) {
        self.sleepers.retain(|sleeper| {
            taken.is_step() && sleeper.actor != taken.actor() && !sleeper.wakers.contains(&taken.key)
        });
    }

    /// Wakes those for which the actor of `last` may now be waiting. Had they gone first, it would not have stopped, and
    /// leaving it would cost a preemption.
    pub(crate) fn wake_blockers_of(&mut self, last: &Choice, executed: &Executed) {
        let is_ahead = |key: &Key| key.class == last.key.class && !executed.contains(&(last.actor(), *key));
        self.sleepers.retain(|sleeper| !sleeper.wakers.iter().any(is_ahead));
    }

    /// Whether each sleeper may still be woken, by an actor that is awake or may be woken before it.
    pub(crate) fn can_all_wake(&self, executed: &Executed, can_fault: bool, conflicts: &Conflicts) -> bool {
        let mut rest = self.clone();
        loop {
            let is_ahead = |key: &Key| {
                conflicts
                    .actors_of(key.class)
                    .any(|actor| !rest.contains(actor) && !executed.contains(&(actor, *key)))
            };
            let can_wake =
                |sleeper: &Sleeper| can_fault && sleeper.awaits_fault || sleeper.wakers.iter().any(is_ahead);
            match rest.sleepers.iter().position(can_wake) {
                Some(index) => rest.sleepers.swap_remove(index),
                None => return rest.sleepers.is_empty(),
            };
        }
    }
}
