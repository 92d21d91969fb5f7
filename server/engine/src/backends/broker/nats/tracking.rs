//! Tracks when a run's messages in NATS are due, and which of them NATS has delivered.

use std::collections::HashMap;

use async_nats::jetstream::Message as Handed;
use lab::event::{Message, Text};

use super::tally::Tally;
use crate::backends::broker::ledger::Ledger;
use crate::backends::broker::{Place, Terms};
use crate::backends::store::PortError;

pub(super) struct Tracker {
    pub ledger: Ledger,
    pub tally: Tally,
    /// By its number in the stream.
    pub places: HashMap<u64, Place>,
    /// Handed out by NATS, and not due yet.
    pub aside: HashMap<Place, Handed>,
    /// The latest delivery of each message that a consumer holds.
    pub in_hand: HashMap<Place, Handed>,
    /// How many deliveries the user has dropped that NATS has yet to make.
    pub dropped: HashMap<Place, u64>,
    /// Where a dead letter lies in the stream.
    pub dead: HashMap<Place, u64>,
    /// Where a message lies that was published last under its id, where ids are known for a while.
    latest: HashMap<Text, Place>,
    has_window: bool,
}

impl Tracker {
    pub fn new(terms: Terms) -> Self {
        Self {
            ledger: Ledger::new(terms),
            tally: Tally::default(),
            places: HashMap::new(),
            aside: HashMap::new(),
            in_hand: HashMap::new(),
            dropped: HashMap::new(),
            dead: HashMap::new(),
            latest: HashMap::new(),
            has_window: terms.window_us.is_some(),
        }
    }

    /// Where a message lies that has the same id and was published within the window.
    pub fn known_at(&self, id: &str, now_us: u64) -> Option<Place> {
        self.latest.get(id).copied().filter(|_| self.ledger.knows(id, now_us))
    }

    /// Keeps in mind what NATS keeps under this number.
    pub fn keep(&mut self, message: &Message, place: Place, sequence: u64, now_us: u64, from_us: u64) {
        if self.has_window {
            self.latest.insert(message.id.clone(), place);
        }
        self.places.insert(sequence, place);
        self.ledger.keep(message.clone(), place, now_us, from_us);
    }

    /// Keeps what NATS handed out until it is due. Gives back what the run has done with.
    pub fn lay_aside(&mut self, handed: Handed) -> Result<Option<Handed>, PortError> {
        let info = handed.info().map_err(|error| PortError::Broken(format!("NATS: {error}")))?;
        let place = self.places.get(&info.stream_sequence).copied();
        let place = place.ok_or_else(|| {
            PortError::Broken("NATS delivered a message that this run did not publish".into())
        })?;
        self.tally.fetched(place, info.delivered.unsigned_abs());
        if self.ledger.is_done(place) {
            return Ok(Some(handed));
        }
        self.aside.insert(place, handed);
        Ok(None)
    }

    /// A consumer receives this delivery.
    pub fn receive(&mut self, place: Place, handed: Handed) {
        self.tally.receive(place, handed.info().map_or(0, |info| info.delivered.unsigned_abs()));
        self.in_hand.insert(place, handed);
    }

    /// Removes and returns the latest delivery of a message.
    pub fn give_up(&mut self, place: &Place) -> Option<Handed> {
        let in_hand = self.in_hand.remove(place);
        self.aside.remove(place).or(in_hand)
    }
}
