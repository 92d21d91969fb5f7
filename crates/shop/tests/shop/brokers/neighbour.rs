//! Plays another application on the same broker, and looks at the broker with a client of its own.

use std::time::Duration;

use lapin::options::{ExchangeDeclareOptions, QueueDeclareOptions};
use lapin::types::FieldTable;
use lapin::{BasicProperties, Channel, Connection, ConnectionProperties, ExchangeKind};
use model::shop::KAFKA;
use rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use rdkafka::client::DefaultClientContext;
use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer};
use rdkafka::producer::{FutureProducer, FutureRecord};
use rdkafka::{ClientConfig, Offset, TopicPartitionList};

use crate::harness::WAIT_MAX;

/// The name of its topic and group, or of its queue. It has our prefix, to tempt the cleanup.
const NAME: &str = "interleave-shop-orders-1";
const QUEUES: [&str; 8] = [
    "partition-0",
    "partition-1",
    "partition-2",
    "partition-3",
    "partition-4",
    "partition-5",
    "shared",
    "dead-letters",
];

pub(crate) struct Neighbour {
    is_kafka: bool,
    url: String,
}

async fn channel(url: &str) -> (Connection, Channel) {
    let connection = Connection::connect(url, ConnectionProperties::default()).await.expect("a connection");
    let channel = connection.create_channel().await.expect("a channel");
    (connection, channel)
}

/// `None` if there is no such queue.
pub(crate) async fn ready_messages(url: &str, queue: &str) -> Option<u32> {
    let ((_connection, channel), passive) = (channel(url).await, QueueDeclareOptions::default().passive());
    channel
        .queue_declare(queue.into(), passive, FieldTable::default())
        .await
        .ok()
        .map(|it| it.message_count())
}

fn first_partition(topic: &str, offset: Offset) -> TopicPartitionList {
    let mut list = TopicPartitionList::new();
    list.add_partition_offset(topic, 0, offset).expect("an offset");
    list
}

impl Neighbour {
    /// Stores one message; on Kafka, with a group that has committed it and has no members.
    pub(crate) async fn move_in(broker: &str, url: &str) -> Self {
        let neighbour = Self { is_kafka: broker == KAFKA, url: url.to_owned() };
        if neighbour.is_kafka {
            neighbour.leave_behind(NAME, "mine").await;
            return neighbour;
        }
        let (_connection, channel) = channel(url).await;
        channel
            .queue_declare(NAME.into(), QueueDeclareOptions::durable(), FieldTable::default())
            .await
            .expect("a queue");
        channel.confirm_select(Default::default()).await.expect("confirms");
        let persistent = BasicProperties::default().with_delivery_mode(2);
        let sent =
            channel.basic_publish("".into(), NAME.into(), Default::default(), b"mine", persistent).await;
        assert!(sent.expect("it is sent").await.expect("a confirm").is_ack());
        neighbour
    }

    fn config(&self) -> ClientConfig {
        let mut config = ClientConfig::new();
        config.set("bootstrap.servers", &self.url);
        config
    }

    fn consumer(&self, group: &str) -> BaseConsumer {
        self.config().set("group.id", group).create().expect("a consumer")
    }

    fn admin(&self) -> AdminClient<DefaultClientContext> {
        self.config().create().expect("a client")
    }

    /// Creates a topic and an empty group of this name on Kafka, whose committed offset has this metadata.
    pub(crate) async fn leave_behind(&self, name: &str, metadata: &str) {
        let topic = NewTopic::new(name, 1, TopicReplication::Fixed(1));
        assert!(
            self.admin().create_topics([&topic], &AdminOptions::new()).await.expect("an answer")[0].is_ok()
        );
        let producer: FutureProducer = self.config().create().expect("a producer");
        producer
            .send(FutureRecord::<str, str>::to(name).payload("mine"), WAIT_MAX)
            .await
            .expect("it is stored");
        // A new cluster takes a moment to create its topic of offsets.
        let (consumer, offsets) = (self.consumer(name), first_partition(name, Offset::Offset(1)));
        offsets.elements()[0].set_metadata(metadata);
        for _ in 0..WAIT_MAX.as_secs() {
            if consumer.commit(&offsets, CommitMode::Sync).is_ok() {
                return;
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        panic!("the neighbour cannot commit");
    }

    /// The metadata that the group of this name has committed for the topic of this name.
    pub(crate) fn committed_metadata(&self, name: &str) -> String {
        let committed =
            self.consumer(name).committed_offsets(first_partition(name, Offset::Invalid), WAIT_MAX);
        committed.expect("the group").elements()[0].metadata().to_owned()
    }

    /// The partitions of a shop's topic, or the queues that stand for them.
    pub(crate) async fn partitions_of(&self, name: &str) -> usize {
        if !self.is_kafka {
            return self.things_of(name).await.iter().filter(|thing| thing.contains("-partition-")).count();
        }
        let metadata = self.consumer(NAME).fetch_metadata(Some(name), WAIT_MAX).expect("the topic");
        metadata.topics()[0].partitions().len()
    }

    pub(crate) async fn assert_unchanged(&self) {
        if !self.is_kafka {
            return assert_eq!(ready_messages(&self.url, NAME).await, Some(1));
        }
        let consumer = self.consumer(NAME);
        assert_eq!(consumer.fetch_watermarks(NAME, 0, WAIT_MAX).expect("its topic"), (0, 1));
        let committed = consumer.committed_offsets(first_partition(NAME, Offset::Invalid), WAIT_MAX);
        assert_eq!(committed.expect("its group").elements()[0].offset(), Offset::Offset(1));
    }

    /// The topics and groups, or the queues and the exchange, of the shop with this name.
    pub(crate) async fn things_of(&self, name: &str) -> Vec<String> {
        let mut things = Vec::new();
        if self.is_kafka {
            let consumer = self.consumer(NAME);
            let topics = consumer.fetch_metadata(None, WAIT_MAX).expect("the topics");
            things.extend(topics.topics().iter().map(|it| format!("topic {}", it.name())));
            let groups = consumer.fetch_group_list(None, WAIT_MAX).expect("the groups");
            things.extend(groups.groups().iter().map(|it| format!("group {}", it.name())));
            things.retain(|thing| thing.contains(name));
            return things;
        }
        for queue in QUEUES.map(|suffix| format!("{name}-{suffix}")) {
            things.extend(ready_messages(&self.url, &queue).await.map(|_| queue));
        }
        let (_connection, channel) = channel(&self.url).await;
        let passive = ExchangeDeclareOptions { passive: true, ..Default::default() };
        let exchange =
            channel.exchange_declare(name.into(), ExchangeKind::Direct, passive, FieldTable::default());
        things.extend(exchange.await.ok().map(|()| name.to_owned()));
        things
    }

    /// Deletes a shop's topic, or its first queue, as an operator might.
    pub(crate) async fn delete_first_partition_of(&self, name: &str) {
        if self.is_kafka {
            return assert!(
                self.admin().delete_topics(&[name], &AdminOptions::new()).await.expect("an answer")[0]
                    .is_ok()
            );
        }
        let (_connection, channel) = channel(&self.url).await;
        channel
            .queue_delete(format!("{name}-{}", QUEUES[0]).into(), Default::default())
            .await
            .expect("it is deleted");
    }
}
