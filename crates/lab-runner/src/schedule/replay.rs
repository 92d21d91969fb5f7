//! Matches a recorded choice to the step at which its actor is waiting.
//!
//! A recorded list names every step, so each choice is the actor's next step. A list that a user wrote, or that comes
//! from another strategy, names only some. Between those, the actor takes its strategy's other steps, such as `BEGIN`,
//! so that the named steps happen in the list's order.

use model::journal::event::OutageTarget;
use model::journal::manual::{InFlightMove, NETWORK, OutageMove};
use model::spec::names::{COMMIT, RELAY, WAREHOUSE};
use model::spec::schedule::Choice;
use model::spec::{FaultKind, InjectedFault};

use super::actor_state::{Actor, ActorState};
use super::manual::WAKE;
use super::scheduler::Scheduler;
use crate::Error;

/// The most steps that an actor takes to reach the chosen one. Some steps never come, and a poller would continue
/// forever.
const DETOUR_STEPS_MAX: u64 = 12;
/// The most messages that a relay sends to reach the chosen one. A busy writer would otherwise keep it sending.
const DETOUR_MESSAGES_MAX: u64 = 1_000;

/// The prefix of consumers' names. An idle consumer waits only for its `receive` step.
const CONSUMER: &str = "consumer-";
const RECEIVE: &str = "receive";
/// The step in which a message is sent.
const PUBLISH: &str = "publish";
/// The step in which an actor reconnects after an outage.
const CONNECT: &str = "connect";
/// Steps that a retry does not begin with, unless the first attempt did.
const FIRST_ACCESS_STEPS: [&str; 2] = ["read", "write"];

/// The moves made so far to reach the next recorded choice.
#[derive(Default)]
pub(super) struct Detour {
    /// The number of steps since a relay last published a message.
    passed: u64,
    /// The number of messages that a relay has published.
    sent: u64,
}

/// The relation between a choice and its actor's next step.
pub(super) enum Fit {
    /// The choice names the next step.
    Now,
    /// The chosen step comes later: the actor moves, and the choice remains.
    Later,
    /// The chosen step will not come, for this reason.
    Never(String),
}

impl Scheduler {
    /// Returns the publisher that must move before a consumer can take the chosen `receive` step, if the list does not
    /// name it. A journal's own list names every actor that moved, so it is followed as it is.
    pub(super) fn publisher_before(&mut self, choice: &Choice) -> Option<usize> {
        let consumer = self.actors.iter().find(|actor| actor.name == choice.actor)?;
        let is_idle = matches!(consumer.state, ActorState::Idle(_)) && consumer.wakes_at().is_none();
        if choice.label != RECEIVE
            || !is_idle
            || consumer.has_taken(choice)
            || self.detour.sent >= DETOUR_STEPS_MAX
        {
            return None;
        }
        let publishes = |actor: &Actor| {
            actor.may_move()
                && actor.step.starts_with(PUBLISH)
                && !actor.is_unreached
                && !self.chooser.knows(&actor.name)
        };
        let publisher = self.actors.iter().position(publishes)?;
        self.detour.sent += 1;
        Some(publisher)
    }

    /// Chooses who moves while the next choice's actor cannot, because it is paused or asleep before a pause: an actor
    /// that the list does not name. Returns `Some(None)` if the clock must advance first. This applies only to lists that
    /// skip steps; a journal's own list names every step.
    pub(super) fn mover_during_pause(&self, choice: &Choice) -> Option<Option<usize>> {
        let chosen = self.actors.iter().find(|actor| actor.name == choice.actor)?;
        let ActorState::Asleep { is_silent, .. } = chosen.state else { return None };
        let is_ahead = |fault: &InjectedFault| {
            let at = fault.at.to_string().parse::<Choice>();
            fault.kind == FaultKind::Pause
                && at.is_ok_and(|at| at.actor == choice.actor && !chosen.has_taken(&at))
        };
        if self.detour.passed == 0 || !(is_silent || self.spec.faults.iter().any(is_ahead)) {
            return None;
        }
        let mut unnamed =
            self.actors.iter().enumerate().filter(|(_, actor)| !self.chooser.knows(&actor.name));
        match unnamed.clone().find(|(_, actor)| actor.may_move()) {
            Some((number, _)) => Some(Some(number)),
            None => unnamed.any(|(_, actor)| actor.wakes_at().is_some()).then_some(None),
        }
    }

    /// Whether a choice names a step that its actor will not reach by waiting: a consumer has no message for it, or
    /// the actor was refused before its first read or write. Advancing the clock would block the actors that could
    /// move until their leases and deadlines expire, and the strategy would be blamed.
    ///
    /// This depends only on the actors' states, and is never true of an actor's next step. A journal's own list, which
    /// names every step and every skipped choice, must give the same answer.
    pub(super) fn is_awaited_in_vain(&self, number: usize, choice: &Choice) -> bool {
        let (actor, label) = (&self.actors[number], choice.label.as_str());
        let takes_messages = actor.name.starts_with(CONSUMER) || actor.name == WAREHOUSE;
        let cannot_reach_step = match &actor.state {
            // A later choice of the list ends that outage.
            ActorState::Idle(_) if takes_messages && self.outages.is_down_manually(OutageTarget::Broker) => {
                return true;
            }
            ActorState::Idle(rest) => {
                !rest.polls && actor.name.starts_with(CONSUMER) && ![RECEIVE, WAKE].contains(&label)
            }
            ActorState::Asleep { .. } => {
                actor.backs_off && choice.occurrence == 1 && FIRST_ACCESS_STEPS.contains(&label)
            }
            _ => false,
        };
        // During a process pause, the list's choices are about what the other consumers receive meanwhile.
        let is_paused = |other: &Actor| matches!(other.state, ActorState::Asleep { is_silent: true, .. });
        cannot_reach_step && !self.actors.iter().any(is_paused) && self.actors.iter().any(Actor::may_move)
    }

