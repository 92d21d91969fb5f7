//! Names, declares and deletes a shop's exchange and queues, and encodes its messages.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use lapin::options::{
    ExchangeDeclareOptions, ExchangeDeleteOptions, QueueBindOptions, QueueDeclareOptions, QueueDeleteOptions,
};
use lapin::types::{AMQPValue, FieldTable};
use lapin::{BasicProperties, Channel, ExchangeKind};
use model::journal::event::Message;

use crate::backends::broker::standing::{DELIVERIES_MAX, PARTITIONS_MAX};
use crate::backends::broker::{MESSAGES_MAX, MessagePosition};
use crate::backends::heartbeat::SILENCE_MAX;

/// A message that waits for a consumer this long becomes a dead letter.
const MESSAGE_AGE_MAX: Duration = Duration::from_hours(24);
const PERSISTENT: u8 = 2;
/// The headers with a message's position. RabbitMQ has no offsets, so the publisher numbers the messages.
const PARTITION: &str = "partition";
const NUMBER: &str = "number";

/// One of a shop's queues.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Queue {
    Partition(u64),
    Shared,
    DeadLetters,
}

impl Queue {
    pub(crate) fn routing_key(self) -> String {
        match self {
            Self::Partition(number) => format!("partition-{number}"),
            Self::Shared => "shared".into(),
            Self::DeadLetters => "dead-letters".into(),
        }
    }
}

#[derive(Clone)]
pub(super) struct Topology {
    pub exchange: String,
    /// Clones share the number, so the consumers see an added partition.
    partitions: Arc<AtomicU64>,
}

fn long(number: impl TryInto<i64>) -> AMQPValue {
    AMQPValue::LongLongInt(number.try_into().unwrap_or(i64::MAX))
}

impl Topology {
    pub(super) fn new(exchange: String, partitions: u64) -> Self {
        Self { exchange, partitions: Arc::new(partitions.into()) }
    }

    pub(super) fn partitions(&self) -> u64 {
        self.partitions.load(Ordering::SeqCst)
    }

    pub(super) fn name(&self, queue: Queue) -> String {
        format!("{}-{}", self.exchange, queue.routing_key())
    }

    /// The queues from which consumers take messages.
    pub(crate) fn work_queues(&self) -> impl Iterator<Item = Queue> + use<> {
        (0..self.partitions()).map(Queue::Partition).chain([Queue::Shared])
    }

    fn queues(&self) -> impl Iterator<Item = Queue> + use<> {
        std::iter::once(Queue::DeadLetters).chain(self.work_queues())
    }

    fn arguments(&self, queue: Queue) -> FieldTable {
        let text = |text: &str| AMQPValue::LongString(text.into());
        let mut arguments = vec![
            // The time without a consumer. A declaration restarts it for a classic queue, but not for a quorum queue.
            ("x-expires", long(SILENCE_MAX.as_millis())),
            ("x-max-length", long(MESSAGES_MAX)),
            ("x-overflow", text("reject-publish")),
        ];
        if queue == Queue::DeadLetters {
            // A classic queue has no delivery limit, so its messages can be read and put back any number of times.
            arguments.push(("x-queue-type", text("classic")));
        } else {
            arguments.extend([
                ("x-queue-type", text("quorum")),
                ("x-message-ttl", long(MESSAGE_AGE_MAX.as_millis())),
                // The limit counts redeliveries.
                ("x-delivery-limit", long(DELIVERIES_MAX - 1)),
                ("x-dead-letter-exchange", text(&self.exchange)),
                ("x-dead-letter-routing-key", text(&Queue::DeadLetters.routing_key())),
                ("x-dead-letter-strategy", text("at-least-once")),
            ]);
        }
        let mut table = FieldTable::default();
        for (name, value) in arguments {
            table.insert(name.into(), value);
        }
        table
    }

    pub(crate) async fn declare_queue(&self, channel: &Channel, queue: Queue) -> lapin::Result<()> {
        let (name, arguments) = (self.name(queue).into(), self.arguments(queue));
        channel.queue_declare(name, QueueDeclareOptions::durable(), arguments).await.map(drop)
    }

    async fn bind(&self, channel: &Channel, queue: Queue) -> lapin::Result<()> {
        let (name, key) = (self.name(queue).into(), queue.routing_key().into());
        let exchange = self.exchange.as_str().into();
        channel.queue_bind(name, exchange, key, QueueBindOptions::default(), FieldTable::default()).await
    }

    /// Creates the queues and the exchange.
    pub(super) async fn declare(&self, channel: &Channel) -> lapin::Result<()> {
        // The queues come first: an exchange that has never had a binding would not be deleted automatically.
        for queue in self.queues() {
            self.declare_queue(channel, queue).await?;
        }
        let exchange = self.exchange.as_str().into();
        let options = ExchangeDeclareOptions { durable: true, auto_delete: true, ..Default::default() };
        channel.exchange_declare(exchange, ExchangeKind::Direct, options, FieldTable::default()).await?;
        for queue in self.queues() {
            self.bind(channel, queue).await?;
        }
        Ok(())
    }

    /// Creates the queue of the next partition.
    pub(crate) async fn add_partition(&self, channel: &Channel) -> lapin::Result<()> {
        let number = self.partitions();
        self.declare_queue(channel, Queue::Partition(number)).await?;
        self.bind(channel, Queue::Partition(number)).await?;
        self.partitions.fetch_max(number + 1, Ordering::SeqCst);
        Ok(())
    }

    pub(super) async fn delete(&self, channel: &Channel) -> lapin::Result<()> {
        // An interrupted addition may have left a queue that is not counted. Deleting a missing queue succeeds.
        let uncounted = (self.partitions()..PARTITIONS_MAX).map(Queue::Partition);
        for queue in self.work_queues().chain(uncounted).chain([Queue::DeadLetters]) {
            channel.queue_delete(self.name(queue).into(), QueueDeleteOptions::default()).await?;
        }
        channel.exchange_delete(self.exchange.as_str().into(), ExchangeDeleteOptions::default()).await
    }

    /// The number of a queue's messages that no consumer has.
    pub(super) async fn ready(&self, channel: &Channel, queue: Queue) -> lapin::Result<u64> {
        let options = QueueDeclareOptions::default().passive();
        let declared = channel.queue_declare(self.name(queue).into(), options, FieldTable::default()).await?;
        Ok(declared.message_count().into())
    }
}

pub(super) fn properties(message: &Message, place: MessagePosition) -> BasicProperties {
    let mut headers = FieldTable::default();
    headers.insert(PARTITION.into(), long(place.partition));
    headers.insert(NUMBER.into(), long(place.offset));
    BasicProperties::default()
        .with_delivery_mode(PERSISTENT)
        .with_content_type("application/json".into())
        .with_message_id(message.id.as_str().into())
        .with_headers(headers)
}

/// A header that is a whole number.
pub(super) fn header(delivery: &lapin::message::Delivery, name: &str) -> Option<u64> {
    match delivery.properties.headers().as_ref()?.inner().get(name)? {
        AMQPValue::LongLongInt(number) => u64::try_from(*number).ok(),
        AMQPValue::LongInt(number) => u64::try_from(*number).ok(),
        _ => None,
    }
}

/// `None` for a message that the shop did not publish.
pub(super) fn decode(delivery: &lapin::message::Delivery) -> Option<(Message, MessagePosition)> {
    let place =
        MessagePosition { partition: header(delivery, PARTITION)?, offset: header(delivery, NUMBER)? };
    Some((serde_json::from_slice(&delivery.data).ok()?, place))
}
