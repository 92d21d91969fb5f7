//! Defines the interface of a message broker with at-least-once delivery.
//!
//! A message is delivered under a lease (the ack timeout). After an ack it is never delivered again. After a nack, or
//! when the lease expires, it is redelivered. After too many deliveries it becomes a dead letter. With *shared*
//! consumers, each takes the next free message, so two messages with one key may be handled at once. With
//! *partitioned* consumers, a key always maps to one partition and a partition has one consumer. Its next message is
//! delivered only after the previous one is acknowledged, or in the same batch.
//!
//! Actors reach a broker through the simulated [`network`], which is the same before every broker.

pub mod embedded;
pub mod group;
pub mod ledger;
pub mod named;
pub mod nats;
pub mod network;
pub(crate) mod producer;
pub mod standing;
mod topology;
pub mod tray;

use futures::future::BoxFuture;
use lab::event::{Message, Text};

use crate::backends::store::PortError;
use group::ConsumerGroup;
pub use topology::{Topology, forwarder};
use tray::Tray;

/// The default ack timeout, in microseconds of run time.
pub const LEASE_US: u64 = lab::knobs::ACK_TIMEOUT_MS_DEFAULT * 1_000;
/// The most messages that one run's broker keeps.
pub const MESSAGES_MAX: usize = 300_000;

/// What a run's broker is asked to be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Terms {
    /// How messages are spread.
    pub topology: Topology,
    /// How long a consumer may keep a message, in microseconds of run time.
    pub lease_us: u64,
    /// Whether a partition moves to the next consumer when a message's lease expires.
    pub rebalances: bool,
    /// After so many deliveries a message goes to the dead letters; 0 for never.
    pub attempts_max: u64,
    /// For how long an id is known, in microseconds of run time, so that a second publication is dropped; `None` where
    /// all are taken.
    pub window_us: Option<u64>,
    /// The most unacknowledged messages of one partition. Shared consumers have no limit.
    pub together_max: u64,
    /// When the last consumer joins and is given its partitions, in run time; `None` where all are there from the start.
    pub joins_us: Option<u64>,
}

/// Where a message was put.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Place {
    /// The partition, from 0.
    pub partition: u64,
    /// The place in it, from 0.
    pub offset: u64,
}

/// A message that a consumer has received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Delivery {
    /// The message.
    pub message: Message,
    /// The entry that published it.
    pub seq: u64,
    /// Where it lies.
    pub place: Place,
    /// The how-many-th owner its partition had when it was handed out; 1 where consumers share.
    pub generation: u64,
    /// The how-many-th time that it is handed out, from 1.
    pub number: u64,
    /// The same, counted from its latest redrive.
    pub attempt: u64,
    /// Whether it comes out of the dead letters.
    pub redriven: bool,
    /// Whether it is a copy that only the network knows of.
    pub copy: bool,
    /// Which in-flight copy of its message this is, from 1.
    pub card: u64,
}

/// A message that is not handed out any more.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeadLetter {
    /// The message.
    pub message: Message,
    /// Where it lay.
    pub place: Place,
    /// How often it was handed out.
    pub deliveries: u64,
    /// Why it is here.
    pub reason: String,
    /// Whether it was redriven before, and came back.
    pub redriven: bool,
}

/// What a consumer gets who asks for a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Taken {
    /// A message.
    Delivery(Delivery),
    /// Nothing: the message that was next had been handed out too often, and went to the dead letters.
    Dead(DeadLetter),
    /// Nothing yet: the partition was another consumer's until now.
    Moved {
        /// The partition.
        partition: u64,
        /// Whose it was; the consumer's number, from 0.
        from: u64,
        /// The how-many-th owner the partition has now.
        generation: u64,
        /// Whether it moved because the new owner joined, and not because the old one was silent.
        joined: bool,
    },
    /// Nothing: the message that was next would be given back for ever, and the lab stops it here.
    Stuck {
        /// The message.
        message: Message,
        /// Where it lies.
        place: Place,
        /// How often it was handed out.
        deliveries: u64,
        /// How many messages wait behind it.
        behind: u64,
    },
}

/// What there is for a consumer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Prospect {
    /// A message can be taken now.
    Ready,
    /// Nothing before this run time.
    At(u64),
    /// Nothing until the next publish.
    Nothing,
}

/// Why the broker did not take a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Refused {
    /// It cannot be reached.
    Unreachable,
    /// It took a message of this id within its window.
    Known,
    /// It keeps [`MESSAGES_MAX`] messages already.
    Full,
    /// A real broker does not answer.
    Lost(PortError),
}

/// A delivery that a real broker made, and that no consumer received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SetAside {
    /// The message's id.
    pub message: Text,
    /// The broker's own delivery count for that message, from 1.
    pub delivery: u64,
}

