//! Deletes the topics and groups of dead shops.
//!
//! A connected shop has a member in the group of its dead letters, and Kafka refuses to delete a group with members.
//! A shop without a member is judged by the [`Heartbeat`] in that group's committed offset.

use std::collections::BTreeSet;
use std::time::{Duration, UNIX_EPOCH};

use rdkafka::TopicPartitionList;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::KafkaResult;
use tokio::time::sleep;

use super::admin::{Admin, DEAD_LETTERS_SUFFIX, OPERATION_MAX, dead_letters_name};
use super::client::{Causes, Client, Cluster, blocking};
use crate::backends::broker::shop_brokers::shop_of_topic;
use crate::backends::heartbeat::Heartbeat;
use crate::backends::store::BackendError;

/// A shop must seem dead twice, this far apart, so that one that starts or reconnects is left alone.
const ASK_AGAIN: Duration = Duration::from_secs(15);
/// The first searches follow each other closely, because the members of a server that was just killed have not expired.
const QUICK_SEARCHES: u64 = 4;
/// The wait between later searches that found nothing.
const SEARCH_EVERY: Duration = Duration::from_mins(10);

/// Keeps deleting what other processes' dead shops have left.
pub(super) async fn keep_removing(cluster: &Cluster, is_in_use: impl Fn(&str) -> bool) {
    let mut suspects = BTreeSet::new();
    for search in 1..=u64::MAX {
        let others = shop_names(cluster).await.map(|mut names| {
            names.retain(|name| !is_in_use(name));
            names
        });
        let has_others = others.as_ref().is_ok_and(|names| !names.is_empty());
        suspects = match async { remove_dead(cluster, others?, &suspects).await }.await {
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

/// Deletes the `suspects` that still seem dead. Returns the other shops that seem dead.
async fn remove_dead(
    cluster: &Cluster,
    names: BTreeSet<String>,
    suspects: &BTreeSet<String>,
) -> Result<BTreeSet<String>, BackendError> {
    let (admin, mut new_suspects) = (Admin::new(cluster)?, BTreeSet::new());
    for name in names {
        if !seems_dead(cluster.clone(), name.clone()).await? {
            continue;
        }
        if !suspects.contains(&name) {
            new_suspects.insert(name);
        } else if admin.delete_groups(&name).await? {
            admin.delete_topics(&name).await?;
        }
    }
    Ok(new_suspects)
}

async fn seems_dead(cluster: Cluster, name: String) -> Result<bool, BackendError> {
    blocking(move || {
        let group = dead_letters_name(&name);
        let client: Client<BaseConsumer<Causes>> =
            cluster.client(&cluster.consumer_config("interleave-admin", &group))?;
        let failure = |error| cluster.failure(&client, &error);
        let list = client.fetch_group_list(Some(&group), OPERATION_MAX).map_err(failure)?;
        if list.groups().iter().any(|group| !["Empty", "Dead"].contains(&group.state())) {
            return Ok(false);
        }
        let heartbeat = last_heartbeat(&client, &group).map_err(failure)?.or_else(|| start_of(&name));
        Ok(heartbeat.is_some_and(|heartbeat| heartbeat.is_of_dead_shop()))
    })
    .await
}

fn last_heartbeat(client: &BaseConsumer<Causes>, topic: &str) -> KafkaResult<Option<Heartbeat>> {
    let mut list = TopicPartitionList::new();
    list.add_partition(topic, 0);
    let committed = client.committed_offsets(list, OPERATION_MAX)?;
    Ok(committed.elements().first().and_then(|offset| Heartbeat::decode(offset.metadata())))
}

/// The time in a shop's id: its only sign of life if Kafka has no heartbeat.
fn start_of(name: &str) -> Option<Heartbeat> {
    let (seconds, _) = shop_of_topic(name)?.get_timestamp()?.to_unix();
    UNIX_EPOCH.checked_add(Duration::from_secs(seconds)).map(Heartbeat::at)
}

/// The names of all shops that have a topic.
async fn shop_names(cluster: &Cluster) -> Result<BTreeSet<String>, BackendError> {
    let cluster = cluster.clone();
    blocking(move || {
        let client: Client<BaseConsumer<Causes>> = cluster.client(&cluster.config("interleave-admin"))?;
        let metadata =
            client.fetch_metadata(None, OPERATION_MAX).map_err(|it| cluster.failure(&client, &it))?;
        let topics = metadata.topics().iter().map(|topic| topic.name());
        let names = topics.map(|topic| topic.strip_suffix(DEAD_LETTERS_SUFFIX).unwrap_or(topic));
        Ok(names.filter(|name| shop_of_topic(name).is_some()).map(str::to_owned).collect())
    })
    .await
}
