//! Tracks when a run's messages in NATS are due, and which of them NATS has delivered.

use std::collections::HashMap;

use async_nats::jetstream::Message as NatsMessage;
use model::journal::event::{Message, Text};

use super::tally::Tally;
use crate::backends::broker::ledger::Ledger;
use crate::backends::broker::{BrokerSettings, MessagePosition};
use crate::backends::store::BackendError;

pub(super) struct Tracker {
    pub ledger: Ledger,
    pub tally: Tally,
    /// Each message's position, by its sequence number in the stream.
    pub places: HashMap<u64, MessagePosition>,
    /// Messages that NATS has delivered before they are due.
    pub early: HashMap<MessagePosition, NatsMessage>,
    /// The latest delivery of each message that a consumer holds.
    pub in_progress: HashMap<MessagePosition, NatsMessage>,
    /// For each message, the deliveries that the user has dropped and that NATS has yet to make.
    pub dropped: HashMap<MessagePosition, u64>,
    /// The stream sequence number of each dead letter.
    pub dead_letter_sequences: HashMap<MessagePosition, u64>,
    /// The position of the latest message with each id. It is filled only if the run has a duplicate window.
    latest: HashMap<Text, MessagePosition>,
    has_window: bool,
}

impl Tracker {
    pub(super) fn new(terms: BrokerSettings) -> Self {
        Self {
            ledger: Ledger::new(terms),
            tally: Tally::default(),
            places: HashMap::new(),
            early: HashMap::new(),
            in_progress: HashMap::new(),
            dropped: HashMap::new(),
            dead_letter_sequences: HashMap::new(),
            latest: HashMap::new(),
            has_window: terms.window_us.is_some(),
        }
    }

    /// The position of a message that has this id and was published within the duplicate window.
    pub(crate) fn known_at(&self, id: &str, now_us: u64) -> Option<MessagePosition> {
        self.latest.get(id).copied().filter(|_| self.ledger.knows(id, now_us))
    }

    /// Records that NATS has stored a message under this sequence number.
    pub(crate) fn record_stored(
        &mut self,
        message: &Message,
        place: MessagePosition,
        sequence: u64,
        now_us: u64,
        from_us: u64,
    ) {
        if self.has_window {
            self.latest.insert(message.id.clone(), place);
        }
        self.places.insert(sequence, place);
        self.ledger.keep(message.clone(), place, now_us, from_us);
    }

    /// Holds a delivery of NATS until it is due. Returns it if the run has already finished with its message.
    pub(crate) fn hold_until_due(
        &mut self,
        delivered: NatsMessage,
    ) -> Result<Option<NatsMessage>, BackendError> {
        let info = delivered.info().map_err(|error| BackendError::Broken(format!("NATS: {error}")))?;
        let place = self.places.get(&info.stream_sequence).copied();
        let place = place.ok_or_else(|| {
            BackendError::Broken("NATS delivered a message that this run did not publish".into())
        })?;
        self.tally.fetched(place, info.delivered.unsigned_abs());
        if self.ledger.is_done(place) {
            return Ok(Some(delivered));
        }
        self.early.insert(place, delivered);
        Ok(None)
    }

    /// A consumer receives this delivery.
    pub(super) fn receive(&mut self, place: MessagePosition, delivered: NatsMessage) {
        self.tally.receive(place, delivered.info().map_or(0, |info| info.delivered.unsigned_abs()));
        self.in_progress.insert(place, delivered);
    }

    /// Removes and returns the latest delivery of a message.
    pub(crate) fn take_latest(&mut self, place: &MessagePosition) -> Option<NatsMessage> {
        let in_progress = self.in_progress.remove(place);
        self.early.remove(place).or(in_progress)
    }
}
