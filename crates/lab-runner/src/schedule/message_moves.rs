//! Schedules actions on in-flight messages as choices made by the network.
//!
//! An action on an in-flight message takes no time. When only held messages could let the run continue, a manual run
//! asks the user, and any other run releases them, so the network always heals. The same happens when the user is no
//! longer asked and another message keeps being redelivered: it may be waiting for a held one, and the run would never
//! become idle.

use std::collections::HashMap;
use std::sync::Arc;

use model::journal::event::{Event, InFlightAction, Redriven, Text};
use model::journal::manual::{InFlightActionKind, InFlightMessage, InFlightMove, InFlightPosition, NETWORK};
use model::spec::names::WAREHOUSE;
use model::spec::schedule::Choice;

use super::actor_state::{self, Actor};
use super::scheduler::Scheduler;
use crate::Error;
use crate::backends::broker::in_flight::MessageActionRefused;
use crate::backends::broker::{Broker, MessagePosition};
use crate::journal::recorder::Draft;

/// A message with this many deliveries counts as looping. Any single fault causes a second delivery.
const LOOPING_DELIVERIES: u64 = 3;

/// The broker whose in-flight messages the user can manipulate, if there is one.
#[derive(Default)]
pub(super) struct MessageMoves {
    broker: Option<Arc<dyn Broker>>,
    /// The number of times that each action was taken, so that each choice has a unique name.
    made: HashMap<String, u64>,
    /// Whether a message has been looping since the user's last action on a message.
    is_looping: bool,
}

impl MessageMoves {
    /// Enables actions on this broker's in-flight messages.
    pub(crate) fn for_broker(broker: Arc<dyn Broker>) -> Self {
        Self { broker: Some(broker), ..Self::default() }
    }

    /// Returns the in-flight messages, or `None` without a broker.
    pub(super) fn cards(&self, now_us: u64) -> Option<Vec<InFlightMessage>> {
        Some(self.broker.as_ref()?.in_flight()?.cards(now_us))
    }

    /// Whether the user is holding a message back.
    pub(super) fn holds(&self) -> bool {
        self.broker.as_ref().and_then(|broker| broker.in_flight()).is_some_and(|in_flight| in_flight.holds())
    }

    /// Notes whether an actor's event shows a looping message.
    pub(crate) fn observe(&mut self, event: &Event) {
        self.is_looping |= matches!(event, Event::Delivered { delivery: LOOPING_DELIVERIES.., .. });
    }

    /// Whether a message keeps coming back while another one is held; true once for each such delivery.
    pub(crate) fn holds_too_long(&mut self) -> bool {
        std::mem::take(&mut self.is_looping) && self.holds()
    }

    /// Applies an action to an in-flight message, and returns what to record.
    async fn make(
        &self,
        asked: &InFlightMove,
        now_us: u64,
    ) -> Result<Result<Event, MessageActionRefused>, Error> {
        let Some((broker, in_flight)) =
            self.broker.as_ref().and_then(|broker| Some((broker, broker.in_flight()?)))
        else {
            let sentence =
                "There is no tray in this run: it lies before the consumers of scenarios with messages.";
            return Ok(Err(MessageActionRefused::NotNow(sentence.into())));
        };
        if asked.act != InFlightActionKind::Redrive {
            return Ok(in_flight.interfere(asked, now_us).map(|done| {
                Event::InFlight(InFlightAction {
                    act: asked.act,
                    card: asked.card.as_str().into(),
                    message: done.message,
                    before: asked.before.as_deref().map(Text::from),
                    again_at_us: done.again_at_us,
                })
            }));
        }
        let letter = match in_flight.letter_on(&asked.card) {
            Ok(letter) => letter,
            Err(refused) => return Ok(Err(refused)),
        };
        let position = broker.redrive(&letter, now_us).await;
        let MessagePosition { partition, offset } =
            position.map_err(|error| Error::new(error.to_string()))?;
        Ok(Ok(Event::Redriven(Redriven { message: letter.message.id, partition, offset })))
    }

    /// Whether there are dead letters that the user may redrive.
    fn has_dead_letters(&self) -> bool {
        let is_letter = |card: &InFlightMessage| matches!(card.at, InFlightPosition::Dead { .. });
        self.cards(0).is_some_and(|cards| cards.iter().any(is_letter))
    }
}

impl Scheduler {
    /// Returns the in-flight messages as the user sees them, with consumer names instead of the broker's numbers.
    pub(super) fn cards(&self) -> Option<Vec<InFlightMessage>> {
        let mut cards = self.message_moves.cards(self.clock_us)?;
        let warehouse = self.actors.iter().find(|actor| actor.name == WAREHOUSE);
        for card in &mut cards {
            if let (InFlightPosition::InHand { by }, Some(warehouse)) = (&mut card.at, warehouse) {
                *by = warehouse.name.to_string();
            }
        }
        Some(cards)
    }

    /// Whether all actors are waiting while the user holds a message back.
    pub(super) fn waits_for_held_message(&self) -> bool {
        let rests = |actor: &Actor| matches!(actor.state, actor_state::ActorState::Idle(_));
        self.message_moves.holds()
            && self.actors.iter().any(rests)
            && self.actors.iter().all(|actor| actor.is_idle(true))
    }

    /// Whether all work is done, and there are dead letters that the user may redrive.
    pub(super) fn ends_with_dead_letters(&self) -> bool {
        self.next_us().is_none()
            && self.actors.iter().all(|actor| actor.is_idle(false))
            && self.message_moves.has_dead_letters()
    }

    /// Applies an action to an in-flight message, and lets the idle actors check for work.
    pub(super) async fn apply_message_move(
        &mut self,
        asked: &InFlightMove,
    ) -> Result<Result<(), MessageActionRefused>, Error> {
        let event = match self.message_moves.make(asked, self.clock_us).await? {
            Ok(event) => event,
            Err(refused) => return Ok(Err(refused)),
        };
        self.message_moves.is_looping = false;
        let label = asked.to_string();
        let times = self.message_moves.made.entry(label.clone()).or_default();
        *times += 1;
        let draft = Draft {
            actor: Some(NETWORK.into()),
            step: Some(format!("{label}#{times}").into()),
            ..Draft::of_run(self.clock_us, event)
        };
        self.recorder.write(draft).await?;
        self.wake_waiting(false).await?;
        Ok(Ok(()))
    }

    /// Applies the action on a message that a recorded choice names, or returns why that is impossible.
    pub(super) async fn follow_message_move(&mut self, choice: &Choice) -> Result<Result<(), String>, Error> {
        let Some(asked) = InFlightMove::of_label(&choice.label) else {
            return Ok(Err(format!("{} is no move on the tray", choice.label)));
        };
        Ok(self.apply_message_move(&asked).await?.map_err(MessageActionRefused::sentence))
    }

    /// Releases the first held message. The next is released when all actors wait again, as in a replay.
    pub(super) async fn release_first_held(&mut self) -> Result<(), Error> {
        let cards = self.message_moves.cards(self.clock_us).unwrap_or_default();
        if let Some(card) = cards.into_iter().find(|card| card.at == InFlightPosition::Held) {
            let release = InFlightMove { act: InFlightActionKind::Release, card: card.name, before: None };
            if let Err(refused) = self.apply_message_move(&release).await? {
                return Err(Error::new(refused.sentence()));
            }
        }
        Ok(())
    }
}
