//! Delivers manual crashes to the actors of a live run before their next step.

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use lab::event::Text;

use super::loads::kind_of;

/// It goes on.
const LIVES: u8 = 0;
/// It dies before its next step.
const IS_DOOMED: u8 = 1;
/// It takes no more steps.
const IS_DONE: u8 = 2;
/// How many actors of one kind are offered to the user. Any other may still be named.
const OFFERED_OF_A_KIND: usize = 2;
/// Of so few, all are offered: any of them may hold the lease.
const FEW: usize = 4;

/// The actors that are to crash, shared by the user's controls and all actors of a run.
#[derive(Debug, Clone)]
pub struct Crashes {
    actors: Arc<[(Text, AtomicU8)]>,
}

impl Crashes {
    /// For these actors, in the order of their numbers.
    pub fn new(names: &[Text]) -> Self {
        Self { actors: names.iter().map(|name| (name.clone(), AtomicU8::new(LIVES))).collect() }
    }

    /// The actors to offer: the first ones of each kind.
    pub fn offered(&self) -> Vec<Text> {
        let mut offered: Vec<Text> = Vec::new();
        for (name, _) in self.actors.iter() {
            let alike = offered.iter().filter(|other| kind_of(other) == kind_of(name)).count();
            if alike < OFFERED_OF_A_KIND || self.actors.len() <= FEW {
                offered.push(name.clone());
            }
        }
        offered
    }

    /// Lets an actor die before its next step.
    ///
    /// # Errors
    /// A sentence, where there is no such actor, or where it takes no more steps.
    pub fn doom(&self, name: &str) -> Result<(), String> {
        let Some((_, mark)) = self.actors.iter().find(|(actor, _)| actor == name) else {
            let names: Vec<&str> = self.actors.iter().map(|(name, _)| name.as_str()).collect();
            return Err(format!("This run has no actor called {name}; it has {}.", names.join(", ")));
        };
        let doomed = mark.compare_exchange(LIVES, IS_DOOMED, Ordering::Relaxed, Ordering::Relaxed);
        match doomed {
            Err(IS_DONE) => Err(format!("{name} has finished, so it cannot crash.")),
            _ => Ok(()),
        }
    }

    /// Whether this actor crashes now. It does not crash again after its restart.
    pub fn strikes(&self, actor: usize) -> bool {
        let Some((_, mark)) = self.actors.get(actor) else { return false };
        mark.load(Ordering::Relaxed) == IS_DOOMED
            && mark.compare_exchange(IS_DOOMED, LIVES, Ordering::Relaxed, Ordering::Relaxed).is_ok()
    }

    /// The actor of this number takes no more steps.
    pub fn is_done(&self, actor: usize) {
        if let Some((_, mark)) = self.actors.get(actor) {
            mark.store(IS_DONE, Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whoever_is_doomed_dies_once_and_whoever_is_done_dies_no_more() {
        let names = ["service-1", "service-2", "service-3", "relay", "warehouse"].map(Text::from);
        assert_eq!(Crashes::new(&names[..FEW]).offered(), names[..FEW]);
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
