//! Implements the broker interface on a run's NATS stream.

use std::collections::BTreeSet;

use async_nats::connection::State;
use async_nats::jetstream::AckKind;
use futures::future::BoxFuture;
use model::journal::event::Message;

use super::NatsRun;
use crate::backends::broker::in_flight::InFlightMessages;
use crate::backends::broker::{
    Availability, Broker, DeadLetter, Delivery, DeliveryCount, MessagePosition, PollResult, PublishError,
    SetAside,
};
use crate::backends::store::BackendError;

impl Broker for NatsRun {
    fn version(&self) -> String {
        let version = &self.nats.version;
        format!(
            "{version}, JetStream, which stores, delivers and redelivers; the run decides which delivery goes to which consumer, and when"
        )
    }

    fn publish<'a>(
        &'a self,
        message: &'a Message,
        partition: u64,
        now_us: u64,
        from_us: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, PublishError>> {
        Box::pin(self.store(message, partition, now_us, from_us))
    }

    fn published_as(&self, place: MessagePosition, seq: u64) {
        self.tracker().ledger.published_as(place, seq);
    }

    fn publication(&self, place: MessagePosition) -> Option<u64> {
        self.tracker().ledger.publication(place)
    }

    fn prospect(&self, consumer: u64, now_us: u64) -> Availability {
        self.tracker().ledger.prospect(consumer, now_us)
    }

    fn take(&self, consumer: u64, now_us: u64) -> BoxFuture<'_, Result<Option<PollResult>, BackendError>> {
        Box::pin(self.deliver_next(consumer, now_us))
    }

    fn take_behind<'a>(
        &'a self,
        first: &'a Delivery,
        now_us: u64,
        at_most: u64,
    ) -> BoxFuture<'a, Result<Vec<Delivery>, BackendError>> {
        Box::pin(self.deliver_behind(first, now_us, at_most))
    }

    fn release<'a>(&'a self, delivery: &'a Delivery, now_us: u64) -> BoxFuture<'a, Result<(), BackendError>> {
        Box::pin(async move {
            if !self.tracker().ledger.release(delivery, now_us) {
                return Ok(());
            }
            self.send_acks(&[delivery.place], AckKind::Nak(None)).await
        })
    }

    fn lose(&self, delivery: &Delivery) -> u64 {
        self.tracker().ledger.lose_delivery(delivery.place)
    }

    fn double(&self, delivery: &Delivery, now_us: u64) {
        self.tracker().ledger.double_delivery(delivery.place, now_us);
    }

    fn ack<'a>(&'a self, deliveries: &'a [Delivery]) -> BoxFuture<'a, Result<(), BackendError>> {
        Box::pin(async move {
            // A message and its copy may be acknowledged together.
            let places: BTreeSet<MessagePosition> =
                deliveries.iter().map(|delivery| delivery.place).collect();
            // A message that another consumer acknowledged is finished at the server, but may still have a copy in the
            // network.
            let is_open = |place: &&MessagePosition| self.tracker().ledger.ends_with_ack(**place);
            let open: Vec<MessagePosition> = places.iter().filter(is_open).copied().collect();
            self.send_acks(&open, AckKind::Ack).await?;
            let mut tracker = self.tracker();
            places.into_iter().for_each(|place| tracker.ledger.ack(place));
            Ok(())
        })
    }

    /// NATS gets the message back at once; run time decides when it is fetched again.
    fn nack<'a>(
        &'a self,
        delivery: &'a Delivery,
        again_us: u64,
        reason: &'a str,
    ) -> BoxFuture<'a, Result<Option<DeadLetter>, BackendError>> {
        Box::pin(async move {
            let dead = self.tracker().ledger.nack(delivery.place, again_us, reason);
            match &dead {
                Some(letter) => self.store_dead_letter(letter).await?,
                None => self.send_acks(&[delivery.place], AckKind::Nak(None)).await?,
            }
            Ok(dead)
        })
    }

    fn extend<'a>(
        &'a self,
        delivery: &'a Delivery,
        now_us: u64,
    ) -> BoxFuture<'a, Result<Option<u64>, BackendError>> {
        Box::pin(async move {
            let until_us = self.tracker().ledger.extend(delivery, now_us);
            if until_us.is_some() {
                self.report_progress(delivery.place).await?;
            }
            Ok(until_us)
        })
    }

    fn take_set_aside(&self) -> Vec<SetAside> {
        let mut tracker = self.tracker();
        let unused = tracker.tally.take_set_aside().into_iter();
        unused
            .filter_map(|(place, delivery)| {
                Some(SetAside { message: tracker.ledger.id_at(place)?.clone(), delivery })
            })
            .collect()
    }

    fn count_deliveries(&self) -> BoxFuture<'_, Result<Option<DeliveryCount>, BackendError>> {
        Box::pin(async move { self.count().await.map(Some) })
    }

    fn dead_letters(&self) -> BoxFuture<'_, Result<Vec<DeadLetter>, BackendError>> {
        Box::pin(self.read_dead_letters())
    }

    fn redrive<'a>(
        &'a self,
        letter: &'a DeadLetter,
        now_us: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, BackendError>> {
        Box::pin(self.republish(letter, now_us))
    }

    fn is_reached(&self) -> Option<bool> {
        Some(self.nats.client().connection_state() == State::Connected)
    }

    fn in_flight(&self) -> Option<&dyn InFlightMessages> {
        Some(self)
    }

    fn settled(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(self.check_unfinished())
    }

    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move { self.nats.remove(&self.stream.cached_info().config.name).await })
    }
}
