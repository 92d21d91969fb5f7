//! Creates, grows and deletes a shop's topics and groups.

use std::time::Duration;

use rdkafka::admin::{
    AdminClient, AdminOptions, NewPartitions, NewTopic, ResourceSpecifier, TopicReplication,
};
use rdkafka::error::{KafkaError, RDKafkaErrorCode};

use super::client::{ANSWER_MAX, Causes, Client, Cluster};
use crate::backends::broker::shop_brokers::PREFIX;
use crate::backends::store::BackendError;

pub(super) const DEAD_LETTERS_SUFFIX: &str = "-dead-letters";
/// Each partition keeps at most a day, and about 256 MB. Kafka deletes whole segments.
const RETENTION: [(&str, &str); 4] = [
    ("cleanup.policy", "delete"),
    ("retention.ms", "86400000"),
    ("retention.bytes", "268435456"),
    ("segment.bytes", "67108864"),
];
/// Stands for the cluster's default number of replicas.
const DEFAULT_REPLICAS: i32 = -1;
/// How long Kafka may take to create or delete topics.
pub(super) const OPERATION_MAX: Duration = Duration::from_secs(15);
/// Kafka's default for `group.min.session.timeout.ms`.
const SESSION_MIN_DEFAULT: Duration = Duration::from_secs(6);

/// The name of a shop's topic of dead letters, and of the group that reads it.
pub(super) fn dead_letters_name(name: &str) -> String {
    format!("{name}{DEAD_LETTERS_SUFFIX}")
}

pub(super) struct Admin {
    cluster: Cluster,
    client: Client<AdminClient<Causes>>,
}

fn options() -> AdminOptions {
    AdminOptions::new().request_timeout(Some(OPERATION_MAX)).operation_timeout(Some(OPERATION_MAX))
}

impl Admin {
    pub(crate) fn new(cluster: &Cluster) -> Result<Self, BackendError> {
        Ok(Self { cluster: cluster.clone(), client: cluster.client(&cluster.config("interleave-admin"))? })
    }

    fn silence(&self, error: &KafkaError) -> BackendError {
        self.cluster.error(&format!("does not answer: {error}"))
    }

    pub(crate) async fn create_topics(&self, name: &str, partitions: i32) -> Result<(), BackendError> {
        let dead_letters = dead_letters_name(name);
        let topics = [(name, partitions), (&dead_letters, 1)].map(|(name, partitions)| {
            let topic = NewTopic::new(name, partitions, TopicReplication::Fixed(DEFAULT_REPLICAS));
            // Our client has neither gzip nor zstd, so the cluster's default must not compress the records.
            let topic = topic.set("compression.type", "producer");
            RETENTION.into_iter().fold(topic, |topic, (key, value)| topic.set(key, value))
        });
        let results = self.client.create_topics(&topics, &options()).await.map_err(|it| self.silence(&it))?;
        match results.into_iter().find_map(Result::err) {
            None => Ok(()),
            Some((
                _,
                RDKafkaErrorCode::TopicAuthorizationFailed | RDKafkaErrorCode::ClusterAuthorizationFailed,
            )) => Err(self.cluster.error(&format!(
                "does not let this user create topics; it needs the right Create for the prefix {PREFIX}"
            ))),
            Some((topic, code)) => {
                Err(self.cluster.error(&format!("refuses to create the topic {topic}: {code}")))
            }
        }
    }

    /// Raises the number of a topic's partitions.
    pub(crate) async fn grow_topic(&self, name: &str, partitions: usize) -> Result<(), BackendError> {
        let request = [NewPartitions::new(name, partitions)];
        let results = self.client.create_partitions(&request, &options()).await;
        match results.map_err(|it| self.silence(&it))?.into_iter().find_map(Result::err) {
            // The topic has that many already, after a request whose response was lost.
            None | Some((_, RDKafkaErrorCode::InvalidPartitions)) => Ok(()),
            Some((_, RDKafkaErrorCode::TopicAuthorizationFailed)) => Err(self.cluster.error(&format!(
                "does not let this user add a partition; it needs the right Alter for the prefix {PREFIX}"
            ))),
            Some((_, code)) => Err(self.cluster.error(&format!("refuses to add a partition: {code}"))),
        }
    }

    /// The shortest session that a broker allows; Kafka's default if this user may not ask.
    pub(crate) async fn shortest_session(&self, broker: i32) -> Duration {
        let options = AdminOptions::new().request_timeout(Some(ANSWER_MAX));
        let described = self.client.describe_configs(&[ResourceSpecifier::Broker(broker)], &options).await;
        let configs = described.into_iter().flatten().flatten();
        let mut values =
            configs.filter_map(|it| it.get("group.min.session.timeout.ms")?.value.as_ref()?.parse().ok());
        values.next().map_or(SESSION_MIN_DEFAULT, Duration::from_millis)
    }

    /// Deletes a shop's groups. False if one has members, or Kafka refuses for another reason.
    pub(crate) async fn delete_groups(&self, name: &str) -> Result<bool, BackendError> {
        for group in [&dead_letters_name(name), name] {
            let options = AdminOptions::new().request_timeout(Some(ANSWER_MAX));
            let results =
                self.client.delete_groups(&[group], &options).await.map_err(|it| self.silence(&it))?;
            if !matches!(results[..], [Ok(_) | Err((_, RDKafkaErrorCode::GroupIdNotFound))]) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    pub(crate) async fn delete_topics(&self, name: &str) -> Result<(), BackendError> {
        let deleted = self.client.delete_topics(&[name, &dead_letters_name(name)], &options()).await;
        let mut failures = deleted.map_err(|it| self.silence(&it))?.into_iter().filter_map(Result::err);
        match failures.find(|(_, code)| *code != RDKafkaErrorCode::UnknownTopicOrPartition) {
            None => Ok(()),
            Some((topic, code)) => {
                Err(self.cluster.error(&format!("refuses to delete the topic {topic}: {code}")))
            }
        }
    }
}
