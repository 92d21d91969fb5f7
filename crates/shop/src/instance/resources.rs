//! Holds what outlasts a reset of a shop: its engines, its switches and its feed.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use lab_runner::StartError;
use lab_runner::backends::broker::shop_brokers::topic_name;
use lab_runner::backends::broker::standing::{MemoryTopic, Topic};
use lab_runner::backends::store::BackendError;
use lab_runner::runs::{LabRunner, StandingEngines};
use model::shop::{CONSUMERS_MAX, Engines, PARTITIONS, Protections, Routing, Traffic};
use tokio::sync::Notify;
use uuid::Uuid;

use crate::state::error::ShopError;
use crate::state::feed::Feed;
use crate::state::limits::Limits;
use crate::state::switches::Switches;
use crate::state::tempo::Tempo;

/// Connections of the order service.
pub(crate) const SERVICE_CONNECTIONS: u64 = 6;
/// All connections of a shop: the audit, the relay, the consumers and the service.
const CONNECTIONS: u64 = 2 + CONSUMERS_MAX + SERVICE_CONNECTIONS;
/// How long the engines may take to remove a shop.
pub(crate) const TEAR_DOWN_MAX: Duration = Duration::from_secs(10);

/// What a server provides to every shop that starts on it.
#[derive(Clone)]
pub(crate) struct Site {
    pub lab: LabRunner,
    pub limits: Limits,
    /// The duration of a lease on the stock.
    pub lease_ms: u64,
}

/// The engines that a new shop asks for, and its first settings.
pub(crate) struct Blueprint {
    pub shop_id: String,
    pub engines: Engines,
    pub protections: Protections,
    pub traffic: Traffic,
}

impl Blueprint {
    fn engine_names(&self) -> model::spec::Engines {
        let Engines { store, broker, locks } = self.engines.clone();
        model::spec::Engines { store, broker, locks }
    }
}

/// A shop's engines and the state that outlasts a reset.
pub(crate) struct Resources {
    shop_id: String,
    /// The number of topics that the shop has opened so far.
    topics: AtomicU64,
    pub engines: StandingEngines,
    pub engine_names: model::spec::Engines,
    pub switches: Arc<Switches>,
    pub tempo: Arc<Tempo>,
    pub feed: Arc<Feed>,
    pub limits: Limits,
    pub lease_ms: u64,
}

impl Resources {
    /// Takes the engines for a shop that runs until it is stopped.
    pub(super) async fn standing(site: &Site, blueprint: Blueprint) -> Result<Self, ShopError> {
        let names = blueprint.engine_names();
        let lease = Duration::from_millis(site.lease_ms);
        match site.lab.standing_engines(&blueprint.shop_id, &names, CONNECTIONS, lease).await {
            Ok(engines) => Ok(Self::new(site, blueprint, engines)),
            Err(StartError::Full(sentence)) => Err(ShopError::Limit(sentence)),
            Err(other) => Err(other.into()),
        }
    }

    /// Takes the engines for a shop that lasts for one measurement.
    pub(crate) async fn scratch(site: &Site, blueprint: Blueprint) -> Result<Self, ShopError> {
        let names = blueprint.engine_names();
        let lease = Duration::from_millis(site.lease_ms);
        let engines = site.lab.scratch_engines(&blueprint.shop_id, &names, CONNECTIONS, lease).await?;
        Ok(Self::new(site, blueprint, engines))
    }

    fn new(site: &Site, blueprint: Blueprint, engines: StandingEngines) -> Self {
        let switches = Arc::new(Switches::new(blueprint.protections, blueprint.traffic));
        Self {
            engine_names: blueprint.engine_names(),
            shop_id: blueprint.shop_id,
            topics: AtomicU64::new(0),
            engines,
            tempo: Arc::new(Tempo::new(switches.clone())),
            switches,
            feed: Arc::new(Feed::new()),
            limits: site.limits,
            lease_ms: site.lease_ms,
        }
    }

    /// Checks that the broker's server answers. A topic cannot tell, because NATS may have lost it with its store.
    pub(super) async fn check_broker(&self) -> Result<(), ShopError> {
        if let Some(nats) = &self.engines.nats {
            nats.check_jetstream().await.map_err(|error| ShopError::Unavailable(error.into_sentence()))?;
        }
        if let Some(server) = &self.engines.topic_server {
            server.check().await.map_err(|error| ShopError::Unavailable(error.into_sentence()))?;
        }
        Ok(())
    }

    /// Creates an empty topic on the shop's broker, with the consumers and the routing that the switches ask for.
    pub(super) async fn open_topic(&self, arrivals: Arc<Notify>) -> Result<Arc<dyn Topic>, BackendError> {
        let topic: Arc<dyn Topic> = if let Some(nats) = &self.engines.nats {
            Arc::new(nats.open_topic(&Uuid::now_v7().to_string(), PARTITIONS, arrivals).await?)
        } else if let Some(server) = &self.engines.topic_server {
            let number = self.topics.fetch_add(1, Ordering::Relaxed);
            server.open(topic_name(&self.shop_id, number), PARTITIONS, arrivals).await?
        } else {
            Arc::new(MemoryTopic::new(PARTITIONS, arrivals))
        };
        topic.set_consumers(self.switches.traffic().consumers);
        if self.switches.protections().routing == Routing::SharedQueue
            && let Err(error) = topic.share(true).await
        {
            remove_topic(&*topic).await;
            return Err(error);
        }
        Ok(topic)
    }
}

/// Removes a topic from its broker. A failure is only logged, because no caller could do anything about it.
pub(super) async fn remove_topic(topic: &dyn Topic) {
    if let Err(error) = topic.tear_down().await {
        tracing::warn!(%error, "a shop's topic was not removed");
    }
}
