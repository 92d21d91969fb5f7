//! Defines a broker topic for a shop that runs without end: it forgets acknowledged messages and keeps real time.

mod memory;
mod owners;

use std::time::Duration;

use futures::future::BoxFuture;
use model::journal::event::Message;
use model::shop::BrokerState;

use super::{DeadLetter, Delivery, MessagePosition};
use crate::backends::store::BackendError;
pub use memory::MemoryTopic;
pub(super) use model::shop::{CONSUMERS_MAX, PARTITIONS_MAX};
pub(super) use owners::Owners;

/// After this many failed deliveries a message is a dead letter.
pub const DELIVERIES_MAX: u64 = 3;

/// The broker's answer to an acknowledgement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Ack {
    /// The message is not delivered again, unless the broker fails.
    Accepted,
    /// The consumer had lost the message, for this reason. Another consumer gets it, or has got it.
    Refused(String),
}

/// The ways in which a broker does the work of the shop's simulated network itself.
#[derive(Debug, Clone, Copy, Default)]
pub struct Abilities {
    /// A duplicate is a handled message that its consumer gives back.
    pub repeats: bool,
    /// A consumer can keep one message unacknowledged while it handles later ones.
    pub reorders: bool,
    /// [`Topic::add_partition`] works.
    pub adds_partitions: bool,
    /// The broker has a queue or a topic of dead letters.
    pub keeps_dead_letters: bool,
}

/// A partitioned topic with at-least-once delivery.
///
/// The partitions go to the consumers in turn, and a consumer gets one message at a time. If the topic is shared, any
/// consumer gets the next message of any partition. A consumer keeps a message for as long as it lives, as with a
/// heartbeat. A new topic has one consumer for each partition.
///
/// The shop settles a message by its [`Delivery`], because after a rebalance two consumers have the same position. The
/// methods that take a position serve brokers that need no more than that.
pub trait Topic: Send + Sync {
    /// The broker's name and version.
    fn version(&self) -> String;
    /// Stores a message at the end of a partition.
    fn append<'a>(
        &'a self,
        message: &'a Message,
        partition: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, BackendError>>;
    /// Whether [`Topic::take`] would deliver a message now.
    fn is_ready(&self, consumer: u64) -> bool;
    /// Delivers the consumer's next message.
    fn take(&self, consumer: u64) -> Option<Delivery>;
    /// Removes a delivered message.
    fn ack(&self, place: MessagePosition) -> BoxFuture<'_, Result<(), BackendError>>;
    /// Has a delivered message redelivered after a delay.
    fn nack(&self, place: MessagePosition, delay: Duration) -> BoxFuture<'_, Result<(), BackendError>>;
    /// Stops the heartbeat of a delivered message, so that it is redelivered when its timeout ends.
    fn abandon(&self, place: MessagePosition);
    /// Switches between competing consumers and one consumer for each partition.
    fn share(&self, is_shared: bool) -> BoxFuture<'_, Result<(), BackendError>>;
    /// Changes the number of consumers. One that has to leave still settles the messages that it has.
    fn set_consumers(&self, consumers: u64);
    /// The unacknowledged messages of each partition.
    fn lag(&self) -> BoxFuture<'_, Result<Vec<u64>, BackendError>>;
    /// Checks, without a request, that the broker can be reached.
    ///
    /// # Errors
    /// While the connection is known to be down.
    fn check_connected(&self) -> Result<(), BackendError> {
        Ok(())
    }
    /// Waits until every earlier append that failed, but was stored all the same, has been consumed.
    fn wait_until_consumed(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(std::future::ready(Ok(())))
    }
    /// Does the topic's background work, and never returns.
    fn drive(&self) -> BoxFuture<'_, ()> {
        Box::pin(std::future::pending())
    }
    /// Says what the broker does itself.
    fn abilities(&self) -> Abilities {
        Abilities::default()
    }
    /// Acknowledges a delivery, or commits its offset.
    fn acknowledge<'a>(&'a self, delivery: &'a Delivery) -> BoxFuture<'a, Result<Ack, BackendError>> {
        Box::pin(async move { self.ack(delivery.place).await.map(|()| Ack::Accepted) })
    }
    /// Has a delivery repeated at once, although nothing is wrong with its message.
    fn requeue<'a>(&'a self, delivery: &'a Delivery) -> BoxFuture<'a, Result<(), BackendError>> {
        self.nack(delivery.place, Duration::ZERO)
    }
    /// Has a delivery that failed repeated after a delay.
    fn reject<'a>(
        &'a self,
        delivery: &'a Delivery,
        delay: Duration,
    ) -> BoxFuture<'a, Result<(), BackendError>> {
        self.nack(delivery.place, delay)
    }
    /// A consumer will try a delivery again by itself, however long that takes, and must not lose it meanwhile.
    fn keep(&self, _delivery: &Delivery) {}
    /// Ends the last delivery of a message that has failed for good.
    fn dead_letter<'a>(&'a self, delivery: &'a Delivery) -> BoxFuture<'a, Result<(), BackendError>> {
        self.ack(delivery.place)
    }
    /// The dead letters that were last seen in the broker, if it keeps them.
    fn dead_letters(&self) -> Vec<DeadLetter> {
        Vec::new()
    }
    /// Removes a dead letter that was published again.
    fn remove_dead_letter(&self, _place: MessagePosition) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(std::future::ready(Ok(())))
    }
    /// Kills the consumer of a delivery, and lets it restart.
    fn crash(&self, delivery: &Delivery) {
        self.abandon(delivery.place);
    }
    /// A consumer stalls with a delivery, for so long that it will lose it, and its partition.
    fn stall(&self, _consumer: u64, delivery: &Delivery) {
        self.abandon(delivery.place);
    }
    /// A stalled consumer has settled its delivery, and takes messages again.
    fn rejoin(&self, _consumer: u64) {}
    /// Closes the connections of the producer and the consumers, or lets them open again.
    fn set_cut(&self, _is_cut: bool) {}
    /// The owners of the partitions, and the broker's numbers as of the last [`Topic::lag`].
    fn broker_state(&self) -> BrokerState {
        BrokerState::default()
    }
    /// The number of partitions.
    fn partitions(&self) -> u64 {
        self.broker_state().lanes.iter().filter(|lane| lane.partition.is_some()).count() as u64
    }
    /// Adds an empty partition, and returns the new number of partitions. Calls must not overlap.
    fn add_partition(&self) -> BoxFuture<'_, Result<u64, BackendError>> {
        let refusal = format!("A topic on {} cannot get another partition.", self.version());
        Box::pin(std::future::ready(Err(BackendError::Lost(refusal))))
    }
    /// Removes the topic.
    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>>;
}

/// The number of partitions after one is added to `partitions`, if the limit allows it.
pub(super) fn one_more(partitions: u64) -> Result<u64, BackendError> {
    if partitions < PARTITIONS_MAX {
        return Ok(partitions + 1);
    }
    Err(BackendError::Lost(format!("A topic has at most {PARTITIONS_MAX} partitions; reset the shop.")))
}

/// The `number`th delivery of a message.
pub(super) fn delivery(message: Message, place: MessagePosition, number: u64) -> Delivery {
    Delivery {
        message,
        seq: 0,
        place,
        generation: 1,
        number,
        attempt: number,
        redriven: false,
        copy: false,
        card: 1,
    }
}

/// A dead letter as a broker keeps it.
pub(super) fn dead_letter(message: Message, place: MessagePosition) -> DeadLetter {
    let reason = "the delivery limit was reached".into();
    DeadLetter { message, place, deliveries: DELIVERIES_MAX, reason, redriven: false }
}
