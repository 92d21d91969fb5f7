//! Selects the next step: from the user in manual mode, otherwise from the list or the seed.

use model::journal::event::Event;
use model::journal::manual::{NETWORK, OutageMove};
use model::spec::schedule::{Choice, NOTHING_FOR};

use super::actor_state::{Actor, ActorState};
use super::manual::UserDecision;
use super::replay::{Detour, Fit};
use super::scheduler::Scheduler;
use crate::Error;

/// The most wake-ups through which one choice advances the clock.
const WAKE_UPS_MAX: usize = 100_000;
/// The longest that the clock advances for an idle actor, in microseconds of run time: longer than any lease or delay.
/// A poller would otherwise use up all wake-ups.
const IDLE_US_MAX: u64 = 60_000_000;

/// The schedule's choice.
enum Chosen {
    /// This actor moves, or `None` if no actor can.
    Mover(Option<usize>),
    /// No actor yet: a choice was skipped, or was about the network.
    NoMoverYet,
}

impl Scheduler {
    /// Returns the next actor to move: the user's choice if the run waits for one, otherwise the schedule's.
    pub(super) async fn choose(&mut self) -> Result<Option<usize>, Error> {
        if self.only_queued_can_move() {
            return Ok(None);
        }
        loop {
            while self.waits_for_user() {
                if !self.has_user_choice() {
                    return Ok(None);
                }
                match self.ask_user().await? {
                    UserDecision::Actor(number) => return Ok(Some(number)),
                    UserDecision::Step => break,
                    UserDecision::Again => {}
                }
            }
            // Whenever no actor moved, check again whether to ask the user.
            match self.choose_by_schedule().await? {
                Chosen::Mover(mover) => return Ok(mover),
                Chosen::NoMoverYet => {}
            }
        }
    }

    /// Chooses from the list or the seed. A recorded choice that cannot be followed is recorded and skipped; one whose
    /// step comes later remains.
    async fn choose_by_schedule(&mut self) -> Result<Chosen, Error> {
        let is_message_move = |choice: &Choice| choice.actor == NETWORK && OutageMove::of(choice).is_none();
        if self.chooser.peek().is_some_and(is_message_move) && !self.has_user_choice() {
            // The action was recorded when an actor could move again, so the clock advances first.
            return Ok(Chosen::Mover(None));
        }
        let Some(choice) = self.chooser.peek().cloned() else {
            if self.has_user_choice() && self.message_moves.holds_too_long() {
                self.release_first_held().await?;
                return Ok(Chosen::NoMoverYet);
            }
            let candidates: Vec<usize> =
                (0..self.actors.len()).filter(|&number| self.actors[number].may_move()).collect();
            return Ok(Chosen::Mover(self.chooser.pick(&candidates)));
        };
        if let Some(relay) = self.relay_before(&choice).await? {
            return Ok(Chosen::Mover(Some(relay)));
        }
        if let Some(mover) =
            self.publisher_before(&choice).map(Some).or_else(|| self.mover_during_pause(&choice))
        {
            return Ok(Chosen::Mover(mover));
        }
        let followed = match choice.actor.as_str() {
            NETWORK if let Some(made) = OutageMove::of(&choice) => {
                self.follow_cut(made).await?.map(|()| Chosen::NoMoverYet)
            }
            NETWORK => self.follow_message_move(&choice).await?.map(|()| Chosen::NoMoverYet),
            _ if let Some(wake) = self.in_place_of_a_relay(&choice) => {
                self.follow(&wake).await?.map(|number| Chosen::Mover(Some(number)))
            }
            _ => match self.follow(&choice).await? {
                Ok(number) => match self.fit(number, &choice) {
                    Fit::Now => Ok(Chosen::Mover(Some(number))),
                    Fit::Later => return Ok(Chosen::Mover(Some(number))),
                    Fit::Never(why) => Err(why),
                },
                Err(why) => Err(why),
            },
        };
        self.chooser.next_recorded();
        self.detour = Detour::default();
        match followed {
            Ok(chosen) => Ok(chosen),
            Err(reason) => {
                self.write(Event::Departed { choice: choice.to_string(), reason }).await?;
                Ok(Chosen::NoMoverYet)
            }
        }
    }

    /// Records the choices that the run never reached, like those that could not be followed.
    pub(super) async fn record_unused_choices(&mut self) -> Result<(), Error> {
        while let Some(choice) = self.chooser.next_recorded() {
            let reason = "everybody is done".to_owned();
            self.write(Event::Departed { choice: choice.to_string(), reason }).await?;
        }
        Ok(())
    }

    /// Returns the actor that a recorded choice names, or why it cannot move. If it sleeps, the clock advances to its
    /// wake-up.
    pub(super) async fn follow(&mut self, choice: &Choice) -> Result<Result<usize, String>, Error> {
        let Some(number) = self.actors.iter().position(|actor| actor.name == choice.actor) else {
            return Ok(Err(format!("there is no {} in this run", choice.actor)));
        };
        let rests_until_us = self.clock_us + IDLE_US_MAX;
        // The clock advances one wake-up at a time, as it did when the choice was recorded.
        for _ in 0..WAKE_UPS_MAX {
            let actor = &self.actors[number];
            let rests = matches!(actor.state, ActorState::Asleep { .. } | ActorState::Idle(_));
            if !rests && !actor.is_held_up() && !self.waits_for_its_timeout(number) {
                break;
            }
            // Only another actor's move can give it work. Waiting for that would block all actors and run down their
            // timers.
            if matches!(actor.state, ActorState::Idle(_)) && actor.wakes_at().is_none() {
                break;
            }
            if self.is_awaited_in_vain(number, choice) {
                break;
            }
            let Some(until_us) = self.next_us() else { break };
            if until_us > rests_until_us && matches!(actor.state, ActorState::Idle(_)) {
                break;
            }
            self.clock_us = self.clock_us.max(until_us);
            self.wake_due().await?;
        }
        let actor = &self.actors[number];
        Ok(match &actor.state {
            ActorState::AtYieldPoint(_) if actor.is_held_up() => {
                Err(format!("the database does not answer {}", actor.name))
            }
            ActorState::AtYieldPoint(_) => Ok(number),
            ActorState::Finished => Err(format!("{} is done", actor.name)),
            ActorState::Idle(_) => Err(format!("{NOTHING_FOR} {} to do", actor.name)),
            ActorState::Asleep { .. } if actor.backs_off => {
                Err(format!("{} was refused, and waits to try again", actor.name))
            }
            _ => Err(format!("{} waits for a lock at {}", actor.name, actor.step)),
        })
    }

    /// Whether the user has something to decide: an actor can move, all wait for a held message, or only dead letters
    /// are left.
    fn has_user_choice(&self) -> bool {
        self.actors.iter().any(Actor::may_move)
            || self.waits_for_held_message()
            || self.ends_with_dead_letters()
    }
}
