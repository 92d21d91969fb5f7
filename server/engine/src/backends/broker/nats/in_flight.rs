//! The tray before NATS: the ledger decides what is due, so the hand may move what NATS keeps.

use lab::hand::{Card, TrayMove};

use super::NatsRun;
use crate::backends::broker::tray::{Tray, TrayDone, TrayRefused};
use crate::backends::broker::{DeadLetter, Delivery};

impl Tray for NatsRun {
    fn cards(&self, now_us: u64) -> Vec<Card> {
        self.desk().ledger.cards(now_us)
    }

    fn holds(&self) -> bool {
        self.desk().ledger.holds()
    }

    fn interfere(&self, asked: &TrayMove, now_us: u64) -> Result<TrayDone, TrayRefused> {
        let mut desk = self.desk();
        let done = desk.ledger.interfere(asked, now_us)?;
        if let Some(place) = done.lost {
            *desk.dropped.entry(place).or_default() += 1;
        }
        Ok(done)
    }

    fn letter_on(&self, card: &str) -> Result<DeadLetter, TrayRefused> {
        self.desk().ledger.letter_on(card)
    }

    fn loses_ack(&self, delivery: &Delivery) -> bool {
        self.desk().ledger.loses_ack(delivery)
    }
}
