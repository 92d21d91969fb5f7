//! Steps one run to its end in manual mode, and notes the alternatives at each move.

use model::journal::event::{Entry, Event};
use model::journal::manual::{ActorState, ManualMove, MoveAction, Mover, Offer};
use model::spec::Spec;

use super::classes::Classes;
use super::reduction::{Rules, Step};
use crate::schedule::listener::ManualControl;

/// The most moves of one interleaving. A longer run has too many interleavings to explore.
pub(super) const MOVES_MAX: usize = 100;

/// One move of an interleaving.
pub(super) struct Move {
    pub step: Step,
    /// The moves that were possible instead.
    pub others: Vec<Step>,
}

/// The moves of one run.
#[derive(Default)]
pub(super) struct Walk {
    pub moves: Vec<Move>,
    /// Whether a fault can strike at a poll, so that even an empty one matters.
    counts_empty_polls: bool,
    /// Whether an actor's polling interval or deadline could have ended earlier.
    passed_timer: bool,
    /// Whether a consumer was idle while others moved.
    passed_consumer: bool,
}

impl Walk {
    pub(super) fn new(spec: &Spec) -> Self {
        let is_named = spec.faults.iter().any(|fault| fault.at.to_string().contains("/receive#"));
        let is_drawn = spec.setting("crashes") > 0 || spec.setting("pauses") > 0;
        Self { counts_empty_polls: is_named || is_drawn, ..Self::default() }
    }

    /// Follows the prefix, and then prefers moves into classes that have not been found.
    pub(super) async fn go(&mut self, manual: ManualControl, prefix: &[Step], classes: &Classes) {
        let mut offers = manual.offers();
        let waits =
            |offer: &Option<Offer>| offer.as_ref().is_some_and(|offer| offer.mover != Mover::Schedule);
        let Some(mut offer) = offers.wait_for(waits).await.ok().and_then(|offer| offer.clone()) else {
            return;
        };
        let mut steps = Vec::new();
        while offer.mover == Mover::Manual && !self.is_too_long() {
            let (mut others, forced) = self.options(&offer, &manual.idle_consumers(), classes.rules);
            let preferred = || others.iter().find(|step| classes.is_new(&steps, **step)).or(others.first());
            let step = prefix.get(steps.len()).or_else(preferred).copied();
            if let Some(step) = step {
                others.retain(|other| other.actor != step.actor);
                steps.push(step);
                self.moves.push(Move { step, others });
            }
            let actor = step.map(|step| step.actor).or(forced).and_then(|actor| offer.actors.get(actor));
            // When only dead letters are left, no actor moves, and the run ends.
            let deed = actor
                .map_or(MoveAction::Resume, |standing| MoveAction::Choose { actor: standing.actor.clone() });
            let move_id = offer.number.to_string();
            match manual
                .make(ManualMove { move_id, expect: Some(offer.number), expect_seq: None, deed })
                .await
            {
                Ok(next) => offer = next,
                Err(_) => return,
            }
        }
    }

    /// Returns the possible moves, and the first consumer whose poll would be empty. Such a poll changes nothing, so it
    /// waits until no other move is possible, and is not counted.
    fn options(&mut self, offer: &Offer, idle: &[usize], rules: Rules) -> (Vec<Step>, Option<usize>) {
        let (mut possible, mut empty_poll, mut resting) = (Vec::new(), None, Vec::new());
        for (actor, standing) in offer.actors.iter().enumerate().filter(|(_, it)| it.stand.may_be_chosen()) {
            let is_idle = idle.contains(&actor);
            if matches!(standing.stand, ActorState::Resting { .. }) {
                // It could be woken again and again, so it moves only when its time comes.
                resting.push(rules.step(actor, standing));
                self.passed_consumer |= is_idle;
                self.passed_timer |= !is_idle;
            } else if is_idle && !self.counts_empty_polls {
                empty_poll.get_or_insert(actor);
                self.passed_consumer = true;
            } else {
                possible.push(rules.step(actor, standing));
            }
        }
        if possible.is_empty() && empty_poll.is_none() {
            possible.extend(resting.first());
        }
        (possible, empty_poll)
    }

    pub(crate) fn is_too_long(&self) -> bool {
        self.moves.len() > MOVES_MAX
    }

    /// Whether other timing would have given interleavings that the search does not try. An idle consumer matters only if
    /// a message was delayed or redelivered: an ack timeout that fires without a fault is not an interleaving.
    pub(crate) fn omits_timing(&self, entries: &[Entry]) -> bool {
        self.passed_timer
            || self.passed_consumer && entries.iter().any(|entry| delays_a_message(&entry.event))
    }
}

fn delays_a_message(event: &Event) -> bool {
    matches!(
        event,
        Event::Delivered { delivery: 2.., doubled: false, .. }
            | Event::InFlight(_)
            | Event::Nacked { .. }
            | Event::AckLost { .. }
            | Event::DeadLettered(_)
            | Event::Rebalanced(_)
            | Event::Stuck(_)
            | Event::OutageBegan(_)
    )
}
