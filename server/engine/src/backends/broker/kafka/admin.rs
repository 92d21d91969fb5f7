//! Creates and deletes a system's topics and groups, and deletes those that a killed server has left.
//!
//! A living system always has a member in the group of its dead letters, and Kafka refuses to delete a group with members.

use std::collections::BTreeSet;
use std::time::Duration;

use rdkafka::admin::{
    AdminClient, AdminOptions, NewPartitions, NewTopic, ResourceSpecifier, TopicReplication,
};
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use tokio::time::sleep;

use super::client::{ANSWER_MAX, Causes, Client, Cluster, blocking};
use crate::backends::broker::shop_brokers::{PREFIX, is_topic_name};
use crate::backends::store::BackendError;

const DEAD_LETTERS_SUFFIX: &str = "-dead-letters";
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
const OPERATION_MAX: Duration = Duration::from_secs(15);
/// Kafka's default for `group.min.session.timeout.ms`.
const SESSION_MIN_DEFAULT: Duration = Duration::from_secs(6);
/// A system must be without a member twice, this far apart, so that one that starts or reconnects is left alone.
const ASK_AGAIN: Duration = Duration::from_secs(15);
/// The first searches follow each other closely, because the members of a server that was just killed have not expired.
const QUICK_SEARCHES: u64 = 4;
/// The wait between later searches that found nothing.
const SEARCH_EVERY: Duration = Duration::from_mins(10);

/// The name of a system's topic of dead letters, and of the group that reads it.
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
    pub fn new(cluster: &Cluster) -> Result<Self, BackendError> {
        Ok(Self { cluster: cluster.clone(), client: cluster.client(&cluster.config("interleave-admin"))? })
    }

    fn silence(&self, error: &KafkaError) -> BackendError {
        self.cluster.error(&format!("does not answer: {error}"))
    }

    pub async fn create_topics(&self, name: &str, partitions: i32) -> Result<(), BackendError> {
        let dead_letters = dead_letters_name(name);
        let topics = [(name, partitions), (&dead_letters, 1)].map(|(name, partitions)| {
            let topic = NewTopic::new(name, partitions, TopicReplication::Fixed(DEFAULT_REPLICAS));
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
    pub async fn grow_topic(&self, name: &str, partitions: usize) -> Result<(), BackendError> {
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
    pub async fn shortest_session(&self, broker: i32) -> Duration {
        let options = AdminOptions::new().request_timeout(Some(ANSWER_MAX));
        let described = self.client.describe_configs(&[ResourceSpecifier::Broker(broker)], &options).await;
        let configs = described.into_iter().flatten().flatten();
        let mut values =
            configs.filter_map(|it| it.get("group.min.session.timeout.ms")?.value.as_ref()?.parse().ok());
        values.next().map_or(SESSION_MIN_DEFAULT, Duration::from_millis)
    }

    /// Deletes a system's groups. False if one has members, or Kafka refuses for another reason.
    pub async fn delete_groups(&self, name: &str) -> Result<bool, BackendError> {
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

    pub async fn delete_topics(&self, name: &str) -> Result<(), BackendError> {
        let deleted = self.client.delete_topics(&[name, &dead_letters_name(name)], &options()).await;
        let mut failures = deleted.map_err(|it| self.silence(&it))?.into_iter().filter_map(Result::err);
        match failures.find(|(_, code)| *code != RDKafkaErrorCode::UnknownTopicOrPartition) {
            None => Ok(()),
            Some((topic, code)) => {
                Err(self.cluster.error(&format!("refuses to delete the topic {topic}: {code}")))
            }
        }
    }

    /// Keeps deleting the topics of other processes' systems that have no members.
    pub async fn remove_leftovers(cluster: &Cluster, is_in_use: impl Fn(&str) -> bool) {
        let mut suspects = BTreeSet::new();
        for search in 1_u64.. {
            let others = system_names(cluster).await.map(|mut names| {
                names.retain(|name| !is_in_use(name));
                names
            });
            let has_others = others.as_ref().is_ok_and(|names| !names.is_empty());
            suspects = match async { Self::remove_abandoned(cluster, others?, &suspects).await }.await {
                Ok(suspects) => suspects,
                Err(error) => {
                    tracing::warn!(%error, "the topics of killed servers were not deleted");
                    BTreeSet::new()
                }
            };
            let is_soon = !suspects.is_empty() || has_others && search < QUICK_SEARCHES;
            sleep(if is_soon { ASK_AGAIN } else { SEARCH_EVERY }).await;
        }
    }

    /// Deletes the `suspects` that are still without members. Returns the other systems without members.
    async fn remove_abandoned(
        cluster: &Cluster,
        names: BTreeSet<String>,
        suspects: &BTreeSet<String>,
    ) -> Result<BTreeSet<String>, BackendError> {
        let (admin, mut new_suspects) = (Self::new(cluster)?, BTreeSet::new());
        for name in names {
            if suspects.contains(&name) {
                if admin.delete_groups(&name).await? {
                    admin.delete_topics(&name).await?;
                }
            } else if !has_members(cluster, dead_letters_name(&name)).await? {
                new_suspects.insert(name);
            }
        }
        Ok(new_suspects)
    }
}

async fn has_members(cluster: &Cluster, group: String) -> Result<bool, BackendError> {
    let cluster = cluster.clone();
    blocking(move || {
        let client: Client<BaseConsumer<Causes>> = cluster.client(&cluster.config("interleave-admin"))?;
        let list = client
            .fetch_group_list(Some(&group), OPERATION_MAX)
            .map_err(|it| cluster.failure(&client, &it))?;
        Ok(list.groups().iter().any(|group| !["Empty", "Dead"].contains(&group.state())))
    })
    .await
}

/// The names of all systems that have a topic.
async fn system_names(cluster: &Cluster) -> Result<BTreeSet<String>, BackendError> {
    let cluster = cluster.clone();
    blocking(move || {
        let client: Client<BaseConsumer<Causes>> = cluster.client(&cluster.config("interleave-admin"))?;
        let metadata =
            client.fetch_metadata(None, OPERATION_MAX).map_err(|it| cluster.failure(&client, &it))?;
        let topics = metadata.topics().iter().map(|topic| topic.name());
        let names = topics.map(|topic| topic.strip_suffix(DEAD_LETTERS_SUFFIX).unwrap_or(topic));
        Ok(names.filter(|name| is_topic_name(name)).map(str::to_owned).collect())
    })
    .await
}
