//! Holds a shop's protections and traffic settings, and changes a protection only between operations.

use std::sync::Arc;
use std::time::Duration;

use lab_runner::backends::broker::standing::Topic;
use model::shop::load::Throttle;
use model::shop::{Ordering, Protection, Protections, Routing, Traffic, switch_name};
use parking_lot::Mutex;
use tokio::sync::{Notify, OwnedRwLockReadGuard, RwLock, watch};
use tokio::time::{Instant, timeout, timeout_at};

use crate::state::error::ShopError;

/// How long a switch waits for the operations in flight. Under one lock, the service's connections may each have to
/// sit out the longest payment check in turn.
const SWITCH_WAIT_MAX: Duration = Duration::from_secs(20);

pub(crate) struct Switches {
    settings: Mutex<(Protections, Traffic)>,
    throttle: Mutex<Option<Throttle>>,
    /// Wakes the generator of the background orders.
    rate_changed: Notify,
    /// Wakes the actors whose waits depend on the settings.
    changed: watch::Sender<()>,
    /// Each operation of the order service holds this for reading, and a switch for writing.
    service: Arc<RwLock<()>>,
    /// The consumers' counterpart of `service`.
    consumers: Arc<RwLock<()>>,
    /// Whether a switch waits for the order service.
    is_service_awaited: watch::Sender<bool>,
}

/// The protections of one operation. Those of its stage cannot be switched while it exists.
pub(crate) struct Pinned {
    pub protections: Protections,
    pub replicas: u64,
    _stage: OwnedRwLockReadGuard<()>,
}

impl Switches {
    pub(crate) fn new(protections: Protections, traffic: Traffic) -> Self {
        Self {
            settings: Mutex::new((protections, traffic)),
            throttle: Mutex::default(),
            rate_changed: Notify::new(),
            changed: watch::Sender::new(()),
            service: Arc::default(),
            consumers: Arc::default(),
            is_service_awaited: watch::Sender::new(false),
        }
    }

    pub(crate) fn protections(&self) -> Protections {
        self.settings.lock().0
    }

    pub(crate) fn traffic(&self) -> Traffic {
        self.settings.lock().1
    }

    /// The server's limit on the background traffic, if that applies to the current settings.
    pub(crate) fn throttle(&self) -> Option<Throttle> {
        let traffic = self.traffic();
        self.throttle.lock().filter(|throttle| match throttle {
            Throttle::Unwatched | Throttle::Comparing => traffic.orders_per_s > 0,
            _ => traffic.automatic,
        })
    }

    pub(crate) fn set_throttle(&self, throttle: Option<Throttle>) {
        if std::mem::replace(&mut *self.throttle.lock(), throttle) != throttle {
            self.rate_changed.notify_one();
        }
    }

    /// The rate of background orders that is in force.
    pub(crate) fn orders_per_min(&self) -> u64 {
        self.throttle().map_or(self.traffic().orders_per_s * 60, Throttle::orders_per_min)
    }

    pub(crate) async fn until_rate_changes(&self) {
        self.rate_changed.notified().await;
    }

    /// Returns when the settings meet a condition.
    pub(crate) async fn until(&self, holds: impl Fn(&Traffic) -> bool) {
        let _ = self.changed.subscribe().wait_for(|()| holds(&self.traffic())).await.map(drop);
    }

    /// Sleeps until a time that depends on the settings, and follows their changes meanwhile.
    pub(crate) async fn sleep_until(&self, end: impl Fn(&Traffic) -> Instant) {
        let mut changed = self.changed.subscribe();
        loop {
            let end = end(&self.traffic());
            if end <= Instant::now() || timeout_at(end, changed.changed()).await.is_err() {
                return;
            }
        }
    }

    /// Replaces the settings in a reset, when no operation is in flight.
    pub(crate) fn replace(&self, protections: Protections, traffic: Traffic) {
        *self.settings.lock() = (protections, traffic);
    }

    pub(crate) async fn pin_service(&self) -> Pinned {
        self.pin(&self.service).await
    }

    /// Returns when a switch waits for the order service's pins.
    pub(crate) async fn until_service_switch_waits(&self) {
        let _ = self.is_service_awaited.subscribe().wait_for(|is_awaited| *is_awaited).await.map(drop);
    }

    pub(crate) async fn pin_consumers(&self) -> Pinned {
        self.pin(&self.consumers).await
    }

    async fn pin(&self, stage: &Arc<RwLock<()>>) -> Pinned {
        let stage = stage.clone().read_owned().await;
        let (protections, traffic) = *self.settings.lock();
        Pinned { protections, replicas: traffic.replicas, _stage: stage }
    }

    /// Switches once the operations in flight at the stages concerned have ended. Returns what changed.
    pub(crate) async fn switch(
        &self,
        new: Protections,
        traffic: Traffic,
        topic: &dyn Topic,
    ) -> Result<Vec<Protection>, ShopError> {
        let old = self.protections();
        let changed: Vec<_> =
            Protection::ALL.iter().copied().filter(|it| old.value(*it) != new.value(*it)).collect();
        let is_of_service =
            |it: &Protection| matches!(it, Protection::Stock | Protection::Requests | Protection::Publishing);
        let stops_service = changed.iter().any(is_of_service) || traffic.replicas != self.traffic().replicas;
        let drained = async {
            let service = if stops_service { Some(self.service.write().await) } else { None };
            let consumers =
                if changed.iter().all(is_of_service) { None } else { Some(self.consumers.write().await) };
            (service, consumers)
        };
        self.is_service_awaited.send_replace(stops_service);
        let stages = timeout(SWITCH_WAIT_MAX, drained).await;
        self.is_service_awaited.send_replace(false);
        let _stages = stages.map_err(|_| {
            ShopError::Unavailable(format!(
                "Nothing was switched: the operations in flight did not end within {} s. An engine may be down \
                 or slow; try again.",
                SWITCH_WAIT_MAX.as_secs()
            ))
        })?;
        if old.routing != new.routing {
            let shared = topic.share(new.routing == Routing::SharedQueue).await;
            shared.map_err(|error| ShopError::Unavailable(error.into_sentence()))?;
        }
        *self.settings.lock() = (new, traffic);
        self.rate_changed.notify_one();
        self.changed.send_replace(());
        Ok(changed)
    }
}

/// The sentence that announces a switch.
pub(crate) fn announcement(protections: Protections, switched: Protection) -> String {
    let name = match switched {
        Protection::Stock if protections.is_on(switched) => {
            return format!("Stock protection on: {}", protections.value(switched).replace('-', " "));
        }
        Protection::Ordering if protections.ordering == Ordering::Buffer => "Buffer",
        _ => switch_name(switched),
    };
    format!("{name} {}", if protections.is_on(switched) { "on" } else { "off" })
}
