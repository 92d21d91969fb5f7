//! Delivers manual crashes to the actors of a live run before their next step.

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use model::journal::event::Text;

use super::loads::kind_of;

/// The actor keeps running.
const RUNNING: u8 = 0;
/// The actor crashes before its next step.
const CRASH_PENDING: u8 = 1;
/// The actor takes no more steps.
const FINISHED: u8 = 2;
/// The number of actors of one kind that are offered to the user. Any other may still be named.
const OFFERED_PER_KIND: usize = 2;
/// With this many actors or fewer, all are offered, because any of them may hold the lease.
const OFFER_ALL_UP_TO: usize = 4;

/// The actors that are to crash, shared by the user's controls and all actors of a run.
#[derive(Debug, Clone)]
pub struct Crashes {
    actors: Arc<[(Text, AtomicU8)]>,
}

impl Crashes {
    /// Creates the state for these actors, given in the order of their numbers.
    pub fn new(names: &[Text]) -> Self {
        Self { actors: names.iter().map(|name| (name.clone(), AtomicU8::new(RUNNING))).collect() }
    }

    /// Returns the actors to offer: the first ones of each kind.
    pub fn offered(&self) -> Vec<Text> {
        let mut offered: Vec<Text> = Vec::new();
        for (name, _) in self.actors.iter() {
            let alike = offered.iter().filter(|other| kind_of(other) == kind_of(name)).count();
            if alike < OFFERED_PER_KIND || self.actors.len() <= OFFER_ALL_UP_TO {
                offered.push(name.clone());
            }
        }
        offered
    }

    /// Makes an actor crash before its next step.
    ///
    /// # Errors
    /// A message for the user, if there is no such actor or it has finished.
    pub(crate) fn doom(&self, name: &str) -> Result<(), String> {
        let Some((_, state)) = self.actors.iter().find(|(actor, _)| actor == name) else {
            let names: Vec<&str> = self.actors.iter().map(|(name, _)| name.as_str()).collect();
            return Err(format!("This run has no actor called {name}; it has {}.", names.join(", ")));
        };
        let doomed = state.compare_exchange(RUNNING, CRASH_PENDING, Ordering::Relaxed, Ordering::Relaxed);
        match doomed {
            Err(FINISHED) => Err(format!("{name} has finished, so it cannot crash.")),
            _ => Ok(()),
        }
    }

    /// Whether this actor crashes now. It does not crash again after its restart.
    pub fn strikes(&self, actor: usize) -> bool {
        let Some((_, state)) = self.actors.get(actor) else { return false };
        state.load(Ordering::Relaxed) == CRASH_PENDING
            && state.compare_exchange(CRASH_PENDING, RUNNING, Ordering::Relaxed, Ordering::Relaxed).is_ok()
    }

    /// Marks the actor as finished, so that it can no longer crash.
    pub fn is_done(&self, actor: usize) {
        if let Some((_, state)) = self.actors.get(actor) {
            state.store(FINISHED, Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn actor_crashes_once_and_not_after_finishing() {
        let names = ["service-1", "service-2", "service-3", "relay", "warehouse"].map(Text::from);
        assert_eq!(Crashes::new(&names[..OFFER_ALL_UP_TO]).offered(), names[..OFFER_ALL_UP_TO]);
        let crashes = Crashes::new(&names);
        assert_eq!(crashes.offered(), ["service-1", "service-2", "relay", "warehouse"].map(Text::from));
        assert_eq!((crashes.doom("relay"), crashes.strikes(0)), (Ok(()), false));
        assert_eq!((crashes.strikes(3), crashes.strikes(3)), (true, false));
        crashes.is_done(2);
        assert!(crashes.doom("service-3").expect_err("it is done").contains("service-3"));
        assert!(!crashes.strikes(2));
        assert!(crashes.doom("nobody").expect_err("there is none").contains("service-1, service-2"));
    }
}
