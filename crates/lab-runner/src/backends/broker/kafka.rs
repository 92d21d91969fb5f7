//! Runs a shop's topic on Apache Kafka.
//!
//! A shop has a topic and a consumer group of one name, and a second pair for its dead letters. The group assigns the
//! partitions, and the committed offsets decide every redelivery. librdkafka blocks, so each consumer has a thread.

mod admin;
mod client;
mod dead_letters;
mod group;
mod leftovers;
mod member;
mod topic;
mod trust;

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use tokio::sync::Notify;

use self::client::Cluster;
use self::topic::KafkaTopic;
use super::address::{Address, Schemes};
use super::shop_brokers::TopicServer;
use super::standing::Topic;
use crate::backends::store::BackendError;

const SCHEMES: Schemes = Schemes { plain: ("kafka", 9092), tls: ("kafkas", 9093) };
/// The most shops on Kafka. Each has seven clients, with about five threads for each.
const SHOPS_MAX: usize = 16;

/// A Kafka cluster.
pub(super) struct Kafka {
    cluster: Cluster,
    /// The topics of this process's shops.
    in_use: Arc<Mutex<BTreeSet<String>>>,
}

/// Lists a topic as in use until it is dropped.
struct InUse {
    name: String,
    all: Arc<Mutex<BTreeSet<String>>>,
}

impl Drop for InUse {
    fn drop(&mut self) {
        self.all.lock().remove(&self.name);
    }
}

impl Kafka {
    pub(crate) fn at(url: &str) -> Result<Self, String> {
        Ok(Self { cluster: Cluster::new(Address::parse(url, &SCHEMES)?)?, in_use: Arc::default() })
    }

    fn reserve(&self, name: &str) -> Result<InUse, BackendError> {
        let mut in_use = self.in_use.lock();
        if in_use.len() >= SHOPS_MAX {
            return Err(BackendError::Lost(format!(
                "At most {SHOPS_MAX} systems run on Kafka; delete one first."
            )));
        }
        in_use.insert(name.to_owned());
        Ok(InUse { name: name.to_owned(), all: self.in_use.clone() })
    }
}

impl TopicServer for Kafka {
    fn title(&self) -> &'static str {
        "Apache Kafka"
    }

    fn address(&self) -> String {
        self.cluster.address.shown()
    }

    fn check(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(self.cluster.check())
    }

    fn open(
        &self,
        name: String,
        partitions: u64,
        arrivals: Arc<Notify>,
    ) -> BoxFuture<'_, Result<Arc<dyn Topic>, BackendError>> {
        Box::pin(async move {
            let in_use = self.reserve(&name)?;
            self.cluster.check().await?;
            let topic = KafkaTopic::open(self.cluster.clone(), in_use, partitions, arrivals).await?;
            Ok(Arc::new(topic) as Arc<dyn Topic>)
        })
    }

    fn remove_leftovers(&self) -> BoxFuture<'_, ()> {
        Box::pin(leftovers::keep_removing(&self.cluster, |name| self.in_use.lock().contains(name)))
    }
}
