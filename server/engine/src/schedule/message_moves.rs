//! Schedules actions on in-flight messages as choices made by the network.
//!
//! A move on the tray costs no time. When nobody could go on but for what the hand holds, a run by hand asks the hand,
//! and any other lets everything go: in the end the network is whole again. So it is when nobody is asked any more and another
//! message keeps coming back: that one may wait for what is held, and then everybody would never be at rest.

use std::collections::HashMap;
use std::sync::Arc;

use lab::event::{Event, Redriven, Text, Tray};
use lab::hand::{Card, CardAt, NETWORK, TrayAct, TrayMove};
use lab::names::WAREHOUSE;
use lab::schedule::Choice;

use super::actor_state::{self, Actor};
use super::director::Director;
use crate::Error;
use crate::backends::broker::tray::TrayRefused;
use crate::backends::broker::{Broker, Place};
use crate::journal::recorder::Draft;

/// A message that is handed out so often keeps coming back; a second time it comes after any single mishap.
const CIRCLING_DELIVERIES: u64 = 3;

/// The broker whose messages lie on the tray, if there is one.
#[derive(Default)]
pub(super) struct MessageMoves {
    broker: Option<Arc<dyn Broker>>,
    /// How often each move was made, so that each choice has a name of its own.
    made: HashMap<String, u64>,
    /// Whether a message has kept coming back since the last move on the tray.
    is_circling: bool,
}

impl MessageMoves {
    /// The tray before this broker.
    pub fn before(broker: Arc<dyn Broker>) -> Self {
        Self { broker: Some(broker), ..Self::default() }
    }

    /// The messages on the tray; `None` where there is none.
    pub fn cards(&self, now_us: u64) -> Option<Vec<Card>> {
        Some(self.broker.as_ref()?.tray()?.cards(now_us))
    }

    /// Whether the hand holds something back.
    pub fn holds(&self) -> bool {
        self.broker.as_ref().and_then(|broker| broker.tray()).is_some_and(|tray| tray.holds())
    }

    /// Takes what an actor did into account.
    pub fn see(&mut self, event: &Event) {
        self.is_circling |= matches!(event, Event::Delivered { delivery: CIRCLING_DELIVERIES.., .. });
    }

    /// Whether a message keeps coming back while another one is held; true once for each such delivery.
    pub fn holds_too_long(&mut self) -> bool {
        std::mem::take(&mut self.is_circling) && self.holds()
    }

    /// Makes a move on the tray, and says what there is to write down.
    async fn make(&self, asked: &TrayMove, now_us: u64) -> Result<Result<Event, TrayRefused>, Error> {
        let Some((broker, tray)) = self.broker.as_ref().and_then(|broker| Some((broker, broker.tray()?)))
        else {
            let sentence =
                "There is no tray in this run: it lies before the consumers of scenarios with messages.";
            return Ok(Err(TrayRefused::NotNow(sentence.into())));
        };
        if asked.act != TrayAct::Redrive {
            return Ok(tray.interfere(asked, now_us).map(|done| {
                Event::Tray(Tray {
                    act: asked.act,
                    card: asked.card.as_str().into(),
                    message: done.message,
                    before: asked.before.as_deref().map(Text::from),
                    again_at_us: done.again_at_us,
                })
            }));
        }
        let letter = match tray.letter_on(&asked.card) {
            Ok(letter) => letter,
            Err(refused) => return Ok(Err(refused)),
        };
        let laid = broker.redrive(&letter, now_us).await;
        let Place { partition, offset } = laid.map_err(|error| Error::new(error.to_string()))?;
        Ok(Ok(Event::Redriven(Redriven { message: letter.message.id, partition, offset })))
    }

    /// Whether there are dead letters that the hand may redrive.
    fn has_letters(&self) -> bool {
        let is_letter = |card: &Card| matches!(card.at, CardAt::Dead { .. });
        self.cards(0).is_some_and(|cards| cards.iter().any(is_letter))
    }
}

impl Director {
    /// The cards as a hand is shown them: the broker knows its consumers by their numbers alone.
    pub(super) fn cards(&self) -> Option<Vec<Card>> {
        let mut cards = self.desk.cards(self.clock_us)?;
        let warehouse = self.actors.iter().find(|actor| actor.name == WAREHOUSE);
        for card in &mut cards {
            if let (CardAt::InHand { by }, Some(warehouse)) = (&mut card.at, warehouse) {
                *by = warehouse.name.to_string();
            }
        }
        Some(cards)
    }

    /// Whether everybody waits, and the hand holds something back.
    pub(super) fn waits_for_the_tray(&self) -> bool {
        let rests = |actor: &Actor| matches!(actor.place, actor_state::Place::Resting(_));
        self.desk.holds()
            && self.actors.iter().any(rests)
            && self.actors.iter().all(|actor| actor.is_at_rest(true))
    }

    /// Whether nobody will do anything any more, and there are dead letters that the hand may redrive.
    pub(super) fn has_letters_in_the_end(&self) -> bool {
        self.next_us().is_none()
            && self.actors.iter().all(|actor| actor.is_at_rest(false))
            && self.desk.has_letters()
    }

    /// Makes a move on the tray, and lets everybody look again.
    pub(super) async fn move_on_tray(&mut self, asked: &TrayMove) -> Result<Result<(), TrayRefused>, Error> {
        let event = match self.desk.make(asked, self.clock_us).await? {
            Ok(event) => event,
            Err(refused) => return Ok(Err(refused)),
        };
        self.desk.is_circling = false;
        let label = asked.to_string();
        let times = self.desk.made.entry(label.clone()).or_default();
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

    /// Makes the move on the tray that a recorded choice names; why not, if it cannot be made.
    pub(super) async fn follow_on_tray(&mut self, choice: &Choice) -> Result<Result<(), String>, Error> {
        let Some(asked) = TrayMove::of_label(&choice.label) else {
            return Ok(Err(format!("{} is no move on the tray", choice.label)));
        };
        Ok(self.move_on_tray(&asked).await?.map_err(TrayRefused::sentence))
    }

    /// Releases the first card that is held. The next one is released when everybody waits again, as a replay does it.
    pub(super) async fn clear_tray(&mut self) -> Result<(), Error> {
        let cards = self.desk.cards(self.clock_us).unwrap_or_default();
        if let Some(card) = cards.into_iter().find(|card| card.at == CardAt::Held) {
            let release = TrayMove { act: TrayAct::Release, card: card.name, before: None };
            if let Err(refused) = self.move_on_tray(&release).await? {
                return Err(Error::new(refused.sentence()));
            }
        }
        Ok(())
    }
}
