//! Holds the brokers that only the dashboard's shop uses: Apache Kafka and RabbitMQ.
//!
//! Deliveries are settled one by one and not by position, because after a rebalance two consumers have the same position.

use std::sync::Arc;

use futures::future::{BoxFuture, join_all};
use model::shop::{KAFKA, RABBITMQ, SHOP_BROKER_PORT};
use model::spec::catalog::EngineCard;
use tokio::sync::Notify;
use uuid::Uuid;

use super::rabbitmq;
use super::standing::Topic;
use crate::backends::store::BackendError;

/// The start of every name that we give on a broker.
pub(super) const PREFIX: &str = "interleave-shop-";
/// How to get a program that has the client for Kafka.
const KAFKA_LEFT_OUT: &str = "This program was built without the client for Kafka. Use a release archive or `./dev full`, \
    or add `--features kafka` to `cargo install`.";

/// A broker on which shops can open their topics.
pub trait TopicServer: Send + Sync {
    /// Its name for people.
    fn title(&self) -> &'static str;
    /// Its hosts and ports.
    fn address(&self) -> String;
    /// Checks that it answers.
    fn check(&self) -> BoxFuture<'_, Result<(), BackendError>>;
    /// Creates a topic under this name, which wakes the waiters of `arrivals` when a message is ready.
    fn open(
        &self,
        name: String,
        partitions: u64,
        arrivals: Arc<Notify>,
    ) -> BoxFuture<'_, Result<Arc<dyn Topic>, BackendError>>;
    /// Keeps deleting what killed servers have left, and never returns.
    fn remove_leftovers(&self) -> BoxFuture<'_, ()> {
        Box::pin(std::future::pending())
    }
}

/// The name of a shop's topic. Each reset makes a new one, because brokers delete in the background.
pub fn topic_name(shop: &str, resets: u64) -> String {
    format!("{PREFIX}{shop}-{resets}")
}

/// Says how to get the broker `kafka` or `rabbitmq`, which this server was not given.
pub(crate) fn how_to_get(name: &str) -> String {
    if name == KAFKA && !cfg!(feature = "kafka") {
        return KAFKA_LEFT_OUT.into();
    }
    let address = if name == KAFKA { "HOST:PORT" } else { "amqp://USER:PASSWORD@HOST:PORT" };
    format!(
        "The broker {name} is not configured: start the program with --engine {name}={address}, or with \
         --engine {name}=temporary for a throw-away server."
    )
}

/// The Kafka and the RabbitMQ that a server was given; cheap to clone.
#[derive(Clone, Default)]
pub struct ShopBrokers(Vec<(&'static str, Arc<dyn TopicServer>)>);

impl ShopBrokers {
    /// Checks that this program can use the broker `kafka` or `rabbitmq` at this address, without connecting.
    ///
    /// # Errors
    /// A sentence without the password.
    pub fn check_address(name: &str, url: &str) -> Result<(), String> {
        server(name, url).map(drop)
    }

    /// Connects to the broker `kafka` or `rabbitmq`, and adds it.
    ///
    /// # Errors
    /// A sentence without the password, when the address is wrong, or the broker does not answer or refuses the login.
    pub async fn add(&mut self, name: &str, url: &str) -> Result<(), String> {
        let (name, server) = server(name, url)?;
        server.check().await.map_err(BackendError::into_sentence)?;
        self.0.push((name, server));
        Ok(())
    }

    /// A line that describes each broker, without its password.
    pub fn shown(&self) -> Vec<String> {
        self.0.iter().map(|(_, server)| format!("{} at {}", server.title(), server.address())).collect()
    }

    pub(crate) fn get(&self, name: &str) -> Option<Arc<dyn TopicServer>> {
        self.0.iter().find(|(known, _)| *known == name).map(|(_, server)| server.clone())
    }

    pub(crate) fn cards(&self) -> impl Iterator<Item = EngineCard> {
        self.0.iter().map(|(name, server)| EngineCard {
            port: SHOP_BROKER_PORT.into(),
            name: (*name).into(),
            title: server.title().into(),
            available: true,
            remedy: String::new(),
            note: String::new(),
        })
    }

    pub(crate) async fn remove_leftovers(self) {
        join_all(self.0.iter().map(|(_, server)| server.remove_leftovers())).await;
    }
}

fn server(name: &str, url: &str) -> Result<(&'static str, Arc<dyn TopicServer>), String> {
    let unusable = |why: String| format!("The address of {name} cannot be used: {why}.");
    match name {
        #[cfg(feature = "kafka")]
        KAFKA => Ok((KAFKA, Arc::new(super::kafka::Kafka::at(url).map_err(unusable)?))),
        #[cfg(not(feature = "kafka"))]
        KAFKA => Err(KAFKA_LEFT_OUT.into()),
        RABBITMQ => Ok((RABBITMQ, Arc::new(rabbitmq::RabbitMq::at(url).map_err(unusable)?))),
        _ => Err(format!("The shop's further brokers are {KAFKA} and {RABBITMQ}.")),
    }
}

/// The shop's id in a name that [`topic_name`] gives; `None` for any other name.
#[cfg_attr(not(any(test, feature = "kafka")), expect(dead_code, reason = "only Kafka lists its topics"))]
pub(super) fn shop_of_topic(name: &str) -> Option<Uuid> {
    let (id, resets) = name.strip_prefix(PREFIX)?.rsplit_once('-')?;
    let id = Uuid::try_parse(id).ok()?;
    (topic_name(&id.to_string(), resets.parse().ok()?) == name).then_some(id)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flag_is_advised_only_if_this_program_accepts_it() {
        for name in [KAFKA, RABBITMQ] {
            let is_advised = how_to_get(name).contains(&format!("--engine {name}=temporary"));
            assert_eq!(is_advised, ShopBrokers::check_address(name, "temporary").is_ok(), "{name}");
        }
    }

    #[test]
    fn only_our_own_names_are_recognised() {
        let name = topic_name(&Uuid::now_v7().to_string(), 12);
        assert!(shop_of_topic(&name).is_some());
        for other in
            [format!("{name}-copy"), format!("my-{name}"), format!("{PREFIX}orders-1"), PREFIX.into()]
        {
            assert!(shop_of_topic(&other).is_none(), "{other}");
        }
    }
}
