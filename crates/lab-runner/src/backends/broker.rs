//! Defines the interface of a message broker with at-least-once delivery.
//!
//! A message is delivered under a lease (the ack timeout). After an ack it is never delivered again. After a nack, or
//! when the lease expires, it is redelivered. After too many deliveries it becomes a dead letter. With *shared*
//! consumers, each takes the next free message, so two messages with one key may be handled at once. With
//! *partitioned* consumers, a key always maps to one partition and a partition has one consumer. Its next message is
//! delivered only after the previous one is acknowledged, or in the same batch.
//!
//! Actors reach every kind of broker through the same simulated [`network`].

mod address;
pub mod embedded;
pub(crate) mod group;
pub(crate) mod in_flight;
#[cfg(feature = "kafka")]
mod kafka;
pub mod ledger;
pub(crate) mod named;
pub mod nats;
pub mod network;
pub(crate) mod producer;
mod rabbitmq;
pub mod shop_brokers;
pub mod standing;
mod topology;

use futures::future::BoxFuture;
use model::journal::event::{Message, Text};

use crate::backends::store::BackendError;
use group::ConsumerGroup;
use in_flight::InFlightMessages;
pub use topology::{Topology, forwarder};

/// The default ack timeout, in microseconds of run time.
pub const LEASE_US: u64 = model::spec::settings::ACK_TIMEOUT_MS_DEFAULT * 1_000;
/// The most messages that one run's broker keeps.
pub(crate) const MESSAGES_MAX: usize = 300_000;

/// The settings of a run's broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BrokerSettings {
    /// How messages are spread over consumers.
    pub topology: Topology,
    /// The ack timeout, in microseconds of run time.
    pub lease_us: u64,
    /// Whether a partition moves to the next consumer when a message's lease expires.
    pub rebalances: bool,
    /// A message becomes a dead letter after this many deliveries; 0 means never.
    pub attempts_max: u64,
    /// The deduplication window, in microseconds of run time: a second publish of an id within it is dropped. `None`
    /// turns deduplication off.
    pub window_us: Option<u64>,
    /// The most unacknowledged messages of one partition. Shared consumers have no limit.
    pub together_max: u64,
    /// The run time at which the last consumer joins and gets its partitions; `None` if all are there from the start.
    pub joins_us: Option<u64>,
}

/// A message's position in the broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct MessagePosition {
    /// The partition, from 0.
    pub partition: u64,
    /// The offset in the partition, from 0.
    pub offset: u64,
}

/// A message that a consumer has received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Delivery {
    /// The message.
    pub message: Message,
    /// The entry that published it.
    pub seq: u64,
    /// The message's position.
    pub place: MessagePosition,
    /// The generation of the partition's owner at this delivery, from 1; always 1 for shared consumers.
    pub generation: u64,
    /// The message's delivery count, from 1.
    pub number: u64,
    /// The delivery count since the latest redrive.
    pub attempt: u64,
    /// Whether the message was redriven from the dead letters.
    pub redriven: bool,
    /// Whether this is a duplicate that the network made, unknown to the broker.
    pub copy: bool,
    /// Which in-flight copy of its message this is, from 1.
    pub card: u64,
}

/// A message that is no longer delivered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeadLetter {
    /// The message.
    pub message: Message,
    /// The message's last position.
    pub place: MessagePosition,
    /// The number of times that it was delivered.
    pub deliveries: u64,
    /// The reason why it became a dead letter.
    pub reason: String,
    /// Whether it was redriven before, and failed again.
    pub redriven: bool,
}

/// The result of a consumer's poll.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PollResult {
    /// A message.
    Delivery(Delivery),
    /// The next message had been delivered too often, and became a dead letter.
    Dead(DeadLetter),
    /// A rebalance gave this consumer a partition; its messages come with the next poll.
    Moved {
        /// The partition.
        partition: u64,
        /// The previous owner's consumer number, from 0.
        from: u64,
        /// The partition's new generation.
        generation: u64,
        /// Whether it moved because the new owner joined, and not because the old one timed out.
        joined: bool,
    },
    /// The next message would be rejected forever, so it is no longer delivered and the run can end.
    Stuck {
        /// The message.
        message: Message,
        /// The message's position.
        place: MessagePosition,
        /// The number of times that it was delivered.
        deliveries: u64,
        /// The number of messages that wait behind it.
        behind: u64,
    },
}

/// When a consumer can get its next message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Availability {
    /// A message can be taken now.
    Ready,
    /// Nothing before this run time.
    At(u64),
    /// Nothing until the next publish.
    Nothing,
}

/// The reason why the broker did not store a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PublishError {
    /// The broker is unreachable.
    Unreachable,
    /// The broker stored a message with this id within its deduplication window.
    Known,
    /// The broker already holds `MESSAGES_MAX` messages.
    Full,
    /// A real broker does not respond.
    Lost(BackendError),
}

