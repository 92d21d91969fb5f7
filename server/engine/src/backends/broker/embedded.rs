//! Implements the embedded broker: a partitioned log in memory, one for each run, driven by run time.
//!
//! The log is not in the run's database. In SQLite, each publish would compete with the strategy for the single write lock,
//! and an open transaction in manual mode would stop the broker.

use std::sync::{Mutex, MutexGuard, PoisonError};

use futures::future::BoxFuture;
use lab::journal::event::Message;
use lab::journal::hand::{InFlightMessage, InFlightMove};

use super::group::{Commit, ConsumerGroup};
use super::ledger::Ledger;
use super::tray::{InFlightMessages, MessageActionDone, MessageActionRefused};
use super::{
    Availability, Broker, BrokerSettings, DeadLetter, Delivery, MessagePosition, PollResult, PublishError,
};
use crate::backends::store::BackendError;

/// One run's in-memory broker.
#[derive(Debug)]
pub struct Embedded {
    ledger: Mutex<Ledger>,
}

impl Embedded {
    /// Creates an empty broker.
    pub fn new(terms: BrokerSettings) -> Self {
        Self { ledger: Mutex::new(Ledger::new(terms)) }
    }

    fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn store(
        &self,
        message: &Message,
        partition: u64,
        now_us: u64,
        from_us: u64,
    ) -> Result<MessagePosition, PublishError> {
        let mut ledger = self.ledger();
        if ledger.knows(&message.id, now_us) {
            return Err(PublishError::Known);
        }
        let place = ledger.next_place(partition).ok_or(PublishError::Full)?;
        ledger.keep(message.clone(), place, now_us, from_us);
        Ok(place)
    }

    fn redrive_now(&self, letter: &DeadLetter, now_us: u64) -> Result<MessagePosition, BackendError> {
        let mut ledger = self.ledger();
        let full = || BackendError::Broken("the broker is full".into());
        let place = ledger.next_place(letter.place.partition).ok_or_else(full)?;
        ledger.redrive(letter, place, now_us);
        Ok(place)
    }
}

impl Broker for Embedded {
    fn version(&self) -> String {
        "embedded log, in memory; its network is simulated".into()
    }

    fn publish<'a>(
        &'a self,
        message: &'a Message,
        partition: u64,
        now_us: u64,
        from_us: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, PublishError>> {
        Box::pin(async move { self.store(message, partition, now_us, from_us) })
    }

    fn published_as(&self, place: MessagePosition, seq: u64) {
        self.ledger().published_as(place, seq);
    }

    fn publication(&self, place: MessagePosition) -> Option<u64> {
        self.ledger().publication(place)
    }

    fn prospect(&self, consumer: u64, now_us: u64) -> Availability {
        self.ledger().prospect(consumer, now_us)
    }

    fn take(&self, consumer: u64, now_us: u64) -> BoxFuture<'_, Result<Option<PollResult>, BackendError>> {
        Box::pin(async move { Ok(self.ledger().take(consumer, now_us)) })
    }

    fn take_behind<'a>(
        &'a self,
        first: &'a Delivery,
        now_us: u64,
        at_most: u64,
    ) -> BoxFuture<'a, Result<Vec<Delivery>, BackendError>> {
        Box::pin(async move { Ok(self.ledger().take_behind(first.place, now_us, at_most)) })
    }

    fn release<'a>(&'a self, delivery: &'a Delivery, now_us: u64) -> BoxFuture<'a, Result<(), BackendError>> {
        Box::pin(async move {
            self.ledger().release(delivery, now_us);
            Ok(())
        })
    }

    fn lose(&self, delivery: &Delivery) -> u64 {
        self.ledger().lose_delivery(delivery.place)
    }

    fn double(&self, delivery: &Delivery, now_us: u64) {
        self.ledger().double_delivery(delivery.place, now_us);
    }

    fn ack<'a>(&'a self, deliveries: &'a [Delivery]) -> BoxFuture<'a, Result<(), BackendError>> {
        Box::pin(async move {
            let mut ledger = self.ledger();
            deliveries.iter().for_each(|delivery| ledger.ack(delivery.place));
            Ok(())
        })
    }

    fn nack<'a>(
        &'a self,
        delivery: &'a Delivery,
        again_us: u64,
        reason: &'a str,
    ) -> BoxFuture<'a, Result<Option<DeadLetter>, BackendError>> {
        Box::pin(async move { Ok(self.ledger().nack(delivery.place, again_us, reason)) })
    }

    fn extend<'a>(
        &'a self,
        delivery: &'a Delivery,
        now_us: u64,
    ) -> BoxFuture<'a, Result<Option<u64>, BackendError>> {
        Box::pin(async move { Ok(self.ledger().extend(delivery, now_us)) })
    }

    fn group(&self) -> Option<&dyn ConsumerGroup> {
        Some(self)
    }

    fn dead_letters(&self) -> BoxFuture<'_, Result<Vec<DeadLetter>, BackendError>> {
        Box::pin(async move { Ok(self.ledger().dead_letters()) })
    }

    fn redrive<'a>(
        &'a self,
        letter: &'a DeadLetter,
        now_us: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, BackendError>> {
        Box::pin(async move { self.redrive_now(letter, now_us) })
    }

    fn settled(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async { Ok(()) })
    }

    fn tray(&self) -> Option<&dyn InFlightMessages> {
        Some(self)
    }

    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async { Ok(()) })
    }
}

impl ConsumerGroup for Embedded {
    fn commit(&self, delivery: &Delivery) -> Commit {
        self.ledger().commit(delivery)
    }

    fn read_on(&self, delivery: &Delivery, is_processed: bool) {
        self.ledger().read_on(delivery, is_processed);
    }

    fn is_current(&self, delivery: &Delivery) -> bool {
        self.ledger().is_current(delivery)
    }

    fn restart(&self, consumer: u64, now_us: u64) {
        self.ledger().restart(consumer, now_us);
    }
}

impl InFlightMessages for Embedded {
    fn cards(&self, now_us: u64) -> Vec<InFlightMessage> {
        self.ledger().cards(now_us)
    }

    fn holds(&self) -> bool {
        self.ledger().holds()
    }

    fn interfere(
        &self,
        asked: &InFlightMove,
        now_us: u64,
    ) -> Result<MessageActionDone, MessageActionRefused> {
        self.ledger().interfere(asked, now_us)
    }

    fn letter_on(&self, card: &str) -> Result<DeadLetter, MessageActionRefused> {
        self.ledger().letter_on(card)
    }

    fn loses_ack(&self, delivery: &Delivery) -> bool {
        self.ledger().loses_ack(delivery)
    }
}