/// How many deliveries a real broker made in a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DeliveryCount {
    /// All of them, by the broker's own count.
    pub made: u64,
    /// Those that no consumer received.
    pub set_aside: u64,
}

/// One run's share of a message broker. Times are run times in microseconds.
pub trait Broker: Send + Sync {
    /// The broker and its version, with what a reader of the run must know.
    fn version(&self) -> String;
    /// Keeps a message in a partition, published now; it is not handed out before a later time.
    fn publish<'a>(
        &'a self,
        message: &'a Message,
        partition: u64,
        now_us: u64,
        from_us: u64,
    ) -> BoxFuture<'a, Result<Place, Refused>>;
    /// Names the entry that published a message, once it has been written.
    fn published_as(&self, place: Place, seq: u64);
    /// That entry, once it has been named.
    fn publication(&self, place: Place) -> Option<u64>;
    /// What there is for a consumer.
    fn prospect(&self, consumer: u64, now_us: u64) -> Prospect;
    /// Delivers a message under a lease; `None` when none is due.
    fn take(&self, consumer: u64, now_us: u64) -> BoxFuture<'_, Result<Option<Taken>, PortError>>;
    /// Delivers up to `at_most` due messages that follow a delivery in its partition, in order and under the same
    /// lease. Returns none for shared consumers.
    fn take_behind<'a>(
        &'a self,
        first: &'a Delivery,
        now_us: u64,
        at_most: u64,
    ) -> BoxFuture<'a, Result<Vec<Delivery>, PortError>>;
    /// Takes back a message that its consumer has not tried to handle. This is not an attempt, and the message is due
    /// at once. Does nothing if it has been redelivered since.
    fn release<'a>(&'a self, delivery: &'a Delivery, now_us: u64) -> BoxFuture<'a, Result<(), PortError>>;
    /// What was just handed out is lost on its way: it is handed out again when its lease is over. Returns when.
    fn lose(&self, delivery: &Delivery) -> u64;
    /// What was just handed out is delivered once more, from now on: the network has a copy.
    fn double(&self, delivery: &Delivery, now_us: u64);
    /// Takes the acknowledgement of deliveries that one consumer has had of one partition.
    fn ack<'a>(&'a self, deliveries: &'a [Delivery]) -> BoxFuture<'a, Result<(), PortError>>;
    /// Takes a message back, to redeliver it from this time on. Returns the dead letter if that was its last attempt.
    fn nack<'a>(
        &'a self,
        delivery: &'a Delivery,
        again_us: u64,
        reason: &'a str,
    ) -> BoxFuture<'a, Result<Option<DeadLetter>, PortError>>;
    /// Restarts a delivery's ack timeout, and returns when it now expires. `None` if the message has been redelivered
    /// or acknowledged since, or if the broker has no heartbeats.
    fn extend<'a>(
        &'a self,
        _delivery: &'a Delivery,
        _now_us: u64,
    ) -> BoxFuture<'a, Result<Option<u64>, PortError>> {
        Box::pin(async { Ok(None) })
    }
    /// The broker's offset commits, if it has them.
    fn group(&self) -> Option<&dyn ConsumerGroup> {
        None
    }
    /// Returns the deliveries that were set aside since the last call.
    fn take_set_aside(&self) -> Vec<SetAside> {
        Vec::new()
    }
    /// Counts a real broker's deliveries at the end of the run, and sets aside those that are left over.
    fn count_deliveries(&self) -> BoxFuture<'_, Result<Option<DeliveryCount>, PortError>> {
        Box::pin(async { Ok(None) })
    }
    /// The dead letters, in the order of their source.
    fn dead_letters(&self) -> BoxFuture<'_, Result<Vec<DeadLetter>, PortError>>;
    /// Publishes a dead letter anew, behind everything that is there.
    fn redrive<'a>(&'a self, letter: &'a DeadLetter, now_us: u64) -> BoxFuture<'a, Result<Place, PortError>>;
    /// Waits until the broker itself says that nothing is open but what is known to be: then a run that is quiet stays
    /// so. A broker with a clock of its own may be a little behind.
    fn settled(&self) -> BoxFuture<'_, Result<(), PortError>>;
    /// Whether a real broker has a connection now; `None` for one in this process.
    fn is_reached(&self) -> Option<bool> {
        None
    }
    /// The in-flight messages that the user can manipulate; `None` if the simulated network does not hold them.
    fn tray(&self) -> Option<&dyn Tray> {
        None
    }
    /// Removes everything that belongs to the run.
    fn tear_down(&self) -> BoxFuture<'_, Result<(), PortError>>;
}
