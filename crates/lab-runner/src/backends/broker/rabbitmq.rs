//! Runs a shop's topic on RabbitMQ.
//!
//! A topic is one exchange, a quorum queue for each partition, a shared one, and a queue of dead letters. RabbitMQ
//! decides every redelivery, and dead-letters a message at the queues' delivery limit. Queues expire after a day without
//! a consumer, and the exchange goes with the last of them. So they outlast a cut or a sleeping laptop.

mod consumers;
mod dead_letters;
mod link;
mod returns;
mod socket;
mod topic;
mod topology;

use std::sync::Arc;

use futures::future::BoxFuture;
use tokio::sync::{Notify, Semaphore};

use self::link::Server;
use self::topic::RabbitTopic;
use super::address::{Address, Schemes};
use super::shop_brokers::TopicServer;
use super::standing::Topic;
use crate::backends::store::BackendError;

const SCHEMES: Schemes = Schemes { plain: ("amqp", 5672), tls: ("amqps", 5671) };
/// The most shops on RabbitMQ. Each has six connections, with a thread for each, and up to eight queues.
const SHOPS_MAX: usize = 16;

/// A RabbitMQ server.
pub(super) struct RabbitMq {
    server: Server,
    places: Arc<Semaphore>,
}

impl RabbitMq {
    pub(super) fn at(url: &str) -> Result<Self, String> {
        let address = Address::parse(url, &SCHEMES)?;
        if address.mechanism.is_some() {
            return Err("mechanism is a parameter for Kafka".into());
        }
        Ok(Self { server: Server::new(address)?, places: Arc::new(Semaphore::new(SHOPS_MAX)) })
    }
}

impl TopicServer for RabbitMq {
    fn title(&self) -> &'static str {
        "RabbitMQ"
    }

    fn address(&self) -> String {
        self.server.address.shown()
    }

    fn check(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            self.server.connect("interleave check").await?.close().await;
            Ok(())
        })
    }

    fn open(
        &self,
        name: String,
        partitions: u64,
        arrivals: Arc<Notify>,
    ) -> BoxFuture<'_, Result<Arc<dyn Topic>, BackendError>> {
        Box::pin(async move {
            let place = self.places.clone().try_acquire_owned().map_err(|_| {
                BackendError::Lost(format!("At most {SHOPS_MAX} systems run on RabbitMQ; delete one first."))
            })?;
            let topic = RabbitTopic::open(self.server.clone(), name, partitions, arrivals, place).await?;
            Ok(Arc::new(topic) as Arc<dyn Topic>)
        })
    }
}