    /// Returns the actor that moves before a choice about the network. A list from a strategy without relays does not
    /// say when they move, so the user's actions would otherwise be lost when the fix is applied. A journal's own list
    /// names its relays, and is left as it is.
    pub(super) async fn relay_before(&mut self, choice: &Choice) -> Result<Option<usize>, Error> {
        if choice.actor != NETWORK || !self.needs_relay(choice) {
            return Ok(None);
        }
        let relays: Vec<&Actor> = self.actors.iter().filter(|actor| actor.name.starts_with(RELAY)).collect();
        let is_known = relays.iter().any(|relay| self.chooser.knows(&relay.name));
        let Detour { passed, sent } = self.detour;
        let within_limits = passed < DETOUR_STEPS_MAX && sent < DETOUR_MESSAGES_MAX;
        let Some(relay) = relays.first().filter(|_| !is_known && within_limits) else {
            return Ok(None);
        };
        let wake = wake(relay);
        // A relay that keeps publishing is making progress.
        self.detour = if relay.step.starts_with(PUBLISH) {
            Detour { passed: 0, sent: sent + 1 }
        } else {
            Detour { passed: passed + 1, sent }
        };
        match self.actors.iter().position(|actor| self.has_sent_before_its_commit(actor)) {
            Some(service) => Ok(Some(service)),
            None => Ok(self.follow(&wake).await?.ok()),
        }
    }

    /// Whether a choice is about a message that is not in flight yet, or ends a broker outage that a service met
    /// instead of a relay.
    fn needs_relay(&self, choice: &Choice) -> bool {
        if OutageMove::of(choice) == Some(OutageMove::Lift(OutageTarget::Broker)) {
            let has_published = |actor: &Actor| {
                self.chooser.is_past(&Choice {
                    actor: actor.name.to_string(),
                    label: PUBLISH.into(),
                    occurrence: 1,
                })
            };
            return self.detour.sent == 0 && self.actors.iter().any(has_published);
        }
        let Some(asked) = InFlightMove::of_label(&choice.label) else { return false };
        let cards = self.message_moves.cards(self.clock_us).unwrap_or_default();
        let is_there = |name: &String| cards.iter().any(|card| card.name == *name);
        !asked.before.iter().chain([&asked.card]).all(is_there)
            && !self.outages.is_down_manually(OutageTarget::Broker)
    }

    /// Returns the choice of a service that stands in for a relay, when the list has a relay fail to publish and the
    /// strategy has no relay. A list has no times, so only the number of those attempts says how long the outage
    /// lasted.
    pub(super) fn in_place_of_a_relay(&self, choice: &Choice) -> Option<Choice> {
        let is_missed = choice.actor.starts_with(RELAY)
            && choice.label == PUBLISH
            && self.outages.is_down_manually(OutageTarget::Broker)
            && !self.actors.iter().any(|actor| actor.name.starts_with(RELAY));
        let publishes = |actor: &&Actor| {
            is_missed && actor.step.starts_with(PUBLISH) && (actor.may_move() || actor.backs_off)
        };
        self.actors.iter().find(publishes).map(wake)
    }

    /// Whether an actor is about to retry a service that the list has cut off. On its way to a later step it would use
    /// up all its attempts, however short the outage.
    fn tries_in_vain(&self, actor: &Actor) -> bool {
        let needs = |(step, port): (&str, OutageTarget)| {
            actor.step.starts_with(step) && self.outages.is_down_manually(port)
        };
        actor.is_unreached
            && [(PUBLISH, OutageTarget::Broker), (CONNECT, OutageTarget::Database)].into_iter().any(needs)
    }

    /// Whether an actor is about to commit a message that the list has already published. No relay sees the outbox row
    /// before that commit.
    fn has_sent_before_its_commit(&self, actor: &Actor) -> bool {
        let Ok(next) = format!("{}/{}", actor.name, actor.step).parse::<Choice>() else { return false };
        actor.may_move()
            && next.label == COMMIT
            && self.chooser.is_past(&Choice { label: PUBLISH.into(), ..next })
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
        } else if self.detour.passed >= DETOUR_STEPS_MAX
            || self.chooser.lists(&actor.name, &actor.step)
            || self.tries_in_vain(actor)
        {
            format!("{} comes to {} first", actor.name, actor.step)
        } else {
            self.detour.passed += 1;
            return Fit::Later;
        };
        Fit::Never(why)
    }
}

/// Returns a choice that lets an actor take its next step, whichever that is.
fn wake(actor: &Actor) -> Choice {
    Choice { actor: actor.name.to_string(), label: WAKE.into(), occurrence: 1 }
}
