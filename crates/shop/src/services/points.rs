//! Names the points that the services pass. At a point, a service can be held up or crashed from outside.

use async_trait::async_trait;
use lab_runner::context::{ActorContext, Delivery, Halt};
use model::journal::event::Message;

use crate::state::error::ShopError;

/// Whether a service gets past a point.
#[derive(Clone, Copy, PartialEq, Eq)]
#[must_use]
pub(crate) enum Fate {
    GoesOn,
    /// The step after the point does not happen, for example because the process has crashed.
    Interrupted,
}

/// The points of one order in the order service, in the order in which it passes them.
#[async_trait]
pub(crate) trait OrderPoints: Send + Sync {
    /// The request has arrived. An error refuses it.
    async fn on_arrival(&self) -> Result<(), ShopError>;

    /// The request is about to begin an attempt, and holds no lock. Attempts count from 1.
    async fn before_attempt(&self, attempt: u64);

    async fn before_lease(&self);

    /// The wait for a lease has run out. Returns whether the request asks again, instead of ending its attempt.
    fn keeps_waiting_for_lease(&self) -> bool;

    async fn after_read_without_lock(&self, attempt: u64);

    async fn after_read_under_mutex(&self);

    async fn after_read_under_row_lock(&self);

    async fn after_read_under_lease(&self, ctx: &mut ActorContext) -> Result<(), Halt>;

    /// The payment check is the last step before the stock is written.
    async fn before_payment_check(&self, attempt: u64);

    /// The service is about to write a later version of the order.
    async fn before_version(&self, version: u64);

    /// A version is committed, and the service is about to publish its event or to wake the relay.
    async fn before_publish(&self, ctx: &mut ActorContext, event: &Message) -> Fate;

    /// The service was interrupted before a publish. Returns when it runs again.
    async fn until_restarted(&self);

    /// The service has tried to publish an event itself, because the outbox is off.
    fn after_direct_publish(&self, event: &Message, is_published: bool);
}

/// The points of the relay.
#[async_trait]
pub(crate) trait RelayPoints: Send + Sync {
    /// The relay is about to ask the outbox for unsent rows.
    fn before_query(&self);

    /// The broker has confirmed these events, and the relay is about to mark their rows as sent.
    async fn before_mark(&self, ctx: &mut ActorContext, confirmed: &[&Message]) -> Result<Fate, Halt>;
}

/// The points of the consumers, which count from 0.
#[async_trait]
pub(crate) trait ConsumerPoints: Send + Sync {
    /// The consumer has an event in hand, and is about to begin its transaction.
    async fn before_handling(&self, ctx: &mut ActorContext, consumer: u64, delivery: &Delivery);

    /// The carrier has refused an order's shipment, and the transaction was rolled back.
    fn on_refused_shipment(&self, order: u64);

    /// The event's effects are committed, and the broker does not know that yet.
    async fn before_ack(&self, ctx: &mut ActorContext, consumer: u64, delivery: &Delivery) -> Fate;

    /// The broker has refused an ack. `sentence` says why.
    fn on_refused_ack(&self, sentence: &str);

    /// The consumer is done with a delivery, and is about to take its next one.
    async fn after_delivery(&self, consumer: u64, delivery: &Delivery);

    /// A buffered event of this order was applied without a delivery, because the buffer was switched off.
    fn after_flush(&self, order: u64);
}
