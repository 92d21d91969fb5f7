//! How a recorded choice fits the step at which its actor stands.
//!
//! A list that was recorded names every step, and then each choice is the step that comes. A list that somebody wrote, or
//! that comes from another strategy, knows some steps only: between them the actor takes what its strategy puts there, such
//! as the beginning of a transaction, so that what the list is about happens in the list's order.

use lab::schedule::Choice;

use super::director::Director;
use super::hand::WAKE;
use super::parked::{Actor, Place};

/// An actor takes at most so many steps on its way to the one that was chosen: some never come, and whoever polls would look
/// for ever.
const PASSED_MAX: u64 = 12;

/// How a choice fits.
pub(super) enum Fit {
    /// It is the step that comes.
    Now,
    /// It comes later: the actor moves, and the choice stays.
    Later,
    /// It does not come, and why.
    Never(String),
}

impl Director {
    /// Whether a list that was made for another strategy names a step to which its actor will not come by waiting: it has done
    /// its work without that step, or it was refused on its way there. To let time pass for it would hold up those who could
    /// move, until their leases and deadlines are over; the strategy would be blamed for that.
    pub(super) fn is_awaited_in_vain(&self, number: usize, choice: &Choice) -> bool {
        let actor = &self.actors[number];
        let is_on_the_way = self.passed > 0;
        let is_astray = match actor.place {
            // Waking leads to the step in which it found nothing.
            Place::Resting(_) => {
                is_on_the_way || self.has_departed && actor.step.split('#').next() != Some(&choice.label)
            }
            // Another try repeats steps.
            Place::Asleep { .. } => {
                actor.backs_off && choice.occurrence == 1 && (is_on_the_way || self.has_departed)
            }
            _ => false,
        };
        is_astray && choice.label != WAKE && self.actors.iter().any(Actor::may_move)
    }

    /// Compares a choice with the step of its actor, which may move.
    pub(super) fn fit(&mut self, number: usize, choice: &Choice) -> Fit {
        let actor = &self.actors[number];
        let chosen = format!("{}#{}", choice.label, choice.occurrence);
        if choice.label == WAKE || actor.step == chosen {
            return Fit::Now;
        }
        let why = if actor.has_taken(choice) {
            format!("{} has taken {chosen} before", actor.name)
        } else if self.passed >= PASSED_MAX || self.chooser.lists(&actor.name, &actor.step) {
            format!("{} comes to {} first", actor.name, actor.step)
        } else {
            self.passed += 1;
            return Fit::Later;
        };
        Fit::Never(why)
    }
}
