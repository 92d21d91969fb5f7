//! Says what the services ask of their broker's client, besides the publishes and acks that go through a `ctx`.

use async_trait::async_trait;
use lab_runner::context::Delivery;

/// The reason that a consumer gives when it has used up its own tries. The event is not delivered again.
pub(crate) const CARRIER_REFUSED: &str = "the carrier refused the shipment";

/// The services' client of the broker.
#[async_trait]
pub(crate) trait BrokerClient: Send + Sync {
    /// Whether the broker is known to be out of reach.
    fn is_down(&self) -> bool;

    /// Returns when there is a message for this consumer.
    async fn wait_for_message(&self, consumer: u64);

    /// Tells the broker that a consumer still works on a delivery, so that it is not given to another one.
    fn keep(&self, delivery: &Delivery);

    /// After a failed ack: why the broker refused it, if it did. The consumer must then [give up](Self::give_up).
    fn take_refusal(&self, delivery: &Delivery) -> Option<String>;

    /// Ends a handled delivery whose ack was refused.
    fn give_up(&self, delivery: &Delivery);
}