/// A delivery that a real broker made, and that no consumer received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SetAside {
    /// The message's id.
    pub message: Text,
    /// The broker's own delivery count for that message, from 1.
    pub delivery: u64,
}

/// The number of deliveries that a real broker made in a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DeliveryCount {
    /// All of them, by the broker's own count.
    pub made: u64,
    /// Those that no consumer received.
    pub set_aside: u64,
}

/// One run's share of a message broker. Times are run times in microseconds.
pub trait Broker: Send + Sync {
    /// Returns the broker's name and version, with anything that a reader of the run must know about it.
    fn version(&self) -> String;
    /// Stores a message in a partition at `now_us`. It is not delivered before `from_us`.
    fn publish<'a>(
        &'a self,
        message: &'a Message,
        partition: u64,
        now_us: u64,
        from_us: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, PublishError>>;
    /// Notes the entry that published a message, once that is recorded.
    fn published_as(&self, place: MessagePosition, seq: u64);
    /// Returns the entry that published a message, once it has been noted.
    fn publication(&self, place: MessagePosition) -> Option<u64>;
    /// Returns when a consumer can get its next message.
    fn prospect(&self, consumer: u64, now_us: u64) -> Availability;
    /// Delivers a message under a lease; `None` when none is due.
    fn take(&self, consumer: u64, now_us: u64) -> BoxFuture<'_, Result<Option<PollResult>, BackendError>>;
    /// Delivers up to `at_most` due messages that follow a delivery in its partition, in order and under the same
    /// lease. Returns none for shared consumers.
    fn take_behind<'a>(
        &'a self,
        first: &'a Delivery,
        now_us: u64,
        at_most: u64,
    ) -> BoxFuture<'a, Result<Vec<Delivery>, BackendError>>;
    /// Takes back a message that its consumer has not tried to handle. This is not an attempt, and the message is due
    /// at once. Does nothing if it has been redelivered since.
    fn release<'a>(&'a self, delivery: &'a Delivery, now_us: u64) -> BoxFuture<'a, Result<(), BackendError>>;
    /// Marks a delivery as lost in the network. Returns the time of the redelivery, when its lease expires.
    fn lose(&self, delivery: &Delivery) -> u64;
    /// Duplicates a delivery in the network. The copy is due at once.
    fn double(&self, delivery: &Delivery, now_us: u64);
    /// Acknowledges deliveries that one consumer received from one partition.
    fn ack<'a>(&'a self, deliveries: &'a [Delivery]) -> BoxFuture<'a, Result<(), BackendError>>;
    /// Takes a message back, to redeliver it from this time on. Returns the dead letter if that was its last attempt.
    fn nack<'a>(
        &'a self,
        delivery: &'a Delivery,
        again_us: u64,
        reason: &'a str,
    ) -> BoxFuture<'a, Result<Option<DeadLetter>, BackendError>>;
    /// Restarts a delivery's ack timeout, and returns when it now expires. `None` if the message has been redelivered
    /// or acknowledged since, or if the broker has no heartbeats.
    fn extend<'a>(
        &'a self,
        _delivery: &'a Delivery,
        _now_us: u64,
    ) -> BoxFuture<'a, Result<Option<u64>, BackendError>> {
        Box::pin(async { Ok(None) })
    }
    /// Returns the broker's consumer group, if it has offset commits.
    fn group(&self) -> Option<&dyn ConsumerGroup> {
        None
    }
    /// Returns the deliveries that were set aside since the last call.
    fn take_set_aside(&self) -> Vec<SetAside> {
        Vec::new()
    }
    /// Counts a real broker's deliveries at the end of the run, and sets aside those that are left over.
    fn count_deliveries(&self) -> BoxFuture<'_, Result<Option<DeliveryCount>, BackendError>> {
        Box::pin(async { Ok(None) })
    }
    /// Returns the dead letters, in the order of their source.
    fn dead_letters(&self) -> BoxFuture<'_, Result<Vec<DeadLetter>, BackendError>>;
    /// Publishes a dead letter again, at the end of its partition.
    fn redrive<'a>(
        &'a self,
        letter: &'a DeadLetter,
        now_us: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, BackendError>>;
    /// Waits until the broker reports no pending messages except the known ones, so that an idle run stays idle. A
    /// broker with its own clock may lag a little.
    fn settled(&self) -> BoxFuture<'_, Result<(), BackendError>>;
    /// Whether a real broker is connected now; `None` for one in this process.
    fn is_reached(&self) -> Option<bool> {
        None
    }
    /// Returns the in-flight messages that the user can manipulate, or `None` if the simulated network does not hold
    /// them.
    fn in_flight(&self) -> Option<&dyn InFlightMessages> {
        None
    }
    /// Removes everything that belongs to the run.
    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>>;
}
