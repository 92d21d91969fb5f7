//! Implements the embedded broker: a partitioned log in memory, one for each run, driven by run time.
//!
//! The log is not in the run's database. In SQLite, each publish would compete with the strategy for the single write lock,
//! and an open transaction in manual mode would stop the broker.

use futures::future::BoxFuture;
use model::journal::event::Message;
use model::journal::manual::{InFlightMessage, InFlightMove};
use parking_lot::Mutex;

use super::group::{Commit, ConsumerGroup};
use super::in_flight::{InFlightMessages, MessageActionDone, MessageActionRefused};
use super::ledger::Ledger;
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

    fn store(
        &self,
        message: &Message,
        partition: u64,
        now_us: u64,
        from_us: u64,
    ) -> Result<MessagePosition, PublishError> {
        let mut ledger = self.ledger.lock();
        if ledger.knows(&message.id, now_us) {
            return Err(PublishError::Known);
        }
        let place = ledger.next_place(partition).ok_or(PublishError::Full)?;
        ledger.keep(message.clone(), place, now_us, from_us);
        Ok(place)
    }

    fn redrive_now(&self, letter: &DeadLetter, now_us: u64) -> Result<MessagePosition, BackendError> {
        let mut ledger = self.ledger.lock();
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
        self.ledger.lock().published_as(place, seq);
    }

    fn publication(&self, place: MessagePosition) -> Option<u64> {
        self.ledger.lock().publication(place)
    }

    fn prospect(&self, consumer: u64, now_us: u64) -> Availability {
        self.ledger.lock().prospect(consumer, now_us)
    }

    fn take(&self, consumer: u64, now_us: u64) -> BoxFuture<'_, Result<Option<PollResult>, BackendError>> {
        Box::pin(async move { Ok(self.ledger.lock().take(consumer, now_us)) })
    }

    fn take_behind<'a>(
        &'a self,
        first: &'a Delivery,
        now_us: u64,
        at_most: u64,
    ) -> BoxFuture<'a, Result<Vec<Delivery>, BackendError>> {
        Box::pin(async move { Ok(self.ledger.lock().take_behind(first.place, now_us, at_most)) })
    }

    fn release<'a>(&'a self, delivery: &'a Delivery, now_us: u64) -> BoxFuture<'a, Result<(), BackendError>> {
        Box::pin(async move {
            self.ledger.lock().release(delivery, now_us);
            Ok(())
        })
    }

    fn lose(&self, delivery: &Delivery) -> u64 {
        self.ledger.lock().lose_delivery(delivery.place)
    }

    fn double(&self, delivery: &Delivery, now_us: u64) {
        self.ledger.lock().double_delivery(delivery.place, now_us);
    }

    fn ack<'a>(&'a self, deliveries: &'a [Delivery]) -> BoxFuture<'a, Result<(), BackendError>> {
        Box::pin(async move {
            let mut ledger = self.ledger.lock();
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
        Box::pin(async move { Ok(self.ledger.lock().nack(delivery.place, again_us, reason)) })
    }

    fn extend<'a>(
        &'a self,
        delivery: &'a Delivery,
        now_us: u64,
    ) -> BoxFuture<'a, Result<Option<u64>, BackendError>> {
        Box::pin(async move { Ok(self.ledger.lock().extend(delivery, now_us)) })
    }

    fn group(&self) -> Option<&dyn ConsumerGroup> {
        Some(self)
    }

    fn dead_letters(&self) -> BoxFuture<'_, Result<Vec<DeadLetter>, BackendError>> {
        Box::pin(async move { Ok(self.ledger.lock().dead_letters()) })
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

    fn in_flight(&self) -> Option<&dyn InFlightMessages> {
        Some(self)
    }

    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async { Ok(()) })
    }
}

impl ConsumerGroup for Embedded {
    fn commit(&self, delivery: &Delivery) -> Commit {
        self.ledger.lock().commit(delivery)
    }

    fn read_on(&self, delivery: &Delivery, is_processed: bool) {
        self.ledger.lock().read_on(delivery, is_processed);
    }

    fn is_current(&self, delivery: &Delivery) -> bool {
        self.ledger.lock().is_current(delivery)
    }

    fn restart(&self, consumer: u64, now_us: u64) {
        self.ledger.lock().restart(consumer, now_us);
    }
}

impl InFlightMessages for Embedded {
    fn cards(&self, now_us: u64) -> Vec<InFlightMessage> {
        self.ledger.lock().cards(now_us)
    }

    fn holds(&self) -> bool {
        self.ledger.lock().holds()
    }

    fn interfere(
        &self,
        asked: &InFlightMove,
        now_us: u64,
    ) -> Result<MessageActionDone, MessageActionRefused> {
        self.ledger.lock().interfere(asked, now_us)
    }

    fn letter_on(&self, card: &str) -> Result<DeadLetter, MessageActionRefused> {
        self.ledger.lock().letter_on(card)
    }

    fn loses_ack(&self, delivery: &Delivery) -> bool {
        self.ledger.lock().loses_ack(delivery)
    }
}
