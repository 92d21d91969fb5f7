//! Applies manual actions to in-flight messages that NATS stores.

use model::journal::manual::{InFlightMessage, InFlightMove};

use super::NatsRun;
use crate::backends::broker::in_flight::{InFlightMessages, MessageActionDone, MessageActionRefused};
use crate::backends::broker::{DeadLetter, Delivery};

impl InFlightMessages for NatsRun {
    fn cards(&self, now_us: u64) -> Vec<InFlightMessage> {
        self.tracker().ledger.cards(now_us)
    }

    fn holds(&self) -> bool {
        self.tracker().ledger.holds()
    }

    fn interfere(
        &self,
        action: &InFlightMove,
        now_us: u64,
    ) -> Result<MessageActionDone, MessageActionRefused> {
        let mut tracker = self.tracker();
        let done = tracker.ledger.interfere(action, now_us)?;
        if let Some(place) = done.lost {
            *tracker.dropped.entry(place).or_default() += 1;
        }
        Ok(done)
    }

    fn letter_on(&self, card: &str) -> Result<DeadLetter, MessageActionRefused> {
        self.tracker().ledger.letter_on(card)
    }

    fn loses_ack(&self, delivery: &Delivery) -> bool {
        self.tracker().ledger.loses_ack(delivery)
    }
}
